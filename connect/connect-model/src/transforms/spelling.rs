//! Finds another spelling of a field's name.

use crate::{Map, Value};

/// The first key at any depth that is `name` except for case and separators. Keys for which `is_exempt` holds are skipped.
pub(super) fn find<'a>(map: &'a Map, name: &str, is_exempt: &impl Fn(&str) -> bool) -> Option<&'a str> {
    map.iter().find_map(|(key, value)| {
        key.as_str()
            .filter(|key| letters(key).eq(letters(name)) && !is_exempt(key))
            .or_else(|| below(value, name, is_exempt))
    })
}

/// The first path whose last steps are `wanted` except for case and separators. `value` is at the path `outer`. Paths for which
/// `is_exempt` holds are skipped, with all that is below them.
pub(super) fn find_path(
    value: &Value,
    outer: &str,
    wanted: &str,
    is_exempt: &impl Fn(&str) -> bool,
) -> Option<String> {
    match value {
        Value::Array(items) => items.iter().find_map(|item| find_path(item, outer, wanted, is_exempt)),
        Value::Map(map) => map.iter().find_map(|(key, value)| {
            let path = [outer, key.as_str()?].join(if outer.is_empty() { "" } else { "." });
            match ends_like(&path, wanted) {
                _ if is_exempt(&path) => None,
                true => Some(path.clone()),
                false => find_path(value, &path, wanted, is_exempt),
            }
        }),
        _ => None,
    }
}

/// Whether the last steps of a path are `wanted`, except for case and separators.
pub(super) fn ends_like(path: &str, wanted: &str) -> bool {
    let mut ends = path.match_indices('.').map(|(at, _)| &path[at..]).chain([path]);
    ends.any(|end| letters(end).eq(letters(wanted)))
}

/// As [`find`], in any value.
pub(super) fn below<'a>(value: &'a Value, name: &str, is_exempt: &impl Fn(&str) -> bool) -> Option<&'a str> {
    match value {
        Value::Map(map) => find(map, name, is_exempt),
        Value::Array(items) => items.iter().find_map(|item| below(item, name, is_exempt)),
        _ => None,
    }
}

fn letters(name: &str) -> impl Iterator<Item = char> {
    name.chars().filter(|letter| letter.is_alphanumeric()).map(|letter| letter.to_ascii_lowercase())
}
