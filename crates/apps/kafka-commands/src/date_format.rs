//! Times in the zone of the machine, by the patterns of Java's `SimpleDateFormat`, with English names.

use types::java_dates::{DatePattern, InvalidPattern, Part};

use crate::exception::{Outcome, illegal, not_served};

/// A pattern.
pub(crate) struct DateFormat(DatePattern);

impl DateFormat {
    pub(crate) fn new(pattern: &str) -> Outcome<Self> {
        match DatePattern::new(pattern) {
            Ok(pattern) if pattern.parts().iter().any(|part| matches!(part, Part::Field('z', _))) => {
                Err(not_served("The letter z in a date format"))
            }
            Ok(pattern) => Ok(Self(pattern)),
            Err(InvalidPattern::Letter(letter)) => {
                Err(illegal(format!("Illegal pattern character '{letter}'")))
            }
            Err(InvalidPattern::OpenQuote) => Err(illegal("Unterminated quote")),
        }
    }

    /// The text for a time in milliseconds since 1970.
    pub(crate) fn format(&self, time_ms: i64) -> String {
        self.0.format(time_ms, io::zone_minutes_east(time_ms))
    }
}
