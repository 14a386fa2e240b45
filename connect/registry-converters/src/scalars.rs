//! Values without parts, as the codecs take them directly, and in the JSON of each language.

use std::str::FromStr;

use connect_model::java::float_text;
use connect_model::settings::Rounding;
use connect_model::{Data, Decimal, Logical, Schema, Type, Value};
use schemas::Datum;
use schemas::json::Json;
use types::calendar::{Date, DateTime};
use types::{base64, rfc3339};

use crate::shape::{Language, object};

pub(crate) const NANO_TIME: &str = "io.debezium.time.NanoTime";
pub(crate) const ZONED_TIMESTAMP: &str = "io.debezium.time.ZonedTimestamp";

/// The schema of a time that Connect's own types cannot hold.
pub(crate) fn fine_time(kind: Type, name: &str, time_type: &str) -> Schema {
    Schema::from(kind).named(name).with_version(1).with_parameters([(Schema::TIME_TYPE, time_type)])
}

/// `None` if the value has to be converted for `schema`, which [`to_json`] does.
#[inline(always)]
pub(crate) fn to_datum<'a>(language: Language, schema: &Schema, value: &'a Value) -> Option<Datum<'a>> {
    let is_time = |logical| schema.logical() == Some(logical) && language != Language::Protobuf;
    Some(match (value, schema.kind()) {
        (Value::Bytes(bytes), Type::Bytes) if schema.logical().is_none() => Datum::Bytes(bytes),
        // The data of a JSON Schema has Java's digits.
        (Value::Float32(number), Type::Float32) if language != Language::Json => Datum::Float(*number),
        (Value::Float64(number), Type::Float64) if language != Language::Json => Datum::Double(*number),
        (_, Type::Bytes | Type::Float32 | Type::Float64) => return None,
        (Value::Boolean(truth), _) => Datum::Boolean(*truth),
        (Value::String(text), _) => Datum::Text(text),
        (Value::Date(days), _) if is_time(Logical::Date) => Datum::Integer((*days).into()),
        (Value::Time(ms), _) if is_time(Logical::Time) => Datum::Integer((*ms).into()),
        (Value::Timestamp(ms), _) if is_time(Logical::Timestamp) => Datum::Integer(*ms),
        _ => Datum::Integer(value.as_i64()?),
    })
}

/// `None` if `schema` does not take the value as it is. [`to_value`] then converts or rejects its JSON.
#[inline(always)]
pub(crate) fn of_datum(schema: &Schema, datum: Datum<'_>) -> Option<Value> {
    Some(match (datum.canonical(), schema.logical(), schema.kind()) {
        (Datum::Null, ..) if schema.is_optional() => Value::Null,
        (Datum::Integer(number), None, Type::Int8) => Value::Int8(number.try_into().ok()?),
        (Datum::Integer(number), None, Type::Int16) => Value::Int16(number.try_into().ok()?),
        (Datum::Integer(number), None, Type::Int32) => Value::Int32(number.try_into().ok()?),
        (Datum::Integer(number), None, Type::Int64) => Value::Int64(number),
        (Datum::Integer(days), Some(Logical::Date), _) => Value::Date(days.try_into().ok()?),
        (Datum::Integer(ms), Some(Logical::Time), _) => Value::Time(ms.try_into().ok()?),
        (Datum::Integer(ms), Some(Logical::Timestamp), _) => Value::Timestamp(ms),
        (Datum::Float(number), None, Type::Float32) => Value::Float32(number),
        (Datum::Double(number), None, Type::Float64) => Value::Float64(number),
        (Datum::Boolean(truth), None, Type::Boolean) => Value::Boolean(truth),
        (Datum::Text(text), None, Type::String) => text.into(),
        (Datum::Bytes(bytes), None, Type::Bytes) => Value::Bytes(bytes::Bytes::copy_from_slice(bytes)),
        (Datum::Bytes(bytes), Some(Logical::Decimal { scale }), _) => {
            Decimal::from_bytes(bytes, scale)?.into()
        }
        _ => return None,
    })
}

