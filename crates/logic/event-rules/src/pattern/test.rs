//! What a pattern asks of one value.

use core::net::IpAddr;
use std::ops::{Bound, RangeBounds};

use super::Number;
use super::wildcard::Wildcard;
use crate::json::Scalar;

#[derive(Debug)]
pub(crate) enum Test {
    Equals(String, Case),
    Prefix(String, Case),
    Suffix(String, Case),
    Wildcard(Wildcard),
    /// `true`, `false` or `null`.
    Word(String),
    Number(Number),
    Range(Bound<f64>, Bound<f64>),
    /// A string that is an IP address equals all spellings of that address.
    Address(IpAddr),
    /// An address, and how many of its first bits count.
    Network(IpAddr, u32),
    /// `anything-but`. Values of another type pass, too.
    NoneOf(Vec<Test>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Case {
    Exact,
    Ignored,
}

impl Test {
    /// The test for a value in a list.
    pub fn literal(value: Scalar<'_>) -> Self {
        match value {
            Scalar::Text(text) => {
                address(&text).map_or(Self::Equals(text.into(), Case::Exact), Self::Address)
            }
            Scalar::Number(text) => Self::Number(Number::new(text)),
            Scalar::Word(word) => Self::Word(word.into()),
        }
    }

    /// `number` is the text of the value, if that counts as a number.
    pub fn passes(&self, value: &Scalar<'_>, number: Option<&str>) -> bool {
        match (self, value) {
            (Self::NoneOf(tests), _) => !tests.iter().any(|test| test.passes(value, number)),
            (Self::Word(wanted), Scalar::Word(word)) => wanted == word,
            (Self::Number(wanted), _) => number.is_some_and(|text| wanted.equals(text)),
            (Self::Range(low, high), _) => {
                number.is_some_and(|text| (*low, *high).contains(&Number::double(text)))
            }
            (_, Scalar::Text(text)) => self.passes_text(text),
            _ => false,
        }
    }

    /// An upper limit for the work of [`Self::passes`], in steps of some nanoseconds.
    pub fn steps(&self, value_bytes: usize) -> usize {
        match self {
            Self::NoneOf(tests) => 1 + tests.iter().map(|test| test.steps(value_bytes)).sum::<usize>(),
            Self::Wildcard(_) | Self::Number(_) | Self::Range(..) => 4 + value_bytes,
            Self::Equals(text, _) | Self::Prefix(text, _) | Self::Suffix(text, _) => {
                1 + text.len().min(value_bytes)
            }
            Self::Word(_) | Self::Address(_) | Self::Network(..) => 4,
        }
    }

    fn passes_text(&self, text: &str) -> bool {
        match self {
            Self::Equals(wanted, Case::Exact) => wanted == text,
            Self::Prefix(prefix, Case::Exact) => text.starts_with(prefix),
            Self::Suffix(suffix, Case::Exact) => text.ends_with(suffix),
            Self::Equals(wanted, Case::Ignored) => after_any_case(wanted, text) == Some(""),
            Self::Prefix(prefix, Case::Ignored) => after_any_case(prefix, text).is_some(),
            Self::Suffix(suffix, Case::Ignored) => {
                let strip = |text: &'_ str, form: &str| text.ends_with(form).then(|| text.len() - form.len());
                let step = |end, sign| any_case(sign, |form| strip(&text[..end], form));
                suffix.chars().rev().try_fold(text.len(), step).is_some()
            }
            Self::Wildcard(wildcard) => wildcard.matches(text),
            Self::Address(wanted) => address(text) == Some(*wanted),
            Self::Network(first, bits) => match (first, address(text)) {
                (IpAddr::V4(first), Some(IpAddr::V4(it))) => {
                    (first.to_bits() ^ it.to_bits()).leading_zeros() >= *bits
                }
                (IpAddr::V6(first), Some(IpAddr::V6(it))) => {
                    (first.to_bits() ^ it.to_bits()).leading_zeros() >= *bits
                }
                _ => false,
            },
            Self::Word(_) | Self::Number(_) | Self::Range(..) | Self::NoneOf(_) => false,
        }
    }
}

/// As in EventBridge, an address with both colons and dots is only a string.
pub(crate) fn address(text: &str) -> Option<IpAddr> {
    const LENGTH_MAX: usize = 39;
    let parsed: IpAddr = Some(text).filter(|text| text.len() <= LENGTH_MAX)?.parse().ok()?;
    (parsed.is_ipv4() || !text.contains('.')).then(|| parsed.to_canonical())
}

/// What follows `prefix` in `text`, if case is ignored.
fn after_any_case<'a>(prefix: &str, text: &'a str) -> Option<&'a str> {
    prefix.chars().try_fold(text, |rest, sign| any_case(sign, |form| rest.strip_prefix(form)))
}

/// Tries the forms of a character of a pattern. A form can be longer: `ß` matches `SS`.
fn any_case<T>(sign: char, attempt: impl Fn(&str) -> Option<T>) -> Option<T> {
    let single = |sign: char| attempt(sign.encode_utf8(&mut [0; 4]));
    if sign.is_ascii() {
        return single(sign.to_ascii_lowercase()).or_else(|| single(sign.to_ascii_uppercase()));
    }
    single(sign)
        .or_else(|| attempt(&sign.to_lowercase().to_string()))
        .or_else(|| attempt(&sign.to_uppercase().to_string()))
}
