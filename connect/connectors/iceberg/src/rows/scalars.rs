//! Values for columns of primitive types. A float or a time that would lose digits fits only with `milena.rounding`.

use std::ops::Range;

use base64::prelude::{BASE64_STANDARD, Engine};
use connect_model::settings::Rounding;
use connect_model::{DataError, Decimal, Type, Value};
use iceberg::spec::{Literal, PrimitiveLiteral, PrimitiveType};
use jiff::civil::{DateTime, Time, date};
use jiff::fmt::temporal::Pieces;

use super::{Part, VARIABLE_DECIMAL};

const MILLI_NS: i128 = 1_000_000;
const DAY_NS: i128 = 86_400_000 * MILLI_NS;
const YEARS_1_TO_9999: Range<i128> = -719_162 * DAY_NS..2_932_897 * DAY_NS;
/// Seconds since 1970 fall into this range if they are taken for milliseconds.
const YEAR_1970: Range<i128> = 1..365 * DAY_NS;
const EPOCH: DateTime = date(1970, 1, 1).at(0, 0, 0, 0);
const NEW_TABLE: &str =
    "; Iceberg cannot change this type, so write to a new table whose column has a wider one";

/// The error names the setting that would make the value fit, if there is one.
pub(super) fn scalar(part: Part<'_>, kind: &PrimitiveType, rounding: Rounding) -> Result<Literal, DataError> {
    use PrimitiveType as To;
    if let Some(cell) = convert(part, kind, false) {
        return Ok(cell);
    }
    let is_timestamp = matches!(kind, To::Timestamp | To::Timestamptz | To::TimestampNs | To::TimestamptzNs);
    let is_approximate = is_timestamp
        || matches!(kind, To::Date | To::Time)
        || matches!(part.value, Value::Float32(_) | Value::Float64(_));
    let remedy = match convert(part, kind, true).filter(|_| is_approximate) {
        Some(cell) if rounding == Rounding::Approximate => return Ok(cell),
        Some(_) if matches!(kind, To::Int | To::Long | To::Date) => NEW_TABLE,
        Some(_) => "; milena.rounding=approximate rounds it",
        None if is_timestamp && part.value.as_i64().is_some() => {
            "; if it does not count milliseconds, convert it with TimestampConverter and unix.precision"
        }
        None if matches!(part.value, Value::Decimal(_)) => NEW_TABLE,
        None => "",
    };
    Err(DataError::new(format!("{}{remedy}", part.misfit(kind))))
}

/// `None` if the value does not fit. With `rounds`, a number is rounded, and a time is truncated.
fn convert(part: Part<'_>, kind: &PrimitiveType, rounds: bool) -> Option<Literal> {
    use PrimitiveType as To;
    let long = |number: i128| i64::try_from(number).ok().map(Literal::long);
    let int = |number: i128| i32::try_from(number).ok().map(Literal::int);
    let in_units = |time_ns: i128, unit_ns: i128| {
        (rounds || time_ns % unit_ns == 0).then_some(time_ns.div_euclid(unit_ns))
    };
    match (kind, part.value) {
        (To::Boolean, Value::Boolean(truth)) => Some(Literal::bool(*truth)),
        (To::Boolean, value) => value.as_str()?.to_ascii_lowercase().parse::<bool>().ok().map(Literal::bool),
        (To::Int, _) => int(digits(part, 0, rounds)?),
        (To::Long, _) => long(digits(part, 0, rounds)?),
        (To::Float, _) => {
            let number = float(part).filter(|wide| wide.is_finite() == (*wide as f32).is_finite())?;
            (rounds || is_kept(part, number as f32, Type::Float32)).then(|| Literal::float(number as f32))
        }
        (To::Double, _) => float(part)
            .filter(|number| rounds && number.is_finite() || is_kept(part, *number, Type::Float64))
            .map(Literal::double),
        (To::Decimal { precision, scale }, _) => {
            let limit = 10_u128.checked_pow(*precision)?;
            digits(part, *scale as i32, rounds).filter(|it| it.unsigned_abs() < limit).map(Literal::decimal)
        }
        (To::Date, _) => int(in_units(nanoseconds(part, kind)?, DAY_NS)?),
        (To::Time, _) => {
            long(in_units(nanoseconds(part, kind).filter(|ns| (0..DAY_NS).contains(ns))?, 1000)?)
        }
        // PostgreSQL's infinities get DuckDB's numbers for them.
        (To::Timestamptz, Value::String(text)) if text == "infinity" => long(i64::MAX.into()),
        (To::Timestamptz, Value::String(text)) if text == "-infinity" => long((-i64::MAX).into()),
        (To::Timestamp | To::Timestamptz, _) => long(in_units(nanoseconds(part, kind)?, 1000)?),
        (To::TimestampNs | To::TimestamptzNs, _) => long(nanoseconds(part, kind)?),
        (To::String, _) if part.debezium_type() == VARIABLE_DECIMAL => decimal(part).map(Literal::string),
        (To::String, _) => part.text().map(|text| Literal::Primitive(PrimitiveLiteral::String(text))),
        (To::Uuid, value) => value.as_str()?.parse().ok().map(Literal::uuid),
        (To::Fixed(length), value) => {
            bytes(value).filter(|it| it.len() as u64 == *length).map(Literal::fixed)
        }
        (To::Binary, value) => bytes(value).map(Literal::binary),
    }
}

