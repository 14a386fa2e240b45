//! The patterns of Java's `SimpleDateFormat`, with English names.

pub mod calendar;

use std::fmt::{self, Write};

use self::calendar::DAY_MS;
use crate::calendar::{Date, MONTHS, WEEKDAYS, weekday};

/// A pattern such as `yyyy-MM-dd'T'HH:mm`.
#[derive(Clone, Debug)]
pub struct DatePattern(Vec<Part>);

/// A part of a pattern.
#[derive(Clone, Copy, Debug)]
pub enum Part {
    /// A character that is copied.
    Literal(char),
    /// A letter, and how often it is repeated.
    Field(char, usize),
}

/// Why a text is not a pattern.
#[derive(Clone, Copy, Debug)]
pub enum InvalidPattern {
    /// This letter has no meaning, or is repeated too often.
    Letter(char),
    /// A quote is not closed.
    OpenQuote,
}

impl DatePattern {
    /// Reads a pattern.
    ///
    /// # Errors
    /// See [`InvalidPattern`].
    pub fn new(pattern: &str) -> Result<Self, InvalidPattern> {
        let (mut parts, mut is_quoted, mut letters) = (Vec::new(), false, pattern.chars().peekable());
        while let Some(letter) = letters.next() {
            if letter == '\'' && letters.next_if_eq(&letter).is_none() {
                is_quoted = !is_quoted;
            } else if is_quoted || !letter.is_ascii_alphabetic() {
                parts.push(Part::Literal(letter));
            } else {
                let count = 1 + std::iter::from_fn(|| letters.next_if_eq(&letter)).count();
                if !"GyYMLwWDdFEuaHkKhmsSzZX".contains(letter) || letter == 'X' && count > 3 {
                    return Err(InvalidPattern::Letter(letter));
                }
                parts.push(Part::Field(letter, count));
            }
        }
        if is_quoted { Err(InvalidPattern::OpenQuote) } else { Ok(Self(parts)) }
    }

    /// The parts, from left to right.
    pub fn parts(&self) -> &[Part] {
        &self.0
    }

    /// The text of a time in milliseconds since 1970, in a zone that is `minutes_east` ahead of UTC. Zones have no names here, so
    /// the letter `z` is right only for UTC.
    pub fn format(&self, time_ms: i64, minutes_east: i32) -> String {
        let local_ms = time_ms.saturating_add(i64::from(minutes_east) * 60_000);
        let days = local_ms.div_euclid(DAY_MS);
        let moment = Moment { days, date: Date::of_days(days), ms: local_ms.rem_euclid(DAY_MS) };
        let mut text = String::with_capacity(32);
        for part in &self.0 {
            let written = match *part {
                Part::Literal(letter) => text.write_char(letter),
                Part::Field(letter @ ('Z' | 'X'), count) => {
                    write_zone(&mut text, letter, count, minutes_east)
                }
                Part::Field(letter, count) if part.is_number() => {
                    // A larger width would panic.
                    let width = count.min(usize::from(u16::MAX));
                    write!(text, "{:0width$}", moment.number(letter, count))
                }
                Part::Field(letter, count) => text.write_str(moment.word(letter, count)),
            };
            written.expect("a string takes any text");
        }
        text
    }
}

fn write_zone(text: &mut String, letter: char, count: usize, minutes_east: i32) -> fmt::Result {
    let sign = if minutes_east < 0 { '-' } else { '+' };
    let (hours, minutes) = (minutes_east.abs() / 60, minutes_east.abs() % 60);
    match (letter, count) {
        ('X', _) if minutes_east == 0 => text.write_char('Z'),
        ('X', 1) => write!(text, "{sign}{hours:02}"),
        ('X', 3) => write!(text, "{sign}{hours:02}:{minutes:02}"),
        _ => write!(text, "{sign}{hours:02}{minutes:02}"),
    }
}

impl Part {
    /// Whether the part is a field that is written as a number.
    pub fn is_number(self) -> bool {
        !matches!(
            self,
            Self::Literal(_)
                | Self::Field('G' | 'E' | 'a' | 'z' | 'Z' | 'X', _)
                | Self::Field('M' | 'L', 3..)
        )
    }
}

struct Moment {
    days: i64,
    date: Date,
    /// Since midnight.
    ms: i64,
}

impl Moment {
    fn number(&self, letter: char, count: usize) -> i64 {
        let Self { days, date, ms } = *self;
        let hour = ms / 3_600_000;
        let shortened = |year: i64| if count == 2 { year % 100 } else { year };
        let week_year = || Date::of_days(calendar::sunday(days) + 6).year;
        let week_since = |first_day| (days - calendar::sunday(first_day)) / 7 + 1;
        match letter {
            'y' => shortened(date.year.max(1 - date.year)),
            'Y' => shortened(week_year()),
            'M' | 'L' => date.month,
            'w' => week_since(calendar::days(week_year(), 1, 1)),
            'W' => week_since(calendar::days(date.year, date.month, 1)),
            'D' => days - calendar::days(date.year, 1, 0),
            'd' => date.day,
            'F' => (date.day + 6) / 7,
            'u' => weekday(days - 1) + 1,
            'H' => hour,
            'k' => (hour + 23) % 24 + 1,
            'K' => hour % 12,
            'h' => (hour + 11) % 12 + 1,
            'm' => ms / 60_000 % 60,
            's' => ms / 1000 % 60,
            _ => ms % 1000,
        }
    }

    fn word(&self, letter: char, count: usize) -> &'static str {
        let shortened = |name: &'static str| if count < 4 { &name[..3] } else { name };
        match letter {
            'G' => ["BC", "AD"][usize::from(self.date.year > 0)],
            'a' => ["AM", "PM"][usize::from(self.ms >= DAY_MS / 2)],
            'M' | 'L' => shortened(MONTHS[self.date.month as usize - 1]),
            'E' => shortened(WEEKDAYS[weekday(self.days) as usize]),
            _ if count < 4 => "UTC",
            _ => "Coordinated Universal Time",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letters_are_fields_unless_they_are_quoted() {
        let written = |pattern: &str| DatePattern::new(pattern).unwrap().format(1_798_947_245_067, -210);
        assert_eq!(written("yyyy-MM-dd'T'HH:mm:ss:SSSXXX"), "2027-01-03T00:04:05:067-03:30");
        assert_eq!(
            written("EEE, d MMMM ''yy h 'o''clock' a, k u Z"),
            "Sun, 3 January '27 12 o'clock AM, 24 7 -0330"
        );
    }
}
