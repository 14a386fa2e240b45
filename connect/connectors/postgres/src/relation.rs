//! A table and its rows, as the database describes them.

pub(crate) use change_events::TableName;
use connect_model::Text;
use connector::Notices;
use postgres_connection::identifier;

/// The number of a table or a type.
pub(crate) type Oid = u32;

#[derive(Clone, Debug, Default)]
pub(crate) struct Relation {
    pub(crate) oid: Oid,
    pub(crate) name: TableName,
    /// In the order of the cells of a row.
    pub(crate) columns: Vec<Column>,
    /// The other columns, which the publication does not send.
    pub(crate) withheld: Vec<Column>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Column {
    pub(crate) name: Text,
    pub(crate) type_oid: Oid,
    pub(crate) data_type: DataType,
    pub(crate) is_required: bool,
    pub(crate) is_generated: bool,
    /// An expression of SQL; empty without a default.
    pub(crate) default: String,
    /// The place in the key.
    pub(crate) key_rank: Option<usize>,
    /// Whether the column is in a `DEFERRABLE` key, which rows can share within a transaction.
    pub(crate) is_deferrable: bool,
    /// Whether the old rows of the stream lack the column, because the replica identity does.
    pub(crate) is_outside_identity: bool,
}

/// A type after domains are resolved.
#[derive(Clone, Debug, Default)]
pub(crate) struct DataType {
    /// The name of a base type or a range, such as `int4`; empty for other types.
    pub(crate) name: Text,
    /// `atttypmod`, or -1. For `money`, the digits after the point.
    pub(crate) modifier: i32,
    pub(crate) is_domain: bool,
    /// The values of an enum.
    pub(crate) labels: Option<Vec<String>>,
    /// The type of an array's elements.
    pub(crate) element: Option<Box<DataType>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Hash)]
pub(crate) enum Cell<'a> {
    Null,
    /// A value that is stored outside its row (TOAST), and that an update has not changed.
    Unchanged,
    Text(&'a str),
}

impl Relation {
    /// Adds to a description from the stream what the `present` columns of the catalog tell.
    pub(crate) fn complete(&mut self, present: &[Column], notices: &Notices) {
        let warn = |text: &str| notices.warn(&format!("the key of {}", self.name), text);
        let key_width =
            |columns: &[Column]| columns.iter().filter(|column| column.key_rank.is_some()).count();
        let (knows_key, has_same_places) =
            (key_width(&self.columns) > 0, self.differs_only_in_names(present));
        for (at, column) in self.columns.iter_mut().enumerate() {
            column.is_required = column.key_rank.is_some();
            let now = if has_same_places { present.get(at) } else { namesake(present, column) };
            let Some(now) = now else { continue };
            column.is_deferrable = now.is_deferrable;
            if now.name == column.name {
                column.is_required |= now.is_required;
                column.default.clone_from(&now.default);
            } else if now.key_rank.is_some() && !knows_key {
                column.is_required = now.is_required;
                warn(&format!("its column {} is taken to be renamed", column.name));
            }
            if !knows_key || column.key_rank.is_some() {
                column.key_rank = now.key_rank.or(column.key_rank);
            }
        }
        if !knows_key && (present.is_empty() || key_width(&self.columns) < key_width(present)) {
            // With a part of the key, compaction would take different rows for one.
            self.columns.iter_mut().for_each(|column| column.key_rank = None);
            warn(
                "records lack it, because it is unknown for the time of their change; see message.key.columns",
            );
        }
    }

    /// Whether the columns have room for the rows. The stream announces neither labels of enums nor `NOT NULL`, and the catalog
    /// that told them can be older or newer than the rows.
    pub(crate) fn admits(&self, old: Option<&[Cell<'_>]>, new: Option<&[Cell<'_>]>) -> bool {
        let columns = || self.columns.iter();
        columns().zip(new.unwrap_or_default()).all(|(column, cell)| column.admits(*cell))
            && columns()
                .zip(old.unwrap_or_default())
                .all(|(column, cell)| column.is_outside_identity || column.admits(*cell))
    }

    /// A relation that [`Self::admits`] the rows.
    pub(crate) fn admitting(mut self, old: Option<&[Cell<'_>]>, new: Option<&[Cell<'_>]>) -> Self {
        for (at, column) in self.columns.iter_mut().enumerate() {
            for row in old.filter(|_| !column.is_outside_identity).into_iter().chain(new) {
                match row[at] {
                    cell if column.admits(cell) => {}
                    Cell::Text(text) => column.data_type.labels.get_or_insert_default().push(text.into()),
                    Cell::Null | Cell::Unchanged => column.is_required = false,
                }
            }
        }
        self
    }

    fn differs_only_in_names(&self, present: &[Column]) -> bool {
        let is_renamed = |then: &Column, now: &Column| {
            then.type_oid == now.type_oid
                && namesake(present, then).or(namesake(&self.columns, now)).is_none()
        };
        self.columns.len() == present.len()
            && self
                .columns
                .iter()
                .zip(present)
                .all(|(then, now)| then.name == now.name || is_renamed(then, now))
    }
}

impl Column {
    fn admits(&self, cell: Cell<'_>) -> bool {
        match (cell, &self.data_type.labels) {
            (Cell::Null, _) => !self.is_required,
            (Cell::Text(text), Some(labels)) => labels.iter().any(|label| label == text),
            _ => true,
        }
    }
}

pub(crate) fn namesake<'a>(columns: &'a [Column], column: &Column) -> Option<&'a Column> {
    columns.iter().find(|other| other.name == column.name)
}

pub(crate) fn quoted(name: &TableName) -> String {
    format!("{}.{}", identifier(&name.schema), identifier(&name.table))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Names in upper case are in the key.
    fn columns(names: &str) -> Vec<Column> {
        let column = |name: &str| Column {
            name: name.to_lowercase().into(),
            key_rank: name.find(char::is_uppercase),
            ..Column::default()
        };
        names.split_whitespace().map(column).collect()
    }

    #[test]
    fn a_key_from_a_newer_catalog_is_whole_or_absent() {
        for (then, now, key) in [
            ("a b c", "A B", "ab"),
            ("a b c", "A X c", "ab"),
            ("a b c", "A X", ""),
            ("a b c", "A c X", ""),
            ("A B c", "A X", "ab"),
            ("A b", "", "a"),
        ] {
            let mut relation = Relation { columns: columns(then), ..Relation::default() };
            relation.complete(&columns(now), &Notices::default());
            let found = relation.columns.iter().filter(|column| column.key_rank.is_some());
            assert_eq!(String::from_iter(found.map(|column| column.name.as_str())), key, "{then}, {now}");
        }
    }
}
