//! The cells of the binlog and of queries, and their one conversion into values of Connect.

mod charset;
mod json;
mod mapping;
#[cfg(test)]
mod values_test;
mod wire;

use std::borrow::Cow;

use change_events::values::{Binary, Number, Temporal, Unit};
pub(crate) use charset::Charset;
use connect_model::{Decimal, Value};
pub(crate) use mapping::Modes;
use types::calendar::Date;
pub(crate) use wire::Wire;

const DAY_US: i64 = 86_400_000_000;

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Cell<'a> {
    Null,
    Integer(i128),
    Real(f64),
    /// As the server prints it in UTC. Queries give numbers in this form, too.
    Text(Cow<'a, str>),
    Bytes(Cow<'a, [u8]>),
}

/// A conversion. The type and the settings select it once for each column.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Kind {
    Boolean,
    Int8,
    Int16,
    Int32,
    Int64,
    /// An int64 with the bits of an unsigned number.
    Wrapping,
    Float32,
    Float64,
    Number(Number),
    Text,
    Bytes(Binary),
    Bits,
    /// A default, and MariaDB's `YEAR(2)`, can have two digits.
    Year,
    /// With whether years up to 100 are adjusted.
    Temporal(Temporal, bool),
    /// It can be negative, and longer than a day.
    Time(Unit),
    Geometry,
    Point,
    Vector,
}

impl Cell<'_> {
    /// Whether it is a date without a month or a day, which stands for no time.
    pub(crate) fn is_zero_date(&self) -> bool {
        matches!(self, Self::Text(text) if text.get(5..7) == Some("00") || text.get(8..10) == Some("00"))
    }

    fn integer(&self) -> Option<i128> {
        match self {
            Self::Integer(number) => Some(*number),
            Self::Text(text) => text.parse().ok(),
            Self::Bytes(bytes) if bytes.len() <= 8 => {
                Some(bytes.iter().fold(0, |sum, byte| sum << 8 | i128::from(*byte)))
            }
            _ => None,
        }
    }
}

impl Kind {
    /// `None` if the schema cannot hold the value.
    pub(crate) fn value(self, cell: &Cell<'_>) -> Option<Value> {
        Some(match (self, cell) {
            (Self::Boolean, _) => (cell.integer()? != 0).into(),
            (Self::Int8, _) => Value::Int8(cell.integer()?.try_into().ok()?),
            (Self::Int16, _) => Value::Int16(cell.integer()?.try_into().ok()?),
            (Self::Int32, _) => Value::Int32(cell.integer()?.try_into().ok()?),
            (Self::Int64, _) => Value::Int64(cell.integer()?.try_into().ok()?),
            (Self::Wrapping, _) => Value::Int64(cell.integer()? as i64),
            (Self::Year, _) => {
                Value::Int32(adjusted(cell.integer()?.try_into().ok()?, cell.integer() != Some(0)) as i32)
            }
            (Self::Float32, Cell::Real(number)) => Value::Float32(*number as f32),
            (Self::Float64, Cell::Real(number)) => Value::Float64(*number),
            (Self::Float32 | Self::Float64, Cell::Text(text)) => {
                self.value(&Cell::Real(text.parse().ok()?))?
            }
            (Self::Number(_), Cell::Integer(number)) => Decimal::new(*number, 0).into(),
            (Self::Number(number), Cell::Text(text)) => number.value(without_zerofill(text))?,
            (Self::Text, Cell::Text(text)) => text.as_ref().into(),
            (Self::Bytes(form), Cell::Bytes(bytes)) => form.value(bytes.to_vec()),
            (Self::Bytes(form), Cell::Text(text)) => form.value(text.as_bytes().into()),
            (Self::Bits, Cell::Bytes(bytes)) => Value::Bytes(bytes.iter().rev().copied().collect()),
            (Self::Temporal(temporal, adjusts), Cell::Text(text)) => {
                temporal.value(&checked_date(text, adjusts)?)?
            }
            (Self::Time(unit), Cell::Text(text)) => match (unit, duration_us(text)?) {
                (Unit::Micros, micros) => micros.into(),
                (Unit::Nanos, micros) => (micros * 1000).into(),
                (_, 0..DAY_US) => Temporal::Time(unit).value(text)?,
                _ => return None,
            },
            (Self::Geometry | Self::Point, Cell::Bytes(bytes)) => {
                let (srid, wkb) = bytes.split_first_chunk()?;
                let mut fields = vec![
                    Value::Bytes(wkb.to_vec().into()),
                    Some(i32::from_le_bytes(*srid)).filter(|srid| *srid != 0).into(),
                ];
                if let Self::Point = self {
                    let numbers =
                        wkb.get(5..21)?.as_chunks().0.iter().map(|bytes| f64::from_le_bytes(*bytes).into());
                    fields.splice(..0, numbers);
                } else {
                    fields.push(Value::Null);
                }
                Value::Struct(fields)
            }
            (Self::Vector, Cell::Bytes(bytes)) => Value::Array(
                bytes.as_chunks().0.iter().map(|bytes| Value::Float32(f32::from_le_bytes(*bytes))).collect(),
            ),
            _ => return None,
        })
    }

    /// What stands for a zero date in a required column, and for the default `CURRENT_TIMESTAMP`.
    pub(crate) fn epoch(self) -> Option<Value> {
        match self {
            Self::Temporal(Temporal::ZonedTimestamp { .. }, _) => Some("1970-01-01T00:00:00Z".into()),
            Self::Temporal(temporal, _) => temporal.value(temporal.zero()),
            _ => None,
        }
    }
}

fn without_zerofill(text: &str) -> &str {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    &text[text.bytes().take(digits.saturating_sub(1)).take_while(|digit| *digit == b'0').count()..]
}

fn adjusted(year: i64, adjusts: bool) -> i64 {
    match year {
        0..=69 if adjusts => year + 2000,
        70..=100 if adjusts => year + 1900,
        _ => year,
    }
}

/// `None` for a day that its month lacks, which `ALLOW_INVALID_DATES` lets in.
fn checked_date(text: &str, adjusts: bool) -> Option<Cow<'_, str>> {
    let [year, month, day] =
        [0..4, 5..7, 8..10].map(|digits| text.get(digits).and_then(|digits| digits.parse::<i64>().ok()));
    let date = Date { year: adjusted(year?, adjusts), month: month?, day: day? };
    (date.day <= 28 || Date::of_days(date.days_since_1970()).month == date.month).then_some(())?;
    Some(if Some(date.year) == year { text.into() } else { format!("{}{}", date.year, &text[4..]).into() })
}

/// `-838:59:59.5`.
fn duration_us(text: &str) -> Option<i64> {
    let (clock, fraction) =
        text.trim_start_matches('-').split_once('.').unwrap_or((text.trim_start_matches('-'), "0"));
    let seconds: Option<i64> = clock
        .split(':')
        .zip([3600, 60, 1])
        .map(|(number, unit)| Some(i64::from(number.parse::<u16>().ok()?) * unit))
        .sum();
    let micros = seconds? * 1_000_000
        + 10_i64.pow(6_u32.checked_sub(fraction.len() as u32)?) * fraction.parse::<i64>().ok()?;
    Some(if text.starts_with('-') { -micros } else { micros })
}
