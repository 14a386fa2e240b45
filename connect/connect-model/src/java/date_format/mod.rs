//! The patterns of Java's `SimpleDateFormat`, in UTC and with English names.
//!
//! Two letters mean what people use them for. `S` is a digit of the fraction of a second, where Java counts milliseconds. `Y` is the
//! calendar year unless the pattern has a week.

mod parsing;

use types::java_dates::{DatePattern, InvalidPattern, Part};

use crate::error::{DataError, Outcome, fail};

pub(crate) const MILLI_NS: i128 = 1_000_000;
const YEAR_1_MS: i64 = -62_135_596_800_000;
/// Stands for an `S` until the fraction is filled in. It is a noncharacter, which no text has.
const DIGIT: &str = "\u{FFFF}";

/// A pattern such as `yyyy-MM-dd'T'HH:mm`.
#[derive(Clone, Debug)]
pub struct DateFormat {
    read: DatePattern,
    written: DatePattern,
}

impl DateFormat {
    /// Reads a pattern.
    ///
    /// # Errors
    /// A letter has no meaning, or a quote is not closed.
    pub fn new(pattern: &str) -> Result<Self, DataError> {
        let has_week = pattern.split('\'').step_by(2).any(|letters| letters.contains('w'));
        let pattern = replace_unquoted(pattern, 'Y', if has_week { "Y" } else { "y" });
        Ok(Self { read: compile(&pattern)?, written: compile(&replace_unquoted(&pattern, 'S', DIGIT))? })
    }

    /// The text of a time in milliseconds since 1970.
    pub fn format(&self, time_ms: i64) -> String {
        self.format_finely(time_ms, 0)
    }

    /// Whether the pattern would write a year before Christ as the same year after Christ.
    pub(crate) fn loses_era(&self, time_ms: i64) -> bool {
        let has = |letter| {
            self.read.parts().iter().any(|part| matches!(part, Part::Field(own, _) if *own == letter))
        };
        time_ms < YEAR_1_MS && has('y') && !has('G')
    }

    /// As [`DateFormat::format`], for a time that is `nanos` after that millisecond.
    pub(crate) fn format_finely(&self, time_ms: i64, nanos: i64) -> String {
        let text = self.written.format(time_ms, 0);
        let (mut pieces, mut unit_ns) = (text.split(DIGIT), 100_000_000);
        let (mut filled, fraction_ns) =
            (String::with_capacity(text.len()), time_ms.rem_euclid(1000) * 1_000_000 + nanos);
        filled.extend(pieces.next());
        for piece in pieces {
            filled.push(char::from(b'0' + (fraction_ns.checked_div(unit_ns).unwrap_or(0) % 10) as u8));
            filled += piece;
            unit_ns = if piece.is_empty() { unit_ns / 10 } else { 100_000_000 };
        }
        filled
    }
}

fn replace_unquoted(pattern: &str, letter: char, with: &str) -> String {
    let pieces = pattern.split('\'').enumerate();
    Vec::from_iter(
        pieces.map(|(at, text)| if at % 2 == 0 { text.replace(letter, with) } else { text.into() }),
    )
    .join("'")
}

fn compile(pattern: &str) -> Outcome<DatePattern> {
    DatePattern::new(pattern).or_else(|invalid| match invalid {
        InvalidPattern::Letter(letter) => {
            fail(format!("the date format has an invalid {letter}; text needs single quotes"))
        }
        InvalidPattern::OpenQuote => fail("a quote in the date format is not closed"),
    })
}
