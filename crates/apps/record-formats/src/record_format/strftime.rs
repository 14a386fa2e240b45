//! `%d{strftime[FORMAT]}`: the timestamp of a record as date and time in UTC.

use std::str::Chars;

use terminal::output::words;

/// The text after the year.
const BEHIND_YEAR: &str = "-11-21T15:04:05.678Z";

/// A format with known letters only.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TimeFormat(String);

impl TimeFormat {
    /// Reads the part after a letter.
    pub(super) fn read(letters: &mut Chars<'_>) -> Result<Option<Self>, String> {
        let Some(inside) = letters.as_str().strip_prefix("{strftime[") else { return Ok(None) };
        let Some((typed, rest)) = inside.split_once("]}") else {
            return Err(format!("the [ before {inside:?} is not closed, as in {{strftime[%F]}}"));
        };
        *letters = rest.chars();
        // Formatting any time shows whether the letters are known.
        fill(typed, 0)?;
        Ok(Some(Self(typed.to_owned())))
    }

    /// The text for a time in milliseconds since 1970; empty for negative numbers, with which Kafka marks a missing timestamp.
    pub(super) fn fill(&self, ms: i64) -> String {
        if ms < 0 { String::new() } else { fill(&self.0, ms).unwrap_or_default() }
    }
}

fn fill(format: &str, ms: i64) -> Result<String, String> {
    let time = words::time_ms(ms);
    // Years may have more than four digits.
    let year_end = time.len() - BEHIND_YEAR.len();
    let behind_year = |from: usize, to: usize| &time[year_end + from..year_end + to];
    let seconds = (ms / 1000).to_string();
    let mut filled = String::new();
    let mut letters = format.chars();
    while let Some(letter) = letters.next() {
        if letter != '%' {
            filled.push(letter);
            continue;
        }
        filled.push_str(match letters.next() {
            Some('Y') => &time[..year_end],
            Some('m') => behind_year(1, 3),
            Some('d') => behind_year(4, 6),
            Some('H') => behind_year(7, 9),
            Some('M') => behind_year(10, 12),
            Some('S') => behind_year(13, 15),
            Some('F') => &time[..year_end + 6],
            Some('T') => behind_year(7, 15),
            Some('s') => seconds.as_str(),
            Some('z') => "+0000",
            Some('Z') => "UTC",
            Some('%') => "%",
            Some(other) => {
                let known = "%Y %m %d %H %M %S %F %T %s %z %Z %%";
                return Err(format!("%{other} is unknown in a time; there are {known}"));
            }
            None => return Err("the format of a time ends with a lone %".to_owned()),
        });
    }
    Ok(filled)
}
