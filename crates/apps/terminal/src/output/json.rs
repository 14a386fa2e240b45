//! Prints values as JSON, indented by two spaces.

use json_reader::{HexCase, escape};

use super::Value;

pub(super) fn write(out: &mut String, value: &Value) {
    value_at(out, value, 0);
    out.push('\n');
}

fn value_at(out: &mut String, value: &Value, depth: usize) {
    match value {
        Value::Null => out.push_str("null"),
        // JSON has no such numbers.
        Value::Float(number) if !number.is_finite() => out.push_str("null"),
        Value::Bool(_) | Value::Integer(_) | Value::Float(_) => out.push_str(&value.plain()),
        Value::Text(text) => string(out, text),
        Value::InWords(value, _) => value_at(out, value, depth),
        Value::List(items) => {
            block(out, ['[', ']'], items.iter(), depth, |out, item| value_at(out, item, depth + 1));
        }
        Value::Object(fields) => block(out, ['{', '}'], fields.iter(), depth, |out, (key, value)| {
            string(out, key);
            out.push_str(": ");
            value_at(out, value, depth + 1);
        }),
    }
}

fn block<T>(
    out: &mut String,
    [open, close]: [char; 2],
    items: impl ExactSizeIterator<Item = T>,
    depth: usize,
    write: impl Fn(&mut String, T),
) {
    out.push(open);
    let is_empty = items.len() == 0;
    for (number, item) in items.enumerate() {
        out.push_str(if number == 0 { "\n" } else { ",\n" });
        out.push_str(&"  ".repeat(depth + 1));
        write(out, item);
    }
    if !is_empty {
        out.push('\n');
        out.push_str(&"  ".repeat(depth));
    }
    out.push(close);
}

/// Writes a string in quotes. The result is also valid as a double-quoted scalar in YAML.
pub(super) fn string(out: &mut String, text: &str) {
    out.push('"');
    for letter in text.chars() {
        // JSON allows DEL and the C1 controls, but YAML does not, and a terminal would act on them.
        match letter.is_control() || matches!(letter, '"' | '\\') {
            true => escape(letter, HexCase::Lower, |byte| out.push(byte.into())),
            false => out.push(letter),
        }
    }
    out.push('"');
}
