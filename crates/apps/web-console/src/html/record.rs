//! Keys and values as HTML: JSON with indentation, text unchanged, other bytes in hex.

use std::fmt::Write;

use maud::{Markup, html};
use serde::de::IgnoredAny;
use terminal::output::words;

use super::parts;
use crate::records::{Found, Part};
use crate::visit::{Visit, topic_path};

/// The limit on the characters of a key or value in a table row.
const PREVIEW_MAX: usize = 240;

/// The limit on the bytes that are shown in hex.
const HEX_MAX: usize = 16 * 1024;

/// The size limit, in bytes, for JSON that is pretty-printed. Longer JSON is shown unchanged, because indentation may make the text fifty
/// times as long.
const LAID_OUT_MAX: usize = 128 * 1024;

/// The deepest level of indentation. More deeply nested JSON is not indented any further.
const DEPTH_MAX: usize = 16;

/// The rows of a table of records.
pub(crate) fn rows<'a>(visit: &Visit, topic: &str, records: impl IntoIterator<Item = &'a Found>) -> Markup {
    html! {
        @for record in records {
            @let href = visit.href(format!("{}/records/{}/{}", topic_path(topic), record.partition, record.offset));
            tr {
                td.when { (parts::time(record.timestamp)) }
                td.number data-label="partition" { (record.partition) }
                td.number data-label="offset" { a href=(href) { (record.offset) } }
                td.key data-label="key" { (preview(record.key.as_ref())) }
                td.value {
                    details {
                        summary { (chosen(record, visit.query.text("show")).unwrap_or_else(|| preview(record.value.as_ref()))) }
                        (whole(record.value.as_ref()))
                        (headers(record))
                        p { a href=(href) { "Open this record" } }
                    }
                }
            }
        }
    }
}

pub(crate) fn headers(record: &Found) -> Markup {
    html! {
        @if record.header_count > 0 {
            dl.pairs {
                @for (name, value) in &record.headers {
                    dt { (preview(Some(name))) }
                    dd { @if let Some(text) = value.as_ref().and_then(Part::text) { code { (text) } } @else { (preview(value.as_ref())) } }
                }
            }
            @if record.header_count > record.headers.len() {
                p.quiet { "These are the first of " (record.header_count) " headers." }
            }
        }
    }
}

/// Shows the chosen fields of a record's JSON value. `paths` lists the fields, such as `id,customer.name`.
fn chosen(record: &Found, paths: &str) -> Option<Markup> {
    let value = record.value.as_ref().filter(|_| !paths.is_empty())?;
    let json: serde_json::Value = serde_json::from_slice(&value.bytes).ok()?;
    Some(html! {
        @for path in paths.split(',').map(str::trim).take(8) {
            @if let Some(field) = json.pointer(&format!("/{}", path.replace('.', "/"))) {
                code { span.quiet { (path) ": " } (field) " " }
            }
        }
    })
}

/// The beginning of a key or value, on one line.
fn preview(part: Option<&Part>) -> Markup {
    let Some(part) = part else { return html! { span.quiet { "null" } } };
    let text: String = match part.text() {
        Some(text) => text.chars().take(PREVIEW_MAX).collect(),
        None => part.bytes.iter().take(PREVIEW_MAX / 3).map(|byte| format!("{byte:02x} ")).collect(),
    };
    html! {
        @if text.trim().is_empty() { span.quiet { @if part.length == 0 { "empty" } @else { "white space" } } }
        @else { code.hex[part.text().is_none()] { (text) } }
    }
}

