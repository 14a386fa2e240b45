//! What is wrong with a setting of TLS, and how to repair it.

use std::fmt;

/// A setting that cannot be used. Never shows a password or a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsError {
    /// Kafka's key, such as `ssl.keystore.location`.
    pub key: String,
    /// The value that was found; `[hidden]` for secrets, empty if the key is not set.
    pub found: String,
    /// What is wrong with it.
    pub problem: String,
    /// What to do.
    pub repair: String,
}

/// The value of a secret in messages.
pub(super) const HIDDEN: &str = "[hidden]";

impl TlsError {
    pub(super) fn new(
        key: &str,
        found: impl Into<String>,
        problem: impl Into<String>,
        repair: impl Into<String>,
    ) -> Self {
        Self { key: key.to_owned(), found: found.into(), problem: problem.into(), repair: repair.into() }
    }
}

impl fmt::Display for TlsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { key, found, problem, repair } = self;
        if found.is_empty() {
            write!(f, "{key}: {problem}: {repair}")
        } else {
            write!(f, "{key}={found}: {problem}: {repair}")
        }
    }
}

impl std::error::Error for TlsError {}
