//! JSON that keeps the order of members and the digits of numbers, because canonical texts depend on both.
//!
//! `serde_json` can do so only with features that would change it for every crate of the program.

mod compact;
mod decimal;
mod excerpts;
mod float;
mod indented;
mod names;
mod parser;
mod respelling;

use std::cmp::Ordering;
use std::fmt;

use json_reader::{HexCase, push_quoted};

pub(crate) use compact::push_compact;
pub(crate) use decimal::Decimal;
pub(crate) use excerpts::{excerpt, listed, quoted};
pub(crate) use float::{Float, push_float};
pub use indented::Indented;
pub(crate) use names::are_distinct;
pub use parser::{Comments, DEPTH_MAX, JsonError};
pub(crate) use parser::{NUMBER_LENGTH_MAX, Schemas, of_scalar, value};
pub use respelling::respelled;

/// A JSON value. `Display` prints it without spaces, and with the escapes of Java's library Jackson.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Json {
    /// `null`.
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number as it was written: `1.0` and `1.00` are not equal.
    Number(String),
    /// A string, without escapes.
    String(String),
    /// An array.
    Array(Vec<Self>),
    /// An object. Of a name that was repeated in the text, it has the first position and the last value, as in Jackson.
    Object(Vec<(String, Self)>),
}

impl Json {
    /// The member of an object with this name. The time grows with the number of members.
    pub fn get(&self, name: &str) -> Option<&Self> {
        self.as_object()?.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }

    /// The members, if it is an object.
    pub fn as_object(&self) -> Option<&[(String, Self)]> {
        if let Self::Object(members) = self { Some(members) } else { None }
    }

    /// The items, if it is an array.
    pub fn as_array(&self) -> Option<&[Self]> {
        if let Self::Array(items) = self { Some(items) } else { None }
    }

    /// The text, if it is a string.
    pub fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    /// The value, if it is `true` or `false`.
    pub fn as_bool(&self) -> Option<bool> {
        if let Self::Bool(value) = self { Some(*value) } else { None }
    }

    /// The value, if it is a number without fraction and exponent that fits.
    pub fn as_i64(&self) -> Option<i64> {
        if let Self::Number(digits) = self { digits.parse().ok() } else { None }
    }

    /// Like `Display`, without the cost of a formatter.
    pub(crate) fn append_to(&self, json: &mut String) {
        match self {
            Self::Null => json.push_str("null"),
            Self::Bool(value) => json.push_str(if *value { "true" } else { "false" }),
            Self::Number(digits) => json.push_str(digits),
            Self::String(text) => Quoted(text).append_to(json),
            Self::Array(items) => {
                json.push('[');
                for (at, item) in items.iter().enumerate() {
                    json.extend((at > 0).then_some(','));
                    item.append_to(json);
                }
                json.push(']');
            }
            Self::Object(members) => {
                json.push('{');
                for (at, (name, value)) in members.iter().enumerate() {
                    json.extend((at > 0).then_some(','));
                    Quoted(name).append_to(json);
                    json.push(':');
                    value.append_to(json);
                }
                json.push('}');
            }
        }
    }

    /// Sorts the members of all objects by their names.
    pub(crate) fn sort_members(&mut self, order: fn(&str, &str) -> Ordering) {
        match self {
            Self::Array(items) => items.iter_mut().for_each(|item| item.sort_members(order)),
            Self::Object(members) => {
                members.sort_by(|first, second| order(&first.0, &second.0));
                members.iter_mut().for_each(|(_, value)| value.sort_members(order));
            }
            Self::Null | Self::Bool(_) | Self::Number(_) | Self::String(_) => {}
        }
    }
}

impl From<&str> for Json {
    fn from(text: &str) -> Self {
        Self::String(text.to_owned())
    }
}

impl From<i64> for Json {
    fn from(number: i64) -> Self {
        Self::Number(number.to_string())
    }
}

impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut json = String::new();
        self.append_to(&mut json);
        f.write_str(&json)
    }
}

/// Prints a text as a JSON string.
#[derive(Clone, Copy, Debug)]
pub struct Quoted<'a>(pub &'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut json = String::with_capacity(self.0.len() * 3 / 2 + 2);
        self.append_to(&mut json);
        f.write_str(&json)
    }
}

impl Quoted<'_> {
    /// Like `Display`, without the cost of a formatter.
    pub(crate) fn append_to(self, json: &mut String) {
        push_quoted(json, self.0, HexCase::Upper);
    }
}

#[cfg(test)]
mod json_test;
