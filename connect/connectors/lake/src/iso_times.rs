//! Times as text: the forms of ISO 8601 that Joda-Time's `dateTimeParser` reads, and the one that Java's `Instant` prints.

use jiff::civil::{Date, ISOWeekDate, Weekday, date};
use types::calendar::{self, DateTime};

const EPOCH: Date = date(1970, 1, 1);

/// Milliseconds since 1970, rounded down. A time without an offset is in UTC. As in RFC 3339, a space may replace the `T`.
pub(crate) fn read_ms(text: &str) -> Option<i64> {
    let (day, time) = text.split_once(['T', 't', ' ']).unwrap_or((text, ""));
    let (clock, offset) = time.split_at(time.find(['Z', 'z', '+', '-']).unwrap_or(time.len()));
    let day = if day.is_empty() && !clock.is_empty() { EPOCH } else { read_day(day)? };
    let local_ms = if clock.is_empty() { 0 } else { clock_ms(clock)? };
    Some(day.duration_since(EPOCH).as_secs() * 1000 + local_ms - offset_ms(offset)?)
}

/// The text in UTC for a time since 1970. A year of more than four digits has a sign.
pub(crate) fn print(time_ms: i64) -> String {
    let DateTime { date: calendar::Date { year, month, day }, hour, minute, second } =
        DateTime::of_seconds(time_ms.div_euclid(1000));
    let year = if (0..10_000).contains(&year) { format!("{year:04}") } else { format!("{year:+05}") };
    let fraction = time_ms.rem_euclid(1000);
    format!("{year}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{fraction:03}Z")
        .replace(".000Z", "Z")
}

/// `2024-03-05`, `2024-065` or `2024-W10-2`. Parts at the end can be missing.
fn read_day(text: &str) -> Option<Date> {
    let mut parts = text.strip_prefix(['+', '-']).unwrap_or(text).splitn(3, '-');
    let year = number::<i16>(parts.next()?, 9)? * if text.starts_with('-') { -1 } else { 1 };
    let middle = parts.next().unwrap_or("1");
    match (middle.strip_prefix(['W', 'w']), parts.next()) {
        (Some(week), day) => {
            let day = Weekday::from_monday_one_offset(number(day.unwrap_or("1"), 1)?).ok()?;
            ISOWeekDate::new(year, number(week, 2)?, day).ok().map(ISOWeekDate::date)
        }
        (None, None) if middle.len() == 3 => {
            Date::new(year, 1, 1).ok()?.with().day_of_year(number(middle, 3)?).build().ok()
        }
        (None, day) => Date::new(year, number(middle, 2)?, number(day.unwrap_or("1"), 2)?).ok(),
    }
}

/// `10`, `10:30` or `10:30:00`. The last part can have a fraction.
fn clock_ms(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, "0"));
    let mut sum_ms = 0;
    let mut unit_ms = 86_400_000;
    for (part, limit) in whole.splitn(3, ':').zip([24, 60, 60]) {
        unit_ms /= limit;
        sum_ms += unit_ms * number::<i64>(part, 2).filter(|count| *count < limit)?;
    }
    let tenth = |lower_ms: i64, digit: char| Some((i64::from(digit.to_digit(10)?) * unit_ms + lower_ms) / 10);
    Some(sum_ms + fraction.chars().rev().try_fold(0, tenth).filter(|_| !fraction.is_empty())?)
}

/// `Z`, `+02`, `+0200` or `+02:00`, also with seconds.
fn offset_ms(text: &str) -> Option<i64> {
    if matches!(text, "" | "Z" | "z") {
        return Some(0);
    }
    let clock = text.strip_prefix(['+', '-'])?;
    let size_ms = match (number::<u32>(clock, 6), clock.len()) {
        (Some(_), 4) => clock_ms(&[&clock[..2], &clock[2..]].join(":")),
        (Some(_), 6) => clock_ms(&[&clock[..2], &clock[2..4], &clock[4..]].join(":")),
        _ => clock_ms(clock),
    }?;
    Some(if text.starts_with('-') { -size_ms } else { size_ms })
}

fn number<T: std::str::FromStr>(digits: &str, length_max: usize) -> Option<T> {
    digits.parse().ok().filter(|_| digits.len() <= length_max && !digits.starts_with(['+', '-']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_form_of_joda_is_read() {
        for text in [
            "2024-03-05T10:30:00Z",
            "2024-03-05T10:30:00.000+0000",
            "2024-03-05T12:30:00+02",
            "2024-03-05T10:30Z",
            "2024-03-05T09:29:30-010030",
            "2024-03-05 10:30:00.0009999999z",
            "2024-03-05T-10:30",
            "2024-3-5T10,5",
            "2024-065T10:30",
            "+2024-W10-2T10:30",
        ] {
            assert_eq!(read_ms(text), Some(1_709_634_600_000), "{text}");
        }
        assert_eq!(["1970-01", "T00:00.25", "1970-W01"].map(read_ms), [0, 15_000, -259_200_000].map(Some));
        for text in [
            "",
            "T",
            "2023-02-29",
            "2023-366",
            "2024-W53",
            "T24",
            "T1:2:3:4",
            "T1.",
            "T1Z1",
            "T1+é0",
            "1-1-1-1",
        ] {
            assert_eq!(read_ms(text), None, "{text}");
        }
    }

    #[test]
    fn every_time_is_printed_and_read_again() {
        for text in hard_values::instants().iter().filter(|text| text.len() <= 24) {
            assert_eq!(print(read_ms(text).unwrap()), *text);
        }
        for time_ms in hard_values::seeded(1).take(1000).map(|bits| bits.cast_signed() >> 16) {
            assert_eq!(read_ms(&print(time_ms)), Some(time_ms));
        }
        assert_eq!(print(i64::MAX), "+292278994-08-17T07:12:55.807Z");
    }
}
