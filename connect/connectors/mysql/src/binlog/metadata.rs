//! What a `TABLE_MAP` event says about the columns of its table, and whether a definition agrees with it.
//!
//! Every event has the types, their sizes and `NOT NULL`. `binlog_row_metadata=MINIMAL`, the default of MySQL 8, adds signs and
//! character sets. `FULL` adds the names, the labels and the key.

use mysql_common::binlog::events::{DefaultCharset, OptionalMetadataField as Field, TableMapEvent};
use mysql_common::collations::{Collation, CollationId};
use mysql_common::constants::ColumnType::{self, *};

use crate::catalog::{Column, Definition};
use crate::values::Charset;

#[derive(Debug)]
pub(crate) struct Metadata {
    columns: Vec<Stored>,
    /// The places of the columns of the primary key, or of the unique index that the server uses as one.
    key: Vec<usize>,
}

/// A column. What the server has not logged is `None`.
#[derive(Debug)]
struct Stored {
    kind: ColumnType,
    details: Vec<u8>,
    is_required: bool,
    is_unsigned: Option<bool>,
    collation: Option<u16>,
    name: Option<String>,
    /// In the character set of the column.
    labels: Option<Vec<Vec<u8>>>,
}

impl Metadata {
    /// `None` if a column has an unknown type. Fields that a later server adds are skipped.
    pub(super) fn read(map: &TableMapEvent<'_>, is_mariadb: bool) -> Option<Self> {
        let column = |(at, has_nulls): (usize, bool)| {
            Some(Stored {
                kind: map.get_column_type(at).ok()??,
                details: map.get_column_metadata(at)?.to_vec(),
                is_required: !has_nulls,
                is_unsigned: None,
                collation: None,
                name: None,
                labels: None,
            })
        };
        let columns = map.null_bitmask().iter().by_vals().enumerate().map(column).collect::<Option<_>>()?;
        let mut metadata = Self { columns, key: Vec::new() };
        map.iter_optional_meta().flatten().for_each(|field| metadata.add(field, is_mariadb));
        Some(metadata)
    }

    /// Each field has a value for each column of some types.
    fn add(&mut self, field: Field<'_>, is_mariadb: bool) {
        let has_charset = |kind: &ColumnType| {
            kind.is_character_type()
                || *kind == if is_mariadb { MYSQL_TYPE_GEOMETRY } else { MYSQL_TYPE_VECTOR }
        };
        match field {
            Field::Signedness(signs) => {
                // Early releases of MySQL 8 have no bit for a `YEAR`, and the event does not tell which one wrote it.
                let numbers = self.of_types(&ColumnType::is_numeric_type);
                let columns = numbers
                    .take_while(|it| is_mariadb || it.kind != MYSQL_TYPE_YEAR)
                    .zip(signs.iter().by_vals());
                columns.for_each(|(column, is_unsigned)| column.is_unsigned = Some(is_unsigned));
            }
            Field::DefaultCharset(ids) => self.add_collations(&has_charset, &mut with_exceptions(&ids)),
            Field::ColumnCharset(ids) => {
                self.add_collations(&has_charset, &mut ids.iter_charsets().flatten())
            }
            Field::EnumAndSetDefaultCharset(ids) => {
                self.add_collations(&ColumnType::is_enum_or_set_type, &mut with_exceptions(&ids))
            }
            Field::EnumAndSetColumnCharset(ids) => {
                self.add_collations(&ColumnType::is_enum_or_set_type, &mut ids.iter_charsets().flatten())
            }
            Field::ColumnName(names) => {
                let columns = self.columns.iter_mut().zip(names.iter_names().flatten());
                columns.for_each(|(column, name)| column.name = Some(name.name().into()));
            }
            Field::EnumStrValue(lists) => {
                for (column, list) in
                    self.of_types(&ColumnType::is_enum_type).zip(lists.iter_values().flatten())
                {
                    column.labels =
                        Some(list.values().iter().map(|label| label.value_raw().into()).collect());
                }
            }
            Field::SetStrValue(lists) => {
                for (column, list) in
                    self.of_types(&ColumnType::is_set_type).zip(lists.iter_values().flatten())
                {
                    column.labels =
                        Some(list.values().iter().map(|label| label.value_raw().into()).collect());
                }
            }
            Field::SimplePrimaryKey(key) => {
                self.key = key.iter_indexes().flatten().map(|at| at as usize).collect()
            }
            Field::PrimaryKeyWithPrefix(key) => {
                self.key = key.iter_keys().flatten().map(|part| part.column_index() as usize).collect()
            }
            Field::GeometryType(_) | Field::ColumnVisibility(_) | Field::Dimensionality(_) => {}
        }
    }

    fn add_collations(&mut self, is_meant: &dyn Fn(&ColumnType) -> bool, ids: &mut dyn Iterator<Item = u16>) {
        self.of_types(is_meant).zip(ids).for_each(|(column, id)| column.collation = Some(id));
    }

