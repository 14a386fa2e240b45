//! The users of SCRAM and the delegation tokens, as the metadata has them.

use std::collections::BTreeSet;
use std::fmt;

use arc_swap::ArcSwap;
use metadata::{DelegationTokensImage, MetadataImage, ScramImage};
use security::sasl::{Authenticated, ScramCredential, ScramCredentials, ScramMechanism};
use security::{Groups, TokenSecret};

/// The credentials of the newest applied metadata.
#[derive(Default)]
pub(super) struct ScramUsers {
    known: ArcSwap<Known>,
    tokens: ArcSwap<DelegationTokensImage>,
    token_secret: Option<TokenSecret>,
}

#[derive(Default)]
struct Known {
    image: ScramImage,
    /// The number of the mechanism, and how often passwords are hashed.
    iterations: BTreeSet<(i8, u32)>,
    decoy_secret: Vec<u8>,
}

impl ScramUsers {
    pub(super) fn new(token_secret: Option<&str>) -> Self {
        Self { token_secret: token_secret.map(TokenSecret::new), ..Self::default() }
    }

    /// Returns whether users or tokens have changed.
    pub(super) fn apply(&self, image: &MetadataImage) -> bool {
        let has_other_tokens = self.token_secret.is_some() && **self.tokens.load() != image.delegation_tokens;
        if self.token_secret.is_some() {
            self.tokens.store(image.delegation_tokens.clone().into());
        }
        let has_other_users = self.known.load().image != image.scram;
        if has_other_users {
            self.known.store(Known::new(image.scram.clone()).into());
        }
        has_other_tokens || has_other_users
    }
}

impl Known {
    fn new(image: ScramImage) -> Self {
        let iterations = image.iterations();
        let iterations = iterations.filter_map(|(mechanism, it)| Some((mechanism, u32::try_from(it).ok()?)));
        let iterations = iterations.collect();
        // The keys of two users, which seldom change: every node has them, and a user can know only its own.
        let two = image.first_and_last().into_iter().flatten();
        let decoy_secret = two.flat_map(|record| record.server_key.to_vec()).collect();
        Self { iterations, decoy_secret, image }
    }
}

impl ScramCredentials for ScramUsers {
    fn credential(&self, mechanism: ScramMechanism, user: &str) -> Option<ScramCredential> {
        let known = self.known.load();
        let record = known.image.get(mechanism.id(), user)?;
        Some(ScramCredential {
            salt: record.salt.to_vec(),
            stored_key: record.stored_key.to_vec(),
            server_key: record.server_key.to_vec(),
            iterations: u32::try_from(record.iterations).ok()?,
        })
    }

    fn was_ever_stored(&self, user: &str) -> bool {
        self.known.load().image.was_ever_stored(user)
    }

    fn token_secret(&self) -> Option<&TokenSecret> {
        self.token_secret.as_ref()
    }

    fn token_owner(&self, id: &str) -> Option<Authenticated> {
        self.tokens.load().owner(id)
    }

    fn token_expires_at_ms(&self, id: &str, groups: Option<&Groups>) -> Option<i64> {
        self.tokens.load().expires_at_ms(id, groups)
    }

    fn decoy_secret(&self) -> Vec<u8> {
        self.known.load().decoy_secret.clone()
    }

    fn iterations(&self, mechanism: ScramMechanism) -> BTreeSet<u32> {
        let known = self.known.load();
        let of_mechanism = known.iterations.range((mechanism.id(), 0)..=(mechanism.id(), u32::MAX));
        of_mechanism.map(|(_, iterations)| *iterations).collect()
    }
}

impl fmt::Debug for ScramUsers {
    /// Without keys.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ScramUsers").field(&self.known.load().image).finish()
    }
}

#[cfg(test)]
mod tests {
    use protocol::records::user_scram_credential_record::UserScramCredentialRecord;

    use super::*;

    #[test]
    fn what_unknown_users_get_comes_from_several_known_ones() {
        let mut image = MetadataImage::default();
        let users = ScramUsers::default();
        for (name, iterations) in [("ann", 4096), ("bob", 8192), ("eve", 4096)] {
            let record = UserScramCredentialRecord {
                name: name.to_owned(),
                mechanism: ScramMechanism::Sha256.id(),
                server_key: name.as_bytes().to_vec().into(),
                iterations,
                ..Default::default()
            };
            image.replay(&record.into()).expect("a valid record");
        }
        users.apply(&image);
        assert_eq!(users.iterations(ScramMechanism::Sha256), [4096, 8192].into());
        assert_eq!(users.iterations(ScramMechanism::Sha512), BTreeSet::new());
        assert_eq!(users.decoy_secret(), b"anneve", "no user knows the key of another one");
    }
}
