//! The mapping for a schema, and values in the form that fits this mapping.

use connect_model::{Logical, Map, Schema, Type, Value};
use serde_json::json;

/// The form of maps whose keys are strings. Other maps are always entries.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Maps {
    Objects,
    Entries,
}

impl Maps {
    fn is_object(self, schema: &Schema) -> bool {
        self == Self::Objects && schema.keys().is_some_and(|keys| keys.kind() == Type::String)
    }
}

/// A value that needs no schema: structs are maps.
pub(crate) fn plain(schema: Option<&Schema>, value: &Value, maps: Maps) -> Value {
    let Some(schema) = schema else { return value.clone() };
    match value {
        Value::Array(items) => {
            Value::Array(items.iter().map(|item| plain(schema.items(), item, maps)).collect())
        }
        Value::Struct(values) => {
            let fields = schema.fields().iter().zip(values);
            Value::Map(
                fields
                    .map(|(field, value)| (field.name(), plain(Some(field.schema()), value, maps)))
                    .collect(),
            )
        }
        Value::Map(map) => {
            let entries = map
                .iter()
                .map(|(key, item)| (plain(schema.keys(), key, maps), plain(schema.items(), item, maps)));
            if maps.is_object(schema) {
                return Value::Map(entries.collect());
            }
            Value::Array(
                entries.map(|(key, item)| Map::from_iter([("key", key), ("value", item)]).into()).collect(),
            )
        }
        other => other.clone(),
    }
}

/// Dates count days, and times of day milliseconds. The type `date` would misread both, so they stay integers.
pub(crate) fn mapping(schema: &Schema, maps: Maps) -> serde_json::Value {
    let part = |schema: Option<&Schema>| {
        schema.map_or_else(|| json!({"type": "object"}), |schema| mapping(schema, maps))
    };
    let kind = match (schema.logical(), schema.kind()) {
        (Some(Logical::Timestamp), _) => "date",
        (Some(Logical::Decimal { .. }), _) | (_, Type::Float64) => "double",
        (_, Type::Int8) => "byte",
        (_, Type::Int16) => "short",
        (_, Type::Int32) => "integer",
        (_, Type::Int64) => "long",
        (_, Type::Float32) => "float",
        (_, Type::Boolean) => "boolean",
        (_, Type::Bytes) => "binary",
        (_, Type::String) => {
            return json!({"type": "text", "fields": {"keyword": {"type": "keyword", "ignore_above": 256}}});
        }
        (_, Type::Array) => return part(schema.items()),
        (_, Type::Map) if maps.is_object(schema) => "object",
        (_, Type::Map) => {
            return json!({"properties": {"key": part(schema.keys()), "value": part(schema.items())}});
        }
        (_, Type::Struct) => {
            let fields = schema.fields().iter().map(|field| (field.name(), mapping(field.schema(), maps)));
            return json!({"properties": serde_json::Value::from_iter(fields)});
        }
    };
    json!({"type": kind})
}
