//! Reads and builds JSON values. A missing member and null are the same.

use bus::Notes;
use serde_json::{Map, Value};

/// The member of notes with what AWS's clients must get back.
const NOTE: &str = "eventbridge";

pub(crate) trait Json {
    /// Empty if the member is missing.
    fn text(&self, name: &str) -> &str;

    /// `None` also for an empty text.
    fn filled(&self, name: &str) -> Option<&str>;

    fn items(&self, name: &str) -> &[Value];

    /// Of a member that maps names to texts.
    fn pairs(&self, name: &str) -> Vec<(&str, &str)>;

    /// Of a member with seconds since 1970.
    fn time_ms(&self, name: &str) -> Option<i64>;

    /// An object with only these members, which are separated by spaces.
    fn only(&self, names: &str) -> Value;

    /// Sets a member, or removes it for null.
    fn with(self, name: &str, value: impl Into<Value>) -> Value;
}

impl Json for Value {
    fn text(&self, name: &str) -> &str {
        self[name].as_str().unwrap_or_default()
    }

    fn filled(&self, name: &str) -> Option<&str> {
        filled(self.text(name))
    }

    fn items(&self, name: &str) -> &[Value] {
        self[name].as_array().map_or(&[], |items| items)
    }

    fn pairs(&self, name: &str) -> Vec<(&str, &str)> {
        let members = self[name].as_object().into_iter().flatten();
        members.filter_map(|(name, value)| Some((&name[..], value.as_str()?))).collect()
    }

    fn time_ms(&self, name: &str) -> Option<i64> {
        self[name].as_f64().map(|seconds| (seconds * 1000.0).round() as i64)
    }

    fn only(&self, names: &str) -> Value {
        names.split(' ').fold(object(), |chosen, name| chosen.with(name, self[name].clone()))
    }

    fn with(self, name: &str, value: impl Into<Value>) -> Value {
        set(self, name, value.into())
    }
}

fn set(object: Value, name: &str, value: Value) -> Value {
    let mut members = if let Value::Object(members) = object { members } else { Map::new() };
    match value {
        Value::Null => members.remove(name),
        value => members.insert(name.into(), value),
    };
    members.into()
}

pub(crate) fn object() -> Value {
    Map::new().into()
}

pub(crate) fn filled(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

pub(crate) fn seconds(time_ms: i64) -> f64 {
    time_ms as f64 / 1000.0
}

/// Members that `change` does not have stay, at every depth.
pub(crate) fn merged(present: &Value, change: &Value) -> Value {
    let (Value::Object(_), Value::Object(members)) = (present, change) else { return change.clone() };
    members.iter().fold(present.clone(), |all, (name, value)| all.with(name, merged(&present[name], value)))
}

/// Any JSON, because the own routes can write it.
pub(crate) fn note(notes: &Notes) -> &Value {
    notes.get(NOTE).unwrap_or(&Value::Null)
}

pub(crate) fn set_note(notes: &mut Notes, name: &str, value: Value) {
    notes.insert(NOTE.into(), note(notes).clone().with(name, value));
}
