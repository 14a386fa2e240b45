//! Reads JSON (RFC 8259) in place. It yields the exact texts of values, and checks what it skips.
//!
//! A matcher skips most of each event, so that has to be quick and must allocate nothing.

mod text;

use std::borrow::Cow;

pub(crate) use text::{Quotes, compact, push_escaped, push_quoted};
use text::{plain_length, unescaped};

/// Limits the recursion of all readers.
const DEPTH_MAX: usize = 128;

/// A text is not valid, as JSON or for its purpose.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {reason}")]
pub struct SyntaxError {
    /// From 1.
    pub line: usize,
    /// In characters, from 1.
    pub column: usize,
    /// What is wrong there.
    pub reason: String,
}

/// The error is boxed, so that a result fits into registers.
pub(crate) type Read<T = ()> = Result<T, Box<SyntaxError>>;

/// An error at a byte of `text`.
#[cold]
pub(crate) fn error_at(text: &str, position: usize, reason: impl Into<String>) -> Box<SyntaxError> {
    let before = &text[..text.floor_char_boundary(position)];
    let column = before.chars().rev().take_while(|sign| *sign != '\n').count() + 1;
    Box::new(SyntaxError { line: before.matches('\n').count() + 1, column, reason: reason.into() })
}

/// A value that is neither an object nor an array.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Scalar<'a> {
    Text(Cow<'a, str>),
    Number(&'a str),
    /// `true`, `false` or `null`.
    Word(&'a str),
}

pub(crate) struct Reader<'a> {
    text: &'a str,
    pub position: usize,
    depth: usize,
}

impl<'a> Reader<'a> {
    pub fn new(text: &'a str) -> Self {
        Self { text, position: 0, depth: 0 }
    }

    /// The first byte of the next token; 0 at the end.
    #[inline]
    pub fn peek(&mut self) -> u8 {
        loop {
            match self.byte() {
                b' ' | b'\n' | b'\r' | b'\t' => self.position += 1,
                byte => return byte,
            }
        }
    }

    /// The position of the next token.
    pub fn start(&mut self) -> usize {
        self.peek();
        self.position
    }

    /// Calls `visit` with each name of an object, and its position. `visit` has to read the value.
    #[inline]
    pub fn object(&mut self, mut visit: impl FnMut(&mut Self, Cow<'a, str>, usize) -> Read) -> Read {
        self.items(b'{', b'}', |reader| {
            let at = reader.start();
            let name = reader.text()?;
            reader.expect(b':')?;
            visit(reader, name, at)
        })
    }

    /// Calls `visit` before each element of an array. `visit` has to read the element.
    #[inline]
    pub fn array(&mut self, visit: impl FnMut(&mut Self) -> Read) -> Read {
        self.items(b'[', b']', visit)
    }

    pub fn scalar(&mut self) -> Read<Scalar<'a>> {
        match self.peek() {
            b'"' => self.text().map(Scalar::Text),
            b'-' | b'0'..=b'9' => self.number().map(Scalar::Number),
            _ => self.word().map(Scalar::Word),
        }
    }

    #[inline]
    pub fn text(&mut self) -> Read<Cow<'a, str>> {
        let start = self.start();
        let has_escapes = self.skip_text()?;
        let content = &self.text[start + 1..self.position - 1];
        Ok(if has_escapes { unescaped(content).into() } else { content.into() })
    }

    /// The exact text of the next value.
    pub fn value(&mut self) -> Read<&'a str> {
        let start = self.start();
        self.skip()?;
        Ok(&self.text[start..self.position])
    }

    pub fn skip(&mut self) -> Read {
        match self.peek() {
            b'"' => self.skip_text().map(drop),
            b'{' => self.items(b'{', b'}', |reader| {
                reader.skip_text()?;
                reader.expect(b':')?;
                reader.skip()
            }),
            b'[' => self.array(Self::skip),
            b'-' | b'0'..=b'9' => self.number().map(drop),
            _ => self.word().map(drop),
        }
    }

    pub fn is_at_end(&mut self) -> bool {
        self.start() == self.text.len()
    }

    pub fn end(&mut self) -> Read {
        if self.is_at_end() { Ok(()) } else { Err(self.error("expected the end of the JSON")) }
    }

    pub fn error(&self, reason: &str) -> Box<SyntaxError> {
        self.error_at(self.position, reason)
    }

    pub fn error_at(&self, position: usize, reason: impl Into<String>) -> Box<SyntaxError> {
        error_at(self.text, position, reason)
    }

    #[inline]
    fn items(&mut self, open: u8, close: u8, mut item: impl FnMut(&mut Self) -> Read) -> Read {
        self.expect(open)?;
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(self.error("objects and arrays are nested more than 128 deep"));
        }
        if self.peek() != close {
            item(self)?;
            while self.peek() == b',' {
                self.position += 1;
                item(self)?;
            }
        }
        self.depth -= 1;
        self.expect(close)
    }

    #[inline]
    fn expect(&mut self, byte: u8) -> Read {
        if self.peek() != byte {
            return Err(self.expected(byte));
        }
        self.position += 1;
        Ok(())
    }

    #[cold]
    fn expected(&self, byte: u8) -> Box<SyntaxError> {
        self.error(match byte {
            b'{' => "expected an object",
            b'[' => "expected an array",
            b'}' => "expected , or }",
            b']' => "expected , or ]",
            b':' => "expected :",
            _ => "expected a string in double quotes",
        })
    }

    /// Returns whether the string has escapes.
    #[inline]
    fn skip_text(&mut self) -> Read<bool> {
        self.expect(b'"')?;
        let mut has_escapes = false;
        loop {
            self.position += plain_length(&self.text.as_bytes()[self.position..]);
            if self.byte() == b'"' {
                self.position += 1;
                return Ok(has_escapes);
            }
            self.skip_escape()?;
            has_escapes = true;
        }
    }

    fn skip_escape(&mut self) -> Read {
        self.position += match self.text.as_bytes()[self.position..] {
            [b'\\', b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't', ..] => 2,
            [b'\\', b'u', a, b, c, d, ..] if [a, b, c, d].iter().all(u8::is_ascii_hexdigit) => 6,
            [b'\\', ..] => return Err(self.error("JSON has no such escape")),
            [] => return Err(self.error("a string has no end")),
            _ => return Err(self.error("a string has a control character that is not escaped")),
        };
        Ok(())
    }

    fn number(&mut self) -> Read<&'a str> {
        let start = self.position;
        self.take(b"-");
        let is_valid = (self.take(b"0") || self.digits()) && (!self.take(b".") || self.digits()) && {
            !self.take(b"eE") || {
                self.take(b"+-");
                self.digits()
            }
        };
        if is_valid { Ok(&self.text[start..self.position]) } else { Err(self.error("expected a digit")) }
    }

    fn digits(&mut self) -> bool {
        let start = self.position;
        while self.byte().is_ascii_digit() {
            self.position += 1;
        }
        self.position > start
    }

    /// Rust 1.95 miscompiles the form with `usize::from(is_next)` (rust-lang/rust#158206).
    #[inline]
    fn take(&mut self, bytes: &[u8]) -> bool {
        if !bytes.contains(&self.byte()) {
            return false;
        }
        self.position += 1;
        true
    }

    fn word(&mut self) -> Read<&'a str> {
        let rest = &self.text[self.position..];
        let word = ["true", "false", "null"].into_iter().find(|word| rest.starts_with(word));
        word.inspect(|word| self.position += word.len()).ok_or_else(|| self.error("expected a value"))
    }

    #[inline]
    fn byte(&self) -> u8 {
        self.text.as_bytes().get(self.position).copied().unwrap_or(0)
    }
}

/// Whether a text is one JSON value that can also be read as a member of an object.
pub(crate) fn fits_into_object(text: &str) -> bool {
    let mut reader = Reader { depth: 1, ..Reader::new(text) };
    reader.skip().is_ok() && reader.is_at_end()
}
