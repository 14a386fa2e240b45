//! Reads those members of a type or a field that contain no other types.

use std::collections::BTreeSet;

use super::fault::{Checked, Fault, items, word};
use super::model::{Kind, Properties};
use super::values;
use crate::json::Json;

/// The longest array of Java.
const FIXED_BYTES_MAX: i64 = i32::MAX as i64 - 8;

/// The fixed type with this `size`.
pub(super) fn fixed(size: &Json) -> Checked<'_, Kind> {
    match size.as_i64() {
        Some(bytes @ 0..=FIXED_BYTES_MAX) => Ok(Kind::Fixed(bytes as u32)),
        _ => Err(Fault::new(size, format!("expected an integer from 0 to {FIXED_BYTES_MAX}"))),
    }
}

/// The default of a field. That of a float or double may be in quotes, because JSON has no other way to write NaN.
pub(super) fn default<'j>(value: &'j Json, kind: &Kind) -> Checked<'j, Json> {
    match (value, kind) {
        (Json::String(text), Kind::Float | Kind::Double) => values::parse_double(text)
            .map(values::double)
            .ok_or_else(|| Fault::new(value, "expected a decimal number")),
        _ => Ok(values::respelled(value)),
    }
}

/// The order of a field, unless it is ascending.
pub(super) fn order(value: &Json) -> Checked<'_, Option<&'static str>> {
    match value.as_str().map(str::to_ascii_lowercase).as_deref() {
        Some("ascending") => Ok(None),
        Some("descending") => Ok(Some("descending")),
        Some("ignore") => Ok(Some("ignore")),
        _ => Err(Fault::new(value, r#"expected "ascending", "descending" or "ignore""#)),
    }
}

/// The aliases of `object`, each once, in the order of the text.
pub(super) fn aliases<T: Clone + Ord>(object: &Json, read: impl Fn(&str) -> T) -> Checked<'_, Vec<T>> {
    let (mut aliases, mut seen) = (Vec::new(), BTreeSet::new());
    for item in object.get("aliases").map(items).transpose()?.unwrap_or_default() {
        let alias = read(word(item)?);
        if seen.insert(alias.clone()) {
            aliases.push(alias);
        }
    }
    Ok(aliases)
}

/// A member that Java ignores unless it is a string.
pub(super) fn optional_text(object: &Json, key: &str) -> Option<String> {
    object.get(key)?.as_str().map(str::to_owned)
}

/// The members of `object` that are not `reserved`.
pub(super) fn properties(object: &Json, reserved: &[&str]) -> Properties {
    let members = object.as_object().unwrap_or_default().iter();
    let others = members.filter(|(key, _)| !reserved.contains(&key.as_str()));
    others.map(|(key, value)| (key.clone(), values::respelled(value))).collect()
}
