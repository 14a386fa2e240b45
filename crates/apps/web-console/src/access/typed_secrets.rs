//! The secrets that a user has typed into the settings of connectors. Between the form and the confirmation they stay in the session, and
//! pages have placeholders. Commands refuse a placeholder that is left, so a forgotten secret is never stored as a password.

use std::collections::VecDeque;

use client::Secret;
use terminal::failure::Failure;
use types::Mutex;

/// Older secrets are forgotten.
const SECRETS_MAX: usize = 32;

/// Placeholders with their secrets; the newest is first.
#[derive(Default)]
pub(crate) struct TypedSecrets(Mutex<VecDeque<(String, Secret)>>);

impl TypedSecrets {
    /// Returns the placeholder.
    pub(crate) fn keep(&self, secret: &str) -> Result<String, Failure> {
        let placeholder = format!("[hidden:{:016x}]", connection::entropy()?.next_u64());
        let mut kept = self.0.lock();
        kept.push_front((placeholder.clone(), secret.into()));
        kept.truncate(SECRETS_MAX);
        Ok(placeholder)
    }

    /// Puts the secrets into settings in JSON: each only once, which bounds the length of the result.
    pub(crate) fn reveal(&self, json: &str) -> String {
        let quoted = |text: &str| serde_json::Value::from(text).to_string();
        self.0.lock().iter().fold(json.to_owned(), |json, (placeholder, secret)| {
            json.replacen(&quoted(placeholder), &quoted(secret.reveal()), 1)
        })
    }
}
