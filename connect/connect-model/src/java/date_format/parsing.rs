//! Reads times as leniently as Java: 32 January is 1 February, and text after the pattern is ignored.

use types::calendar::{MONTHS, WEEKDAYS, weekday};
use types::java_dates::Part;
use types::java_dates::calendar::{self, DAY_MS};

use super::DateFormat;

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
    /// Milliseconds since 1970; `None` if the text does not fit the pattern. A year of two digits is from 1950 to 2049.
    pub fn parse(&self, mut text: &str) -> Option<i64> {
        let mut fields = Vec::with_capacity(self.0.parts().len());
        for (index, part) in self.0.parts().iter().enumerate() {
            let (letter, count) = match *part {
                Part::Literal(letter) => {
                    text = text.strip_prefix(letter)?;
                    continue;
                }
                Part::Field(letter, count) => (letter, count),
            };
            text = text.trim_start_matches([' ', '\t']);
            // The count limits the digits only where two numbers touch.
            let touches = self.0.parts().get(index + 1).is_some_and(|next| next.is_number());
            let (value, rest) = match letter {
                _ if part.is_number() => number(text, if touches { count } else { usize::MAX })?,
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
                'h' => ('K', if value == 12 { 0 } else { value }),
                'z' | 'X' => ('Z', value),
                _ => (letter, value),
            });
            text = rest;
        }
        time_ms(|letter| fields.iter().rfind(|field| field.0 == letter).map(|field| field.1))
    }
}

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
    let minutes = or('H', or('K', 0) + 12 * or('a', 0)) * 60 + or('m', 0) - or('Z', 0);
    days.checked_mul(DAY_MS)?.checked_add((minutes * 60 + or('s', 0)) * 1000 + or('S', 0))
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
