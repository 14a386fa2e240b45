//! Settings as text. Reading a key removes it, so that the rest can go to the clients.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use crate::error::StreamsError;

/// Longer times mean "never", and are cut so that they can be added to an instant.
const MILLIS_MAX: u64 = 1 << 40;

pub(super) struct Values {
    pub rest: BTreeMap<String, String>,
    /// The keys that were asked for.
    pub known: Vec<&'static str>,
}

impl Values {
    pub fn text(&mut self, key: &'static str) -> Option<String> {
        self.known.push(key);
        self.rest.remove(key).map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
    }

    /// Reads a value with `parse`, which returns `None` unless the value is as `expected`.
    pub fn parsed<T>(
        &mut self,
        key: &'static str,
        expected: &str,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Result<Option<T>, StreamsError> {
        let Some(value) = self.text(key) else { return Ok(None) };
        parse(&value).map(Some).ok_or_else(|| refused(key, &format!("{value:?} is not {expected}")))
    }

    pub fn number(
        &mut self,
        key: &'static str,
        default: i64,
        range: RangeInclusive<i64>,
    ) -> Result<i64, StreamsError> {
        let expected = match (range.start(), *range.end()) {
            (least, i64::MAX) => format!("a number of at least {least}"),
            (least, most) => format!("a number from {least} to {most}"),
        };
        let parsed = self.parsed(key, &expected, |text| text.parse().ok().filter(|it| range.contains(it)))?;
        Ok(parsed.unwrap_or(default))
    }

    pub fn millis(&mut self, key: &'static str, default: i64) -> Result<Duration, StreamsError> {
        Ok(Duration::from_millis(self.number(key, default, 0..=i64::MAX)?.unsigned_abs().min(MILLIS_MAX)))
    }

    /// The keys that begin with `prefix`, without it.
    pub fn prefixed(&mut self, prefix: &str) -> BTreeMap<String, String> {
        let found = self.rest.extract_if(.., |key, _| key.starts_with(prefix));
        found.map(|(key, value)| (key[prefix.len()..].to_owned(), value)).collect()
    }
}

pub(super) fn refused(key: &str, reason: &str) -> StreamsError {
    StreamsError::Setting(format!("the setting {key} is rejected: {reason}"))
}