    fn of_types(&mut self, is_meant: &dyn Fn(&ColumnType) -> bool) -> impl Iterator<Item = &mut Stored> {
        self.columns.iter_mut().filter(move |column| is_meant(&column.kind))
    }

    /// The type of each column with its details, also of those that the server hides at the end.
    pub(crate) fn types(&self) -> impl ExactSizeIterator<Item = (ColumnType, Vec<u8>)> {
        self.columns.iter().map(|column| (column.kind, column.details.clone()))
    }

    /// The first property in which a definition differs, apart from the types. `charsets` are those of its columns.
    pub(crate) fn difference(&self, definition: &Definition, charsets: &[Charset]) -> Option<String> {
        for ((stored, column), charset) in self.columns.iter().zip(&definition.columns).zip(charsets) {
            if let Some(property) = stored.difference(column, charset) {
                return Some(format!("the {property} of the column {}", column.name));
            }
        }
        let (key, is_full) = (definition.key(), self.columns.iter().any(|column| column.name.is_some()));
        // The server passes over a unique index of a virtual column, a prefix or a hash. A primary key can include a period.
        let is_comparable = match definition.has_primary_key() {
            true => !key.is_empty(),
            false => !self.key.is_empty() && !key.iter().any(|at| definition.columns[*at].is_generated),
        };
        (is_full && is_comparable && self.key != key).then(|| "the key".into())
    }
}

impl Stored {
    fn difference(&self, column: &Column, charset: &Charset) -> Option<&'static str> {
        let kind = column.kind.as_str();
        // `explicit_defaults_for_timestamp=OFF` and periods add `NOT NULL`, and a counter can lack it.
        let is_implied =
            self.is_required && ["timestamp", "datetime", "date"].contains(&kind) || column.is_counter;
        let checks = [
            ("name", self.name.as_ref().is_none_or(|name| column.is(name))),
            ("sign", !kind.ends_with("int") || self.is_unsigned.is_none_or(|it| it == column.is_unsigned)),
            ("character set", self.has_charset_of(column)),
            ("size", self.has_size_of(column, charset)),
            ("nullability", self.is_required == column.is_required || is_implied),
            ("labels", self.has_labels_of(column, charset)),
        ];
        checks.into_iter().find(|(_, agrees)| !agrees).map(|(property, _)| property)
    }

    fn has_charset_of(&self, column: &Column) -> bool {
        let Some(id) = self.collation else { return true };
        match (Collation::from(CollationId::from(id)).charset(), column.charset.as_str()) {
            // The library lacks the collations that only MariaDB has.
            ("unknown", _) => true,
            (stored, "") => stored == "binary" || !column.has_bytes(),
            // `utf8` can mean either, and they are decoded alike.
            ("utf8mb3" | "utf8mb4", "utf8mb3" | "utf8mb4") => true,
            (stored, own) => stored == own,
        }
    }

    fn has_size_of(&self, column: &Column, charset: &Charset) -> bool {
        let [first, second] = [0, 1].map(|at| self.details.get(at).copied().map_or(0, u32::from));
        let bytes = match self.kind {
            MYSQL_TYPE_NEWDECIMAL => return first == column.length.unwrap_or(10),
            MYSQL_TYPE_BIT => return first + 8 * second == column.length.unwrap_or(1).max(1),
            MYSQL_TYPE_TIME2 | MYSQL_TYPE_DATETIME2 | MYSQL_TYPE_TIMESTAMP2 => {
                return first == column.length.unwrap_or(0);
            }
            _ if !column.kind.ends_with("char") && !column.kind.ends_with("binary") => return true,
            MYSQL_TYPE_VARCHAR => second << 8 | first,
            // The two highest bits of the length are inverted, and within the type.
            MYSQL_TYPE_STRING => (!first & 0x30) << 4 | second,
            _ => return true,
        };
        let widths = match (column.charset.as_str(), charset) {
            ("" | "binary", _) | (_, Charset::Bytes(_)) => 1..=1,
            ("ucs2", _) | (_, Charset::Sequences(_)) => 2..=3,
            ("utf8mb3", _) => 3..=4,
            _ => 4..=4,
        };
        widths.into_iter().any(|width| column.length.unwrap_or(1).saturating_mul(width) == bytes)
    }

    /// A `?` in a definition may stand for any letter.
    fn has_labels_of(&self, column: &Column, charset: &Charset) -> bool {
        let is_same =
            |(stored, own): (&Vec<u8>, &String)| own.contains('?') || charset.decode(stored) == **own;
        self.labels.as_ref().is_none_or(|labels| {
            labels.len() == column.labels.len() && labels.iter().zip(&column.labels).all(is_same)
        })
    }
}

/// The collation of each column, without end.
fn with_exceptions(ids: &DefaultCharset<'_>) -> impl Iterator<Item = u16> {
    let mut exceptions = ids.iter_non_default().flatten().peekable();
    (0..).map(move |at| {
        exceptions.next_if(|it| it.column_index() == at).map_or(ids.default_charset(), |it| it.charset())
    })
}
