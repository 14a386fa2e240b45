//! Dates of the Gregorian calendar, and times in UTC.
//!
//! The algorithms are Howard Hinnant's `days_from_civil` and `civil_from_days`. Their years begin in March, so that a leap day is
//! the last day of its year. An era has 400 years, after which the calendar repeats.

use std::fmt;

/// The seconds of a day. Unix time has no leap seconds.
pub const DAY_SECONDS: i64 = 86_400;

/// The English names of the months.
pub const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
/// The English names of the days, in the order of [`weekday`].
pub const WEEKDAYS: [&str; 7] =
    ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

const ERA_DAYS: i64 = 146_097;
/// The days from 0000-03-01 to 1970-01-01.
const DAYS_BEFORE_1970: i64 = 719_468;

/// A day of the Gregorian calendar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Date {
    /// The year, such as 2026.
    pub year: i64,
    /// From 1 to 12.
    pub month: i64,
    /// From 1.
    pub day: i64,
}

/// A second in UTC. It is displayed without a zone, such as `2026-11-21T15:04:05`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct DateTime {
    pub date: Date,
    pub hour: i64,
    pub minute: i64,
    pub second: i64,
}

impl Date {
    /// The date that is `days` after 1970-01-01.
    pub fn of_days(days: i64) -> Self {
        let days = days + DAYS_BEFORE_1970;
        let era = days.div_euclid(ERA_DAYS);
        let day_of_era = days.rem_euclid(ERA_DAYS);
        let year_of_era = (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
        let day_of_year = day_of_era - days_before_year(year_of_era);
        let months_since_march = (5 * day_of_year + 2) / 153;
        let month = (months_since_march + 2) % 12 + 1;
        Self {
            year: era * 400 + year_of_era + i64::from(month <= 2),
            month,
            day: day_of_year - days_before_month(months_since_march) + 1,
        }
    }

    /// The days from 1970-01-01 to this date. A day after the end of its month counts into the next month.
    pub fn days_since_1970(self) -> i64 {
        let year = self.year - i64::from(self.month <= 2);
        let day_of_year = days_before_month((self.month + 9) % 12) + self.day - 1;
        year.div_euclid(400) * ERA_DAYS + days_before_year(year.rem_euclid(400)) + day_of_year
            - DAYS_BEFORE_1970
    }

    /// Whether the calendar has this date: it has 2024-02-29, but neither 2026-02-29 nor 2026-13-01.
    pub fn exists(self) -> bool {
        let is_leap_year = self.year % 4 == 0 && (self.year % 100 != 0 || self.year % 400 == 0);
        let month_days = match self.month {
            1 | 3 | 5 | 7 | 8 | 10 | 12 => 31,
            4 | 6 | 9 | 11 => 30,
            2 => 28 + i64::from(is_leap_year),
            _ => return false,
        };
        (1..=month_days).contains(&self.day)
    }
}

impl DateTime {
    /// The time that is `seconds` after 1970-01-01T00:00:00Z.
    pub fn of_seconds(seconds: i64) -> Self {
        let of_day = seconds.rem_euclid(DAY_SECONDS);
        Self {
            date: Date::of_days(seconds.div_euclid(DAY_SECONDS)),
            hour: of_day / 3600,
            minute: of_day / 60 % 60,
            second: of_day % 60,
        }
    }

    /// The seconds from 1970-01-01T00:00:00Z to this time.
    pub fn seconds_since_1970(self) -> i64 {
        self.date.days_since_1970() * DAY_SECONDS + self.hour * 3600 + self.minute * 60 + self.second
    }
}

impl fmt::Display for DateTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { date: Date { year, month, day }, hour, minute, second } = self;
        write!(f, "{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}")
    }
}

/// The day of the week that is `days` after 1970-01-01. 0 is Sunday.
pub fn weekday(days: i64) -> i64 {
    (days + 4).rem_euclid(7)
}

fn days_before_year(year_of_era: i64) -> i64 {
    365 * year_of_era + year_of_era / 4 - year_of_era / 100
}

fn days_before_month(months_since_march: i64) -> i64 {
    (153 * months_since_march + 2) / 5
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_and_times_are_converted_in_both_directions() {
        // Checked with `date -u -d @SECONDS`.
        for (seconds, text) in [
            (-62_135_596_800, "0001-01-01T00:00:00"),
            (-1, "1969-12-31T23:59:59"),
            (951_782_400, "2000-02-29T00:00:00"),
            (253_402_300_799, "9999-12-31T23:59:59"),
        ] {
            let time = DateTime::of_seconds(seconds);
            assert_eq!(time.to_string(), text);
            assert_eq!(time.seconds_since_1970(), seconds);
        }
    }

    #[test]
    fn the_dates_that_exist_follow_each_other_without_a_gap() {
        let mut days = Date { year: 1896, month: 1, day: 1 }.days_since_1970();
        for year in 1896..=2104 {
            let dates = (0..=13).flat_map(|month| (0..=32).map(move |day| Date { year, month, day }));
            for date in dates.filter(|date| date.exists()) {
                assert_eq!(Date::of_days(days), date);
                assert_eq!(date.days_since_1970(), days);
                days += 1;
            }
        }
    }
}
