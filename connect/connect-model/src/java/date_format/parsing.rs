//! Reads times strictly. Java reads 32 January as 1 February, and ignores text after the pattern, such as a zone.

use types::calendar::{Date, MONTHS, WEEKDAYS, weekday};
use types::java_dates::Part;
use types::java_dates::calendar::{self, DAY_MS};

use super::{DateFormat, MILLI_NS};

/// Names of zones, and their hours east of UTC.
const ZONES: [(&str, i64); 15] = [
    ("Coordinated Universal Time", 0),
    ("UTC", 0),
    ("GMT", 0),
    ("CET", 1),
    ("CEST", 2),
    ("EET", 2),
    ("EEST", 3),
    ("EST", -5),
    ("EDT", -4),
    ("CST", -6),
    ("CDT", -5),
    ("MST", -7),
    ("MDT", -6),
    ("PST", -8),
    ("PDT", -7),
];

impl DateFormat {
    /// As [`DateFormat::parse_ns`], rounded down to milliseconds.
    pub fn parse(&self, text: &str) -> Option<i64> {
        self.parse_ns(text)?.div_euclid(MILLI_NS).try_into().ok()
    }

    /// Nanoseconds since 1970; `None` unless all of the text fits the pattern and the time exists. A year of two digits is from 1950
    /// to 2049.
    pub fn parse_ns(&self, mut text: &str) -> Option<i128> {
        let parts = self.read.parts();
        let has_half_days = parts.iter().any(|part| matches!(part, Part::Field('a', _)));
        let mut fields = Vec::with_capacity(parts.len());
        for (index, part) in parts.iter().enumerate() {
            let (letter, count) = match *part {
                Part::Literal(letter) => {
                    text = text.strip_prefix(letter)?;
                    continue;
                }
                Part::Field(letter, count) => (letter, count),
            };
            text = text.trim_start_matches([' ', '\t']);
            // The count limits the digits only where two numbers touch.
            let touches = parts.get(index + 1).is_some_and(|next| next.is_number());
            let length_max = if touches { count } else { usize::MAX };
            let (value, rest) = match letter {
                'S' => fraction_ns(text, length_max)?,
                _ if part.is_number() => number(text, length_max).filter(|it| is_in_range(letter, it.0))?,
                'G' => word(text, &["BC", "AD"])?,
                'a' => word(text, &["AM", "PM"])?,
                'E' => word(text, &WEEKDAYS)?,
                'M' | 'L' => word(text, &MONTHS).map(|(month, rest)| (month + 1, rest))?,
                'X' => text.strip_prefix('Z').map(|rest| (0, rest)).or_else(|| offset(text, count))?,
                _ => zone(text)?,
            };
            let is_short = count <= 2 && text.len() - rest.len() == 2 && value >= 0;
            fields.push(match letter {
                'y' | 'Y' if is_short => (letter, 1950 + (value + 50) % 100),
                'L' => ('M', value),
                'u' => ('E', value % 7),
                'k' => ('H', if value == 24 { 0 } else { value }),
                'h' if has_half_days && value == 12 => ('H', 0),
                'h' | 'K' => ('H', value),
                'z' | 'X' => ('Z', value),
                _ => (letter, value),
            });
            text = rest;
        }
        let field = |letter: char| fields.iter().rfind(|field| field.0 == letter).map(|field| field.1);
        // `Z` says UTC, which is assumed anyway.
        let time_ms = time_ms(field).filter(|_| matches!(text.trim(), "" | "Z"))?;
        Some(i128::from(time_ms) * MILLI_NS + i128::from(field('S').unwrap_or(0)))
    }
}

fn is_in_range(letter: char, value: i64) -> bool {
    let range = match letter {
        'M' | 'L' => 1..=12,
        'd' => 1..=31,
        'D' => 1..=366,
        'w' => 1..=53,
        'W' | 'F' => 1..=6,
        'u' => 1..=7,
        'H' | 'h' | 'K' => 0..=23,
        'k' => 1..=24,
        'm' | 's' => 0..=59,
        _ => return true,
    };
    range.contains(&value)
}

