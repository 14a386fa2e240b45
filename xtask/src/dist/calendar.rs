//! The formats of times in packages, in UTC.

use types::calendar::{DateTime, MONTHS, WEEKDAYS, weekday};

/// Seconds since 1970 in the format of the image specification.
pub fn rfc3339(epoch: u64) -> String {
    format!("{}Z", DateTime::of_seconds(epoch.cast_signed()))
}

/// Seconds since 1970 in the format of a Debian changelog.
pub fn rfc5322(epoch: u64) -> String {
    let DateTime { date, hour, minute, second } = DateTime::of_seconds(epoch.cast_signed());
    let weekday = &WEEKDAYS[weekday(date.days_since_1970()) as usize][..3];
    let month = &MONTHS[date.month as usize - 1][..3];
    format!("{weekday}, {:02} {month} {:04} {hour:02}:{minute:02}:{second:02} +0000", date.day, date.year)
}

#[test]
fn times_are_told_as_the_calendar_has_them() {
    assert_eq!(rfc3339(0), "1970-01-01T00:00:00Z");
    assert_eq!(rfc3339(951_782_400), "2000-02-29T00:00:00Z");
    assert_eq!(rfc3339(1_709_251_199), "2024-02-29T23:59:59Z");
    assert_eq!(rfc5322(0), "Thu, 01 Jan 1970 00:00:00 +0000");
    assert_eq!(rfc5322(1_709_251_199), "Thu, 29 Feb 2024 23:59:59 +0000");
}
