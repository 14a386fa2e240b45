//! The logical types for dates and times, as texts of RFC 3339.

use std::fmt::Write;

use types::calendar::{DAY_SECONDS, Date, DateTime};

/// The number in a variant is the count of digits after the second: 3 if the unit is a millisecond.
#[derive(Clone, Copy, Debug)]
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
        let mut rest = Rest(text);
        let (whole, digits) = match self {
            Self::Date => return rest.days().filter(|_| rest.0.is_empty()),
            Self::OfDay(digits) => (rest.seconds()?, digits),
            Self::Utc(digits) | Self::Local(digits) => {
                (rest.days()? * DAY_SECONDS + rest.skip(&['T', 't', ' '])?.seconds()?, digits)
            }
        };
        let fraction = rest.skip(&['.']).map_or(Some(0), |rest| rest.fraction(digits))?;
        let offset = if matches!(self, Self::Utc(_)) { rest.offset_seconds()? } else { 0 };
        let units = i128::from(whole - offset) * 10_i128.pow(digits) + i128::from(fraction);
        i64::try_from(units).ok().filter(|_| rest.0.is_empty())
    }
}

/// The part of a text that is not yet read.
struct Rest<'a>(&'a str);

impl Rest<'_> {
    fn days(&mut self) -> Option<i64> {
        let date = Date {
            year: self.number(4)?,
            month: self.skip(&['-'])?.number(2)?,
            day: self.skip(&['-'])?.number(2)?,
        };
        date.exists().then(|| date.days_since_1970())
    }

    fn minutes(&mut self) -> Option<i64> {
        let (hour, minute) = (self.number(2)?, self.skip(&[':'])?.number(2)?);
        (hour < 24 && minute < 60).then_some(hour * 60 + minute)
    }

    fn seconds(&mut self) -> Option<i64> {
        Some(self.minutes()? * 60 + self.skip(&[':'])?.number(2).filter(|second| *second < 60)?)
    }

    fn fraction(&mut self, digits: u32) -> Option<i64> {
        let given = self.0.bytes().take(digits as usize).take_while(u8::is_ascii_digit).count();
        let units = self.number(given)? * 10_i64.pow(digits - given as u32);
        self.0 = self.0.trim_start_matches('0');
        Some(units)
    }

    fn offset_seconds(&mut self) -> Option<i64> {
        if self.skip(&['Z', 'z']).is_some() {
            return Some(0);
        }
        let sign = if self.0.starts_with('-') { -1 } else { 1 };
        Some(sign * 60 * self.skip(&['+', '-'])?.minutes()?)
    }

    fn number(&mut self, length: usize) -> Option<i64> {
        let (digits, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        digits.parse().ok().filter(|_| !digits.starts_with(['+', '-']))
    }

    fn skip(&mut self, one_of: &[char]) -> Option<&mut Self> {
        self.0 = self.0.strip_prefix(one_of)?;
        Some(self)
    }
}
