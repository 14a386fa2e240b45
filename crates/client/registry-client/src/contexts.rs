//! A registry answers for `orders-value` with a version of `:.lab:orders-value` if only that namesake has one. Its id and its number
//! mean other schemas in the default context, so such an answer counts as "not found".

use crate::RegistryClient;
use crate::entities::Registered;
use crate::error::{Outcome, RegistryError};

impl RegistryClient {
    /// Fails if `found` is in a context to which neither `subject`, nor its alias, nor the URL of the registry leads.
    pub(crate) async fn unless_namesake(&self, subject: &str, found: Registered) -> Outcome<Registered> {
        let is_chosen = has_context(subject)
            || self.transport.settings.addresses.iter().any(|it| has_context_in_path(&it.path));
        let Some(other) = found.subject.as_deref().filter(|name| has_context(name) && !is_chosen) else {
            return Ok(found);
        };
        let alias = match self.options(subject).await {
            Err(RegistryError::Refused { status: 403, .. }) => None,
            options => options?.alias,
        };
        if alias == found.subject {
            return Ok(found);
        }
        let message = format!("subject {subject} has no such schema; only {other} has it");
        Err(RegistryError::Refused { status: 404, code: 40403, message, retry_after: None })
    }
}

/// `:.:` is the default context.
fn has_context(subject: &str) -> bool {
    subject.starts_with(":.") && !subject.starts_with(":.:")
}

fn has_context_in_path(path: &str) -> bool {
    path.rsplit_once("/contexts/").is_some_and(|(_, name)| name.trim_matches(':') != ".")
}
