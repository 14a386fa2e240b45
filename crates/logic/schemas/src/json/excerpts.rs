//! Parts of schemas and data in messages, which stay short whatever the input is.

use super::Quoted;

const EXCERPT_CHARACTERS_MAX: usize = 200;
const LISTED_MAX: usize = 8;

/// The text, or its beginning if it is too long for a message.
pub fn excerpt(text: &str) -> String {
    match text.char_indices().nth(EXCERPT_CHARACTERS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// An [`excerpt`] as a JSON string.
pub fn quoted(text: &str) -> String {
    Quoted(&excerpt(text)).to_string()
}

/// The first few texts, with commas between them.
pub fn listed(texts: &mut dyn Iterator<Item = &str>) -> String {
    let mut first: Vec<_> = texts.take(LISTED_MAX).collect();
    first.extend(texts.next().map(|_| "…"));
    excerpt(&first.join(", "))
}
