//! Hands a pattern to an engine.

use crate::named_classes;
use crate::options::Options;
use crate::reader::{Flags, unquoted};
use crate::translate::translated;

/// Calls `engine` with the translation of `pattern`, which has the same groups, and takes linear time and memory to make.
///
/// If there is no translation, or `engine` refuses it, the pattern is read in the engine's own syntax. Stored schemas and settings
/// may have that syntax, as in `(?P<name>…)`, and have to keep working.
///
/// # Errors
/// The first error of `engine`, if it accepts neither reading.
pub fn compile<R, E>(pattern: &str, options: Options, engine: impl Fn(&str) -> Result<R, E>) -> Result<R, E> {
    let pattern = unquoted(pattern);
    let untranslated = || engine(&with_ascii_classes(&pattern));
    match translated(&pattern, options) {
        Some(translation) => engine(&translation).or_else(|error| untranslated().or(Err(error))),
        None => untranslated(),
    }
}

/// A pattern for both of Java's ways to match.
#[derive(Clone, Debug)]
pub struct Compiled<R> {
    /// Matches only a whole text, as `Matcher.matches` does.
    pub whole: R,
    /// Matches anywhere, as `Matcher.find` does.
    pub part: R,
}

impl<R> Compiled<R> {
    /// Compiles both forms.
    ///
    /// # Errors
    /// Those of [`compile`].
    pub fn new<E>(pattern: &str, options: Options, engine: impl Fn(&str) -> Result<R, E>) -> Result<Self, E> {
        compile(pattern, options, |text| {
            // The part comes first, because `a)(b` is valid between parentheses.
            Ok(Self { part: engine(text)?, whole: engine(&format!(r"\A(?:{text})\z"))? })
        })
    }
}

/// In either syntax, `\d`, `\s` and `\w` match only ASCII, and `\<` is no boundary of a word.
fn with_ascii_classes(pattern: &str) -> String {
    let mut result = String::new();
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        match if letter == '\\' { letters.next() } else { None } {
            None => result.push(letter),
            Some(plain @ ('<' | '>')) => result.push(plain),
            Some(class @ ('d' | 'D' | 'h' | 'H' | 's' | 'S' | 'w' | 'W')) => {
                result.extend(named_classes::predefined(class, Flags::default()));
            }
            Some(other) => result.extend(['\\', other]),
        }
    }
    result
}
