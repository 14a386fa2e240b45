//! Defaults and properties as Java reads, sorts and prints them.

use std::cmp::Ordering;

use types::java_numbers;

use crate::json::Json;

/// The value with Java's spelling of each number: integers keep their digits, and all others become doubles.
pub(super) fn respelled(value: &Json) -> Json {
    match value {
        Json::Number(digits) if digits == "-0" => Json::from(0),
        Json::Number(digits) if digits.contains(['.', 'e', 'E']) => {
            digits.parse().map_or_else(|_| value.clone(), double)
        }
        Json::Array(items) => Json::Array(items.iter().map(respelled).collect()),
        Json::Object(members) => {
            Json::Object(members.iter().map(|(name, value)| (name.clone(), respelled(value))).collect())
        }
        _ => value.clone(),
    }
}

/// The number in a string, as `Double.parseDouble` reads decimal ones.
pub(super) fn parse_double(text: &str) -> Option<f64> {
    let text = text.trim_matches(|character| character <= ' ');
    match text.strip_prefix(['+', '-']).unwrap_or(text) {
        "NaN" | "Infinity" => text.parse().ok(),
        // Rust would also read `inf` and `nan`.
        unsigned if unsigned.starts_with(char::is_alphabetic) => None,
        _ => text.strip_suffix(['f', 'F', 'd', 'D']).unwrap_or(text).parse().ok(),
    }
}

/// The number as `Double.toString` prints it. What JSON has no number for becomes a string.
pub(super) fn double(number: f64) -> Json {
    let text = java_numbers::double_text(number);
    if number.is_finite() { Json::Number(text) } else { Json::String(text) }
}

/// The number with only the digits that a float keeps.
pub(super) fn float(number: f64) -> Json {
    double(java_numbers::widened(number as f32))
}

/// The value with the members of all its objects sorted by name.
pub(super) fn sorted(value: &Json) -> Json {
    match value {
        Json::Array(items) => Json::Array(items.iter().map(sorted).collect()),
        Json::Object(members) => Json::Object(sorted_members(members)),
        _ => value.clone(),
    }
}

/// As [`sorted`], for the members of one object.
pub(super) fn sorted_members(members: &[(String, Json)]) -> Vec<(String, Json)> {
    let mut members: Vec<_> = members.iter().map(|(name, value)| (name.clone(), sorted(value))).collect();
    members.sort_by(|(first, _), (second, _)| text_order(first, second));
    members
}

/// The order of Java's strings.
pub(super) fn text_order(first: &str, second: &str) -> Ordering {
    first.encode_utf16().cmp(second.encode_utf16())
}
