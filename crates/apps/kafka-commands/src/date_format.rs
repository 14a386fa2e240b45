//! Times in the zone of the machine, by the patterns of Java's `SimpleDateFormat`, with English names.

use io::LocalTime;

use crate::exception::{Outcome, illegal, not_served};

const MONTHS: [&str; 12] = [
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
const DAYS: [&str; 7] = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

/// Letters with a meaning here, and those that have one only in Java.
const SERVED: &str = "yMLdDEuaHkKhmsSZX";
const OTHERS: &str = "GYwWFz";

/// A pattern.
pub(crate) struct DateFormat(Vec<Part>);

enum Part {
    Text(char),
    /// A letter, and how often it is repeated.
    Field(char, usize),
}

impl DateFormat {
    pub(crate) fn new(pattern: &str) -> Outcome<Self> {
        let (mut parts, mut is_quoted) = (Vec::new(), false);
        let mut letters = pattern.chars().peekable();
        while let Some(letter) = letters.next() {
            match letter {
                '\'' if letters.next_if_eq(&'\'').is_some() => parts.push(Part::Text('\'')),
                '\'' => is_quoted = !is_quoted,
                _ if is_quoted || !letter.is_ascii_alphabetic() => parts.push(Part::Text(letter)),
                _ if SERVED.contains(letter) => {
                    let repeats = std::iter::from_fn(|| letters.next_if_eq(&letter)).count();
                    parts.push(Part::Field(letter, 1 + repeats));
                }
                _ if OTHERS.contains(letter) => {
                    return Err(not_served(format!("The letter {letter} in a date format")));
                }
                _ => return Err(illegal(format!("Illegal pattern character '{letter}'"))),
            }
        }
        if is_quoted { Err(illegal("Unterminated quote")) } else { Ok(Self(parts)) }
    }

    /// The text for a time in milliseconds since 1970.
    pub(crate) fn format(&self, time_ms: i64) -> String {
        self.of_local(&LocalTime::at(time_ms))
    }

    fn of_local(&self, time: &LocalTime) -> String {
        let text = |part: &Part| match *part {
            Part::Text(letter) => letter.to_string(),
            Part::Field(letter, width) => field(letter, width, time),
        };
        self.0.iter().map(text).collect()
    }
}

fn field(letter: char, width: usize, time: &LocalTime) -> String {
    let name = |names: &[&str], at: i32| {
        let name = usize::try_from(at).ok().and_then(|at| names.get(at)).unwrap_or(&"");
        name.chars().take(if width < 4 { 3 } else { usize::MAX }).collect()
    };
    let from_one = |number: i32, cycle: i32| (number + cycle - 1) % cycle + 1;
    let number = match letter {
        'y' if width == 2 => time.year % 100,
        'y' => time.year,
        'M' | 'L' if width >= 3 => return name(&MONTHS, time.month - 1),
        'M' | 'L' => time.month,
        'd' => time.day,
        'D' => time.day_of_year,
        'E' => return name(&DAYS, time.days_since_sunday),
        'u' => from_one(time.days_since_sunday, 7),
        'a' => return if time.hour < 12 { "AM" } else { "PM" }.to_owned(),
        'H' => time.hour,
        'k' => from_one(time.hour, 24),
        'K' => time.hour % 12,
        'h' => from_one(time.hour, 12),
        'm' => time.minute,
        's' => time.second,
        'S' => time.millisecond,
        _ => return zone(letter, width, time.minutes_east),
    };
    format!("{number:0width$}")
}

fn zone(letter: char, width: usize, minutes_east: i32) -> String {
    let hours = format!("{}{:02}", if minutes_east < 0 { '-' } else { '+' }, minutes_east.abs() / 60);
    let minutes = minutes_east.abs() % 60;
    match (letter, width) {
        ('X', _) if minutes_east == 0 => "Z".to_owned(),
        ('X', 1) => hours,
        ('X', 3..) => format!("{hours}:{minutes:02}"),
        _ => format!("{hours}{minutes:02}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letters_are_fields_unless_they_are_quoted() {
        let time = LocalTime {
            year: 2027,
            month: 1,
            day: 3,
            day_of_year: 3,
            days_since_sunday: 0,
            hour: 0,
            minute: 4,
            second: 5,
            millisecond: 67,
            minutes_east: -210,
        };
        let written = |pattern| DateFormat::new(pattern).unwrap().of_local(&time);
        assert_eq!(written("yyyy-MM-dd'T'HH:mm:ss:SSSXXX"), "2027-01-03T00:04:05:067-03:30");
        assert_eq!(
            written("EEE, d MMMM ''yy h 'o''clock' a, k u Z"),
            "Sun, 3 January '27 12 o'clock AM, 24 7 -0330"
        );
    }
}