/// `None` for a value with parts, and for a decimal that would lose digits in `schema`.
pub(crate) fn to_json(language: Language, schema: &Schema, value: &Value) -> Option<Json> {
    let numbers =
        |members: &[(&str, i64)]| object(members.iter().map(|&(name, number)| (name, number.into())));
    let printed = || Data::schemaless(value.clone()).to_string();
    if let Some(Logical::Decimal { scale }) = schema.logical() {
        let number =
            if let Value::Decimal(number) = value { number.clone() } else { Decimal::parse(&printed())? };
        return Some(match language {
            Language::Avro => of_bytes(language, &number.with_scale(scale)?.to_bytes()),
            Language::Json => Json::Number(number.to_string()),
            Language::Protobuf => object([
                ("value", of_bytes(language, &number.to_bytes())),
                ("scale", i64::from(number.scale()).into()),
            ]),
        });
    }
    let is_exact_type = value.as_i64().is_some() || matches!(value, Value::Decimal(_));
    if is_exact_type && language != Language::Json && matches!(schema.kind(), Type::Float32 | Type::Float64) {
        // The codecs reject an integer that they would round, but `is_changed` has already allowed this one.
        let double = printed().parse::<f64>().ok().filter(|it| it.is_finite())?;
        return Some(Json::Number(float_text(double).into()));
    }
    Some(match (value, language) {
        (Value::Boolean(truth), _) => Json::Bool(*truth),
        (Value::String(text), _) => text.as_str().into(),
        (Value::Bytes(bytes), _) => of_bytes(language, bytes),
        (Value::Float32(number), _) if !number.is_finite() => Json::String(printed()),
        (Value::Float64(number), _) if !number.is_finite() => Json::String(printed()),
        (Value::Float32(_) | Value::Float64(_) | Value::Decimal(_), _) => Json::Number(printed()),
        // A registered schema can count in another unit.
        (Value::Date(_) | Value::Time(_) | Value::Timestamp(_), _) if schema.check(value).is_err() => {
            return None;
        }
        (Value::Date(days), Language::Protobuf) => {
            let Date { year, month, day } = Date::of_days((*days).into());
            numbers(&[("year", year), ("month", month), ("day", day)])
        }
        (Value::Time(ms), Language::Protobuf) => {
            let ms = i64::from(*ms);
            numbers(&[
                ("hours", ms / 3_600_000),
                ("minutes", ms / 60_000 % 60),
                ("seconds", ms / 1000 % 60),
                ("nanos", ms % 1000 * 1_000_000),
            ])
        }
        (Value::Timestamp(ms), Language::Protobuf) => {
            Json::String(format!("{}.{:03}Z", DateTime::of_seconds(ms.div_euclid(1000)), ms.rem_euclid(1000)))
        }
        (Value::Date(number) | Value::Time(number), _) => i64::from(*number).into(),
        (Value::Timestamp(ms), _) => (*ms).into(),
        _ => value.as_i64()?.into(),
    })
}

/// Whether a registered schema of another type would change the value more than `rounding` allows. `own` is the value's schema.
#[inline]
pub(crate) fn is_changed(
    value: &Value,
    own: Option<&Schema>,
    registered: &Schema,
    rounding: Rounding,
) -> bool {
    match (value, registered.kind()) {
        (Value::Float32(_), _) | (Value::Float64(_), Type::Float64) | (Value::Bytes(_), Type::Bytes) => false,
        (Value::Bytes(_), _) => true,
        (&Value::Float64(double), Type::Float32) => {
            let float = double as f32;
            let is_allowed =
                f64::from(float) == double || rounding == Rounding::Approximate && float.is_finite();
            !is_allowed && loses_digits(value, Type::Float32)
        }
        (_, float @ (Type::Float32 | Type::Float64)) => loses_digits(value, float),
        (Value::Int32(_) | Value::Int64(_), _) => {
            time_unit(registered).is_some_and(|unit| own.and_then(time_unit).is_some_and(|own| own != unit))
        }
        _ => false,
    }
}

/// What the number of a time counts.
fn time_unit(schema: &Schema) -> Option<&'static str> {
    let name = schema.name()?;
    match name.strip_prefix("io.debezium.time.").or(name.strip_prefix("org.apache.kafka.connect.data."))? {
        "Date" => Some("days"),
        "Time" | "Timestamp" => Some("milliseconds"),
        "MicroTime" | "MicroTimestamp" => Some("microseconds"),
        "NanoTime" | "NanoTimestamp" => Some("nanoseconds"),
        _ => None,
    }
}

fn loses_digits(value: &Value, float: Type) -> bool {
    let bits = if float == Type::Float32 { f32::MANTISSA_DIGITS } else { f64::MANTISSA_DIGITS };
    if value.as_i64().is_some_and(|integer| integer.unsigned_abs() <= 1 << bits) {
        return false;
    }
    let digits = Data::schemaless(value.clone()).to_string();
    Decimal::parse(&digits).is_some() && Value::exact_number(&digits, float).is_none()
}

