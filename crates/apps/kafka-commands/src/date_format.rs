//! Times in the zone of the machine, by the patterns of Java's `SimpleDateFormat`, with English names.

use types::java_dates::{DatePattern, InvalidPattern, Part};

use crate::exception::{Outcome, illegal, not_served};

/// A pattern.
pub(crate) struct DateFormat(DatePattern);

impl DateFormat {
    pub(crate) fn new(pattern: &str) -> Outcome<Self> {
        match DatePattern::new(&with_short_zones(pattern)) {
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

/// Java refuses more than three `X` in a row. Released versions of the option read them as three.
fn with_short_zones(pattern: &str) -> String {
    let (mut is_quoted, mut run) = (false, 0);
    let is_kept = |letter: &char| {
        is_quoted ^= *letter == '\'';
        run = if *letter == 'X' && !is_quoted { run + 1 } else { 0 };
        run <= 3
    };
    pattern.chars().filter(is_kept).collect()
}

#[cfg(test)]
mod tests {
    use super::DateFormat;

    #[test]
    fn a_long_zone_is_written_with_a_colon() {
        let format = DateFormat::new("'XXXX' XXXXX").unwrap_or_else(|_| panic!("a released pattern"));
        assert_eq!(format.0.format(0, 90), "XXXX +01:30");
    }
}
