//! Why and where a text is not JSON. No error repeats a part of the text, which may be secret.

use std::fmt;

/// What the reader needed and did not find. `Display` prints the words that follow "expected".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "their texts say it")]
pub enum Expected {
    Value,
    Object,
    Array,
    String,
    Name,
    Colon,
    CommaOrBrace,
    CommaOrBracket,
    Digit,
    ClosingQuote,
    Escape,
    HexadecimalDigits,
    SurrogatePair,
    DepthAtMost(usize),
    End,
}

impl fmt::Display for Expected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Value => "a value",
            Self::Object => "an object",
            Self::Array => "an array",
            Self::String => "a string in double quotes",
            Self::Name => "a name in double quotes",
            Self::Colon => "a colon",
            Self::CommaOrBrace => "a comma or }",
            Self::CommaOrBracket => "a comma or ]",
            Self::Digit => "a digit",
            Self::ClosingQuote => "a closing quote, or an escape for this control character",
            Self::Escape => "an escape",
            Self::HexadecimalDigits => "four hexadecimal digits",
            Self::SurrogatePair => "a whole surrogate pair",
            Self::DepthAtMost(levels) => return write!(f, "at most {levels} levels of nesting"),
            Self::End => "the end of the text",
        })
    }
}

/// A text is not valid, as JSON or for its purpose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyntaxError {
    /// From 1.
    pub line: usize,
    /// In characters, from 1. A byte order mark does not count.
    pub column: usize,
    /// What is wrong there.
    pub reason: String,
}

impl SyntaxError {
    /// An error at the byte `position` of `text`. It is boxed, so that a result fits into registers.
    #[cold]
    pub fn at(text: &str, position: usize, reason: impl Into<String>) -> Box<Self> {
        let before = text[..text.floor_char_boundary(position)].trim_start_matches('\u{feff}');
        let column = before.chars().rev().take_while(|sign| *sign != '\n').count() + 1;
        Box::new(Self { line: before.matches('\n').count() + 1, column, reason: reason.into() })
    }

    /// An error of the reader, with the arguments of [`Dialect::error`](crate::Dialect::error).
    pub fn expected(text: &str, position: usize, expected: Expected) -> Box<Self> {
        let has_last_comma = text
            .split_at_checked(position)
            .is_some_and(|(read, rest)| read.trim_end().ends_with(',') && rest.starts_with([']', '}']));
        let reason = match has_last_comma {
            true => "expected no comma before the closing bracket".to_owned(),
            false => format!("expected {expected}"),
        };
        Self::at(text, position, reason)
    }
}

impl fmt::Display for SyntaxError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column, self.reason)
    }
}

impl std::error::Error for SyntaxError {}
