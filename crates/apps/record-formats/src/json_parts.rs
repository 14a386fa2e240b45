//! Takes JSON apart without building a tree, so that a value keeps its exact text. Each `take` function reads from the front of `rest`,
//! and leaves what follows there. Errors are sentences for the user.

use std::borrow::Cow;

use serde::Deserialize;
use serde::de::IgnoredAny;

/// Gets the name of a field and the text after it, and takes the value from that text.
type ReadField<'r, 'a> = &'r mut dyn FnMut(&str, &mut &'a [u8]) -> Result<(), String>;

/// Takes an item of an array.
type ReadItem<'r, 'a> = &'r mut dyn FnMut(&mut &'a [u8]) -> Result<(), String>;

/// [`take_fields`] for a text that is one object.
///
/// # Errors
/// Also if anything follows the object.
pub fn each_field<'a>(
    mut text: &'a [u8],
    mut read: impl FnMut(&str, &mut &'a [u8]) -> Result<(), String>,
) -> Result<(), String> {
    take_fields(&mut text, &mut read)?;
    match text.trim_ascii() {
        [] => Ok(()),
        more => Err(format!("expected nothing after the object, found {:?}", String::from_utf8_lossy(more))),
    }
}

/// Calls `read` with the name of each field and the text after it, from which `read` takes the value.
///
/// # Errors
/// If no object comes next, or `read` fails.
pub fn take_fields<'a>(rest: &mut &'a [u8], read: ReadField<'_, 'a>) -> Result<(), String> {
    if next_sign(rest) != Some(b'{') {
        return Err("expected an object, such as {\"key\":\"k\",\"value\":\"v\"}".to_owned());
    }
    if let Some(after) = rest.trim_ascii_start().strip_prefix(b"}") {
        *rest = after;
        return Ok(());
    }
    loop {
        // Only a name with escapes needs a copy.
        let name: Cow<'_, str> = match take::<&str>(rest) {
            Ok((name, _)) => name.into(),
            Err(_) => take::<String>(rest)?.0.into(),
        };
        if next_sign(rest) != Some(b':') {
            return Err(format!("expected `:` after \"{name}\""));
        }
        read(&name, rest)?;
        match next_sign(rest) {
            Some(b',') => {}
            Some(b'}') => return Ok(()),
            _ => return Err(format!("expected `,` or `}}` after the value of \"{name}\"")),
        }
    }
}

/// Lets `read` take each item of an array.
///
/// # Errors
/// If no array comes next, or `read` fails.
pub fn take_items<'a>(rest: &mut &'a [u8], read: ReadItem<'_, 'a>) -> Result<(), String> {
    if next_sign(rest) != Some(b'[') {
        return Err("expected an array".to_owned());
    }
    if let Some(after) = rest.trim_ascii_start().strip_prefix(b"]") {
        *rest = after;
        return Ok(());
    }
    loop {
        read(rest)?;
        match next_sign(rest) {
            Some(b',') => {}
            Some(b']') => return Ok(()),
            _ => return Err("expected `,` or `]` after an item".to_owned()),
        }
    }
}

/// The text of the next value, at any depth.
///
/// # Errors
/// If it is not JSON in UTF-8.
pub fn take_raw<'a>(rest: &mut &'a [u8]) -> Result<&'a str, String> {
    let (_, text) = take::<IgnoredAny>(rest)?;
    str::from_utf8(text.trim_ascii_start()).map_err(|_| "invalid JSON: it is not UTF-8".to_owned())
}

/// The content of a string that [`take_raw`] has returned.
///
/// # Errors
/// If the value is not a string.
pub fn text_of(json: &str) -> Result<Cow<'_, str>, String> {
    match json.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        Some(text) if !text.contains('\\') => Ok(text.into()),
        _ => Ok(take::<String>(&mut json.as_bytes())?.0.into()),
    }
}

fn next_sign(rest: &mut &[u8]) -> Option<u8> {
    let (sign, after) = rest.trim_ascii_start().split_first()?;
    *rest = after;
    Some(*sign)
}

/// Parses the next value, and returns it with its text.
pub(crate) fn take<'a, T: Deserialize<'a>>(rest: &mut &'a [u8]) -> Result<(T, &'a [u8]), String> {
    let text = *rest;
    let mut values = serde_json::Deserializer::from_slice(text).into_iter::<T>();
    let value = values.next().ok_or("the object has no end")?.map_err(|error| reason(&error))?;
    let (text, after) = text.split_at(values.byte_offset());
    *rest = after;
    Ok((value, text))
}

/// Without the position, which is that in a part of the input.
fn reason(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let reason = text.rsplit_once(" at line ").map_or(text.as_str(), |(reason, _)| reason);
    if error.is_syntax() { format!("invalid JSON: {reason}") } else { reason.to_owned() }
}

/// A key in the one spelling that Confluent's REST Proxy gives its JSON value. `None` if the key is not JSON, or has no such spelling.
pub fn normalized_key(key: &[u8]) -> Option<Vec<u8>> {
    schemas::json::respelled(str::from_utf8(key).ok()?).map(String::into_bytes)
}

/// JSON without the whitespace between its parts.
pub fn on_one_line(json: &[u8]) -> Vec<u8> {
    // The search for a single byte is many times faster than the loop below.
    if !b" \n\r\t".iter().any(|space| json.contains(space)) {
        return json.to_vec();
    }
    let (mut line, mut is_text, mut is_escaped) = (Vec::with_capacity(json.len()), false, false);
    for chunk in json.chunks(8) {
        if let (false, Ok(word)) = (is_escaped, <[u8; 8]>::try_from(chunk))
            && let Some(is_text_after) = pass_word(word, is_text)
        {
            is_text = is_text_after;
            line.extend_from_slice(&word);
            continue;
        }
        for byte in chunk {
            match byte {
                _ if is_escaped => is_escaped = false,
                b'\\' => is_escaped = true,
                b'"' => is_text = !is_text,
                _ => {}
            }
            if is_text || !byte.is_ascii_whitespace() {
                line.push(*byte);
            }
        }
    }
    line
}

/// Whether a string is open after these bytes; `None` if they have an escape, or whitespace outside of strings.
fn pass_word(word: [u8; 8], is_text: bool) -> Option<bool> {
    const ONES: u64 = u64::from_le_bytes([1; 8]);
    // A 1 in each byte that is below `limit`, which is at most 128. No sum carries into the next byte.
    let below =
        |bytes: u64, limit: u64| (!(((bytes & (ONES * 127)) + ONES * (128 - limit)) | bytes) >> 7) & ONES;
    let word = u64::from_le_bytes(word);
    let equal = |sign: u8| below(word ^ (ONES * u64::from(sign)), 1);
    // The product has in each byte the number of quotes so far. An odd number means inside a string.
    let inside = (equal(b'"') + u64::from(is_text)).wrapping_mul(ONES) & ONES;
    (equal(b'\\') | (below(word, 33) & !inside) == 0).then_some(inside >> 56 == 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whitespace_outside_of_strings_is_removed_wherever_a_word_ends() {
        for length in 0..16 {
            let long = "x".repeat(length);
            let items = [&long, r#"a \" quote and more"#, r"a backslash \\", "¢ à la carte", ""]
                .map(|it| format!("\"{it}\""));
            for comma in [",", ", ", "\r\n\t,          "] {
                assert_eq!(on_one_line(items.join(comma).as_bytes()), items.join(",").as_bytes());
            }
        }
    }
}
