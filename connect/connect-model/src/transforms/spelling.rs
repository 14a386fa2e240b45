//! Finds another spelling of a field's name, in data without a schema.

use crate::{Map, Value};

/// The first key at any depth that is `name` except for case and separators. Keys for which `is_exempt` holds are skipped.
pub(super) fn find<'a>(map: &'a Map, name: &str, is_exempt: &impl Fn(&str) -> bool) -> Option<&'a str> {
    map.iter().find_map(|(key, value)| {
        key.as_str()
            .filter(|key| letters(key).eq(letters(name)) && !is_exempt(key))
            .or_else(|| below(value, name, is_exempt))
    })
}

fn below<'a>(value: &'a Value, name: &str, is_exempt: &impl Fn(&str) -> bool) -> Option<&'a str> {
    match value {
        Value::Map(map) => find(map, name, is_exempt),
        Value::Array(items) => items.iter().find_map(|item| below(item, name, is_exempt)),
        _ => None,
    }
}

fn letters(name: &str) -> impl Iterator<Item = char> {
    name.chars().filter(|letter| letter.is_alphanumeric()).map(|letter| letter.to_ascii_lowercase())
}
