//! Parses JSON (RFC 8259).

use std::collections::BTreeMap;

use super::{Json, SHORT_ESCAPES, needs_escape};

/// The most arrays and objects inside each other. It bounds the stack of every function that walks a parsed value.
pub const DEPTH_MAX: usize = 256;

/// Jackson's limit for the characters of a number.
pub(crate) const NUMBER_LENGTH_MAX: usize = 1000;

/// Among the first members of an object, a search finds a repeated name faster than an index does.
const UNINDEXED_MEMBERS: usize = 32;

/// Whether `// …` and `/* … */` count as white space, as they do for Avro's Java library.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Comments {
    /// They do.
    Allowed,
    /// They are errors.
    Refused,
}

/// Where and why a text is not JSON.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not JSON: expected {expected} in line {line}, column {column}")]
pub struct JsonError {
    expected: &'static str,
    line: usize,
    column: usize,
}

impl Json {
    /// Parses one value, after an optional byte order mark.
    ///
    /// # Errors
    /// If the text is anything else, or is nested deeper than [`DEPTH_MAX`].
    pub fn parse(text: &str, comments: Comments) -> Result<Self, JsonError> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        let mut parser = Parser { rest: text, comments };
        parser.document().map_err(|expected| {
            let read = &text[..text.len() - parser.rest.len()];
            let has_last_comma = read.trim_end().ends_with(',') && parser.rest.starts_with([']', '}']);
            let expected = if has_last_comma { "no comma before the closing bracket" } else { expected };
            let lines = read.rsplit('\n');
            let column = lines.clone().next().map_or(0, |line| line.chars().count()) + 1;
            JsonError { expected, line: lines.count(), column }
        })
    }
}

struct Parser<'a> {
    rest: &'a str,
    comments: Comments,
}

/// The error is what was expected at the parser's position.
type Parsed<T> = Result<T, &'static str>;

impl Parser<'_> {
    fn document(&mut self) -> Parsed<Json> {
        let value = self.value(0)?;
        self.skip_space();
        if self.rest.is_empty() { Ok(value) } else { Err("the end of the text") }
    }

    fn value(&mut self, depth: usize) -> Parsed<Json> {
        self.skip_space();
        match self.rest.bytes().next() {
            Some(b'[' | b'{') if depth == DEPTH_MAX => Err("at most 256 levels of nesting"),
            Some(b'-' | b'0'..=b'9') => self.number(),
            _ if self.take("\"") => self.string().map(Json::String),
            _ if self.take("{") => self.object(depth + 1),
            _ if self.take("[") => self.array(depth + 1),
            _ if self.take("null") => Ok(Json::Null),
            _ if self.take("true") => Ok(Json::Bool(true)),
            _ if self.take("false") => Ok(Json::Bool(false)),
            _ => Err("a value"),
        }
    }

    fn array(&mut self, depth: usize) -> Parsed<Json> {
        let mut items = Vec::new();
        while !self.token("]") {
            (items.is_empty() || self.token(",")).then_some(()).ok_or("a comma or ]")?;
            items.push(self.value(depth)?);
        }
        Ok(Json::Array(items))
    }

    fn object(&mut self, depth: usize) -> Parsed<Json> {
        let (mut members, mut positions) = (Vec::new(), BTreeMap::new());
        while !self.token("}") {
            (members.is_empty() || self.token(",")).then_some(()).ok_or("a comma or }")?;
            self.token("\"").then_some(()).ok_or("a name in double quotes")?;
            let name = self.string()?;
            self.token(":").then_some(()).ok_or("a colon")?;
            let position = match members.iter().take(UNINDEXED_MEMBERS).position(|(known, _)| *known == name)
            {
                Some(position) => position,
                None if members.len() < UNINDEXED_MEMBERS => members.len(),
                None => *positions.entry(name.clone()).or_insert(members.len()),
            };
            let member = (name, self.value(depth)?);
            match members.get_mut(position) {
                Some(earlier) => *earlier = member,
                None => members.push(member),
            }
        }
        Ok(Json::Object(members))
    }

    fn number(&mut self) -> Parsed<Json> {
        let start = self.rest;
        self.take("-");
        if !self.take("0") {
            self.digits()?;
        }
        if self.take(".") {
            self.digits()?;
        }
        if self.take("e") || self.take("E") {
            self.rest = self.rest.strip_prefix(['+', '-']).unwrap_or(self.rest);
            self.digits()?;
        }
        match start.len() - self.rest.len() {
            length @ ..=NUMBER_LENGTH_MAX => Ok(Json::Number(start[..length].to_owned())),
            _ => Err("a number of at most 1,000 characters"),
        }
    }

    fn digits(&mut self) -> Parsed<()> {
        let count = self.rest.bytes().take_while(u8::is_ascii_digit).count();
        self.rest = &self.rest[count..];
        if count == 0 { Err("a digit") } else { Ok(()) }
    }

    /// The rest of a string, after its opening quote.
    fn string(&mut self) -> Parsed<String> {
        let mut text = String::new();
        loop {
            let plain = self.rest.bytes().position(needs_escape).unwrap_or(self.rest.len());
            text.push_str(&self.rest[..plain]);
            self.rest = &self.rest[plain..];
            if self.take("\"") {
                return Ok(text);
            }
            self.take("\\")
                .then_some(())
                .ok_or("a closing quote, or an escape for this control character")?;
            text.push(self.escaped()?);
        }
    }

    /// The character of an escape, after its backslash.
    fn escaped(&mut self) -> Parsed<char> {
        if self.take("u") {
            let first = self.code_unit()?;
            let has_second = (0xd800..0xdc00).contains(&first) && self.take("\\u");
            let units = [first, if has_second { self.code_unit()? } else { 0 }];
            return char::decode_utf16(units).next().and_then(Result::ok).ok_or("a whole surrogate pair");
        }
        let next = self.rest.bytes().next();
        let (plain, _) = SHORT_ESCAPES.iter().find(|(_, letter)| Some(*letter) == next).ok_or("an escape")?;
        self.rest = &self.rest[1..];
        Ok(char::from(*plain))
    }

    fn code_unit(&mut self) -> Parsed<u16> {
        let digits = self.rest.get(..4).filter(|digits| !digits.starts_with('+'));
        let unit = digits.and_then(|it| u16::from_str_radix(it, 16).ok()).ok_or("four hexadecimal digits")?;
        self.rest = &self.rest[4..];
        Ok(unit)
    }

    fn skip_space(&mut self) {
        loop {
            self.rest = self.rest.trim_start_matches([' ', '\t', '\n', '\r']);
            let after_comment = match self.rest.split_at_checked(2) {
                _ if self.comments == Comments::Refused => None,
                Some(("//", rest)) => Some(rest.split_once(['\n', '\r']).map_or("", |(_, after)| after)),
                Some(("/*", rest)) => rest.split_once("*/").map(|(_, after)| after),
                _ => None,
            };
            let Some(rest) = after_comment else { return };
            self.rest = rest;
        }
    }

    /// Like [`Self::take`], after white space.
    fn token(&mut self, token: &str) -> bool {
        self.skip_space();
        self.take(token)
    }

    /// Moves past `prefix` if it comes next.
    fn take(&mut self, prefix: &str) -> bool {
        self.rest.strip_prefix(prefix).map(|rest| self.rest = rest).is_some()
    }
}
