//! Times on the command line and in files.

mod written;

use types::calendar::{Date, DateTime};
use types::rfc3339;

pub use self::written::DateOrder;
use self::written::Written;

/// The number of digits of a time in seconds, as `date +%s` prints them from 2001 to 2286. As milliseconds they would be a day in
/// early 1970.
const SECONDS_DIGITS: usize = 10;
/// The same in microseconds and in nanoseconds, which databases have.
const MICROSECONDS_DIGITS: usize = 16;
const NANOSECONDS_DIGITS: usize = 19;

/// Milliseconds since 1970 of `2026-11-21`, `20261121`, `2026-11-21T15:04`, `2026-11-21T15:04:05.678+01:00`, or of a plain number: its
/// digits tell whether it has seconds, milliseconds or smaller units. Without a zone it is UTC, as in Kafka's tools. Dates
/// such as `2026/11/21`, `21.11.2026` and `Nov 21 2026` are read, too.
///
/// # Errors
/// Describes the expected form.
pub fn parse_ms(text: &str) -> Result<i64, String> {
    parse_in_order(text, None, "write the year first, as in 2026-11-21")
}

/// [`parse_ms`] for the cell of a file, where `order` decides what `01/02/2000` means.
pub(crate) fn parse_cell_ms(text: &str, order: Option<DateOrder>) -> Result<i64, String> {
    parse_in_order(text, order, "add --date-order day-first or --date-order month-first")
}

/// `remedy` ends the error for an ambiguous date.
fn parse_in_order(text: &str, order: Option<DateOrder>, remedy: &str) -> Result<i64, String> {
    let expected = || {
        format!(
            "expected a time such as 2026-11-21T15:04:05Z, or seconds or milliseconds since 1970, not {text:?}"
        )
    };
    if let Some(date) = parse_digits(text) {
        return Ok(date);
    }
    if let Ok(number) = text.parse::<i64>() {
        return Ok(match text.len() {
            _ if number < 0 => number,
            SECONDS_DIGITS => number * 1000,
            MICROSECONDS_DIGITS => number / 1000,
            NANOSECONDS_DIGITS => number / 1_000_000,
            _ => number,
        });
    }
    if let Some(ms) = parse_seconds(text).or_else(|| parse(text)) {
        return Ok(ms);
    }
    match written::read(text, order).ok_or_else(expected)? {
        Written::Iso(time) => parse(&time).ok_or_else(expected),
        Written::Ambiguous => Err(format!("{text:?} may start with the day or with the month: {remedy}")),
        Written::Before1970(_) => {
            Err(format!("{text:?} is before 1970, where the timestamps of records begin"))
        }
    }
}

/// A date in a cell, in the parts of RFC 3339.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct CellTime {
    pub(crate) date: String,
    /// `None` if the cell has only a date.
    pub(crate) clock: Option<String>,
    /// `None` if the cell does not say it.
    pub(crate) zone: Option<String>,
}

/// Reads a date as spreadsheets save it, also one before 1970; `None` if the text is none.
///
/// # Errors
/// If day and month can be exchanged, and there is no `order`.
pub(crate) fn read_cell(text: &str, order: Option<DateOrder>) -> Result<Option<CellTime>, String> {
    let iso = match written::read(text, order) {
        Some(Written::Iso(iso) | Written::Before1970(iso)) => iso,
        Some(Written::Ambiguous) => return parse_cell_ms(text, order).map(|_| None),
        None => return Ok(None),
    };
    let parts = || {
        let (date, time) = iso.split_once('T').filter(|(date, _)| rfc3339::days(date).is_some())?;
        let (clock, minutes) = zone(time)?;
        let is_utc = ["z", "utc", "gmt"].iter().any(|name| text.trim().to_ascii_lowercase().ends_with(name));
        let offset = format!(
            "{}{:02}:{:02}",
            if minutes < 0 { '-' } else { '+' },
            minutes.abs() / 60,
            minutes.abs() % 60
        );
        let zone = (is_utc || clock != time).then_some(offset);
        Some(CellTime {
            date: date.to_owned(),
            clock: text.contains(':').then_some(whole_clock(clock)?),
            zone,
        })
    };
    Ok(parts())
}

/// Converts a time of day such as `3:04 PM` to `15:04:00`.
pub(crate) fn read_clock(text: &str) -> Option<String> {
    whole_clock(&written::time_of_day(&text.to_ascii_lowercase()).filter(|_| text.contains(':'))?)
}

fn whole_clock(clock: &str) -> Option<String> {
    let (hour, rest) = clock.split_once(':')?;
    Some(format!("{hour:0>2}:{rest}{}", if rest.contains(':') { "" } else { ":00" }))
        .filter(|it| rfc3339::time_of_day(it).is_some())
}

/// `20261121` or `20261121150405`. As milliseconds, the first would be a time in early 1970, and the second one after 2500.
pub fn parse_digits(text: &str) -> Option<i64> {
    if !matches!(text.len(), 8 | 14) || !text.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let (date, time) = text.split_at(8);
    let time = if time.is_empty() { "000000" } else { time };
    let (year, month, day) = (&date[..4], &date[4..6], &date[6..]);
    parse(&format!("{year}-{month}-{day}T{}:{}:{}", &time[..2], &time[2..4], &time[4..]))
}

