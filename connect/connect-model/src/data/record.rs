//! Records, as connectors and transforms see them.

use super::schema::Schema;
use super::value::Value;
use crate::Text;

/// A value with its schema. The default is null without a schema, which is the value of a tombstone.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Data {
    /// `None` for data such as plain JSON.
    pub schema: Option<Schema>,
    /// The value.
    pub value: Value,
}

impl Data {
    /// A value with a schema.
    pub fn new(schema: impl Into<Schema>, value: impl Into<Value>) -> Self {
        Self { schema: Some(schema.into()), value: value.into() }
    }

    /// A value without a schema.
    pub fn schemaless(value: impl Into<Value>) -> Self {
        Self { schema: None, value: value.into() }
    }

    /// A field of a struct, or an entry of a map. Null is not replaced with a default.
    pub fn field(&self, name: &str) -> Option<&Value> {
        match &self.value {
            Value::Struct(values) => values.get(self.schema.as_ref()?.field(name)?.0),
            Value::Map(map) => map.get(name),
            _ => None,
        }
    }
}

/// A header. Several can have the same name.
#[derive(Clone, Debug, PartialEq)]
pub struct Header {
    /// The name.
    pub name: Text,
    /// The value.
    pub data: Data,
}

/// A record of a source or for a sink. Transforms change topic and partition, so the worker keeps the record's origin beside it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Record {
    /// The topic. A transform can make a name that Kafka refuses, or that contains `/`.
    pub topic: Text,
    /// `None` lets the producer choose.
    pub partition: Option<i32>,
    /// The offset in Kafka; only records for sinks have one.
    pub offset: Option<i64>,
    /// Milliseconds since 1970.
    pub timestamp_ms: Option<i64>,
    /// The key.
    pub key: Data,
    /// The value.
    pub value: Data,
    /// The headers.
    pub headers: Vec<Header>,
}

/// What becomes of null if its schema has a default: the setting `replace.null.with.default`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nulls {
    /// It becomes the default.
    Replace,
    /// It stays.
    Keep,
}

impl Nulls {
    /// The value, or the default in its place.
    #[inline]
    pub fn resolve<'a>(self, schema: &'a Schema, value: &'a Value) -> &'a Value {
        if value.is_null() && self == Self::Replace { schema.default_value() } else { value }
    }

    /// Resolves the fields of a struct in place.
    pub(crate) fn fill(self, schema: &Schema, values: &mut [Value]) {
        for (field, value) in schema.fields().iter().zip(values).filter(|(_, value)| value.is_null()) {
            *value = self.resolve(field.schema(), value).clone();
        }
    }
}
