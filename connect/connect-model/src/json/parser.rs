//! Reads JSON (RFC 8259) in linear time and with a bounded stack. As in Kafka, a number may have leading zeros.

use std::borrow::Cow;

use super::{ESCAPES, Json};
use crate::error::{DataError, Outcome, fail};

/// How deep arrays and objects may be nested.
pub(crate) const DEPTH_MAX: usize = 128;

/// A whole document.
pub(crate) fn parse(bytes: &[u8]) -> Outcome<Json<'_>> {
    let mut parser = Parser::new(bytes)?;
    let document = parser.value(0)?;
    parser.end()?;
    Ok(document)
}

pub(crate) struct Parser<'a> {
    /// What has not been read.
    pub(crate) rest: &'a str,
    size_bytes: usize,
}

impl<'a> Parser<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Outcome<Self> {
        if bytes.first() == Some(&0) {
            return fail("not JSON: the first byte is 0, as in records that need a schema registry");
        }
        let text = str::from_utf8(bytes).or_else(|error| fail(format!("not JSON: {error}")))?;
        Ok(Self { rest: text.strip_prefix('\u{FEFF}').unwrap_or(text), size_bytes: text.len() })
    }

    /// Skips white space, and then `token` if it follows.
    #[inline]
    pub(crate) fn take(&mut self, token: &str) -> bool {
        self.rest = self.rest.trim_ascii_start();
        self.rest.strip_prefix(token).map(|rest| self.rest = rest).is_some()
    }

    pub(crate) fn end(&self) -> Outcome<()> {
        if self.rest.trim_ascii_start().is_empty() { Ok(()) } else { Err(self.expected("the end")) }
    }

    pub(crate) fn value(&mut self, depth: usize) -> Outcome<Json<'a>> {
        if depth > DEPTH_MAX {
            return fail(format!("JSON is nested more than {DEPTH_MAX} levels deep"));
        }
        self.rest = self.rest.trim_ascii_start();
        match self.rest.as_bytes().first() {
            Some(b'"') => self.string().map(Json::String),
            Some(b'[') => self.list("]", |parser| parser.value(depth + 1)).map(Json::Array),
            Some(b'{') => {
                self.list("}", |parser| Ok((parser.name()?, parser.value(depth + 1)?))).map(Json::Object)
            }
            Some(b'n') if self.take("null") => Ok(Json::Null),
            Some(b't') if self.take("true") => Ok(Json::Boolean(true)),
            Some(b'f') if self.take("false") => Ok(Json::Boolean(false)),
            _ => self.number().ok_or_else(|| self.expected("a value")),
        }
    }

    /// The name of a member, and its colon.
    pub(crate) fn name(&mut self) -> Outcome<Cow<'a, str>> {
        let name = self.string()?;
        if self.take(":") { Ok(name) } else { Err(self.expected("a colon")) }
    }

    fn list<T>(&mut self, end: &str, element: impl Fn(&mut Self) -> Outcome<T>) -> Outcome<Vec<T>> {
        self.rest = &self.rest[1..];
        let mut elements = Vec::new();
        while !self.take(end) {
            if !elements.is_empty() && !self.take(",") {
                return Err(self.expected("a comma"));
            }
            elements.push(element(self)?);
        }
        Ok(elements)
    }

    fn number(&mut self) -> Option<Json<'a>> {
        let after_digits = |text: &'a str| {
            let count = text.bytes().take_while(u8::is_ascii_digit).count();
            (count > 0).then(|| &text[count..])
        };
        let unsigned = self.rest.strip_prefix('-').unwrap_or(self.rest);
        let mut rest = after_digits(unsigned)?;
        if let Some(fraction) = rest.strip_prefix('.') {
            rest = after_digits(fraction)?;
        }
        if let Some(exponent) = rest.strip_prefix(['e', 'E']) {
            rest = after_digits(exponent.strip_prefix(['+', '-']).unwrap_or(exponent))?;
        }
        let number = &self.rest[..self.rest.len() - rest.len()];
        self.rest = rest;
        Some(Json::Number(number))
    }

    fn string(&mut self) -> Outcome<Cow<'a, str>> {
        if !self.take("\"") {
            return Err(self.expected("a string"));
        }
        let mut text = String::new();
        while let Some(at) = self.rest.bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..0x20)) {
            let (plain, special) = (&self.rest[..at], self.rest.as_bytes()[at]);
            self.rest = &self.rest[at + 1..];
            match special {
                b'"' if text.is_empty() => return Ok(plain.into()),
                b'"' => return Ok((text + plain).into()),
                b'\\' => {
                    text.push_str(plain);
                    text.push(self.escape().ok_or_else(|| self.expected("an escape"))?);
                }
                _ => break,
            }
        }
        Err(self.expected("the end of a string"))
    }

    /// Half a surrogate pair, which UTF-8 cannot hold, becomes U+FFFD.
    fn escape(&mut self) -> Option<char> {
        let unit = |text: &str| {
            let digits = text.strip_prefix('u')?.get(..4).filter(|digits| !digits.starts_with('+'))?;
            u16::from_str_radix(digits, 16).ok()
        };
        let Some(first) = unit(self.rest) else {
            let (letter, _) =
                ESCAPES.iter().find(|escape| self.rest.as_bytes().first() == Some(&escape.1))?;
            self.rest = &self.rest[1..];
            return Some(*letter);
        };
        let second = self.rest[5..].strip_prefix('\\').and_then(unit).unwrap_or(0);
        let letter = char::decode_utf16([first, second]).next()?.unwrap_or(char::REPLACEMENT_CHARACTER);
        self.rest = &self.rest[letter.len_utf16() * 6 - 1..];
        Some(letter)
    }

    fn expected(&self, what: &str) -> DataError {
        DataError::new(format!("not JSON: expected {what} at byte {}", self.size_bytes - self.rest.len()))
    }
}
