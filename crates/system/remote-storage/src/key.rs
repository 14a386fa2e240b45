//! The name of an object.

use std::fmt;

/// S3's limit.
const BYTES_MAX: usize = 1024;

/// Parts between slashes, which mean the same in every store: none is empty, `.` or `..`, and there are no control characters.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key(String);

impl Key {
    /// `None` if the text has another form, or more than 1,024 bytes.
    pub fn new(text: impl Into<String>) -> Option<Self> {
        let text = text.into();
        let is_plain = |part: &str| !matches!(part, "" | "." | "..") && !part.contains(char::is_control);
        (text.len() <= BYTES_MAX && text.split('/').all(is_plain)).then_some(Self(text))
    }

    /// Its text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_key_leads_out_of_its_store() {
        for wrong in ["", "/etc/passwd", "a/../../b", "a//b", "a/", "./a", "a\n", &"a".repeat(1025)] {
            assert_eq!(Key::new(wrong), None, "{wrong}");
        }
        assert!(Key::new("west.1/orders-..-ä b/0").is_some());
    }
}
