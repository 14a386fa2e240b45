//! The settings of `EventRouter`, and where a table has the columns that they name.

use crate::error::{Outcome, fail};
use crate::settings::{FromSetting, Key, NULLS, Problems, Rounding, Settings};
use crate::transforms::NameAdjustment;
use crate::{Data, Nulls, Schema, Text, Value};

pub(in crate::transforms) const KEYS: &[Key] = &[
    Key::string("table.field.event.id", "The column for the header `id`.").default("id"),
    Key::string("table.field.event.key", "The column for the key.").default("aggregateid"),
    Key::string(
        "table.field.event.type",
        "Debezium does not read it either; use `table.fields.additional.placement`.",
    )
    .idle()
    .default("type"),
    Key::original(include_str!("outbox.keys")),
    Key::string("table.field.event.payload", "The column for the value.").default("payload"),
    Key::string("table.field.event.timestamp", "The column for the timestamp, instead of `ts_ms`."),
    Key::string("table.field.event.schema.version", "The column for the version of the envelope's schema."),
    Key::list(
        "table.fields.additional.placement",
        "Entries `column:place` or `column:place:name`; places are `header`, `envelope`, `partition`.",
    ),
    Key::string("table.field.additional.missing", "What happens if such a column is missing.")
        .default("error")
        .one_of(&["error", "ignore"]),
    Key::string("table.op.invalid.behavior", "`fatal` fails for an update; the others drop and count it.")
        .default("fatal")
        .one_of(&["warn", "error", "fatal"]),
    Key::boolean("table.expand.json.payload", "Whether JSON in the payload becomes a struct.")
        .default("false"),
    Key::string("table.json.payload.null.behavior", "Whether null in that JSON is dropped or kept.")
        .default("optional_bytes")
        .one_of(&["ignore", "optional_bytes"]),
    Key::string(
        "table.json.payload.empty.array.behavior",
        "Whether an empty array in that JSON is dropped or kept.",
    )
    .default("optional_string")
    .one_of(&["ignore", "optional_string"]),
    Rounding::key(
        "The numbers in that JSON that a float64 may round: `approximate` are fractions. With others, the payload stays a string.",
    ),
    NameAdjustment::key("field.name.adjustment.mode"),
    Key::string("route.by.field", "The column that selects the topic.").default("aggregatetype"),
    Key::string("route.topic.regex", "A regular expression for that column.").default("(?<routedByValue>.*)"),
    Key::string("route.topic.replacement", "The topic.").default("outbox.event.${routedByValue}"),
    Key::boolean("route.tombstone.on.empty.payload", "Whether an empty payload gives a tombstone.")
        .default("false"),
    NULLS,
];

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Place {
    Header,
    Envelope,
    Partition,
}

struct Placement {
    column: Text,
    place: Place,
    name: Text,
}

impl FromSetting for Placement {
    fn from_setting(text: &str) -> Result<Self, String> {
        let ([column @ name, place] | [column, place, name]) = text.split(':').collect::<Vec<_>>()[..] else {
            return Err("each entry must be column:place or column:place:name".into());
        };
        let place = match place.trim().to_lowercase().as_str() {
            "header" => Place::Header,
            "envelope" => Place::Envelope,
            "partition" => Place::Partition,
            _ => return Err("the places are header, envelope and partition".into()),
        };
        Ok(Self { column: column.into(), place, name: name.into() })
    }
}

/// The settings that name columns.
pub(super) struct Names {
    settings: Settings,
    placements: Vec<Placement>,
    nulls: Nulls,
}

/// The columns of one table.
pub(super) struct Columns {
    /// The row in the change event.
    pub(super) after: Column,
    pub(super) id: Column,
    pub(super) key: Column,
    pub(super) payload: Column,
    pub(super) route: Column,
    pub(super) timestamp: Option<Column>,
    pub(super) version: Option<Column>,
    /// Whether the value is a struct around the payload.
    pub(super) wraps: bool,
    additional: Vec<(Place, Text, Column)>,
}

pub(super) struct Column {
    pub(super) at: usize,
    pub(super) schema: Schema,
    nulls: Nulls,
}

impl Names {
    pub(super) fn new(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            settings: settings.clone(),
            nulls: settings.get(NULLS.name)?,
            placements: settings.optional("table.fields.additional.placement")?.unwrap_or_default(),
        })
    }

    pub(super) fn locate(&self, envelope: &Schema) -> Outcome<Columns> {
        let after = self.column(envelope, "after")?;
        let column = |key| self.column(&after.schema, self.settings.text(key).unwrap_or_default());
        let optional = |key| self.settings.text(key).map(|_| column(key)).transpose();
        let additional = self.placements.iter().map(|Placement { column, place, name }| {
            Ok((*place, name.clone(), self.column(&after.schema, column)?))
        });
        let needs_all = self.settings.text("table.field.additional.missing") == Some("error");
        Ok(Columns {
            id: column("table.field.event.id")?,
            key: column("table.field.event.key")?,
            payload: column("table.field.event.payload")?,
            route: column("route.by.field")?,
            timestamp: optional("table.field.event.timestamp")?,
            version: optional("table.field.event.schema.version")?,
            wraps: self.placements.iter().any(|placement| placement.place == Place::Envelope),
            additional: additional.filter(|found| needs_all || found.is_ok()).collect::<Outcome<_>>()?,
            after,
        })
    }

    fn column(&self, schema: &Schema, name: &str) -> Outcome<Column> {
        schema.required_field(name).map(|(at, schema)| Column {
            at,
            schema: schema.clone(),
            nulls: self.nulls,
        })
    }
}

impl Columns {
    /// The additional columns for a place, with their new names.
    pub(super) fn placed(&self, place: Place) -> impl Iterator<Item = (&Text, &Column)> {
        self.additional.iter().filter(move |found| found.0 == place).map(|(_, name, column)| (name, column))
    }
}

impl Column {
    /// Null can become the column's default. Debezium uses none for the topic, the partition, the timestamp and the version.
    pub(super) fn value<'a>(&'a self, row: &'a [Value]) -> &'a Value {
        self.nulls.resolve(&self.schema, &row[self.at])
    }

    pub(super) fn data(&self, row: &[Value]) -> Data {
        Data::new(self.schema.clone(), self.value(row).clone())
    }

    pub(super) fn int32(&self, row: &[Value]) -> Outcome<Option<i32>> {
        match &row[self.at] {
            Value::Null => Ok(None),
            Value::Int32(number) => Ok(Some(*number)),
            other => fail(format!("a partition or a version needs an int32, not {}", other.type_name())),
        }
    }
}
