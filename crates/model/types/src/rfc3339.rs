//! Reads the dates and times of RFC 3339, without leap seconds. Each function returns `None` unless the whole text is valid.

use crate::calendar::{DAY_SECONDS, Date};

/// A time since 1970, or since midnight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Time {
    /// Whole seconds, rounded down.
    pub seconds: i64,
    /// The nanoseconds after `seconds`.
    pub nanos: i64,
    /// False if the text is more precise than a nanosecond.
    pub is_exact: bool,
}

/// Reads `2024-05-01T12:00:00.5+02:00`. As the RFC allows, the letters may be small, and a space may replace the `T`.
pub fn instant(text: &str) -> Option<Time> {
    if let Some(text) = text.strip_suffix(['Z', 'z']) {
        return local(text);
    }
    let (text, zone) = text.split_at(text.rfind(['+', '-'])?);
    let east_seconds = minutes(&zone[1..])? * if zone.starts_with('-') { -60 } else { 60 };
    local(text).map(|time| Time { seconds: time.seconds - east_seconds, ..time })
}

/// As [`instant`], but only with the capitals `T` and `Z`, as Protobuf and CEL demand.
pub fn strict_instant(text: &str) -> Option<Time> {
    instant(text).filter(|_| !text.contains(['t', 'z', ' ']))
}

/// Reads `2024-05-01T12:00:00.5` as if it were in UTC.
pub fn local(text: &str) -> Option<Time> {
    let (date, time) = text.split_once(['T', 't', ' '])?;
    let time = time_of_day(time)?;
    Some(Time { seconds: days(date)? * DAY_SECONDS + time.seconds, ..time })
}

/// Reads `2024-05-01` as the days since 1970.
pub fn days(text: &str) -> Option<i64> {
    let [_, _, _, _, b'-', _, _, b'-', _, _] = text.as_bytes() else { return None };
    let date =
        Date { year: number(&text[..4], 4)?, month: number(&text[5..7], 2)?, day: number(&text[8..], 2)? };
    date.exists().then(|| date.days_since_1970())
}

/// Reads `12:00:00.5`.
pub fn time_of_day(text: &str) -> Option<Time> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let (hour_and_minute, second) = whole.rsplit_once(':')?;
    let (kept, cut) = fraction.split_at_checked(fraction.len().min(9))?;
    cut.bytes().all(|byte| byte.is_ascii_digit()).then_some(Time {
        seconds: minutes(hour_and_minute)? * 60 + number(second, 2).filter(|second| *second < 60)?,
        nanos: number(kept, kept.len())? * 10_i64.pow(9 - kept.len() as u32),
        is_exact: cut.bytes().all(|byte| byte == b'0'),
    })
}

fn minutes(text: &str) -> Option<i64> {
    let (hour, minute) = text.split_once(':')?;
    let (hour, minute) = (number(hour, 2)?, number(minute, 2)?);
    (hour < 24 && minute < 60).then_some(hour * 60 + minute)
}

fn number(digits: &str, length: usize) -> Option<i64> {
    let is_valid = digits.len() == length && length > 0 && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_valid.then(|| digits.bytes().fold(0, |number, digit| 10 * number + i64::from(digit - b'0')))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_spellings_of_an_instant_are_equal() {
        let expected = Time { seconds: 951_782_400, nanos: 500_000_000, is_exact: true };
        assert_eq!(strict_instant("2000-02-29T00:00:00.5Z"), Some(expected));
        assert_eq!(strict_instant("2000-02-28T22:30:00.5000000000-01:30"), Some(expected));
        assert_eq!(instant("2000-02-29 00:00:00.5000000009z"), Some(Time { is_exact: false, ..expected }));
        assert_eq!(strict_instant("2000-02-29 00:00:00Z"), None);
    }

    #[test]
    fn a_time_that_does_not_exist_or_is_incomplete_is_refused() {
        for time in
            ["24:00:00Z", "00:00:60Z", "00:00Z", "00:00:00", "00:00:00.Z", "+0:00:00Z", "00:00:00+24:00"]
        {
            assert_eq!(instant(&format!("2000-02-29T{time}")), None, "{time}");
        }
        assert_eq!(days("2001-02-29"), None);
        assert_eq!(time_of_day("00:00:00.12345678é"), None);
    }
}
