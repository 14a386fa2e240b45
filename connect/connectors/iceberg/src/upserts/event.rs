//! What a record does to a table: a change event of Debezium, a plain row, or a tombstone.

use connect_model::settings::Placeholder;
use connect_model::{Data, DataError, Record, Value};

use super::Change;
use crate::rows::{Part, Row};
use crate::shape::Shape;

pub(crate) enum Event<'a> {
    Plain(Part<'a>),
    Row { after: Part<'a>, before: Option<Part<'a>> },
    Delete { before: Option<Part<'a>> },
    Truncate,
}

impl<'a> Event<'a> {
    pub(crate) fn of(value: &'a Data) -> Result<Self, DataError> {
        let has = |name| value.field(name).is_some();
        let is_named =
            value.schema.as_ref().and_then(|it| it.name()).is_some_and(|it| it.ends_with(".Envelope"));
        let operation = value.field("op").and_then(Value::as_str);
        let is_envelope = is_named
            || operation.is_some()
                && matches!(value.field("source"), Some(Value::Struct(_) | Value::Map(_)))
                && (has("before") || has("after") || operation == Some("t"));
        let part = |name| Part::of(value).member(name).filter(|it| !it.value.is_null());
        match operation {
            _ if value.value.is_null() => Ok(Self::Delete { before: None }),
            _ if !is_envelope => Ok(Self::Plain(Part::of(value))),
            Some("c" | "r" | "u") => {
                let after =
                    part("after").ok_or_else(|| DataError::new("the change event has no row in after"))?;
                Ok(Self::Row { after, before: part("before") })
            }
            Some("d") => Ok(Self::Delete { before: part("before") }),
            Some("t") => Ok(Self::Truncate),
            _ => Err(DataError::new("the op of a change event must be c, r, u, d or t")),
        }
    }

    /// The fields for a row of the table.
    pub(crate) fn row(&self) -> Option<Part<'a>> {
        if let Self::Plain(after) | Self::Row { after, .. } = self { Some(*after) } else { None }
    }

    /// `row` is the conversion of [`Self::row`].
    pub(crate) fn change(
        &self,
        record: &Record,
        row: Option<Row>,
        shape: &Shape,
        placeholder: &Placeholder,
    ) -> Result<Change, DataError> {
        let Some(columns) = &shape.key else {
            let row = row.expect("without upserts, each record is a row");
            return Ok(Change::Append { partition: shape.partitioner.of(&row.cells)?, row });
        };
        let (matching, key) = (&shape.matching, Part::of(&record.key));
        // The record's key comes first, because Debezium can fill the other columns of `before` with zeros.
        let in_key = || columns.of_fields(key, matching);
        let in_before =
            |before: &Option<Part<'_>>| before.and_then(|it| columns.of_fields(it, matching).ok());
        match (self, row) {
            (Self::Plain(after) | Self::Row { after, .. }, Some(row)) => {
                let hash = columns.of_row(&row.cells)?;
                let former = match self {
                    Self::Row { before, .. } => {
                        in_before(before).filter(|former| *former != hash && in_key().is_err())
                    }
                    _ => columns.check_value(key, hash, matching).map(|()| None)?,
                };
                let placeholders =
                    after.members().into_iter().flatten().filter(|it| placeholder.matches(it.1.value));
                let table = shape.layout.schema.as_struct().fields();
                let lacking = placeholders.filter_map(|(name, _)| matching.find(table, name, 0)).collect();
                Ok(Change::Upsert {
                    key: hash,
                    former,
                    partition: shape.partitioner.of(&row.cells)?,
                    row,
                    lacking,
                })
            }
            (Self::Delete { before }, _) => {
                let found = in_key().ok().or_else(|| in_before(before));
                found.map_or_else(|| columns.of_key(key, matching), Ok).map(Change::Delete)
            }
            (Self::Truncate, _) => Ok(Change::Truncate),
            (Self::Plain(_) | Self::Row { .. }, None) => unreachable!("the caller has converted the row"),
        }
    }
}

/// The key columns of a new table without `id-columns`.
pub(crate) fn key_names(key: &Data) -> Vec<String> {
    Part::of(key).members().into_iter().flatten().map(|(name, _)| name.to_owned()).collect()
}
