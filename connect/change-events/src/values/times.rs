//! Dates, times and intervals, as databases print them in ISO's order and in UTC.

use connect_model::{Logical, Schema, Type, Value};
use types::calendar::Date;

use super::schemas::named;

const SECOND_US: i64 = 1_000_000;
const DAY_US: i64 = 86_400 * SECOND_US;

#[derive(Clone, Copy, Debug)]
pub enum Temporal {
    Date(Unit),
    Time(Unit),
    Timestamp(Unit),
    ZonedTime,
    ZonedTimestamp {
        digits: usize,
    },
    /// An interval in microseconds, which cannot hold days, months or years: their lengths vary.
    Duration,
    /// Debezium's approximation of any interval in microseconds.
    AverageDuration,
    /// An interval as text.
    Interval,
}

#[derive(Clone, Copy, Debug)]
pub enum Unit {
    Millis,
    Micros,
    Nanos,
    /// Kafka's logical types.
    Connect,
    Iso,
}

crate::choices! { Times {
    Adaptive = "adaptive", AdaptiveTimestamps = "adaptive_time_microseconds", Connect = "connect", Iso = "isostring",
    Micros = "microseconds", Nanos = "nanoseconds"
} }

impl Times {
    /// The unit for a column with so many digits after the second.
    pub fn unit(self, digits: usize, is_timestamp: bool) -> Unit {
        match self {
            Self::Adaptive if digits <= 3 => Unit::Millis,
            Self::AdaptiveTimestamps if digits <= 3 && is_timestamp => Unit::Millis,
            Self::Adaptive | Self::AdaptiveTimestamps | Self::Micros => Unit::Micros,
            Self::Nanos => Unit::Nanos,
            Self::Connect => Unit::Connect,
            Self::Iso => Unit::Iso,
        }
    }
}

impl Temporal {
    pub fn schema(self) -> Schema {
        let (kind, name) = match self {
            Self::Date(Unit::Connect) => return Logical::Date.into(),
            Self::Time(Unit::Connect) => return Logical::Time.into(),
            Self::Timestamp(Unit::Connect) => return Logical::Timestamp.into(),
            Self::Date(Unit::Iso) => (Type::String, "IsoDate"),
            Self::Date(_) => (Type::Int32, "Date"),
            Self::Time(Unit::Millis) => (Type::Int32, "Time"),
            Self::Time(Unit::Micros) => (Type::Int64, "MicroTime"),
            Self::Time(Unit::Nanos) => (Type::Int64, "NanoTime"),
            Self::Time(Unit::Iso) => (Type::String, "IsoTime"),
            Self::Timestamp(Unit::Millis) => (Type::Int64, "Timestamp"),
            Self::Timestamp(Unit::Micros) => (Type::Int64, "MicroTimestamp"),
            Self::Timestamp(Unit::Nanos) => (Type::Int64, "NanoTimestamp"),
            Self::Timestamp(Unit::Iso) => (Type::String, "IsoTimestamp"),
            Self::ZonedTime => (Type::String, "ZonedTime"),
            Self::ZonedTimestamp { .. } => (Type::String, "ZonedTimestamp"),
            Self::Duration | Self::AverageDuration => (Type::Int64, "MicroDuration"),
            Self::Interval => (Type::String, "Interval"),
        };
        named(kind, &format!("time.{name}"))
    }

    pub fn zero(self) -> &'static str {
        match self {
            Self::Date(_) | Self::Timestamp(_) | Self::ZonedTimestamp { .. } => "1970-01-01",
            Self::Time(_) | Self::ZonedTime => "00:00:00",
            Self::Duration | Self::AverageDuration | Self::Interval => "PT0S",
        }
    }

    pub fn value(self, text: &str) -> Option<Value> {
        if text.ends_with("infinity") {
            return self.infinity(text);
        }
        Some(match self {
            Self::Date(unit) => date(days(text)?, unit),
            Self::Time(Unit::Millis) => Value::Int32((time_us(text)? / 1000) as i32),
            Self::Time(Unit::Connect) => Value::Time((time_us(text)? / 1000) as i32),
            Self::Time(Unit::Micros) => time_us(text)?.into(),
            Self::Time(Unit::Nanos) => (time_us(text)? * 1000).into(),
            Self::ZonedTime if text == "24:00:00+00" => "24:00:00Z".into(),
            Self::Time(Unit::Iso) | Self::ZonedTime => time_text(time_us(text)?, 0).into(),
            Self::Timestamp(Unit::Millis) => moment_us(text)?.div_euclid(1000).into(),
            Self::Timestamp(Unit::Connect) => Value::Timestamp(moment_us(text)?.div_euclid(1000)),
            Self::Timestamp(Unit::Micros) => moment_us(text)?.into(),

            Self::Timestamp(Unit::Nanos) => moment_us(text)?.checked_mul(1000)?.into(),
            Self::Timestamp(Unit::Iso) => moment_text(moment_us(text)?, 0),

            Self::ZonedTimestamp { digits } => moment_text(moment_us(text)?, digits),
            Self::Duration => {
                let [years, months, days, hours, minutes, seconds] = interval(text)?;
                let minutes = hours as i128 * 60 + minutes as i128;
                let micros = minutes * 60 * i128::from(SECOND_US) + (seconds * 1e6).round() as i128;
                ([years, months, days] == [0.0; 3]).then_some(Value::Int64(micros.try_into().ok()?))?
            }
            // Debezium calculates with floating point, and with an average month.
            Self::AverageDuration => {
                let [years, months, days, hours, minutes, seconds] = interval(text)?;
                let days = (years * 12.0 + months) * (365.25 / 12.0) + days;
                let micros = (((days * 24.0 + hours) * 60.0 + minutes) * 60.0 + seconds) * 1e6;
                (micros.abs() < i64::MAX as f64).then_some(Value::Int64(micros as i64))?
            }
            Self::Interval => {
                let [years, months, days, hours, minutes, seconds] = interval(text)?;
                format!("P{years}Y{months}M{days}DT{hours}H{minutes}M{seconds}S").into()
            }
        })
    }

    /// Debezium's values, which derive from those of the JDBC driver.
    fn infinity(self, text: &str) -> Option<Value> {
        let (days, ms, limit, iso): (i32, i64, _, _) = match text {
            "infinity" => (2_146_033_979, 9_223_372_036_825_200_000, i64::MAX, "+292278994-08-16T23:00:00Z"),
            _ => (-2_147_472_691, -9_223_372_036_832_400_000, i64::MIN, "-292275055-05-16T23:00:00Z"),
        };
        Some(match self {
            Self::Date(unit) => date(days, unit),
            Self::Timestamp(Unit::Millis) => ms.into(),
            Self::Timestamp(Unit::Connect) => Value::Timestamp(ms),
            Self::Timestamp(Unit::Micros | Unit::Nanos) | Self::Duration | Self::AverageDuration => {
                limit.into()
            }
            Self::Timestamp(Unit::Iso) => iso.into(),
            Self::ZonedTimestamp { .. } | Self::Interval => text.into(),
            Self::Time(_) | Self::ZonedTime => return None,
        })
    }
}

