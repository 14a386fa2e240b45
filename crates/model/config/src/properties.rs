//! The syntax of `server.properties`: Java's `.properties`, in UTF-8. This is the only reader of such files.

use std::collections::BTreeMap;

use types::text::{self, MalformedText};

use crate::node_error::ConfigError;
use crate::node_key::NodeKey;

/// Keys and values as they were written, before any of them is checked; the last of a repeated key counts.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Properties(BTreeMap<String, String>);

impl Properties {
    /// The properties in the bytes of a file.
    ///
    /// # Errors
    /// [`ConfigError::Syntax`] for a malformed escape, and for bytes that are neither UTF-8 nor UTF-16 with a byte-order mark.
    pub fn parse(bytes: &[u8]) -> Result<Self, ConfigError> {
        // The library would replace such bytes, also in a password.
        let text = text::decode(bytes).map_err(|MalformedText { line }| {
            let reason = format!("line {line} is not UTF-8; convert the file with iconv -f latin1 -t utf-8");
            ConfigError::Syntax { line: Some(line), reason }
        })?;
        let mut lines =
            java_properties::PropertiesIter::new_with_encoding(text.as_bytes(), encoding_rs::UTF_8);
        let mut properties = Self::default();
        lines
            .read_into(|key, value| properties.set(key, value))
            .map_err(|error| ConfigError::Syntax { line: error.line_number(), reason: error.to_string() })?;
        Ok(properties)
    }

    /// The property written as `key=value`, as on a command line.
    ///
    /// # Errors
    /// [`ConfigError::NoValue`] where there is no `=` or nothing before it.
    pub fn parse_assignment(text: &str) -> Result<(String, String), ConfigError> {
        match text.split_once('=') {
            Some((key, value)) if !key.trim().is_empty() => {
                Ok((key.trim().to_owned(), value.trim().to_owned()))
            }
            _ => Err(ConfigError::NoValue { text: text.to_owned() }),
        }
    }

    /// Sets `key`, over what it was.
    pub fn set(&mut self, key: impl Into<String>, value: impl Into<String>) {
        self.0.insert(key.into(), value.into());
    }

    /// Forgets `key`.
    pub fn remove(&mut self, key: &str) {
        self.0.remove(key);
    }

    /// The value of `key`, if it is set.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }

    /// Lays `upper` over these: what it sets counts.
    pub fn overlay(&mut self, upper: Properties) {
        self.0.extend(upper.0);
    }

    /// Every property in the order of the keys.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(key, value)| (key.as_str(), value.as_str()))
    }
}
impl std::fmt::Debug for Properties {
    /// Without passwords and keys.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let shown = self.iter().map(|(name, value)| {
            let is_secret = NodeKey::of_broker(name).is_some_and(NodeKey::is_sensitive);
            (name, if is_secret { "[hidden]" } else { value })
        });
        f.debug_map().entries(shown).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_utf_8_or_has_a_byte_order_mark() {
        let read = Properties::parse("\u{feff}a=grün 🦊 \\u00e4".as_bytes()).unwrap();
        assert_eq!(read.get("a"), Some("grün 🦊 ä"));
        assert_eq!(Properties::parse(b"\xff\xfea\0=\0\xfc\0").unwrap().get("a"), Some("ü"));
        assert!(matches!(
            Properties::parse(b"a=1\nb=gr\xfcn"),
            Err(ConfigError::Syntax { line: Some(2), .. })
        ));
    }
}
