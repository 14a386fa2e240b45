//! The reader's place in its text, and the white space between tokens.

mod containers;
mod scalars;
mod strings;

use std::marker::PhantomData;

pub use scalars::Scalar;
pub use strings::plain_length;

use crate::dialect::Dialect;
use crate::errors::{Expected, SyntaxError};

/// Reads a text from its start. Each method that reads moves past white space first. After an error, a reader is of no use.
pub struct Reader<'a, D> {
    text: &'a str,
    /// In bytes; always the start of a character, or the end.
    position: usize,
    /// The arrays and objects that are open.
    depth: usize,
    dialect: PhantomData<D>,
}

impl<'a, D: Dialect> Reader<'a, D> {
    /// A reader at the start of a document.
    #[inline]
    pub fn new(text: &'a str) -> Self {
        Self::at_depth(text, 0)
    }

    /// A reader for a text that is going to stand within `depth` arrays and objects.
    #[inline]
    pub fn at_depth(text: &'a str, depth: usize) -> Self {
        const MARK: &str = "\u{feff}";
        let position = if D::ALLOWS_BYTE_ORDER_MARK && text.starts_with(MARK) { MARK.len() } else { 0 };
        Self { text, position, depth, dialect: PhantomData }
    }

    /// What `read` makes of a whole document.
    ///
    /// # Errors
    /// If `read` fails, or leaves more than white space.
    #[inline]
    pub fn whole<T>(
        text: &'a str,
        read: impl FnOnce(&mut Self) -> Result<T, D::Error>,
    ) -> Result<T, D::Error> {
        let mut reader = Self::new(text);
        let value = read(&mut reader)?;
        reader.end()?;
        Ok(value)
    }

    /// The first byte of the next token; 0 at the end.
    #[inline]
    pub fn peek(&mut self) -> u8 {
        loop {
            match self.byte() {
                b' ' | b'\n' | b'\r' | b'\t' => self.position += 1,
                b'/' if D::ALLOWS_COMMENTS && self.skip_comment() => {}
                byte => return byte,
            }
        }
    }

    /// The position of the next token, in bytes.
    #[inline]
    pub fn start(&mut self) -> usize {
        self.peek();
        self.position
    }

    /// The number of bytes that have been read.
    #[inline]
    pub fn position(&self) -> usize {
        self.position
    }

    /// What has not been read.
    #[inline]
    pub fn rest(&self) -> &'a str {
        &self.text[self.position..]
    }

    /// Moves past `known` if exactly that text comes next. Its grammar and its depth are not checked.
    #[inline]
    pub fn take(&mut self, known: &str) -> bool {
        self.peek();
        if !self.bytes().starts_with(known.as_bytes()) {
            return false;
        }
        self.position += known.len();
        true
    }

    /// Ends a document.
    ///
    /// # Errors
    /// If more than white space is left.
    #[inline]
    pub fn end(&mut self) -> Result<(), D::Error> {
        if self.start() == self.text.len() { Ok(()) } else { Err(self.expected(Expected::End)) }
    }

    /// An error of the user at the reader's position.
    pub fn error(&self, reason: &str) -> Box<SyntaxError> {
        self.error_at(self.position, reason)
    }

    /// An error of the user at a byte of the text.
    pub fn error_at(&self, position: usize, reason: impl Into<String>) -> Box<SyntaxError> {
        SyntaxError::at(self.text, position, reason)
    }

    fn skip_comment(&mut self) -> bool {
        let after = match self.rest().split_at_checked(2) {
            Some(("//", rest)) => Some(rest.split_once(['\n', '\r']).map_or("", |(_, after)| after)),
            Some(("/*", rest)) => rest.split_once("*/").map(|(_, after)| after),
            _ => None,
        };
        after.map(|after| self.position = self.text.len() - after.len()).is_some()
    }

    #[inline]
    fn expect(&mut self, byte: u8, expected: Expected) -> Result<(), D::Error> {
        // Most records have no white space, so the first test saves the loop.
        if self.byte() != byte && self.peek() != byte {
            return Err(self.expected(expected));
        }
        self.position += 1;
        Ok(())
    }

    #[cold]
    fn expected(&self, expected: Expected) -> D::Error {
        D::error(self.text, self.position, expected)
    }

    #[inline]
    fn byte(&self) -> u8 {
        self.text.as_bytes().get(self.position).copied().unwrap_or(0)
    }

    #[inline]
    fn bytes(&self) -> &'a [u8] {
        &self.text.as_bytes()[self.position..]
    }
}
