//! A table and its rows, as the database describes them.

use std::fmt;

use connect_model::Text;
use postgres_connection::identifier;

/// The number of a table or a type.
pub(crate) type Oid = u32;

/// It is displayed as `schema.table`, which patterns match.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct TableName {
    pub(crate) schema: Text,
    pub(crate) table: Text,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Relation {
    pub(crate) oid: Oid,
    pub(crate) name: TableName,
    /// In the order of the cells of a row.
    pub(crate) columns: Vec<Column>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Column {
    pub(crate) name: Text,
    pub(crate) type_oid: Oid,
    pub(crate) data_type: DataType,
    pub(crate) is_required: bool,
    /// An expression of SQL; empty without a default.
    pub(crate) default: String,
    /// The place in the key.
    pub(crate) key_rank: Option<usize>,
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

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Cell<'a> {
    Null,
    /// A value that is stored outside its row (TOAST), and that an update has not changed.
    Unchanged,
    Text(&'a str),
}

impl Relation {
    /// Adds to a description from the stream what the `present` columns of the catalog tell.
    pub(crate) fn complete(&mut self, present: &[Column]) {
        let key_width =
            |columns: &[Column]| columns.iter().filter(|column| column.key_rank.is_some()).count();
        let (knows_key, has_same_places) =
            (key_width(&self.columns) > 0, self.differs_only_in_names(present));
        for (at, column) in self.columns.iter_mut().enumerate() {
            column.is_required = column.key_rank.is_some();
            let now = if has_same_places { present.get(at) } else { namesake(present, column) };
            let Some(now) = now else { continue };
            if now.name == column.name {
                column.is_required |= now.is_required;
                column.default.clone_from(&now.default);
            } else if now.key_rank.is_some() && !knows_key {
                column.is_required = now.is_required;
                tracing::warn!(table = ?self.name.to_string(), column = ?column.name, "a column of the key is taken to be renamed");
            }
            if !knows_key || column.key_rank.is_some() {
                column.key_rank = now.key_rank.or(column.key_rank);
            }
        }
        if !knows_key && (present.is_empty() || key_width(&self.columns) < key_width(present)) {
            // With a part of the key, compaction would take different rows for one.
            self.columns.iter_mut().for_each(|column| column.key_rank = None);
            tracing::warn!(table = ?self.name.to_string(), "the key at the time of a change is unknown; see message.key.columns");
        }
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

fn namesake<'a>(columns: &'a [Column], column: &Column) -> Option<&'a Column> {
    columns.iter().find(|other| other.name == column.name)
}

impl TableName {
    pub(crate) fn quoted(&self) -> String {
        format!("{}.{}", identifier(&self.schema), identifier(&self.table))
    }
}

impl fmt::Display for TableName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}", self.schema, self.table)
    }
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
            relation.complete(&columns(now));
            let found = relation.columns.iter().filter(|column| column.key_rank.is_some());
            assert_eq!(String::from_iter(found.map(|column| column.name.as_str())), key, "{then}, {now}");
        }
    }
}
