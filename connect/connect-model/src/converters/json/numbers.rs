//! The type of a number that has no schema. An integer is an int64 if it fits, and else a decimal.

use crate::{Decimal, Value};

/// A number with a fraction or an exponent is a float64 only if that keeps its value. `None` beyond the limits of a decimal.
pub(super) fn exact(text: &str) -> Option<Value> {
    if is_integer(text) {
        return integer(text);
    }
    exact_double(text).map(Value::Float64).or_else(|| Decimal::parse(text).map(Value::Decimal))
}

fn integer(text: &str) -> Option<Value> {
    text.parse().ok().map(Value::Int64).or_else(|| Decimal::parse(text).map(Value::Decimal))
}

/// The double that is written with the value of `text`, if there is one.
pub(crate) fn exact_double(text: &str) -> Option<f64> {
    let double: f64 = text.parse().ok()?;
    if text.len() <= f64::DIGITS as usize && double.is_normal() {
        return Some(double);
    }
    is_same_number(&crate::java::float_text(double), text).then_some(double)
}

/// Whether two texts are one number, as `1.50` and `15e-1` are.
pub(crate) fn is_same_number(one: &str, other: &str) -> bool {
    one == other
        || Decimal::parse(one).zip(Decimal::parse(other)).is_some_and(|(one, other)| one.has_value_of(&other))
}

pub(crate) fn is_integer(text: &str) -> bool {
    !text.bytes().any(|byte| matches!(byte, b'.' | b'e' | b'E'))
}
