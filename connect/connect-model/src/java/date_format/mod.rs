//! Java's `SimpleDateFormat`, in UTC and with English names.

mod parsing;

use types::java_dates::{DatePattern, InvalidPattern};

use crate::error::{DataError, fail};

/// A pattern such as `yyyy-MM-dd'T'HH:mm`.
#[derive(Clone, Debug)]
pub struct DateFormat(DatePattern);

impl DateFormat {
    /// Reads a pattern.
    ///
    /// # Errors
    /// A letter has no meaning, or a quote is not closed.
    pub fn new(pattern: &str) -> Result<Self, DataError> {
        match DatePattern::new(pattern) {
            Ok(pattern) => Ok(Self(pattern)),
            Err(InvalidPattern::Letter(letter)) => {
                fail(format!("the date format has an invalid {letter}; text needs single quotes"))
            }
            Err(InvalidPattern::OpenQuote) => fail("a quote in the date format is not closed"),
        }
    }

    /// The text of a time in milliseconds since 1970.
    pub fn format(&self, time_ms: i64) -> String {
        self.0.format(time_ms, 0)
    }
}
