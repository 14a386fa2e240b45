//! Conversions between numeric types. Unlike Java's casts, they never wrap, truncate or round.

use super::Value;
use crate::Type;
use crate::converters::numbers::{is_integer, is_same_number};
use crate::java::{float_text, parse_float, trim};

impl Value {
    /// The same number in the type `kind`; `None` if that type cannot hold it. A float holds a number if it prints as that number.
    pub(crate) fn to_number(&self, kind: Type) -> Option<Self> {
        match (self, kind) {
            (Self::Float32(_), Type::Float32) | (Self::Float64(_), Type::Float64) => Some(self.clone()),
            (&Self::Float32(number), _) => Self::Float64(number.into()).to_number(kind),
            (&Self::Float64(number), Type::Float32)
                if number.is_nan() || f64::from(number as f32) == number =>
            {
                Some(Self::Float32(number as f32))
            }
            (&Self::Float64(number), Type::Float32) => Self::exact_number(&float_text(number), kind),
            (&Self::Float64(number), _) if number.fract() == 0.0 => {
                Self::of_integer((number as i128).try_into().ok()?, kind)
            }
            (Self::Decimal(number), Type::Float32 | Type::Float64) => {
                Self::exact_number(&number.to_string(), kind)
            }
            (Self::Decimal(number), _) => {
                Self::of_integer(number.with_scale(0)?.unscaled()?.try_into().ok()?, kind)
            }
            _ => Self::of_integer(self.as_i64()?, kind),
        }
    }

    fn of_integer(number: i64, kind: Type) -> Option<Self> {
        let fits = |mantissa_bits: u32| number.unsigned_abs() <= 1 << mantissa_bits;
        match kind {
            Type::Int8 => number.try_into().ok().map(Self::Int8),
            Type::Int16 => number.try_into().ok().map(Self::Int16),
            Type::Int32 => number.try_into().ok().map(Self::Int32),
            Type::Int64 => Some(Self::Int64(number)),
            Type::Float32 if fits(f32::MANTISSA_DIGITS) => Some(Self::Float32(number as f32)),
            Type::Float64 if fits(f64::MANTISSA_DIGITS) => Some(Self::Float64(number as f64)),
            _ => Self::exact_number(itoa::Buffer::new().format(number), kind),
        }
    }

    /// A number in decimal notation as one of the type `kind`; `None` if that would change a digit. A float64 also holds
    /// the fraction that C's `%.16g` or `%.17g` prints for it, such as 52.520007999999997 for 52.520008.
    pub fn exact_number(text: &str, kind: Type) -> Option<Self> {
        let value = Self::parse_number(text, kind)?;
        let printed = match value {
            Self::Float32(number) if number.is_finite() => float_text(number),
            Self::Float64(number) if number.is_finite() => float_text(number),
            _ => return Some(value),
        };
        let text = trim(text).trim_end_matches(['d', 'D', 'f', 'F']);
        let is_long_form = || {
            let Self::Float64(number) = value else { return false };
            !is_integer(text) && (15..=16).any(|digits| is_same_number(&format!("{number:.digits$e}"), text))
        };
        (is_same_number(&printed, text) || is_long_form()).then_some(value)
    }

    /// A number in decimal notation as one of the type `kind`, if it is in range. A float is the nearest one.
    pub(crate) fn parse_number(text: &str, kind: Type) -> Option<Self> {
        let is_in_range = |number: f64| !number.is_infinite() || text.contains("Infinity");
        match kind {
            Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64 => {
                Self::of_integer(text.parse().ok()?, kind)
            }
            Type::Float32 => {
                parse_float::<f32>(text).filter(|it| is_in_range((*it).into())).map(Self::Float32)
            }
            Type::Float64 => parse_float::<f64>(text).filter(|it| is_in_range(*it)).map(Self::Float64),
            _ => None,
        }
    }
}
