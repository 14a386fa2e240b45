//! The strings of JSON: their ends and their escapes.

use std::fmt::Write;

/// Appends a text with its quotes.
pub(crate) fn push_quoted(json: &mut String, text: &str) {
    json.push('"');
    push_escaped(json, text);
    json.push('"');
}

/// Appends a text within a string.
pub(crate) fn push_escaped(json: &mut String, mut text: &str) {
    loop {
        let (plain, rest) = text.split_at(plain_length(text.as_bytes()));
        json.push_str(plain);
        match rest.bytes().next() {
            None => return,
            Some(byte @ (b'"' | b'\\')) => json.extend(['\\', byte.into()]),
            Some(b'\n') => json.push_str("\\n"),
            Some(byte) => write!(json, "\\u{byte:04x}").expect("a string takes any text"),
        }
        text = &rest[1..];
    }
}

/// The number of bytes before the first quote, backslash or control character. Eight bytes are tested at a time.
#[inline]
pub(super) fn plain_length(bytes: &[u8]) -> usize {
    const ONES: u64 = u64::MAX / 255;
    // The lowest byte that is below the limit gets its high bit. Higher bytes may get it wrongly.
    let below = |word: u64, limit: u64| word.wrapping_sub(ONES * limit) & !word & (ONES * 0x80);
    let (words, rest) = bytes.as_chunks();
    for (index, word) in words.iter().enumerate() {
        let word = u64::from_le_bytes(*word);
        let found = below(word, 0x20) | below(word ^ (ONES * 0x22), 1) | below(word ^ (ONES * 0x5c), 1);
        if found != 0 {
            return 8 * index + found.trailing_zeros() as usize / 8;
        }
    }
    8 * words.len() + rest.iter().take_while(|byte| !matches!(byte, ..0x20 | b'"' | b'\\')).count()
}

/// The escapes are valid. Half of a surrogate pair becomes U+FFFD.
#[cold]
pub(super) fn unescaped(content: &str) -> String {
    let (mut units, mut signs) = (Vec::with_capacity(content.len()), content.chars());
    while let Some(sign) = signs.next() {
        match (sign == '\\').then(|| signs.next()).flatten() {
            None => units.extend_from_slice(sign.encode_utf16(&mut [0; 2])),
            Some('u') => {
                let digits = signs.by_ref().take(4).filter_map(|digit| digit.to_digit(16));
                units.push(digits.fold(0, |unit, digit| unit * 16 + digit as u16));
            }
            Some('b') => units.push(0x08),
            Some('f') => units.push(0x0c),
            Some('n') => units.push(0x0a),
            Some('r') => units.push(0x0d),
            Some('t') => units.push(0x09),
            Some(literal) => units.push(literal as u16),
        }
    }
    String::from_utf16_lossy(&units)
}

/// The characters of JSON, without the white space between its tokens.
pub(crate) fn compact(json: &str) -> impl Iterator<Item = char> {
    let mut quotes = Quotes::default();
    json.chars().filter(move |sign| {
        quotes.pass(*sign);
        quotes.is_inside || !sign.is_ascii_whitespace()
    })
}

/// Follows a JSON text, and knows whether it is within a string.
#[derive(Default)]
pub(crate) struct Quotes {
    pub is_inside: bool,
    /// Whether the last character was the backslash of an escape.
    pub is_escaping: bool,
}

impl Quotes {
    pub fn pass(&mut self, sign: char) {
        self.is_inside ^= sign == '"' && !self.is_escaping;
        self.is_escaping = self.is_inside && sign == '\\' && !self.is_escaping;
    }
}
