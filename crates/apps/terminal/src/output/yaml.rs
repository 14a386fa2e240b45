//! Prints values as YAML.

use super::{Value, json};

/// Words that are not text in YAML, in any case.
const RESERVED: &[&str] = &["true", "false", "yes", "no", "on", "off", "y", "n", "null", "~"];

pub(super) fn write(out: &mut String, value: &Value) {
    node(out, value, 0);
}

fn node(out: &mut String, value: &Value, depth: usize) {
    match value {
        Value::List(items) if !items.is_empty() => {
            for item in items {
                out.push_str(&"  ".repeat(depth));
                out.push_str("- ");
                let mut nested = String::new();
                node(&mut nested, item, depth + 1);
                // The first line of an item is on the line of its hyphen.
                out.push_str(nested.trim_start_matches(' '));
            }
        }
        Value::Object(fields) if !fields.is_empty() => {
            for (key, value) in fields {
                out.push_str(&"  ".repeat(depth));
                scalar(out, key);
                out.push(':');
                let is_nested = match value {
                    Value::List(items) => !items.is_empty(),
                    Value::Object(fields) => !fields.is_empty(),
                    _ => false,
                };
                out.push_str(if is_nested { "\n" } else { " " });
                node(out, value, depth + 1);
            }
        }
        Value::List(_) => out.push_str("[]\n"),
        Value::Object(_) => out.push_str("{}\n"),
        Value::Null => out.push_str("null\n"),
        Value::Text(text) if depth > 0 && is_block(text) => {
            out.push_str(if text.ends_with('\n') { "|\n" } else { "|-\n" });
            for line in text.lines() {
                out.push_str(&"  ".repeat(if line.is_empty() { 0 } else { depth }));
                out.push_str(line);
                out.push('\n');
            }
        }
        Value::Text(text) => {
            scalar(out, text);
            out.push('\n');
        }
        Value::InWords(value, _) => node(out, value, depth),
        Value::Float(number) if !number.is_finite() => out.push_str("null\n"),
        Value::Bool(_) | Value::Integer(_) | Value::Float(_) => {
            out.push_str(&value.plain());
            out.push('\n');
        }
    }
}

/// Whether a text has several lines, and a literal block keeps it exactly.
fn is_block(text: &str) -> bool {
    let body = text.strip_suffix('\n').unwrap_or(text);
    body.contains('\n')
        && body.trim() == body
        && body.split('\n').all(|line| is_printable(line) && line.trim_end() == line)
}

/// YAML 1.1 takes the separators of lines and paragraphs for line breaks.
fn is_printable(text: &str) -> bool {
    !text.contains(|letter: char| letter.is_control() || "\u{2028}\u{2029}\u{feff}".contains(letter))
}

/// Without quotes only if YAML reads it as text.
fn scalar(out: &mut String, text: &str) {
    let is_plain = text
        .starts_with(|first: char| first.is_ascii_alphabetic() || first == '_' || first == '/')
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "_-./".contains(letter))
        && !RESERVED.contains(&text.to_ascii_lowercase().as_str());
    if is_plain {
        out.push_str(text);
    } else if text.contains('"') && is_printable(text) {
        // JSON in a string stays readable.
        out.extend(["'", &text.replace('\'', "''"), "'"]);
    } else {
        json::string(out, text);
    }
}
