//! PostgreSQL's text of a value as a value of Connect.

mod arrays;
mod geometry;
mod mapping;
mod numbers;
mod substitutes;
#[cfg(test)]
mod values_test;

pub(crate) use arrays::array_items;
use change_events::values::{Binary, Number, Temporal, structure};
use connect_model::Value;
use geometry::Shape;
pub(crate) use mapping::Modes;
pub(crate) use substitutes::default_value;

/// A conversion. The type and the settings select it once for each column.
#[derive(Clone, Debug)]
pub(crate) enum Kind {
    Boolean,
    Int16,
    Int32,
    Int64,
    Float32,
    Float64,
    Text,
    Number(Number),
    /// With the digits that the server prints after the point.
    Money(Number, i32),
    Temporal(Temporal),
    Bytes(Binary),
    /// The bytes of the text.
    Unknown(Binary),
    Bits,
    HstoreMap,
    HstoreJson,
    Shape(Shape),
    /// With the letter between the elements.
    Array(Box<Kind>, char),
    Vector(Box<Kind>),
    SparseVector,
}

impl Kind {
    /// `None` if the schema cannot hold the value.
    pub(crate) fn value(&self, text: &str) -> Option<Value> {
        match self {
            Self::Boolean => Some(matches!(text, "t" | "true" | "1").into()),
            Self::Int16 => text.parse().ok().map(Value::Int16),
            Self::Int32 => text.parse().ok().map(Value::Int32),
            Self::Int64 => text.parse().ok().map(Value::Int64),
            Self::Float32 => text.parse().ok().map(Value::Float32),
            Self::Float64 => text.parse().ok().map(Value::Float64),
            Self::Text => Some(text.into()),
            Self::Number(number) => number.value(text),
            Self::Money(number, scale) => numbers::of_money(*number, text, *scale),
            Self::Temporal(temporal) => temporal.value(text),
            Self::Bytes(form) => Some(form.value(hex::decode(text.strip_prefix("\\x")?).ok()?)),
            Self::Unknown(form) => Some(form.value(text.into())),
            Self::Bits => Some(numbers::of_bits(text)),
            Self::HstoreMap => arrays::hstore(text).map(Value::Map),
            Self::HstoreJson => arrays::json(arrays::hstore(text)?),
            Self::Shape(shape) => shape.value(text),
            Self::Array(kind, delimiter) => {
                let items = array_items(text, *delimiter)?.into_iter();
                items
                    .map(|item| item.map_or(Some(Value::Null), |text| kind.value(&text)))
                    .collect::<Option<_>>()
                    .map(Value::Array)
            }
            Self::Vector(kind) => {
                let items = text.trim_matches(['[', ']']).split_terminator(',');
                items.map(|text| kind.value(text)).collect::<Option<_>>().map(Value::Array)
            }
            Self::SparseVector => arrays::sparse_vector(text),
        }
    }
}