fn date(days: i32, unit: Unit) -> Value {
    match unit {
        Unit::Iso => (date_text(days.into()) + "Z").into(),
        Unit::Connect => Value::Date(days),
        Unit::Millis | Unit::Micros | Unit::Nanos => days.into(),
    }
}

/// The days since 1970 of a date or a timestamp.
fn days(text: &str) -> Option<i32> {
    let mut numbers = text.split(['-', ' ']).map(|number| number.parse::<u32>().ok().map(i64::from));
    let (year, month, day) = (numbers.next()??, numbers.next()??, numbers.next()??);
    Date { year: if text.ends_with(" BC") { 1 - year } else { year }, month, day }
        .days_since_1970()
        .try_into()
        .ok()
}

/// `12:34:56.78+05:30` since midnight in UTC, which can lie outside the day.
fn time_us(text: &str) -> Option<i64> {
    let clock_us = |text: &str| -> Option<i64> {
        let parts = text.split_terminator(':').zip([3600, 60, 1]);
        parts.map(|(number, seconds)| Some(i64::from(number.parse::<u8>().ok()?) * seconds * SECOND_US)).sum()
    };
    let (time, zone) = text.split_once(['+', '-']).unwrap_or((text, ""));
    let (clock, fraction) = time.split_once('.').unwrap_or((time, "0"));
    let fraction = 10_i64.pow(6_u32.checked_sub(fraction.len() as u32)?) * fraction.parse::<i64>().ok()?;
    Some(clock_us(clock)? + fraction + clock_us(zone)? * if text.contains('-') { 1 } else { -1 })
}

fn moment_us(text: &str) -> Option<i64> {
    i64::from(days(text)?).checked_mul(DAY_US)?.checked_add(text.split(' ').nth(1).map_or(Some(0), time_us)?)
}

/// The six numbers of `P1Y2M3DT4H5M6.7S`, any of which can be missing.
fn interval(text: &str) -> Option<[f64; 6]> {
    let mut numbers = [0.0; 6];
    for ((mut rest, units), numbers) in
        text.strip_prefix('P')?.split('T').zip(["YMD", "HMS"]).zip(numbers.chunks_mut(3))
    {
        for (unit, number) in units.chars().zip(numbers) {
            if let Some((digits, after)) = rest.split_once(unit) {
                (*number, rest) = (digits.parse().ok()?, after);
            }
        }
    }
    Some(numbers)
}

fn moment_text(moment_us: i64, digits: usize) -> Value {
    [date_text(moment_us.div_euclid(DAY_US)), time_text(moment_us, digits)].join("T").into()
}

fn date_text(days: i64) -> String {
    match Date::of_days(days) {
        Date { year: year @ 0..=9999, month, day } => format!("{year:04}-{month:02}-{day:02}"),
        Date { year, month, day } => format!("{year:+05}-{month:02}-{day:02}"),
    }
}

/// With 0 `digits`, the fraction has as many as it needs.
fn time_text(moment_us: i64, digits: usize) -> String {
    let (seconds, fraction) = (moment_us.rem_euclid(DAY_US) / SECOND_US, moment_us.rem_euclid(SECOND_US));
    let mut text =
        format!("{:02}:{:02}:{:02}.{fraction:06}", seconds / 3600, seconds / 60 % 60, seconds % 60);
    let end = if digits == 0 { text.trim_end_matches('0').len() } else { "00:00:00.".len() + digits };
    text.truncate(text[..end].trim_end_matches('.').len());
    text + "Z"
}
