//! The values that contain no others: their JSON text, and their bytes.

use core::fmt::NumBuffer;
use std::fmt::Write;
use std::str::FromStr;

use super::logical::Logical;
use crate::avro::model::Kind;
use crate::data::{Datum, Fault, byte_array, rounds_integer, varint};
use crate::json::{Comments, Decimal, Float, Json, Quoted, excerpt, listed, push_float};

pub fn print_integer(number: i64, logical: Option<Logical>, json: &mut String) {
    if !matches!(logical, Some(Logical::Time(time)) if time.print(number, json).is_some()) {
        json.push_str(number.format_into(&mut NumBuffer::new()));
    }
}

/// A finite number always gets a point or an exponent, so that a union does not take it for an integer.
pub fn print_float(number: impl Float, json: &mut String) {
    match number.into() {
        f64::INFINITY => json.push_str("\"Infinity\""),
        f64::NEG_INFINITY => json.push_str("\"-Infinity\""),
        wide if wide.is_nan() => json.push_str("\"NaN\""),
        _ => push_float(number, json),
    }
}

pub fn print_bytes(bytes: &[u8], logical: Option<Logical>, json: &mut String) {
    match logical {
        Some(Logical::Decimal(decimal)) if decimal.print(bytes, json).is_some() => {}
        Some(Logical::Decimal(_)) => print_hexadecimal("\"0x", bytes, &[], json),
        Some(Logical::Uuid) => print_hexadecimal("\"", bytes, &[4, 6, 8, 10], json),
        _ => Quoted(&latin1(bytes)).append_to(json),
    }
}

fn print_hexadecimal(opening: &str, bytes: &[u8], hyphens_before: &[usize], json: &mut String) {
    json.push_str(opening);
    for (at, byte) in bytes.iter().enumerate() {
        let _ = write!(json, "{}{byte:02x}", if hyphens_before.contains(&at) { "-" } else { "" });
    }
    json.push('"');
}

/// Appends the bytes of `value`. `None` if it is no scalar of this type.
pub fn encode(value: &Json, kind: &Kind, logical: Option<Logical>, data: &mut Vec<u8>) -> Option<()> {
    let datum = match kind {
        Kind::Null => matches!(value, Json::Null).then_some(Datum::Null)?,
        Kind::Boolean => Datum::Boolean(value.as_bool()?),
        Kind::Int | Kind::Long => Datum::Integer(integer(value, logical)?),
        Kind::Float => Datum::Float(float(value)?),
        Kind::Double => Datum::Double(float(value)?),
        Kind::String | Kind::Enum(_) => Datum::Text(value.as_str()?),
        Kind::Bytes | Kind::Fixed(_) => Datum::Bytes(&bytes(value, logical)?),
        Kind::Array(_) | Kind::Map(_) | Kind::Record(_) | Kind::Union(_) => return None,
    };
    put(datum, kind, data)
}

/// Appends the bytes of `datum`. `None` if this type does not take it as it is.
#[inline(always)]
pub fn put(datum: Datum<'_>, kind: &Kind, data: &mut Vec<u8>) -> Option<()> {
    match (kind, datum.canonical()) {
        (Kind::Null, Datum::Null) => {}
        (Kind::Boolean, Datum::Boolean(truth)) => data.push(truth.into()),
        (Kind::Int, Datum::Integer(number)) => varint::put(i32::try_from(number).ok()?.into(), data),
        (Kind::Long, Datum::Integer(number)) => varint::put(number, data),
        (Kind::Float, Datum::Float(number)) => data.extend_from_slice(&number.to_le_bytes()),
        (Kind::Double, Datum::Double(number)) => data.extend_from_slice(&number.to_le_bytes()),
        (Kind::Double, Datum::Integer(number)) => {
            data.extend_from_slice(&f64::from(i32::try_from(number).ok()?).to_le_bytes())
        }
        (Kind::String, Datum::Text(text)) => put_with_length(text.as_bytes(), data),
        (Kind::Enum(it), Datum::Text(text)) => varint::put(*it.positions.get(text)? as i64, data),
        (Kind::Bytes, Datum::Bytes(bytes)) => put_with_length(bytes, data),
        (Kind::Fixed(size), Datum::Bytes(bytes)) if bytes.len() == *size as usize => {
            data.extend_from_slice(bytes)
        }
        _ => return None,
    }
    Some(())
}