/// The number times 10 to the power of `scale`.
fn digits(part: Part<'_>, scale: i32, rounds: bool) -> Option<i128> {
    match part.value.as_i64() {
        Some(number) if scale == 0 => Some(number.into()),
        _ => {
            let number = decimal(part)?;
            if !rounds || number.scale() <= scale {
                return number.with_scale(scale)?.unscaled();
            }
            let (digits, unit) = (number.unscaled()?, 10_i128.checked_pow(number.scale().abs_diff(scale)));
            // Halves go away from zero.
            unit.map_or(Some(0), |unit| Some(digits.checked_add(digits.signum() * (unit / 2))? / unit))
        }
    }
}

fn decimal(part: Part<'_>) -> Option<Decimal> {
    match (part.value, part.debezium_type()) {
        (Value::Decimal(number), _) => Some(number.clone()),
        (Value::Struct(fields), VARIABLE_DECIMAL) => {
            let [Value::Int32(scale), Value::Bytes(digits)] = &fields[..] else { return None };
            Decimal::from_bytes(digits, *scale)
        }
        _ => Decimal::parse(&part.text()?),
    }
}

fn float(part: Part<'_>) -> Option<f64> {
    match part.value {
        Value::Float32(number) => Some((*number).into()),
        Value::Float64(number) => Some(*number),
        Value::String(text) => text.parse().ok(),
        value => {
            value.as_i64().map(|number| number as f64).or_else(|| decimal(part)?.to_string().parse().ok())
        }
    }
}

/// Whether a cell has the value, or prints as its digits.
fn is_kept(part: Part<'_>, cell: impl Into<f64> + ToString + Copy, kind: Type) -> bool {
    let wide: f64 = cell.into();
    match (part.value, part.value.as_i64()) {
        (Value::Float32(_), _) => true,
        (Value::Float64(number), _) => {
            wide.is_nan() || wide.to_bits() == number.to_bits() || cell.to_string().parse() == Ok(*number)
        }
        (_, Some(number)) => wide as i128 == i128::from(number),
        _ => decimal(part).is_none_or(|exact| Value::exact_number(&exact.to_string(), kind).is_some()),
    }
}

fn bytes(value: &Value) -> Option<Vec<u8>> {
    if let Value::Bytes(bytes) = value {
        Some(bytes.to_vec())
    } else {
        BASE64_STANDARD.decode(value.as_str()?).ok()
    }
}

/// Since 1970, or since midnight.
fn nanoseconds(part: Part<'_>, kind: &PrimitiveType) -> Option<i128> {
    if let Some(number) = part.value.as_i64() {
        let unit_ns = match (part.debezium_type(), kind) {
            ("time.NanoTime" | "time.NanoTimestamp", _) => 1,
            ("time.MicroTime" | "time.MicroTimestamp", _) => 1000,
            ("time.Date", _) | ("", PrimitiveType::Date) => DAY_NS,
            _ => MILLI_NS,
        };
        // Any other bare number has another unit.
        let is_timestamp = !matches!(kind, PrimitiveType::Date | PrimitiveType::Time);
        let is_plausible =
            |ns: &i128| YEARS_1_TO_9999.contains(ns) && !(is_timestamp && YEAR_1970.contains(ns));
        return Some(i128::from(number) * unit_ns)
            .filter(|ns| !part.debezium_type().is_empty() || is_plausible(ns));
    }
    let Some(text) = part.value.as_str() else {
        return Some(i128::from(part.value.as_time_ms()?) * MILLI_NS);
    };
    let dated = (*kind == PrimitiveType::Time).then(|| format!("1970-01-01T{text}"));
    let pieces = Pieces::parse(dated.as_deref().unwrap_or(text)).ok()?;
    let offset_seconds = pieces.to_numeric_offset().map_or(0, |offset| offset.seconds());
    // A column without a zone would lose the offset.
    if offset_seconds != 0 && !matches!(kind, PrimitiveType::Timestamptz | PrimitiveType::TimestamptzNs) {
        return None;
    }
    let local = pieces.date().to_datetime(pieces.time().unwrap_or(Time::MIN)).duration_since(EPOCH);
    Some(local.as_nanos() - i128::from(offset_seconds) * 1000 * MILLI_NS)
}
