//! Values that are neither objects nor arrays.

use std::borrow::Cow;

use super::Reader;
use crate::dialect::Dialect;
use crate::errors::Expected;

/// A value that is neither an object nor an array.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scalar<'a> {
    /// A string, decoded. It is borrowed unless it has escapes.
    Text(Cow<'a, str>),
    /// A number as it was written.
    Number(&'a str),
    /// `true`, `false` or `null`.
    Word(&'a str),
}

impl<'a, D: Dialect> Reader<'a, D> {
    /// The next value.
    ///
    /// # Errors
    /// If it is invalid, an object or an array.
    #[inline]
    pub fn scalar(&mut self) -> Result<Scalar<'a>, D::Error> {
        match self.peek() {
            b'"' => self.text().map(Scalar::Text),
            b'-' | b'0'..=b'9' => {
                let start = self.position;
                self.skip_number()?;
                Ok(Scalar::Number(&self.text[start..self.position]))
            }
            _ => self.word().map(Scalar::Word),
        }
    }

    /// `first` is the byte at the reader's position.
    #[inline]
    pub(super) fn skip_scalar(&mut self, first: u8) -> Result<(), D::Error> {
        match first {
            b'"' => {
                self.position += 1;
                self.skip_content()
            }
            b'-' | b'0'..=b'9' => self.skip_number(),
            _ => self.word().map(drop),
        }
    }

    #[inline]
    fn skip_number(&mut self) -> Result<(), D::Error> {
        if self.byte() == b'-' {
            self.position += 1;
        }
        match self.byte() {
            b'0' if !D::ALLOWS_LEADING_ZEROS => self.position += 1,
            _ => self.skip_digits()?,
        }
        if self.byte() == b'.' {
            self.position += 1;
            self.skip_digits()?;
        }
        if matches!(self.byte(), b'e' | b'E') {
            self.position += 1;
            if matches!(self.byte(), b'+' | b'-') {
                self.position += 1;
            }
            self.skip_digits()?;
        }
        Ok(())
    }

    #[inline]
    fn skip_digits(&mut self) -> Result<(), D::Error> {
        let start = self.position;
        while self.byte().is_ascii_digit() {
            self.position += 1;
        }
        if self.position > start { Ok(()) } else { Err(self.expected(Expected::Digit)) }
    }

    #[inline]
    fn word(&mut self) -> Result<&'static str, D::Error> {
        let word = match self.bytes() {
            rest if rest.starts_with(b"true") => "true",
            rest if rest.starts_with(b"false") => "false",
            rest if rest.starts_with(b"null") => "null",
            _ => return Err(self.expected(Expected::Value)),
        };
        self.position += word.len();
        Ok(word)
    }
}
