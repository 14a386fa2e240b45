//! Fields of requests. Confluent's server takes `"3"` for `3` and `false` for `"false"`, and scripts rely on that.

use std::borrow::Cow;
use std::fmt::Display;
use std::str::FromStr;

use record_formats::json_parts::{take_raw, text_of};
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

/// A number or a boolean, with or without quotes.
#[derive(Clone, Copy)]
pub(crate) struct Quotable<T>(pub(crate) T);

impl<'de, T: FromStr<Err: Display>> Deserialize<'de> for Quotable<T> {
    fn deserialize<D: Deserializer<'de>>(field: D) -> Result<Self, D::Error> {
        let text = scalar(field)?.ok_or_else(|| D::Error::custom("expected a value, not null"))?;
        text.trim().parse::<T>().map(Self).map_err(|error| Error::custom(format!("{text:?}: {error}")))
    }
}

/// A [`Quotable`]; `None` for null.
pub(crate) fn quotable<'de, D: Deserializer<'de>, T: FromStr<Err: Display>>(
    field: D,
) -> Result<Option<T>, D::Error> {
    Ok(Option::<Quotable<T>>::deserialize(field)?.map(|given| given.0))
}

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