/// Shows a key or value as JSON, text or hex. If only the beginning is shown, a note gives the full length.
pub(crate) fn whole(part: Option<&Part>) -> Markup {
    let Some(part) = part.filter(|part| part.length > 0) else { return html! { p { (preview(part)) } } };
    let is_json = |text| part.length <= LAID_OUT_MAX && serde_json::from_str::<IgnoredAny>(text).is_ok();
    let shown = part.text().map_or(part.bytes.len().min(HEX_MAX), str::len);
    html! {
        @match part.text() {
            Some(text) if shown == part.length && is_json(text) => pre data-copy=(text) { (laid_out(text)) },
            Some(text) => pre data-copy { "\n" (text) },
            None => pre.hex tabindex="0" { (hex(&part.bytes[..shown])) },
        }
        @if shown < part.length {
            p.quiet { "These are the first " (words::bytes(shown)) " of " (words::bytes(part.length)) "." }
        }
    }
}

/// Indents valid JSON, with an item on each line. Numbers, escapes, order and duplicates stay as they were written.
fn laid_out(json: &str) -> Markup {
    let tokens: Vec<&str> = tokens(json).collect();
    let mut depth = 0;
    html! {
        @for (at, token) in tokens.iter().enumerate() {
            @let last = at.checked_sub(1).map_or("", |at| tokens[at]);
            @let next = tokens.get(at + 1).copied();
            @let is_opened = matches!(last, "{" | "[");
            @let closes = matches!(*token, "}" | "]");
            @let () = depth = depth + usize::from(is_opened) - usize::from(closes);
            @if last == "," || is_opened != closes { "\n" ("  ".repeat(depth.min(DEPTH_MAX))) }
            @match *token {
                ":" => ": ",
                "{" | "}" | "[" | "]" | "," => (token),
                _ if next == Some(":") => span.k { (token) },
                _ if token.starts_with('"') => span.s { (token) },
                _ => span.n { (token) },
            }
        }
    }
}

/// Splits valid JSON into tokens: punctuation, strings and other literals.
fn tokens(mut json: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        json = json.trim_start();
        let length = match json.bytes().next()? {
            b'{' | b'}' | b'[' | b']' | b',' | b':' => 1,
            b'"' => {
                let mut is_escaped = false;
                let is_end = |byte| {
                    let is_end = byte == b'"' && !is_escaped;
                    is_escaped = byte == b'\\' && !is_escaped;
                    is_end
                };
                json.bytes().skip(1).position(is_end)? + 2
            }
            _ => json.find([',', '}', ']', ' ', '\t', '\r', '\n']).unwrap_or(json.len()),
        };
        let token;
        (token, json) = json.split_at(length);
        Some(token)
    })
}

/// A hex dump. Each line has the position, 16 bytes in hex, and the same bytes as ASCII.
fn hex(bytes: &[u8]) -> String {
    let mut text = String::new();
    for (line, bytes) in bytes.chunks(16).enumerate() {
        let digits: String = bytes.iter().map(|byte| format!("{byte:02x} ")).collect();
        let letter = |byte: &u8| if matches!(byte, b' '..=b'~') { char::from(*byte) } else { '.' };
        // Writing to a string cannot fail.
        let _ =
            writeln!(text, "{:04x}  {digits:48} {}", line * 16, bytes.iter().map(letter).collect::<String>());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text_of(json: &str) -> String {
        let markup = laid_out(json).into_string();
        let tags = regex::Regex::new("<[^>]*>").expect("a pattern");
        tags.replace_all(&markup, "").replace("&quot;", "\"")
    }

    #[test]
    fn json_is_laid_out_without_a_change_of_its_values() {
        let json = r#" {"b":12345678901234567890.10,"a":[ ],"b":[{},"\\","x\":,<"]} "#;
        let expected = "{\n  \"b\": 12345678901234567890.10,\n  \"a\": [],\n  \"b\": [\n    {},\n    \"\\\\\",\n    \
                        \"x\\\":,&lt;\"\n  ]\n}";
        assert_eq!(text_of(json), expected);
    }

    #[test]
    fn deep_json_has_a_layout_of_bounded_width() {
        let json = "[".repeat(5000) + &"]".repeat(5000);
        assert!(text_of(&json).lines().all(|line| line.len() <= 2 * DEPTH_MAX + 2));
    }
}
