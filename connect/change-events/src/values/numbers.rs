//! Decimal numbers.

use connect_model::{Decimal, Logical, Schema, Type, Value};

use super::structure;

crate::choices! { Decimals { Precise = "precise", Double = "double", String = "string" } }

#[derive(Clone, Copy, Debug)]
pub enum Number {
    /// With the scale of its schema.
    Fixed(i32),
    /// A struct of the scale and the digits, without zeros at the end of the fraction.
    Variable,
    Double,
    /// With the scale of its column, which a default can lack.
    String(Option<i32>),
}

impl Number {
    pub fn value(self, text: &str) -> Option<Value> {
        Some(match (self, text) {
            (Self::Fixed(scale), _) => match Decimal::parse(text)? {
                number if number.scale() == scale => number.into(),
                number => number.with_scale(scale)?.into(),
            },
            (Self::Variable, _) => {
                let number =
                    Decimal::parse(if text.contains('.') { text.trim_end_matches('0') } else { text })?;
                Value::Struct(vec![number.scale().into(), Value::Bytes(number.to_bytes().into())])
            }
            (Self::Double, _) => Value::Float64(text.parse().ok()?),
            (Self::String(_), "NaN") => "NAN".into(),
            (Self::String(_), "Infinity") => "POSITIVE_INFINITY".into(),
            (Self::String(_), "-Infinity") => "NEGATIVE_INFINITY".into(),
            (Self::String(Some(scale @ 1..)), _)
                if text.split('.').nth(1).map(str::len) != Some(scale as usize) =>
            {
                let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
                format!("{whole}.{fraction:0<0$.0$}", scale as usize).into()
            }
            (Self::String(_), _) => text.into(),
        })
    }
}

impl Decimals {
    /// The conversion and the schema for a column with this scale.
    pub fn mapping(self, scale: Option<i32>) -> (Number, Schema) {
        match (self, scale) {
            (Self::Double, _) => (Number::Double, Type::Float64.into()),
            (Self::String, _) => (Number::String(scale), Type::String.into()),
            (Self::Precise, Some(scale)) => (Number::Fixed(scale), Logical::Decimal { scale }.into()),
            (Self::Precise, None) => {
                let schema = structure(
                    "io.debezium.data.VariableScaleDecimal",
                    [("scale", Type::Int32), ("value", Type::Bytes)],
                );
                (Number::Variable, schema.with_doc("Variable scaled decimal"))
            }
        }
    }
}
