//! The names of records, enums and fixed types.

use std::fmt;
use std::sync::Arc;

/// A full name. `Display` prints it with its namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name {
    /// The part after the last dot.
    pub short: String,
    /// Empty if there is none. Shared, because a text can have many names that inherit one long namespace.
    pub namespace: Arc<str>,
}

impl Name {
    /// The name that `text` means inside the namespace `outer`.
    pub fn new(text: &str, outer: &Arc<str>) -> Self {
        match text.rsplit_once('.') {
            Some((namespace, short)) => Self { short: short.to_owned(), namespace: namespace.into() },
            None => Self { short: text.to_owned(), namespace: Arc::clone(outer) },
        }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let dot = if self.namespace.is_empty() { "" } else { "." };
        write!(f, "{}{dot}{}", self.namespace, self.short)
    }
}

/// Whether the specification allows `text` as a short name, a part of a namespace, a field or a symbol.
pub(super) fn is_identifier(text: &str) -> bool {
    text.starts_with(|first: char| !first.is_ascii_digit())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}
