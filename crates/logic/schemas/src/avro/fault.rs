//! Mistakes in the text of a schema, and access to JSON members that reports them.

use std::collections::BTreeMap;

use crate::SchemaError;
use crate::json::{Json, Quoted};

/// The longest name, namespace, alias or symbol. It bounds the cost of one step in a comparison, and the length of messages.
const NAME_BYTES_MAX: usize = 1000;

/// A mistake at a value of the document. The path is searched only for an error, so that parsing needs no paths.
pub(super) struct Fault<'j> {
    at: &'j Json,
    reason: String,
}

pub(super) type Checked<'j, T> = Result<T, Fault<'j>>;

impl<'j> Fault<'j> {
    pub fn new(at: &'j Json, reason: impl Into<String>) -> Self {
        Self { at, reason: reason.into() }
    }

    /// The error with the path of the value in `document`.
    pub fn locate(self, document: &Json) -> SchemaError {
        let path = path_to(self.at, document).filter(|path| !path.is_empty());
        SchemaError::Invalid { path: path.unwrap_or_else(|| "/".to_owned()), reason: self.reason }
    }
}

fn path_to(target: &Json, from: &Json) -> Option<String> {
    let through = |step: &dyn std::fmt::Display, inner| Some(format!("/{step}{}", path_to(target, inner)?));
    match from {
        _ if std::ptr::eq(target, from) => Some(String::new()),
        Json::Array(items) => items.iter().enumerate().find_map(|(at, item)| through(&at, item)),
        Json::Object(members) => members.iter().find_map(|(name, value)| through(name, value)),
        _ => None,
    }
}

/// A member that `object` must have.
pub(super) fn member<'j>(object: &'j Json, key: &str) -> Checked<'j, &'j Json> {
    object.get(key).ok_or_else(|| Fault::new(object, format!("expected an object with the member \"{key}\"")))
}

/// The items of a value that must be an array.
pub(super) fn items(json: &Json) -> Checked<'_, &[Json]> {
    json.as_array().ok_or_else(|| Fault::new(json, "expected an array"))
}

/// The text of a value that must be a name.
pub(super) fn word(json: &Json) -> Checked<'_, &str> {
    match json.as_str() {
        Some(text) if text.len() <= NAME_BYTES_MAX => Ok(text),
        Some(_) => Err(Fault::new(json, format!("a name has at most {NAME_BYTES_MAX} bytes"))),
        None => Err(Fault::new(json, "expected a name as a string")),
    }
}

/// Gives the next position to a field or symbol, whose name must be new.
pub(super) fn add_position<'j>(
    positions: &mut BTreeMap<String, usize>,
    name: &str,
    at: &'j Json,
) -> Checked<'j, ()> {
    match positions.insert(name.to_owned(), positions.len()) {
        Some(_) => Err(Fault::new(at, format!("the name {} is used twice", Quoted(name)))),
        None => Ok(()),
    }
}
