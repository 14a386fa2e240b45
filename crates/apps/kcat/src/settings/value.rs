//! Checks the value of a setting as librdkafka does.

use connection::librdkafka::Key;
use record_formats::kcat::c_text::{BY_PREFIX, leading_number};

/// The value in its usual spelling, or librdkafka's objection to it.
pub(super) fn checked(key: &Key, value: &str) -> Result<String, String> {
    let (name, value) = (key.name, value.trim_ascii_start());
    let invalid = format!("Invalid value for configuration property \"{name}\"");
    let word = |typed: &str| {
        let known = key.range.split(',').find(|word| word.eq_ignore_ascii_case(typed));
        known.ok_or_else(|| format!("Invalid value \"{typed}\" for configuration property \"{name}\""))
    };
    let empty = |subject| Err(format!("{subject} property \"{name}\" cannot be set to empty value"));
    match (key.kind, value.to_ascii_lowercase().as_str()) {
        ("boolean", "") => empty("Bool configuration"),
        ("integer", "") => empty("Integer configuration"),
        ("float", "") => empty("Float configuration"),
        ("one" | "some", "") => empty("Configuration"),
        ("boolean", "true" | "t" | "1") => Ok("true".to_owned()),
        ("boolean", "false" | "f" | "0") => Ok("false".to_owned()),
        ("boolean", _) => Err(format!("Expected bool value for \"{name}\": true or false")),
        ("integer", "all") if key.alias == "acks" => Ok("-1".to_owned()),
        ("integer", _) => within(key, leading_number(value.as_bytes(), BY_PREFIX).ok_or(invalid)?.0),
        // The client counts whole milliseconds.
        ("float", _) => within(
            key,
            leading_number(value.replacen('.', "0.", usize::from(value.starts_with('.'))).as_bytes(), 10)
                .ok_or(invalid)?
                .0,
        ),
        ("one", _) => word(value).map(str::to_owned),
        ("some", _) => {
            let words = value.split(',').map(str::trim).filter(|typed| !typed.is_empty()).map(word);
            Ok(words.collect::<Result<Vec<_>, _>>()?.join(","))
        }
        _ if key.range.is_empty() || key.range.split(',').any(|word| word == value) => Ok(value.to_owned()),
        _ => Err(format!("{invalid}: {value}")),
    }
}

fn within(key: &Key, number: i64) -> Result<String, String> {
    let (name, range) = (key.name, key.range);
    let bounds =
        range.split_once("..").and_then(|(least, most)| Some(least.parse().ok()?..=most.parse().ok()?));
    match bounds.is_some_and(|bounds| bounds.contains(&number)) {
        true => Ok(number.to_string()),
        false => Err(format!(
            "Configuration property \"{name}\" value {number} is outside allowed range {range}\n"
        )),
    }
}

#[test]
fn every_default_is_a_value_of_its_key() {
    for key in Key::all().filter(|key| !key.default.is_empty()) {
        assert_eq!(checked(&key, key.default).as_deref(), Ok(key.default), "{}", key.name);
    }
}
