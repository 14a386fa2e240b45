//! The fields of a record, for programs that show records of every type.

use bytes::Bytes;

/// The value of a field, as [`crate::layout`] reads it. An id is its text.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum FieldValue {
    Null,
    Bool(bool),
    Integer(i64),
    Float(f64),
    Text(String),
    Bytes(Bytes),
    List(Vec<FieldValue>),
    /// The fields of a struct, in the order of their definition, with their names in Kafka's JSON.
    Struct(Vec<(&'static str, FieldValue)>),
}

impl FieldValue {
    /// The field with this name, if this is a struct that has it.
    pub fn field_mut(&mut self, name: &str) -> Option<&mut Self> {
        let Self::Struct(fields) = self else { return None };
        fields.iter_mut().find(|(known, _)| *known == name).map(|(_, value)| value)
    }
}
