//! Passwords that can be revoked while a cluster runs: those in the metadata, and the administrator's initial one.

use std::fmt;
use std::sync::Arc;

use subtle::ConstantTimeEq;

use super::scram::{ITERATIONS, ScramCredential, ScramCredentials, ScramMechanism};
use crate::Secret;

/// The administrator that `milena security create` and the Helm chart define.
pub const ADMINISTRATOR: &str = "admin";
/// The user as whom their nodes authenticate to each other.
pub const NODE: &str = "node";

/// The password with which a connection has authenticated.
#[derive(Clone)]
pub struct UsedPassword {
    user: String,
    /// The mechanism and the stored key; `None` for the initial password.
    stored: Option<(ScramMechanism, Vec<u8>)>,
    credentials: Arc<dyn ScramCredentials>,
}

impl UsedPassword {
    pub(super) fn initial(credentials: &Arc<dyn ScramCredentials>, user: &str) -> Self {
        Self { user: user.to_owned(), stored: None, credentials: credentials.clone() }
    }

    pub(super) fn stored(
        credentials: &Arc<dyn ScramCredentials>,
        user: &str,
        mechanism: ScramMechanism,
        credential: ScramCredential,
    ) -> Self {
        Self { stored: Some((mechanism, credential.stored_key)), ..Self::initial(credentials, user) }
    }

    /// The user's stored password that equals this one, if there is any.
    pub(super) fn matching(
        credentials: &Arc<dyn ScramCredentials>,
        user: &str,
        password: &Secret,
    ) -> Option<Self> {
        ScramMechanism::ALL.into_iter().find_map(|mechanism| {
            let known =
                credentials.credential(mechanism, user).filter(|it| ITERATIONS.contains(&it.iterations))?;
            let salted = mechanism.salted_password(password.reveal(), &known.salt, known.iterations);
            let given = mechanism.credential(known.salt, known.iterations, &salted);
            let is_same: bool = given.stored_key.ct_eq(&known.stored_key).into();
            is_same.then(|| Self::stored(credentials, user, mechanism, given))
        })
    }

    /// Whether it has been replaced or deleted since.
    pub fn is_revoked(&self) -> bool {
        match &self.stored {
            None => self.credentials.was_ever_stored(&self.user),
            Some((mechanism, key)) => {
                self.credentials.credential(*mechanism, &self.user).is_none_or(|it| it.stored_key != *key)
            }
        }
    }
}

impl fmt::Debug for UsedPassword {
    /// Without the key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("UsedPassword").field("user", &self.user).finish_non_exhaustive()
    }
}