/// `None` if the JSON is no value of the schema.
pub(crate) fn to_value(language: Language, schema: &Schema, json: &Json) -> Option<Value> {
    let member = |name| member(json, name);
    // Protobuf quotes long integers and the keys of maps, and has a number for an unknown constant of an enum.
    let word = match json {
        Json::Number(text) => Some(text.as_str()),
        Json::String(text) if language != Language::Json => Some(text.as_str()),
        _ => None,
    };
    Some(match (schema.logical(), json) {
        (Some(Logical::Decimal { scale }), Json::Number(text)) => {
            Decimal::parse(text)?.with_scale(scale)?.into()
        }
        (Some(Logical::Decimal { scale }), Json::Object(_)) => {
            let bytes = json
                .get("value")
                .filter(|value| value.as_str() != Some(""))
                .map_or(Some(vec![0]), |value| to_bytes(language, value))?;
            Decimal::from_bytes(&bytes, member("scale") as i32)?.with_scale(scale)?.into()
        }
        (Some(Logical::Decimal { scale }), _) => {
            Decimal::from_bytes(&to_bytes(language, json)?, scale)?.into()
        }
        (Some(Logical::Date), Json::Object(_)) => {
            let date = Some(Date { year: member("year"), month: member("month"), day: member("day") })
                .filter(|date| date.exists())?;
            Value::Date(date.days_since_1970().try_into().ok()?)
        }
        (Some(Logical::Time), Json::Object(_)) => {
            Value::Time((nanos_of_day(json)? / 1_000_000).try_into().ok()?)
        }
        (None, Json::Object(_)) if language == Language::Protobuf && schema.name() == Some(NANO_TIME) => {
            Value::Int64(nanos_of_day(json)?)
        }
        (Some(Logical::Timestamp), Json::String(text)) => {
            rfc3339::instant(text).map(|it| Value::Timestamp(it.seconds * 1000 + it.nanos / 1_000_000))?
        }
        (Some(Logical::Date), _) => Value::Date(integer(word?)?),
        (Some(Logical::Time), _) => Value::Time(integer(word?)?),
        (Some(Logical::Timestamp), _) => Value::Timestamp(integer(word?)?),
        (None, _) => match schema.kind() {
            Type::Int8 => Value::Int8(integer(word?)?),
            Type::Int16 => Value::Int16(integer(word?)?),
            Type::Int32 => Value::Int32(integer(word?)?),
            Type::Int64 => Value::Int64(integer(word?)?),
            Type::Float32 => Value::Float32(float(word?)?),
            Type::Float64 => Value::Float64(float(word?)?),
            Type::Boolean => json.as_bool().or_else(|| word?.parse().ok())?.into(),
            Type::String => json.as_str().or(word.filter(|_| language == Language::Protobuf))?.into(),
            Type::Bytes => Value::Bytes(to_bytes(language, json)?.into()),
            Type::Array | Type::Map | Type::Struct => return None,
        },
    })
}

/// Whether [`to_value`] cuts this time of Protobuf to milliseconds.
pub(crate) fn is_cut(schema: &Schema, json: &Json) -> bool {
    let nanos = match schema.logical() {
        Some(Logical::Time) => member(json, "nanos"),
        Some(Logical::Timestamp) => json.as_str().and_then(rfc3339::instant).map_or(0, |time| time.nanos),
        _ => 0,
    };
    nanos % 1_000_000 != 0
}

/// Reads a `google.type.TimeOfDay`.
fn nanos_of_day(json: &Json) -> Option<i64> {
    let seconds = (member(json, "hours") * 60 + member(json, "minutes")) * 60 + member(json, "seconds");
    seconds.checked_mul(1_000_000_000)?.checked_add(member(json, "nanos"))
}

/// An int32 in a message of Protobuf.
fn member(json: &Json, name: &str) -> i64 {
    crate::labels::integer(json, name).unwrap_or(0).into()
}

/// For JSON Schema, 5.0 and 1e3 are integers, too.
fn integer<T: FromStr + TryFrom<i128>>(text: &str) -> Option<T> {
    text.parse().ok().or_else(|| Decimal::parse(text)?.with_scale(0)?.unscaled()?.try_into().ok())
}

/// `None` for digits beyond the range of the type, which would be read as an infinity.
fn float<T: FromStr + Copy + Into<f64>>(text: &str) -> Option<T> {
    let number: T = text.parse().ok()?;
    (number.into().is_finite() || text.ends_with(char::is_alphabetic)).then_some(number)
}

/// The default of a schema, unless it has parts.
pub(crate) fn default_of(language: Language, schema: &Schema) -> Option<Json> {
    to_json(language, schema, schema.default_value())
}

pub(crate) fn of_bytes(language: Language, bytes: &[u8]) -> Json {
    Json::String(if language == Language::Avro {
        bytes.iter().copied().map(char::from).collect()
    } else {
        base64::encode(bytes)
    })
}

fn to_bytes(language: Language, json: &Json) -> Option<Vec<u8>> {
    let text = json.as_str()?;
    if language == Language::Avro {
        text.chars().map(|letter| letter.try_into().ok()).collect()
    } else {
        base64::decode_data(text)
    }
}
