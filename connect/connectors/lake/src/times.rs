//! The time of a record, and periods on the clocks of a zone.

use connect_model::settings::FromSetting;
use connect_model::{DataError, Record, Schema, Text, Value};
use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};
use types::rfc3339;

use crate::iso_times;

pub(crate) const HOUR_MS: i64 = 3_600_000;
pub(crate) const DAY_MS: i64 = 24 * HOUR_MS;

/// Where the time of a record comes from.
pub(crate) enum TimeSource {
    /// The clock of the worker at the first record of the batch.
    Clock,
    Record,
    /// Names with dots between them.
    Field(Text),
}

impl TimeSource {
    /// Milliseconds since 1970, in a year of at most four digits; `None` for the clock.
    pub(crate) fn of(&self, record: &Record) -> Result<Option<i64>, DataError> {
        let (time_ms, field) = match self {
            Self::Clock => return Ok(None),
            Self::Record => (record.timestamp_ms, "the timestamp"),
            Self::Field(path) => (in_field(record, path), path.as_str()),
        };
        let valid = time_ms.filter(|ms| Timestamp::from_millisecond(*ms).is_ok());
        valid
            .map(Some)
            .ok_or_else(|| DataError::new(format!("{field} of the record is missing, or is not a time")))
    }
}

fn in_field(record: &Record, path: &str) -> Option<i64> {
    let (mut schema, mut value) = (record.value.schema.as_ref(), &record.value.value);
    for name in path.split('.') {
        (schema, value) = match value {
            Value::Struct(values) => {
                schema?.field(name).and_then(|(at, own)| Some((Some(own), values.get(at)?)))?
            }
            Value::Map(map) => (schema.and_then(Schema::items), map.get(name)?),
            _ => return None,
        };
    }
    let whole = |number: f64| number.is_finite().then_some(number as i64);
    let number = match value {
        Value::String(text) => return text.parse().ok().or_else(|| iso_times::read_ms(text)),
        Value::Float32(number) => whole((*number).into()),
        Value::Float64(number) => whole(*number),
        // A double could round the last fraction of an hour up to the next hour.
        Value::Decimal(number) => match number.with_scale(number.scale().max(0))?.to_string() {
            text if text.contains('E') => Some(0),
            text => text.split('.').next()?.parse().ok(),
        },
        _ => value.as_time_ms().or(value.as_i64()),
    }?;
    match schema.and_then(Schema::name) {
        Some("io.debezium.time.Date") => number.checked_mul(DAY_MS),
        Some("io.debezium.time.MicroTimestamp") => Some(number.div_euclid(1000)),
        Some("io.debezium.time.NanoTimestamp") => Some(number.div_euclid(1_000_000)),
        _ => Some(number),
    }
}

/// A time zone. Its rules are in the program, so that they do not differ between machines.
pub(crate) struct Zone(TimeZone);

impl FromSetting for Zone {
    fn from_setting(text: &str) -> Result<Self, String> {
        let fixed = || {
            let midnight = rfc3339::instant(&format!("1970-01-01T00:00:00{text}"))?;
            Offset::from_seconds(-midnight.seconds as i32).ok().map(TimeZone::fixed)
        };
        TimeZone::get(text)
            .ok()
            .or_else(fixed)
            .map(Self)
            .ok_or_else(|| "must be a zone such as UTC, Europe/Prague or +02:00".into())
    }
}

impl Zone {
    pub(crate) fn minutes_east(&self, time_ms: i64) -> i32 {
        self.0.to_offset(Timestamp::from_millisecond(time_ms).unwrap_or_default()).seconds() / 60
    }

    /// The beginning of the period around a time, by the offset that the zone has at that time.
    pub(crate) fn period_start_ms(&self, time_ms: i64, period_ms: i64) -> i64 {
        time_ms - (time_ms + i64::from(self.minutes_east(time_ms)) * 60_000).rem_euclid(period_ms)
    }

    /// The next multiple of an interval since midnight.
    pub(crate) fn next_turn_ms(&self, time_ms: i64, interval_ms: i64) -> i64 {
        time_ms + interval_ms - (time_ms - self.period_start_ms(time_ms, DAY_MS)) % interval_ms
    }
}

#[cfg(test)]
mod tests {
    use connect_model::{Data, Decimal, Field, Type};

    use super::*;

    #[test]
    fn a_schedule_counts_from_the_midnight_of_its_zone() {
        for name in ["Asia/Kolkata", "+05:30"] {
            assert_eq!(Zone::from_setting(name).unwrap().next_turn_ms(0, 7 * HOUR_MS), 90 * 60_000);
        }
    }

    #[test]
    fn a_field_is_read_in_the_unit_of_its_schema() {
        let read = |schema: Schema, value: Value| {
            let value =
                Data::new(Schema::structure([Field::new("at", schema)]).unwrap(), Value::Struct(vec![value]));
            TimeSource::Field("at".into()).of(&Record { value, ..Record::default() }).ok().flatten()
        };
        assert_eq!(
            read(Schema::from(Type::Int64).named("io.debezium.time.MicroTimestamp"), Value::Int64(-1)),
            Some(-1)
        );
        assert_eq!(read(Type::String.into(), "1970-01-01T01:00:01.5+01:00".into()), Some(1500));
        assert_eq!(read(Type::String.into(), "1970-01-02".into()), Some(DAY_MS));
        assert_eq!(read(Type::Int64.into(), i64::MAX.into()), None);
        assert_eq!(read(Type::String.into(), "1709634600000".into()), Some(1_709_634_600_000));
        assert_eq!(read(Type::Float64.into(), Value::Float64(1_709_634_600_000.25)), Some(1_709_634_600_000));
        assert_eq!(read(Type::Float64.into(), Value::Float64(f64::NAN)), None);
        for (text, time_ms) in [("1999.99999999999999999", 1999), ("2e3", 2000), ("5e-9", 0)] {
            assert_eq!(
                read(Type::Bytes.into(), Value::Decimal(Decimal::parse(text).unwrap())),
                Some(time_ms)
            );
        }
    }
}
