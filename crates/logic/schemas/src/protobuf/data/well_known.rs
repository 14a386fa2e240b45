//! The types of `google.protobuf` that have a form of their own in JSON.

use std::ops::Range;

use types::calendar::DateTime;

use crate::data::instant;
use crate::protobuf::pool::{Id, Pool, ROOT, Type};
use crate::protobuf::tree::camel_case;
use crate::protobuf::wire::{self, Item};

/// The years 1 to 9999.
const TIMESTAMP_SECONDS: Range<i64> = -62_135_596_800..253_402_300_800;
/// 10,000 years.
const DURATION_SECONDS_MAX: u64 = 315_576_000_000;
const SECOND_NANOS: u32 = 1_000_000_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    Any,
    /// Any JSON value.
    Value,
    Null,
    /// The form of the field 1.
    Wrapper,
    Text(TextForm),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TextForm {
    Timestamp,
    Duration,
    FieldMask,
}

pub(super) fn form(pool: &Pool, id: Id) -> Option<Form> {
    let package = &pool[pool[id].parent];
    if package.name != "protobuf"
        || pool[package.parent].name != "google"
        || pool[package.parent].parent != ROOT
    {
        return None;
    }
    Some(match pool[id].name.as_str() {
        "Any" => Form::Any,
        "Value" => Form::Value,
        "NullValue" => Form::Null,
        "Timestamp" => Form::Text(TextForm::Timestamp),
        "Duration" => Form::Text(TextForm::Duration),
        "FieldMask" => Form::Text(TextForm::FieldMask),
        "Struct" | "ListValue" | "DoubleValue" | "FloatValue" | "Int64Value" | "UInt64Value"
        | "Int32Value" | "UInt32Value" | "BoolValue" | "StringValue" | "BytesValue" => Form::Wrapper,
        _ => return None,
    })
}

/// Whether `null` is a value of this type. For other types it means no value.
pub(super) fn has_null(pool: &Pool, holds: Type) -> bool {
    matches!(holds, Type::Enum(id) | Type::Message(id) if matches!(form(pool, id), Some(Form::Value | Form::Null)))
}

impl TextForm {
    pub fn description(self) -> &'static str {
        match self {
            Self::Timestamp => "a time in the years 1 to 9999, such as \"2026-01-31T12:00:00Z\"",
            Self::Duration => "a duration of at most 10,000 years, such as \"1.5s\"",
            Self::FieldMask => "paths of fields, such as \"user.displayName,photo\"",
        }
    }

    /// `None` if the message has no text.
    pub fn print(self, items: &[Item<'_>]) -> Option<String> {
        let (seconds, nanos) = (wire::last(items, 1).bits as i64, wire::last(items, 2).bits as i32);
        let digits = Some(nanos.unsigned_abs())
            .filter(|nanos| *nanos < SECOND_NANOS)
            .map(|nanos| format!(".{nanos:09}"))?;
        let fraction = digits.trim_end_matches("000").trim_end_matches('.');
        match self {
            Self::Timestamp => (TIMESTAMP_SECONDS.contains(&seconds) && nanos >= 0)
                .then(|| format!("{}{fraction}Z", DateTime::of_seconds(seconds))),
            Self::Duration => {
                let sign = if seconds < 0 || nanos < 0 { "-" } else { "" };
                let is_valid = seconds.unsigned_abs() <= DURATION_SECONDS_MAX
                    && seconds.signum() * i64::from(nanos) >= 0;
                is_valid.then(|| format!("{sign}{}{fraction}s", seconds.unsigned_abs()))
            }
            Self::FieldMask => {
                let paths = items.iter().map(|item| item.text().ok()).collect::<Option<Vec<_>>>()?.join(",");
                Some(camel_case(&paths)).filter(|text| snake_case(text) == paths)
            }
        }
    }

    /// Appends the fields of the message with this text.
    pub fn parse(self, text: &str, out: &mut Vec<u8>) -> Option<()> {
        let (seconds, nanos) = match self {
            Self::Timestamp => timestamp(text)?,
            Self::Duration => {
                let (sign, length) = text.strip_prefix('-').map_or((1, text), |length| (-1, length));
                let (seconds, nanos) = seconds_and_nanos(length.strip_suffix('s')?)?;
                (seconds.unsigned_abs() <= DURATION_SECONDS_MAX).then_some((sign * seconds, sign * nanos))?
            }
            Self::FieldMask => {
                snake_case(text)
                    .split_terminator(',')
                    .for_each(|path| Item::sized(1, path.as_bytes()).write(out));
                return (!text.contains('_')).then_some(());
            }
        };
        [Item::varint(1, seconds), Item::varint(2, nanos)]
            .iter()
            .filter(|item| !item.is_empty())
            .for_each(|item| item.write(out));
        Some(())
    }
}

fn timestamp(text: &str) -> Option<(i64, i64)> {
    let time = instant(text)?;
    (time.is_exact && TIMESTAMP_SECONDS.contains(&time.seconds)).then_some((time.seconds, time.nanos))
}

fn seconds_and_nanos(text: &str) -> Option<(i64, i64)> {
    let (seconds, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let factor = 10_i64.pow(9_usize.checked_sub(fraction.len())? as u32);
    Some((digits(seconds)?, digits(fraction)? * factor))
}

fn digits(text: &str) -> Option<i64> {
    text.parse().ok().filter(|_| !text.starts_with(['+', '-']))
}

fn snake_case(text: &str) -> String {
    text.chars()
        .flat_map(|letter| {
            letter.is_ascii_uppercase().then_some('_').into_iter().chain([letter.to_ascii_lowercase()])
        })
        .collect()
}
