//! The keys and values that are sent.

use std::io::Write;

use java_pattern::LinearPattern;

use crate::exception::{Outcome, failed, illegal};
use crate::random::Random;
use crate::syntax::Options;
use crate::{connect, say};

pub(super) struct Records {
    values: Values,
    keys: Keys,
    random: Random,
    key: Vec<u8>,
    value: Vec<u8>,
}

enum Values {
    /// This many letters.
    Letters(usize),
    /// Never empty.
    OneOf(Vec<String>),
    Numbers,
}

/// With the number of different keys.
#[derive(Clone, Copy)]
enum Keys {
    None,
    InTurn(u32),
    Drawn(u32),
}

impl Records {
    pub(super) fn new(options: &Options) -> Outcome<Self> {
        let values = match (options.number("record-size")?, options.one("payload-file")?) {
            (Some(size), _) => Values::Letters(size),
            (None, Some(path)) => {
                Values::OneOf(of_file(path, options.one("payload-delimiter")?.unwrap_or("\n"))?)
            }
            (None, None) => Values::Numbers,
        };
        let keys = match (options.one("key-distribution")?, options.number("record-key-range")?) {
            (Some("range"), Some(count)) => Keys::InTurn(count),
            (Some("random"), Some(count)) => Keys::Drawn(count),
            _ => Keys::None,
        };
        let random = Random::new(options.number("random-seed")?.unwrap_or(0));
        Ok(Self { values, keys, random, key: Vec::new(), value: Vec::new() })
    }

    /// The key and the value of the record with this number.
    pub(super) fn next(&mut self, number: i64) -> (Option<&[u8]>, &[u8]) {
        let value = match &self.values {
            Values::Letters(size) => {
                self.value.resize(*size, 0);
                self.value.fill_with(|| self.random.letter());
                &self.value
            }
            Values::OneOf(values) => values[self.random.below(values.len() as u32) as usize].as_bytes(),
            Values::Numbers => digits(number, &mut self.value),
        };
        let key = match self.keys {
            Keys::None => None,
            Keys::InTurn(count) => Some(number % i64::from(count)),
            Keys::Drawn(count) => Some(self.random.below(count).into()),
        };
        (key.map(|key| digits(key, &mut self.key)), value)
    }
}

fn digits(number: i64, buffer: &mut Vec<u8>) -> &[u8] {
    buffer.clear();
    let _ = write!(buffer, "{number}");
    buffer
}

fn of_file(path: &str, delimiter: &str) -> Outcome<Vec<String>> {
    say!("Reading payloads from: {}", std::env::current_dir().map_err(failed)?.join(path).display());
    if !std::fs::metadata(path).is_ok_and(|file| file.len() > 0) {
        return Err(illegal("File does not exist or empty file provided."));
    }
    let bytes = connect::read(path)?;
    let mut values = split(&String::from_utf8_lossy(&bytes), delimiter)?;
    // Java's `Scanner` skips a delimiter at either end.
    values.pop_if(|last| last.is_empty());
    values.drain(..usize::from(values.first().is_some_and(String::is_empty)));
    say!("Number of records read: {}", values.len());
    if values.is_empty() {
        return Err(illegal("No payload file, record size or payload-monotonic option provided."));
    }
    Ok(values)
}

fn split(text: &str, delimiter: &str) -> Outcome<Vec<String>> {
    let invalid = |reason| failed(format!("{delimiter} is an invalid regex: {reason}"));
    Ok(LinearPattern::new(delimiter).map_err(invalid)?.split(text).into_iter().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delimiter_matches_as_in_java() {
        crate::java_verdicts::check_part(java_pattern::Options::LINEAR, |pattern, text| {
            Some(split(text, pattern).ok()?.len() > 1)
        });
    }
}
