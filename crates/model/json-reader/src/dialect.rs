//! All that can differ between the users of the reader.

use crate::errors::Expected;

/// The options and the errors of one user. The options are constants, so a reader pays only for those that it has.
pub trait Dialect {
    /// The most arrays and objects inside each other. It bounds the stack of a user that calls itself for each level.
    /// Skipping needs no stack, and one bit of memory for each level.
    const DEPTH_MAX: usize;
    /// It applies to strings and names that are decoded, not to those that are skipped.
    const HALF_SURROGATES: HalfSurrogates;
    /// Whether the text may begin with U+FEFF.
    const ALLOWS_BYTE_ORDER_MARK: bool = false;
    /// Whether `// …` and `/* … */` count as white space.
    const ALLOWS_COMMENTS: bool = false;
    /// Whether `007` is a number.
    const ALLOWS_LEADING_ZEROS: bool = false;

    /// What the reader and the user's visitors fail with.
    type Error;

    /// The error for a text that has something else at the byte `position`, which is the start of a character or the end.
    fn error(text: &str, position: usize, expected: Expected) -> Self::Error;
}

/// What becomes of an escape such as `\ud83d` without its other half. JSON and Java allow it, but UTF-8 cannot hold it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HalfSurrogates {
    /// It becomes U+FFFD.
    Replaced,
    /// It is an error, so that different strings never become equal.
    Refused,
}
