//! Avro's binary data as JSON text or as a program's own values, and back. Data is read with the schema that wrote it.
//!
//! As in Confluent's serializers, the data of a schema that is only `bytes` has no length before it.

mod cursor;
mod decimal;
mod decode;
mod encode;
mod logical;
mod plan;
mod reader;
mod scalars;
mod time;

use super::AvroSchema;
use super::model::{Kind, TypeId, Types};
use crate::data::{Checked, Fault};
use crate::json::DEPTH_MAX;
pub use cursor::{Cursor, Fields, Piece, Place};
pub(super) use logical::Logical;
use plan::{Form, Plan};
pub use time::TimeType;

/// How Avro's values look in JSON. In both styles, bytes are a string with one character from U+0000 to U+00FF for each,
/// and `"NaN"`, `"Infinity"` and `"-Infinity"` are strings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum JsonStyle {
    /// For people. What is printed encodes to the same value again.
    ///
    /// - The value of a union stands alone. It is wrapped only if it could be taken for another branch: one of two records,
    ///   `int` beside `long`, an enum beside `string`. Input may always be wrapped, and need not be.
    /// - A decimal is a number with all its digits. Input may be in quotes, and is never rounded. Bytes that are no number
    ///   of the declared precision are `"0x…"`.
    /// - Dates, times and timestamps are as in RFC 3339, or Avro's numbers outside its range. Input may always be a number.
    /// - A `uuid` of 16 bytes has its usual text.
    /// - Input may leave out fields that have a default, and may have bytes as an array of numbers.
    #[default]
    Plain,
    /// The JSON encoding of Avro's specification: each value of a union except null is wrapped, as in `{"string":"a"}`,
    /// logical types have no effect, and every field must be given.
    Avro,
}

/// A schema that is prepared for data.
#[derive(Debug)]
pub(crate) struct AvroCodec {
    types: Types,
    /// One for each type.
    plans: Vec<Plan>,
    root: TypeId,
}

impl AvroCodec {
    pub fn new(schema: AvroSchema) -> Self {
        Self { plans: plan::plans(&schema.types), types: schema.types, root: schema.root }
    }

    /// The full name, if the schema is a record.
    pub fn record_name(&self) -> Option<&str> {
        matches!(self.types[self.root].kind, Kind::Record(_)).then(|| &*self.plans[self.root].label)
    }

    pub fn time_type(&self, field: &str) -> Option<TimeType> {
        let Kind::Record(record) = &self.types[self.root].kind else { return None };
        let id = record.field(field)?.type_id;
        let branches = match &self.types[id].kind {
            Kind::Union(branches) => &branches[..],
            _ => std::slice::from_ref(&id),
        };
        let mut plans = branches.iter().map(|id| &self.plans[*id]).filter(|plan| plan.form != Form::Null);
        match (plans.next()?.logical, plans.next()) {
            (Some(Logical::Time(time)), None) => Some(time),
            _ => None,
        }
    }

    pub fn is_union(&self) -> bool {
        matches!(self.types[self.root].kind, Kind::Union(_))
    }

    #[inline]
    fn is_only_bytes(&self) -> bool {
        matches!(self.types[self.root].kind, Kind::Bytes)
    }
}

/// The depth inside one more array or object. The limit is the JSON parser's, so that all output can be read again.
#[inline]
fn deeper(depth: usize) -> Checked<usize> {
    if depth < DEPTH_MAX {
        return Ok(depth + 1);
    }
    Err(Fault::unsupported(format!("the value has more than {DEPTH_MAX} levels of nesting")))
}

#[cfg(test)]
mod golden_test;
#[cfg(test)]
mod usage_test;
