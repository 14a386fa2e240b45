//! The settings of delegation tokens, and of the groups of users. None of them changes while the node runs.

use crate::node_key::NodeKey;
use crate::properties::Properties;

/// The key of the claim that has a user's groups.
pub const GROUPS_CLAIM: &str = "milena.user.groups.claim";
/// The key of the attribute of certificates that has a user's groups.
pub const GROUPS_CERTIFICATE_FIELD: &str = "milena.user.groups.certificate.field";

/// The times of delegation tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TokenTimes {
    /// `delegation.token.max.lifetime.ms`.
    pub lifetime_ms_max: i64,
    /// `delegation.token.expiry.time.ms`.
    pub expiry_ms: i64,
    /// `delegation.token.expiry.check.interval.ms`.
    pub check_interval_ms: i64,
}

impl Properties {
    /// `delegation.token.secret.key`; `None` if the node has no delegation tokens.
    pub fn token_secret(&self) -> Option<&str> {
        // As Java trims: a space beyond ASCII is part of the key.
        let secret = self.get("delegation.token.secret.key")?.trim_matches(|letter: char| letter <= ' ');
        (!secret.is_empty()).then_some(secret)
    }

    /// The times of delegation tokens, in settings that were checked.
    pub fn token_times(&self) -> TokenTimes {
        let ms = |name: &str| {
            let written = self.get(name).and_then(|text| text.trim().parse::<i64>().ok());
            written.or_else(|| NodeKey::find(name)?.default?.parse().ok()).expect("the key has a default")
        };
        TokenTimes {
            lifetime_ms_max: ms("delegation.token.max.lifetime.ms"),
            expiry_ms: ms("delegation.token.expiry.time.ms"),
            check_interval_ms: ms("delegation.token.expiry.check.interval.ms"),
        }
    }

    /// The keys of the sources of groups that are set, for all listeners or for one.
    pub fn group_settings(&self) -> Vec<&'static str> {
        let is_set = |wanted: &&str| {
            self.iter().any(|(name, value)| {
                let key = NodeKey::of_listener(name).map_or(name, |(_, key)| key);
                key == *wanted && !value.trim().is_empty()
            })
        };
        [GROUPS_CLAIM, GROUPS_CERTIFICATE_FIELD].into_iter().filter(is_set).collect()
    }
}
