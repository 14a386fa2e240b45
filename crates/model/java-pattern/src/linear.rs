//! Patterns on the linear engine, with the operations of Java's `Matcher`.

use regex::{Regex, RegexBuilder};

use crate::compile::Compiled;
use crate::options::Options;
use crate::replacement::{MissingGroup, Replacement};

/// The memory of a compiled pattern.
const SIZE_BYTES_MAX: usize = 2 << 20;

/// A pattern with [`Options::LINEAR`].
#[derive(Clone, Debug)]
pub struct LinearPattern(Compiled<Regex>);

/// Why a pattern cannot be used, in one line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct PatternError(String);

impl LinearPattern {
    /// Compiles a pattern.
    ///
    /// # Errors
    /// It is invalid, needs more than 2 MiB, or needs backtracking.
    pub fn new(pattern: &str) -> Result<Self, PatternError> {
        let engine = |text: &str| RegexBuilder::new(text).crlf(true).size_limit(SIZE_BYTES_MAX).build();
        Compiled::new(pattern, Options::LINEAR, engine).map(Self).map_err(|error| {
            // The lines before the reason show the translation, which the user did not write.
            PatternError(match error.to_string().rsplit("\nerror: ").next().unwrap_or_default() {
                "unrecognized flag" if pattern.contains("(?>") => "atomic groups are not supported".into(),
                reason => reason.into(),
            })
        })
    }

    /// Whether the whole text matches.
    pub fn matches(&self, text: &str) -> bool {
        self.0.whole.is_match(text)
    }

    /// Whether a part of the text matches.
    pub fn occurs_in(&self, text: &str) -> bool {
        self.0.part.is_match(text)
    }

    /// The texts before, between and after the matches, also empty ones.
    pub fn split<'a>(&self, text: &'a str) -> Vec<&'a str> {
        self.0.part.split(text).collect()
    }

    /// [`Replacement::parse`] with the groups of this pattern.
    pub fn replacement(&self, text: &str, missing: MissingGroup) -> Option<Replacement> {
        Replacement::parse(text, &Vec::from_iter(self.0.part.capture_names()), missing)
    }

    /// Replaces the first `matches_max` matches. Unlike `regex`, Java finds an empty match right after another match, so that `.*`
    /// replaces a text and then its end.
    pub fn replace(&self, text: &str, replacement: &Replacement, matches_max: usize) -> String {
        let mut result = String::new();
        let mut copied = 0;
        let mut from = 0;
        for _ in 0..matches_max {
            let Some(groups) = self.0.part.captures_at(text, from) else { break };
            let found = groups.get_match();
            result.push_str(&text[copied..found.start()]);
            result.extend(replacement.pieces(|group| Some(groups.get(group)?.as_str())));
            copied = found.end();
            from = copied;
            if found.is_empty() {
                let Some(next) = text[copied..].chars().next() else { break };
                from += next.len_utf8();
            }
        }
        result + &text[copied..]
    }
}