/// `1795273445.678`, as Python has the time.
fn parse_seconds(text: &str) -> Option<i64> {
    let (seconds, fraction) = text.split_once('.')?;
    let is_time = seconds.len() == SECONDS_DIGITS && seconds.bytes().all(|byte| byte.is_ascii_digit());
    let seconds: i64 = if is_time { seconds.parse().ok()? } else { return None };
    Some(seconds * 1000 + fraction_ms(fraction)?)
}

fn parse(text: &str) -> Option<i64> {
    let (date, time) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let [year, month, day] = numbers(date, '-')?;
    let date = Date { year, month, day };
    if !date.exists() || !(1970..=9999).contains(&year) {
        return None;
    }
    let (clock, zone_minutes) = zone(time)?;
    let (clock, fraction) = clock.split_once('.').unwrap_or((clock, ""));
    let ms = fraction_ms(fraction)?;
    let clock = if clock.matches(':').count() == 1 { format!("{clock}:00") } else { clock.to_owned() };
    let [hour, minute, second] = numbers(&clock, ':')?;
    if hour > 23 || minute > 59 || second > 59 {
        return None;
    }
    let seconds = DateTime { date, hour, minute, second }.seconds_since_1970() - zone_minutes * 60;
    Some(seconds * 1000 + ms)
}

fn numbers(text: &str, separator: char) -> Option<[i64; 3]> {
    let mut numbers = text.split(separator).map(|part| {
        let is_number = !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
        if is_number { part.parse().ok() } else { None }
    });
    let found = [numbers.next()??, numbers.next()??, numbers.next()??];
    numbers.next().is_none().then_some(found)
}

/// The time of day without its zone, and the offset of the zone from UTC in minutes.
fn zone(time: &str) -> Option<(&str, i64)> {
    if let Some(clock) = time.strip_suffix('Z') {
        return Some((clock, 0));
    }
    let Some(at) = time.rfind(['+', '-']) else { return Some((time, 0)) };
    let (clock, zone) = time.split_at(at);
    let digits: String = zone[1..].chars().filter(|letter| *letter != ':').collect();
    if !matches!(digits.len(), 2 | 4) || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    // A zone may have hours only.
    let digits = format!("{digits:0<4}");
    let (hours, minutes): (i64, i64) = (digits[..2].parse().ok()?, digits[2..].parse().ok()?);
    let minutes = hours * 60 + minutes;
    Some((clock, if zone.starts_with('-') { -minutes } else { minutes }))
}

fn fraction_ms(digits: &str) -> Option<i64> {
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) || digits.len() > 9 {
        return None;
    }
    format!("{digits:0<3}").get(..3)?.parse().ok()
}

#[cfg(test)]
mod tests {
    use terminal::output::words::time_ms;

    use super::*;

    #[test]
    fn times_are_written_as_they_are_read() {
        for time in [
            "1970-01-01T00:00:00.000Z",
            "2000-02-29T23:59:59.999Z",
            "2024-12-31T12:00:00.000Z",
            "2026-03-01T00:00:00.000Z",
            "2026-11-21T15:04:05.678Z",
        ] {
            assert_eq!(parse_ms(time).map(time_ms).as_deref(), Ok(time));
        }
        assert_eq!(time_ms(-1), "");
    }

    #[test]
    fn times_are_read_as_typed() {
        // Checked with `date -u -d TIME +%s%3N`.
        for (typed, ms) in [
            ("1795253500000", 1_795_253_500_000),
            ("1795253500", 1_795_253_500_000),
            ("999999999", 999_999_999),
            ("1795273445678901", 1_795_273_445_678),
            ("1795273445678901234", 1_795_273_445_678),
            ("1795273445.678901", 1_795_273_445_678),
            ("20261121", 1_795_219_200_000),
            ("20261121150405", 1_795_273_445_000),
            ("20261399", 20_261_399),
            ("-1", -1),
            ("1970-01-01", 0),
            ("2026-11-21", 1_795_219_200_000),
            ("2026-11-21T15:04", 1_795_273_440_000),
            ("2026-11-21T15:04:05Z", 1_795_273_445_000),
            ("2026-11-21 15:04:05.678", 1_795_273_445_678),
            ("2026-11-21T15:04:05.6+01:00", 1_795_269_845_600),
            ("2026-11-21T15:04:05-0530", 1_795_293_245_000),
            ("2026-11-21T15:04:05.6+01", 1_795_269_845_600),
            ("2024-02-29T00:00:00Z", 1_709_164_800_000),
            ("2000-03-01", 951_868_800_000),
        ] {
            assert_eq!(parse_ms(typed), Ok(ms), "{typed}");
        }
        for typed in [
            "",
            "yesterday",
            "2026-13-01",
            "2026-02-29",
            "2026-11-21T25:00",
            "2026-11-21T15:04:05+1",
            "2026-1-x",
        ] {
            assert!(parse_ms(typed).is_err(), "{typed}");
        }
    }
}
