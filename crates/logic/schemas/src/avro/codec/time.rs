//! The logical types for dates and times, as texts of RFC 3339.

use core::fmt::NumBuffer;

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
            push_parts(&[('"', year, 4), ('-', month, 2), ('-', day, 2)], "\"", json);
            return Some(());
        };
        let units = 10_i64.pow(digits);
        let (seconds, fraction) = (number.div_euclid(units), number.rem_euclid(units));
        let DateTime { date, hour, minute, second } = DateTime::of_seconds(seconds);
        let clock = |before| {
            [(before, hour, 2), (':', minute, 2), (':', second, 2), ('.', fraction, digits as usize)]
        };
        match self {
            Self::OfDay(_) if (0..DAY_SECONDS).contains(&seconds) => push_parts(&clock('"'), "\"", json),
            Self::Utc(_) | Self::Local(_) if has_text(&date) => {
                push_parts(&[('"', date.year, 4), ('-', date.month, 2), ('-', date.day, 2)], "", json);
                push_parts(&clock('T'), if let Self::Utc(_) = self { "Z\"" } else { "\"" }, json);
            }
            _ => return None,
        }
        Some(())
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

/// Appends numbers, each after a character and with zeros up to a width, and then `end`. A formatter would take longer than all
/// other fields of a usual record.
fn push_parts(parts: &[(char, i64, usize)], end: &str, json: &mut String) {
    let mut buffer = NumBuffer::new();
    for &(before, number, width) in parts {
        let digits = number.format_into(&mut buffer);
        json.push(before);
        json.extend(std::iter::repeat_n('0', width.saturating_sub(digits.len())));
        json.push_str(digits);
    }
    json.push_str(end);
}