/// The time in whole seconds.
fn time_ms(field: impl Fn(char) -> Option<i64>) -> Option<i64> {
    let or = |letter, default| field(letter).unwrap_or(default);
    let year = if field('G') == Some(0) { 1 - or('y', 1970) } else { or('y', 1970) };
    let first_of_month = calendar::days(year, or('M', 1), 1);
    let in_week = |first_day, week: i64| calendar::sunday(first_day) + (week - 1) * 7 + or('E', 0);
    let days = if let (Some(year), None) = (field('Y'), field('y')) {
        in_week(calendar::days(year, 1, 1), or('w', 1))
    } else if let Some(day) = field('d') {
        calendar::days(year, or('M', 1), day)
    } else if let Some(day) = field('D') {
        calendar::days(year, 1, day)
    } else if let Some(week) = field('w') {
        in_week(calendar::days(year, 1, 1), week)
    } else if let Some(week) = field('W') {
        in_week(first_of_month, week)
    } else if field('F').or(field('E')).is_some() {
        first_of_month + (or('E', 0) - weekday(first_of_month)).rem_euclid(7) + (or('F', 1) - 1) * 7
    } else {
        first_of_month
    };
    let date = Date::of_days(days);
    if field('M').is_some_and(|month| month != date.month) || field('D').is_some() && date.year != year {
        return None;
    }
    let hour = if field('a') == Some(1) { or('H', 0) % 12 + 12 } else { or('H', 0) };
    let minutes = hour * 60 + or('m', 0) - or('Z', 0);
    days.checked_mul(DAY_MS)?.checked_add((minutes * 60 + or('s', 0)) * 1000)
}

/// Digits after the ninth are dropped: no target is finer than nanoseconds.
fn fraction_ns(text: &str, length_max: usize) -> Option<(i64, &str)> {
    let length = text.bytes().take(length_max).take_while(u8::is_ascii_digit).count();
    let kept = length.min(9);
    Some((text[..kept].parse::<i64>().ok()? * 10_i64.pow(9 - kept as u32), &text[length..]))
}

fn number(text: &str, length_max: usize) -> Option<(i64, &str)> {
    let sign = usize::from(text.starts_with('-'));
    let length =
        sign + text.bytes().skip(sign).take(length_max - sign).take_while(u8::is_ascii_digit).count();
    Some((text[..length].parse::<i32>().ok()?.into(), &text[length..]))
}

fn after<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let (start, rest) = text.split_at_checked(name.len())?;
    start.eq_ignore_ascii_case(name).then_some(rest)
}

/// The index of a name, which may be cut to three letters.
fn word<'a>(text: &'a str, names: &[&str]) -> Option<(i64, &'a str)> {
    (0..)
        .zip(names)
        .find_map(|(index, name)| Some((index, after(text, name).or_else(|| after(text, name.get(..3)?))?)))
}

/// Minutes east of UTC.
fn zone(text: &str) -> Option<(i64, &str)> {
    if let Some(rest) = after(text, "GMT").filter(|rest| rest.starts_with(['+', '-'])) {
        return offset(rest, 3);
    }
    offset(text, 2).or_else(|| ZONES.iter().find_map(|(name, hours)| Some((hours * 60, after(text, name)?))))
}

/// The minutes of `+01`, `+0100` or `+01:00`, for a `form` of 1, 2 or 3.
fn offset(text: &str, form: usize) -> Option<(i64, &str)> {
    let (hours, rest) = number(text.strip_prefix(['+', '-'])?, 2)?;
    let (minutes, rest) = match form {
        1 => (0, rest),
        2 => number(rest, 2)?,
        _ => number(rest.strip_prefix(':')?, 2)?,
    };
    let sign = if text.starts_with('-') { -1 } else { 1 };
    ((0..24).contains(&hours) && (0..60).contains(&minutes)).then_some((sign * (hours * 60 + minutes), rest))
}
