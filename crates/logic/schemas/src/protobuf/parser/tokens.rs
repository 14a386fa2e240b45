//! Splits a text into words, strings and signs, and skips white space and comments.

use crate::SchemaError;
use crate::protobuf::tree::NESTING_MAX;
use crate::protobuf::{Checked, escapes, setting};

/// The most bytes in one word. Errors and verdicts repeat names.
const WORD_BYTES_MAX: usize = 1000;

#[derive(Clone, Copy)]
pub(super) struct Tokens<'a> {
    text: &'a str,
    /// The text from the next token on.
    rest: &'a str,
    /// The next token. Of a string it is the first quote, and at the end it is empty.
    pub next: &'a str,
    /// Whether the text has the grammar of editions.
    pub is_edition: bool,
    /// Whether an option `features` has been read.
    pub has_features: bool,
}

impl<'a> Tokens<'a> {
    pub fn new(text: &'a str) -> Self {
        let text = text.trim_start_matches('\u{feff}');
        let mut tokens = Self { text, rest: text, next: "", is_edition: false, has_features: false };
        tokens.take();
        tokens
    }

    pub fn take(&mut self) -> &'a str {
        let taken = self.next;
        self.skip(taken.len());
        taken
    }

    /// Takes the next token if it is this one.
    pub fn eat(&mut self, token: &str) -> bool {
        self.next == token && self.take() == token
    }

    pub fn second(mut self) -> &'a str {
        self.take();
        self.next
    }

    pub fn require(&mut self, token: &str) -> Checked<()> {
        if self.eat(token) { Ok(()) } else { Err(self.expected(&format!("'{token}'"))) }
    }

    /// Whether a block has another statement. If not, its closing brace is taken.
    pub fn has_statement(&mut self) -> Checked<bool> {
        while self.eat(";") {}
        if self.next.is_empty() { Err(self.expected("'}'")) } else { Ok(!self.eat("}")) }
    }

    pub fn is_at_name(&self) -> bool {
        self.next.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
    }

    pub fn name(&mut self) -> Checked<String> {
        if !self.is_at_name() {
            return Err(self.expected("a name"));
        }
        if self.next.len() > WORD_BYTES_MAX {
            return Err(self.error(&format!("a name has more than {WORD_BYTES_MAX} bytes")));
        }
        Ok(self.take().to_owned())
    }

    /// A name with dots, which can also begin with a dot.
    pub fn dotted_name(&mut self) -> Checked<String> {
        let mut name = if self.next == "." { String::new() } else { self.name()? };
        while self.eat(".") {
            name = name + "." + &self.name()?;
        }
        Ok(name)
    }

    /// A number or a name, with its sign.
    pub fn word(&mut self) -> Checked<String> {
        let sign = if self.eat("-") { "-" } else { "" };
        let is_number = setting::integer(self.next).is_some()
            || self.next.trim_end_matches(['f', 'F']).parse::<f64>().is_ok();
        let word = if is_number {
            self.take().to_owned()
        } else {
            self.dotted_name().map_err(|_| self.expected("a value"))?
        };
        Ok(format!("{sign}{word}"))
    }

    pub fn integer(&mut self, lowest: i32, highest: i32) -> Checked<i32> {
        let start = *self;
        let number = self.word().ok().and_then(|word| setting::integer(&word)?.try_into().ok());
        number
            .filter(|number| (lowest..=highest).contains(number))
            .ok_or_else(|| start.expected(&format!("a number from {lowest} to {highest}")))
    }

    pub fn is_at_string(&self) -> bool {
        matches!(self.next, "\"" | "'")
    }

    /// The bytes of the strings that follow each other here.
    pub fn bytes(&mut self) -> Checked<Vec<u8>> {
        if !self.is_at_string() {
            return Err(self.expected("a string"));
        }
        let mut bytes = Vec::new();
        while self.is_at_string() {
            let (quote, mut rest) = self.rest.as_bytes().split_at(1);
            escapes::unescape(&mut rest, quote[0], &mut bytes)
                .ok_or_else(|| self.error("a string has a wrong escape"))?;
            let after = rest.strip_prefix(quote).ok_or_else(|| self.error("a string has no end"))?;
            self.skip(self.rest.len() - after.len());
        }
        Ok(bytes)
    }

    pub fn string(&mut self) -> Checked<String> {
        String::from_utf8(self.bytes()?).map_err(|_| self.error("a string is not UTF-8"))
    }

    /// The level of nesting below `depth`, if the limit allows it.
    pub fn below(&self, depth: usize) -> Checked<usize> {
        if depth < NESTING_MAX {
            Ok(depth + 1)
        } else {
            Err(self.error(&format!("the schema has more than {NESTING_MAX} levels of nesting")))
        }
    }

    pub fn expected(&self, what: &str) -> SchemaError {
        self.error(&match self.next {
            "" => format!("expected {what}, but the text ends"),
            _ if self.rest.starts_with("/*") => "a comment has no end".to_owned(),
            found => format!("expected {what}, but found '{found:.40}'"),
        })
    }

    pub fn error(&self, reason: &str) -> SchemaError {
        let mut lines = self.text[..self.text.len() - self.rest.len()].rsplit('\n');
        let column = lines.next().unwrap_or_default().chars().count() + 1;
        SchemaError::invalid(&format!("line {}, column {column}", lines.count() + 1), reason)
    }

    fn skip(&mut self, bytes: usize) {
        self.rest = self.rest[bytes..].trim_start();
        while let Some(after) = after_comment(self.rest) {
            self.rest = after.trim_start();
        }
        let bytes = self.rest.as_bytes();
        let is_number = matches!(bytes, [b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..]);
        let is_in_word = |at: &usize| match bytes[*at] {
            b'.' => is_number,
            b'+' | b'-' => is_number && bytes[at - 1].eq_ignore_ascii_case(&b'e'),
            byte => byte.is_ascii_alphanumeric() || byte == b'_',
        };
        let length = (0..bytes.len()).take_while(is_in_word).count();
        self.next = &self.rest[..self.rest.ceil_char_boundary(length.max(1))];
    }
}

fn after_comment(text: &str) -> Option<&str> {
    if text.starts_with("//") {
        return Some(text.split_once(['\n', '\r']).map_or("", |(_, after)| after));
    }
    Some(text.strip_prefix("/*")?.split_once("*/")?.1)
}
