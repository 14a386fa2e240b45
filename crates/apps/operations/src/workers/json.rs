//! The worker's JSON: its members, and the items of reports. An item keeps all members, so `-o json` has what the REST API has.

use std::time::Duration;

use schemas::json::Json;
use terminal::output::{Value, words};

const TIMES: [&str; 8] = [
    "completed_ms",
    "created_ms",
    "from_ms",
    "last_event_ms",
    "next_tick_ms",
    "since_ms",
    "time_ms",
    "to_ms",
];

/// The characters of an event or an error in a table.
const CELL_LENGTH_MAX: usize = 200;

/// Null if it is missing.
pub fn member<'a>(json: &'a Json, name: &str) -> &'a Json {
    json.get(name).unwrap_or(&Json::Null)
}

/// 0 unless the member is a whole number.
pub fn count(json: &Json, name: &str) -> i64 {
    member(json, name).as_i64().unwrap_or(0)
}

/// Whether the member is `true`.
pub fn is(json: &Json, name: &str) -> bool {
    *member(json, name) == Json::Bool(true)
}

/// A count with its noun, such as `2 rules`.
pub fn counted(json: &Json, name: &str, one: &str) -> String {
    words::counted(count(json, name), one)
}

/// Null for `None`.
pub fn text_or_null(text: Option<&str>) -> Json {
    text.map_or(Json::Null, Json::from)
}

/// An object; null without pairs.
pub fn pairs_or_null(pairs: &[(String, String)]) -> Json {
    let members = pairs.iter().map(|(name, value)| (name.clone(), value.as_str().into()));
    if pairs.is_empty() { Json::Null } else { Json::Object(members.collect()) }
}

/// A duration as a number of milliseconds.
pub fn milliseconds(duration: Duration) -> Json {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX).into()
}

/// Events or requests in a second.
pub fn parse_rate(text: &str) -> Result<String, &'static str> {
    let rate = text.parse::<f64>().ok().filter(|rate| (0.001..=1e6).contains(rate));
    rate.map(|rate| rate.to_string()).ok_or("expected a number from 0.001 to 1000000")
}

/// Text of an event or of another service, which must not control a terminal.
pub fn line(text: &str) -> String {
    let mut line = String::new();
    for letter in text.chars() {
        match letter.is_control() {
            true => line.extend(letter.escape_default()),
            false => line.push(letter),
        }
    }
    line
}

/// The members of an object, and `more` fields, which replace members of their names.
pub fn item(json: &Json, more: &[(&str, Value)]) -> Value {
    let mut fields = Vec::new();
    for (name, member) in json.as_object().unwrap_or_default() {
        if more.iter().all(|(other, _)| other != name) {
            fields.push((name.clone(), value(name, member)));
        }
    }
    for (name, value) in more {
        fields.push(((*name).to_owned(), value.clone()));
    }
    Value::Object(fields)
}

fn value(name: &str, json: &Json) -> Value {
    match json {
        Json::Null => Value::Null,
        Json::Bool(flag) => (*flag).into(),
        Json::Number(digits) => match json.as_i64() {
            Some(ms) if TIMES.contains(&name) => Value::time_ms(ms),
            Some(number) => number.into(),
            None => digits.parse().map_or(Value::Null, Value::Float),
        },
        Json::String(text) => match (name, text.char_indices().nth(CELL_LENGTH_MAX)) {
            ("event" | "error", Some((end, _))) => {
                Value::from(text.as_str()).in_words(format!("{}…", &text[..end]))
            }
            _ => text.as_str().into(),
        },
        Json::Array(items) => Value::List(each(items, &|it| value("", it))),
        Json::Object(_) => item(json, &[]),
    }
}

/// Converts each element.
pub fn each(all: &[Json], item: &dyn Fn(&Json) -> Value) -> Vec<Value> {
    all.iter().map(item).collect()
}
