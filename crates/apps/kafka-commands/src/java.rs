//! Texts and numbers as Java reads and writes them.

use std::collections::BTreeSet;
use std::str::FromStr;

pub use internal_records::decimal;
pub(crate) use record_formats::kafka::java::without_empty_end;
use types::{ErrorCode, Uuid};

use crate::exception::{Exception, NUMBER_FORMAT, Outcome, illegal};

/// The parts between separators, without empty ones at the end; an empty text is one part.
pub fn split(text: &str, separator: char) -> Vec<&str> {
    without_empty_end(text.split(separator).collect())
}

/// A whole number.
pub fn number<T: FromStr>(text: &str) -> Outcome<T> {
    text.parse().map_err(|_| Exception::new(NUMBER_FORMAT, format!("For input string: \"{text}\"")).into())
}

/// A fractional number with this many decimals.
pub(crate) fn fixed(value: f64, decimals: usize) -> String {
    if value.is_finite() { format!("{value:.decimals$}") } else { decimal(value) }
}

/// An id of a topic or a directory.
pub(crate) fn uuid(text: &str) -> Outcome<Uuid> {
    let bare = text.trim_end_matches('=');
    let foreign = bare.bytes().find(|byte| !byte.is_ascii_alphanumeric() && !b"-_".contains(byte));
    bare.parse().map_err(|_| match (text.char_indices().nth(24), foreign) {
        (Some((end, _)), _) => {
            illegal(format!("Input string with prefix `{}` is too long to be decoded as a base64 UUID", &text[..end]))
        }
        (None, Some(byte)) => illegal(format!("Illegal base64 character {byte:x}")),
        (None, None) if bare.len() % 4 == 1 => illegal("Last unit does not have enough valid bits"),
        (None, None) => illegal(format!(
            "Input string `{text}` decoded as {} bytes, which is not equal to the expected 16 bytes of a base64-encoded UUID",
            bare.len() * 3 / 4
        )),
    })
}

/// A principal with its type, without the spaces around it.
pub(crate) fn principal(text: &str) -> Outcome<&str> {
    match text.trim() {
        text if text.contains(':') => Ok(text),
        text => {
            Err(illegal(format!("expected a string in format principalType:principalName but got {text}")))
        }
    }
}

/// Refuses what cannot be the name of a topic.
pub(crate) fn check_topic_name(name: &str) -> Outcome {
    let reason = match name {
        "" => "the empty string is not allowed".to_owned(),
        "." | ".." => format!("'{name}' is not allowed"),
        _ if name.len() > 249 => format!("the length of '{name}' is longer than the max allowed length 249"),
        _ if name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte)) => return Ok(()),
        _ => format!(
            "'{name}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'"
        ),
    };
    Err(Exception::of_code(
        ErrorCode::InvalidTopicException,
        Some(format!("Topic name is invalid: {reason}")),
    )
    .into())
}

/// The items that occur more than once.
pub(crate) fn duplicates<T: Ord + Copy>(items: impl IntoIterator<Item = T>) -> BTreeSet<T> {
    let mut seen = BTreeSet::new();
    items.into_iter().filter(|item| !seen.insert(*item)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_parts_at_the_end_are_dropped() {
        assert_eq!(split(",a,,b,,", ','), ["", "a", "", "b"]);
        assert_eq!(split("", ','), [""]);
        assert_eq!(split(",", ','), [""; 0]);
    }
}