/// Bytes as a string with one character for each.
pub fn latin1(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

/// Whether this type would change the integer part of the number `digits`.
pub fn rounds(digits: &str, kind: &Kind) -> bool {
    // Every integer of seven digits is exact.
    digits.find('.').unwrap_or(digits.len()) > 7
        && match kind {
            Kind::Float => digits.parse::<f32>().is_ok_and(|number| rounds_integer(digits, number)),
            Kind::Double => digits.parse::<f64>().is_ok_and(|number| rounds_integer(digits, number)),
            _ => false,
        }
}

#[inline]
pub fn put_with_length(bytes: &[u8], data: &mut Vec<u8>) {
    varint::put(bytes.len() as i64, data);
    data.extend_from_slice(bytes);
}

fn integer(value: &Json, logical: Option<Logical>) -> Option<i64> {
    match (value, logical) {
        (Json::String(text), Some(Logical::Time(time))) => time.parse(text),
        // Some programs write integers as 1.0 or 1e3.
        (Json::Number(digits), _) => {
            value.as_i64().or_else(|| Decimal::parse(digits)?.shifted(0, 19)?.parse().ok())
        }
        _ => None,
    }
}

fn float<T: FromStr + Copy + Into<f64>>(value: &Json) -> Option<T> {
    match value {
        Json::Number(digits) => digits.parse().ok().filter(|number: &T| (*number).into().is_finite()),
        Json::String(text) if matches!(text.as_str(), "NaN" | "Infinity" | "-Infinity") => text.parse().ok(),
        _ => None,
    }
}

fn bytes(value: &Json, logical: Option<Logical>) -> Option<Vec<u8>> {
    match (value, logical) {
        (Json::Array(_), _) => byte_array(value),
        (Json::Number(digits), Some(Logical::Decimal(decimal))) => decimal.parse(digits),
        (Json::String(text), Some(Logical::Decimal(decimal))) => match Json::parse(text, Comments::Refused) {
            Ok(Json::Number(digits)) => decimal.parse(&digits),
            _ => hex::decode(text.strip_prefix("0x")?).ok(),
        },
        (Json::String(text), Some(Logical::Uuid)) => hex::decode(text.replace('-', "")).ok(),
        _ => value.as_str()?.chars().map(|character| u8::try_from(character).ok()).collect(),
    }
}

/// Says what the type with this `label` accepts instead of `value`.
pub fn mismatch(value: &Json, kind: &Kind, logical: Option<Logical>, label: &str) -> Fault {
    let wanted = match (logical, kind) {
        (Some(Logical::Decimal(it)), _) => {
            format!(
                "a decimal with at most {} digits before the point and {} after it",
                it.precision - it.scale,
                it.scale
            )
        }
        (Some(it @ Logical::Time(time)), _)
            if value.as_str().is_some_and(|text| time.has_whole_seconds(text)) =>
        {
            format!("a time that is no more precise than the unit of {it}")
        }
        (Some(Logical::Time(time)), _) => {
            let mut wanted = "an integer, or a string like ".to_owned();
            time.print(0, &mut wanted);
            wanted
        }
        (Some(Logical::Uuid), _) => "a UUID".to_owned(),
        (_, Kind::Null) => "null".to_owned(),
        (_, Kind::Int | Kind::Array(_)) => format!("an {label}"),
        (_, Kind::Bytes) => "bytes, as a string of characters up to U+00FF".to_owned(),
        (_, Kind::Fixed(size)) => format!("{size} bytes, as a string of characters up to U+00FF"),
        (_, Kind::Enum(it)) => format!("one of {}", listed(&mut it.symbols.iter().map(String::as_str))),
        (_, Kind::Record(_)) => format!("an object for the record {}", excerpt(label)),
        _ => format!("a {label}"),
    };
    Fault::expected(&wanted, value)
}
