//! JSON as Jackson reads and writes it. The tree of `serde_json` does not fit: it rounds decimals and sorts members.

mod parser;

use std::borrow::Cow;

use json_reader::{HexCase, escape};

pub(crate) use parser::{DEPTH_MAX, Parser, next_value, parse, text_of};

/// A document that borrows from its text.
#[derive(Debug)]
pub(crate) enum Json<'a> {
    Null,
    Boolean(bool),
    Number(&'a str),
    String(Cow<'a, str>),
    Array(Vec<Json<'a>>),
    Object(Vec<(Cow<'a, str>, Json<'a>)>),
}

impl Json<'_> {
    /// The last member with this name, or null.
    pub(crate) fn get(&self, name: &str) -> &Self {
        let Self::Object(members) = self else { return &Json::Null };
        members.iter().rfind(|member| member.0 == name).map_or(&Json::Null, |member| &member.1)
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    pub(crate) fn number<T: std::str::FromStr>(&self) -> Option<T> {
        if let Self::Number(text) = self { text.parse().ok() } else { None }
    }

    /// Null or `[]`, from which no schema can be inferred.
    pub(crate) fn is_empty(&self) -> bool {
        matches!(self, Self::Null) || matches!(self, Self::Array(items) if items.is_empty())
    }

    pub(crate) fn is_true(&self) -> bool {
        matches!(self, Self::Boolean(true))
    }
}

/// Appends a string with its quotes. Jackson escapes characters above U+FFFF, and the bytes of a key select its partition.
pub(crate) fn write_string(text: &str, out: &mut Vec<u8>) {
    let is_special = |byte: u8| !(0x20..0xF0).contains(&byte) | (byte == b'"') | (byte == b'\\');
    out.reserve(text.len() + 2);
    out.push(b'"');
    let mut rest = text;
    // A loop without an early exit is vectorised, and most strings need no escape.
    if text.bytes().fold(false, |found, byte| found | is_special(byte)) {
        while let Some(at) = rest.bytes().position(is_special) {
            out.extend_from_slice(&rest.as_bytes()[..at]);
            let mut letters = rest[at..].chars();
            let special = letters.next().expect("a special byte begins a character");
            escape(special, HexCase::Upper, |byte| out.push(byte));
            rest = letters.as_str();
        }
    }
    out.extend_from_slice(rest.as_bytes());
    out.push(b'"');
}

pub(crate) fn write_integer(number: impl Into<i64>, out: &mut Vec<u8>) {
    out.extend_from_slice(itoa::Buffer::new().format(number.into()).as_bytes());
}

/// Ends an array or an object in which a comma follows every element.
pub(crate) fn close(bracket: u8, out: &mut Vec<u8>) {
    out.pop_if(|last| *last == b',');
    out.push(bracket);
}
