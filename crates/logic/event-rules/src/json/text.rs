//! Writes the strings of JSON, and finds them in templates, which are not JSON yet.

use std::fmt::Write;

use json_reader::plain_length;

/// Appends a text with its quotes.
pub(crate) fn push_quoted(json: &mut String, text: &str) {
    json.push('"');
    push_escaped(json, text);
    json.push('"');
}

/// Appends a text within a string.
pub(crate) fn push_escaped(json: &mut String, mut text: &str) {
    loop {
        let (plain, rest) = text.split_at(plain_length(text.as_bytes()));
        json.push_str(plain);
        match rest.bytes().next() {
            None => return,
            Some(byte @ (b'"' | b'\\')) => json.extend(['\\', byte.into()]),
            Some(b'\n') => json.push_str("\\n"),
            Some(byte) => write!(json, "\\u{byte:04x}").expect("a string takes any text"),
        }
        text = &rest[1..];
    }
}

/// The characters of JSON, without the white space between its tokens.
pub(crate) fn compact(json: &str) -> impl Iterator<Item = char> {
    let mut quotes = Quotes::default();
    json.chars().filter(move |sign| {
        quotes.pass(*sign);
        quotes.is_inside || !sign.is_ascii_whitespace()
    })
}

/// Follows a JSON text, and knows whether it is within a string.
#[derive(Default)]
pub(crate) struct Quotes {
    pub is_inside: bool,
    /// Whether the last character was the backslash of an escape.
    pub is_escaping: bool,
}

impl Quotes {
    pub fn pass(&mut self, sign: char) {
        self.is_inside ^= sign == '"' && !self.is_escaping;
        self.is_escaping = self.is_inside && sign == '\\' && !self.is_escaping;
    }
}
