//! Finds the JSON strings in templates, which are not JSON yet.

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
