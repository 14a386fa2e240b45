//! The topic of a table, and the schemas of its records.

use std::fmt;

use connect_model::{Data, Field, Schema, Text, Value};
use connector::Fault;

use super::schemas;
use crate::settings::EventOptions;

/// It is displayed as `schema.table`, which patterns match. MySQL calls a schema a database.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct TableName {
    pub schema: Text,
    pub table: Text,
}

#[derive(Clone)]
pub struct Shape {
    pub name: TableName,
    /// `schema.table`.
    pub path: String,
    pub(crate) topic: Text,
    pub envelope: Schema,
    key: Schema,
}

/// The names of columns, with their schemas.
type Columns<'a, 'b> = &'a mut dyn Iterator<Item = (&'b str, &'b Schema)>;

impl Shape {
    /// `source` is the schema of that field. Fails if two columns get the same name.
    pub fn new(
        name: &TableName,
        key: Columns<'_, '_>,
        value: Columns<'_, '_>,
        source: &Schema,
        options: &EventOptions,
    ) -> Result<Self, Fault> {
        let topic = options.topic(name);
        let schema_name = |role: &str| options.schema_names.schema_name(&format!("{topic}.{role}"));
        let structure = |columns: Columns<'_, '_>, role: &str| {
            Schema::structure(
                columns
                    .map(|(name, schema)| Field::new(options.field_names.field_name(name), schema.clone())),
            )
            .map(|schema| schema.named(schema_name(role)))
            .map_err(|error| Fault::lasting(error, "set field.name.adjustment.mode=avro_unicode").about(name))
        };
        let envelope = schemas::envelope(
            &schema_name("Envelope"),
            structure(value, "Value")?.optional(),
            source.clone(),
        );
        Ok(Self { name: name.clone(), path: name.to_string(), key: structure(key, "Key")?, envelope, topic })
    }

    /// The key with these values; null for a table without a key.
    pub fn key(&self, values: Value) -> Data {
        if self.key.fields().is_empty() { Data::default() } else { Data::new(self.key.clone(), values) }
    }

    pub(crate) fn row_fields(&self) -> &[Field] {
        self.envelope.fields()[0].schema().fields()
    }
}

impl fmt::Display for TableName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}.{}", self.schema, self.table)
    }
}
