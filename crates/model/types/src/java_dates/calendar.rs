//! Java's `GregorianCalendar` for the United States: Julian before 15 October 1582, and weeks begin on Sunday.

use crate::calendar::{Date, weekday};

/// The milliseconds of a day.
pub const DAY_MS: i64 = 86_400_000;

/// 15 October 1582. All days count from 1970.
const FIRST_GREGORIAN_DAY: i64 = -141_427;
/// 1 March of the Julian year 0.
const JULIAN_ORIGIN: i64 = -719_470;

/// The date that is `days` after 1970-01-01.
pub fn date(days: i64) -> Date {
    if days >= FIRST_GREGORIAN_DAY {
        return Date::of_days(days);
    }
    let quarters = 4 * (days - JULIAN_ORIGIN) + 3;
    let fifths = 5 * (quarters.rem_euclid(1461) / 4) + 2;
    let month = (fifths / 153 + 2) % 12 + 1;
    Date { year: quarters.div_euclid(1461) + i64::from(month <= 2), month, day: fifths % 153 / 5 + 1 }
}

/// The days from 1970-01-01 to a date. Months and days outside their ranges count into the neighbouring years and months.
pub fn days(year: i64, month: i64, day: i64) -> i64 {
    let (year, month) = (year + (month - 1).div_euclid(12), (month - 1).rem_euclid(12) + 1);
    let gregorian = Date { year, month, day }.days_since_1970();
    if gregorian >= FIRST_GREGORIAN_DAY {
        return gregorian;
    }
    let years = year - i64::from(month <= 2);
    JULIAN_ORIGIN + (1461 * years).div_euclid(4) + (153 * ((month + 9) % 12) + 2) / 5 + day - 1
}

/// The first day of the week that contains a day.
pub fn sunday(days: i64) -> i64 {
    days - weekday(days)
}
