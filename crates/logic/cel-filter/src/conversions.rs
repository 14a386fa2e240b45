//! The conversions between types. Each gives `None` for a value that it cannot convert.

use crate::time::{self, Nanoseconds};
use crate::values::Value;

/// 2 to the power of 63.
const INT_END: f64 = 9_223_372_036_854_775_808.0;

pub(crate) fn int(value: &Value<'_>) -> Option<i64> {
    match value {
        Value::Double(number) => (number.abs() < INT_END).then_some(*number as i64),
        Value::Text(text) => text.parse().ok(),
        Value::Timestamp(timestamp) => Some(timestamp.seconds()),
        _ => value.integer()?.try_into().ok(),
    }
}

pub(crate) fn uint(value: &Value<'_>) -> Option<u64> {
    match value {
        Value::Double(number) => (0.0..2.0 * INT_END).contains(number).then_some(*number as u64),
        Value::Text(text) => text.parse().ok(),
        _ => value.integer()?.try_into().ok(),
    }
}

pub(crate) fn double(value: &Value<'_>) -> Option<f64> {
    match value {
        Value::Text(text) => text.parse().ok(),
        _ => value.number(),
    }
}

pub(crate) fn bool(value: &Value<'_>) -> Option<bool> {
    match value {
        Value::Bool(truth) => Some(*truth),
        Value::Text(text) => match &**text {
            "true" | "True" | "TRUE" | "t" | "T" | "1" => Some(true),
            "false" | "False" | "FALSE" | "f" | "F" | "0" => Some(false),
            _ => None,
        },
        _ => None,
    }
}

pub(crate) fn string(value: &Value<'_>) -> Option<String> {
    match value {
        Value::Bool(truth) => Some(truth.to_string()),
        Value::Int(number) => Some(number.to_string()),
        Value::Uint(number) => Some(number.to_string()),
        Value::Double(number) => Some(number.to_string()),
        Value::Text(text) => Some(str::to_owned(text)),
        Value::Bytes(bytes) => str::from_utf8(bytes).ok().map(str::to_owned),
        Value::Timestamp(timestamp) => Some(time::timestamp_text(*timestamp)),
        Value::Duration(duration) => Some(time::duration_text(*duration)),
        Value::Null | Value::List(_) | Value::Map(_) => None,
    }
}

/// An int is in seconds since 1970.
pub(crate) fn timestamp(value: &Value<'_>) -> Option<Nanoseconds> {
    match value {
        Value::Timestamp(timestamp) => Some(*timestamp),
        Value::Int(seconds) => Nanoseconds::timestamp_of_seconds(*seconds),
        Value::Text(text) => time::parse_timestamp(text),
        _ => None,
    }
}

pub(crate) fn duration(value: &Value<'_>) -> Option<Nanoseconds> {
    match value {
        Value::Duration(duration) => Some(*duration),
        Value::Text(text) => time::parse_duration(text),
        _ => None,
    }
}
