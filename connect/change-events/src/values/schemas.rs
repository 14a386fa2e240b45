//! Schemas with Debezium's names.

use connect_model::{Field, Schema, Type};

/// A struct with fixed fields, in its first version.
pub fn structure<const N: usize>(name: &str, fields: [(&str, impl Into<Schema>); N]) -> Schema {
    let schema = Schema::structure(fields.map(|(name, schema)| Field::new(name, schema)));
    schema.expect("the names of the fields differ").named(name).with_version(1)
}

pub fn enumeration(labels: &str) -> Schema {
    named(Type::String, "data.Enum").with_parameters([("allowed", labels)])
}

pub fn named(schema: impl Into<Schema>, name: &str) -> Schema {
    schema.into().named(format!("io.debezium.{name}")).with_version(1)
}

pub fn optional(kind: Type) -> Schema {
    Schema::from(kind).optional()
}
