//! Fields of requests. Confluent's server takes `"3"` for `3` and `false` for `"false"`, and scripts rely on that.

use std::borrow::Cow;

use record_formats::json_parts::{take_raw, text_of};
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// A string, a number or a boolean as text; `None` for null.
pub(crate) fn scalar<'de, D: Deserializer<'de>>(field: D) -> Result<Option<String>, D::Error> {
    match Value::deserialize(field)? {
        Value::Null => Ok(None),
        Value::String(text) => Ok(Some(text)),
        Value::Array(_) | Value::Object(_) => Err(Error::custom("expected a string, a number or a boolean")),
        other => Ok(Some(other.to_string())),
    }
}

/// The JSON text of the next value; `None` for null.
pub(crate) fn take_data<'a>(rest: &mut &'a [u8]) -> Result<Option<&'a str>, String> {
    Ok(Some(take_raw(rest)?).filter(|json| *json != "null"))
}

/// The next string or number as text; `None` for null.
pub(crate) fn take_text<'a>(rest: &mut &'a [u8]) -> Result<Option<Cow<'a, str>>, String> {
    match take_data(rest)? {
        Some(number) if number.parse::<i64>().is_ok() => Ok(Some(number.into())),
        other => other.map(text_of).transpose(),
    }
}

/// The next whole number, with or without quotes; `None` for null.
pub(crate) fn take_number(rest: &mut &[u8]) -> Result<Option<i32>, String> {
    let parse = |json: &str| {
        json.trim_matches('"').parse().map_err(|_| format!("expected a whole number, not {json}"))
    };
    take_data(rest)?.map(parse).transpose()
}

pub(crate) fn unknown(name: &str) -> Result<(), String> {
    Err(format!("unknown field `{name}`"))
}
