//! Java's `SimpleDateFormat`, in UTC and with English names.

mod parsing;

use std::iter::repeat_n;

use super::calendar::{self, DAY_MS, MONTHS, WEEKDAYS};
use crate::error::{DataError, fail};

/// A pattern such as `yyyy-MM-dd'T'HH:mm`.
#[derive(Clone, Debug)]
pub struct DateFormat(Vec<Part>);

#[derive(Clone, Copy, Debug)]
enum Part {
    Literal(char),
    /// A letter, and how often it is repeated.
    Field(char, usize),
}

impl DateFormat {
    /// Reads a pattern.
    ///
    /// # Errors
    /// A letter has no meaning, or a quote is not closed.
    pub fn new(pattern: &str) -> Result<Self, DataError> {
        let (mut parts, mut is_quoted, mut letters) = (Vec::new(), false, pattern.chars().peekable());
        while let Some(letter) = letters.next() {
            if letter == '\'' && letters.next_if_eq(&letter).is_none() {
                is_quoted = !is_quoted;
            } else if is_quoted || !letter.is_ascii_alphabetic() {
                parts.push(Part::Literal(letter));
            } else {
                let count = 1 + std::iter::from_fn(|| letters.next_if_eq(&letter)).count();
                if !"GyYMLwWDdFEuaHkKhmsSzZX".contains(letter) || letter == 'X' && count > 3 {
                    return fail(format!(
                        "the date format has an invalid {letter}; text needs single quotes"
                    ));
                }
                parts.push(Part::Field(letter, count));
            }
        }
        if is_quoted { fail("a quote in the date format is not closed") } else { Ok(Self(parts)) }
    }

    /// The text of a time in milliseconds since 1970.
    pub fn format(&self, time_ms: i64) -> String {
        let days = time_ms.div_euclid(DAY_MS);
        let moment = Moment { days, date: calendar::date(days), ms: time_ms.rem_euclid(DAY_MS) };
        let mut text = String::with_capacity(32);
        for part in &self.0 {
            match *part {
                Part::Literal(letter) => text.push(letter),
                Part::Field(letter, count) if part.is_number() => {
                    let mut buffer = itoa::Buffer::new();
                    let digits = buffer.format(moment.number(letter, count));
                    text.extend(repeat_n('0', count.saturating_sub(digits.len())));
                    text += digits;
                }
                Part::Field(letter, count) => text += moment.word(letter, count),
            }
        }
        text
    }
}

impl Part {
    fn is_number(self) -> bool {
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
    date: types::calendar::Date,
    /// Since midnight.
    ms: i64,
}

impl Moment {
    fn number(&self, letter: char, count: usize) -> i64 {
        let Self { days, date, ms } = *self;
        let hour = ms / 3_600_000;
        let shortened = |year: i64| if count == 2 { year % 100 } else { year };
        let week_year = || calendar::date(calendar::sunday(days) + 6).year;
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
            'u' => calendar::weekday(days - 1) + 1,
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
            'E' => shortened(WEEKDAYS[calendar::weekday(self.days) as usize]),
            'z' if count < 4 => "UTC",
            'z' => "Coordinated Universal Time",
            'Z' => "+0000",
            _ => "Z",
        }
    }
}
