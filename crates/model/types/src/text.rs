//! Decodes text files: UTF-8, or UTF-16 with a byte-order mark, which many Windows tools write.

use std::borrow::Cow;

/// A file that is neither UTF-8 nor UTF-16 with a byte-order mark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line} is not UTF-8")]
pub struct MalformedText {
    /// The first line with invalid bytes, counted from 1.
    pub line: usize,
}

/// The text of a file, without its byte-order mark.
///
/// # Errors
/// If the file has invalid bytes. No other encoding is guessed.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, MalformedText> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    if is_malformed {
        let valid = text.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default();
        return Err(MalformedText { line: valid.split('\n').count() });
    }
    Ok(text)
}

/// Like [`decode`], but replaces invalid bytes with U+FFFD. Use it for formats whose comments may be in any encoding.
pub fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    encoding_rs::UTF_8.decode(bytes).0
}

/// Strips the byte-order mark from data that must be UTF-8, such as a JSON request body or the first line of a stream.
pub fn without_bom(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_byte_order_mark_selects_the_encoding_and_is_dropped() {
        let (text, marked) = ("Zürich 🚂\r\n", "\u{feff}Zürich 🚂\r\n");
        let utf16 = |unit: fn(u16) -> [u8; 2]| Vec::from_iter(marked.encode_utf16().flat_map(unit));
        for file in [text.into(), marked.into(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            assert_eq!(decode(&file).as_deref(), Ok(text));
            assert_eq!(decode_lossy(&file), text);
        }
        assert_eq!([text, marked].map(|it| without_bom(it.as_bytes())), [text.as_bytes(); 2]);
    }

    #[test]
    fn invalid_bytes_are_reported_with_their_line() {
        assert_eq!(decode(b"a\r\nZ\xfcrich\n"), Err(MalformedText { line: 2 }));
        assert_eq!(decode(b"\xff\xfea\0b"), Err(MalformedText { line: 1 }));
        assert_eq!(decode_lossy(b"Z\xfcrich"), "Z\u{fffd}rich");
    }
}
