//! A value without parts, as it passes between a program and a codec.

use crate::json::Json;

/// A value without parts. Logical types are not applied: a date is its number, and a decimal is its bytes.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Datum<'a> {
    /// Null.
    Null,
    /// True or false.
    Boolean(bool),
    /// An integer of any width.
    Integer(i64),
    /// A floating-point number of 32 bits. Every NaN is encoded with the same bits.
    Float(f32),
    /// A floating-point number of 64 bits. Every NaN is encoded with the same bits.
    Double(f64),
    /// A string, or the symbol of an enum.
    Text(&'a str),
    /// Bytes.
    Bytes(&'a [u8]),
}

impl Datum<'_> {
    /// The same value in JSON. `of_bytes` converts bytes, for which each format has its own string.
    pub fn to_json(self, of_bytes: impl FnOnce(&[u8]) -> Json) -> Json {
        let float = |digits: String| match &*digits {
            "NaN" => Json::String(digits),
            "inf" | "-inf" => Json::String(digits.replace("inf", "Infinity")),
            _ => Json::Number(digits),
        };
        match self {
            Self::Null => Json::Null,
            Self::Boolean(truth) => Json::Bool(truth),
            Self::Integer(number) => number.into(),
            Self::Float(number) => float(format!("{number:?}")),
            Self::Double(number) => float(format!("{number:?}")),
            Self::Text(text) => text.into(),
            Self::Bytes(bytes) => of_bytes(bytes),
        }
    }

    /// The same value, but a NaN loses its sign and its payload, as it does in JSON.
    #[inline]
    #[must_use]
    pub fn canonical(self) -> Self {
        match self {
            Self::Float(number) if number.is_nan() => Self::Float(f32::NAN),
            Self::Double(number) if number.is_nan() => Self::Double(f64::NAN),
            _ => self,
        }
    }
}
