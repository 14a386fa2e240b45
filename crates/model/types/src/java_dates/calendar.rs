//! The calendar of the patterns. Weeks begin on Sunday, as in the United States. Unlike Java's, it is also Gregorian before 1582.

use crate::calendar::{Date, weekday};

/// The milliseconds of a day.
pub const DAY_MS: i64 = 86_400_000;

/// The days from 1970-01-01 to a date. Months and days outside their ranges count into the neighbouring years and months.
pub fn days(year: i64, month: i64, day: i64) -> i64 {
    let (year, month) = (year + (month - 1).div_euclid(12), (month - 1).rem_euclid(12) + 1);
    Date { year, month, day }.days_since_1970()
}

/// The first day of the week that contains a day.
pub fn sunday(days: i64) -> i64 {
    days - weekday(days)
}
