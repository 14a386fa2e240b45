//! The logical types for dates and times, as texts of RFC 3339.

use std::fmt::Write;

use types::calendar::{DAY_SECONDS, Date, DateTime};
use types::rfc3339;

use crate::data;

/// A logical type for dates or times. Its number is the count of digits after the second: 3 if the unit is a millisecond.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeType {
    /// Days since 1970.
    Date,
    /// Units since midnight.
    OfDay(u32),
    /// Units since 1970 in UTC.
    Utc(u32),
    /// Units since 1970 in a zone that is not stated.
    Local(u32),
}

impl TimeType {
    /// The meaning of numbers that have this name of Kafka Connect or Debezium. Their converters often write no logical type.
    pub(crate) fn of_connect(name: &str) -> Option<Self> {
        let short = name
            .strip_prefix("io.debezium.time.")
            .or_else(|| name.strip_prefix("org.apache.kafka.connect.data."))?;
        Some(match short {
            "Date" => Self::Date,
            "Time" => Self::OfDay(3),
            "MicroTime" => Self::OfDay(6),
            "NanoTime" => Self::OfDay(9),
            "Timestamp" => Self::Utc(3),
            "MicroTimestamp" => Self::Utc(6),
            "NanoTimestamp" => Self::Utc(9),
            _ => return None,
        })
    }

    /// Appends a JSON string. `None`, and nothing is appended, outside the years 0 to 9999 or outside the day.
    pub fn print(self, number: i64, json: &mut String) -> Option<()> {
        let has_text = |date: &Date| (0..=9999).contains(&date.year);
        let (Self::OfDay(digits) | Self::Utc(digits) | Self::Local(digits)) = self else {
            let Date { year, month, day } = Some(Date::of_days(number)).filter(has_text)?;
            return write!(json, "\"{year:04}-{month:02}-{day:02}\"").ok();
        };
        let (units, width) = (10_i64.pow(digits), digits as usize);
        let (seconds, fraction) = (number.div_euclid(units), number.rem_euclid(units));
        let time @ DateTime { date, hour, minute, second } = DateTime::of_seconds(seconds);
        match self {
            Self::OfDay(_) if (0..DAY_SECONDS).contains(&seconds) => {
                write!(json, "\"{hour:02}:{minute:02}:{second:02}.{fraction:0width$}\"").ok()
            }
            Self::Utc(_) if has_text(&date) => write!(json, "\"{time}.{fraction:0width$}Z\"").ok(),
            Self::Local(_) if has_text(&date) => write!(json, "\"{time}.{fraction:0width$}\"").ok(),
            _ => None,
        }
    }

    /// Avro's number for a text. `None` also if the text is more precise than the unit.
    pub fn parse(self, text: &str) -> Option<i64> {
        let (time, digits) = match self {
            Self::Date => return rfc3339::days(text),
            Self::OfDay(digits) => (rfc3339::time_of_day(text)?, digits),
            Self::Utc(digits) => (data::instant(text)?, digits),
            Self::Local(digits) => (rfc3339::local(text)?, digits),
        };
        let unit_nanos = 10_i64.pow(9 - digits);
        let units = i128::from(time.seconds) * 10_i128.pow(digits) + i128::from(time.nanos / unit_nanos);
        i64::try_from(units).ok().filter(|_| time.is_exact && time.nanos % unit_nanos == 0)
    }

    /// Whether `text` would be a time of this type without its fraction of a second.
    pub(super) fn has_whole_seconds(self, text: &str) -> bool {
        text.split_once('.').is_some_and(|(seconds, rest)| {
            let zone = rest.trim_start_matches(|it: char| it.is_ascii_digit());
            zone.len() < rest.len() && self.parse(&format!("{seconds}{zone}")).is_some()
        })
    }
}
