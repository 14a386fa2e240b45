//! SCRAM credentials (KIP-900), stored as records until `security` checks passwords.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::records::remove_user_scram_credential_record::RemoveUserScramCredentialRecord;
use protocol::records::user_scram_credential_record::UserScramCredentialRecord;
use security::sasl::ScramMechanism;

use crate::{MetadataRecord, MetadataVersion};

/// Credentials by mechanism (as its number) and user.
#[derive(Clone, Default, PartialEq)]
pub struct ScramImage {
    credentials: Arc<BTreeMap<(i8, String), UserScramCredentialRecord>>,
}

/// The iterations of a tombstone. No credential has so few, and no node accepts one that has.
const TOMBSTONE_ITERATIONS: i32 = 0;

impl ScramImage {
    /// The record that deletes a credential and, unlike a removal, stays in snapshots. It keeps an initial password invalid.
    pub fn tombstone(mechanism: i8, user: &str) -> UserScramCredentialRecord {
        let (name, iterations) = (user.to_owned(), TOMBSTONE_ITERATIONS);
        UserScramCredentialRecord { name, mechanism, iterations, ..Default::default() }
    }

    /// Whether the user has a credential or a tombstone.
    pub fn was_ever_stored(&self, user: &str) -> bool {
        ScramMechanism::ALL.iter().any(|it| self.credentials.contains_key(&(it.id(), user.to_owned())))
    }

    /// The credential of a user for a mechanism.
    pub fn get(&self, mechanism: i8, user: &str) -> Option<&UserScramCredentialRecord> {
        self.credentials.get(&(mechanism, user.to_owned())).filter(|it| it.iterations != TOMBSTONE_ITERATIONS)
    }

    /// Mechanism and user of every credential.
    pub fn users(&self) -> impl Iterator<Item = (i8, &str)> {
        let live = self.credentials.values().filter(|it| it.iterations != TOMBSTONE_ITERATIONS);
        live.map(|it| (it.mechanism, it.name.as_str()))
    }

    pub(super) fn insert(&mut self, record: &UserScramCredentialRecord) {
        Arc::make_mut(&mut self.credentials).insert((record.mechanism, record.name.clone()), record.clone());
    }

    pub(super) fn remove(&mut self, record: &RemoveUserScramCredentialRecord) {
        Arc::make_mut(&mut self.credentials).remove(&(record.mechanism, record.name.clone()));
    }

    pub(super) fn records(&self, version: MetadataVersion) -> impl Iterator<Item = MetadataRecord> {
        let written = version.has_scram().then(|| self.credentials.values());
        written.into_iter().flatten().cloned().map(MetadataRecord::from)
    }
}

impl std::fmt::Debug for ScramImage {
    /// Only shows users: keys and salts are secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.credentials.keys()).finish()
    }
}
