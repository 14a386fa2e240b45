//! SCRAM credentials (KIP-900), stored as records until `security` checks passwords.

use std::sync::Arc;

use protocol::records::remove_user_scram_credential_record::RemoveUserScramCredentialRecord;
use protocol::records::user_scram_credential_record::UserScramCredentialRecord;
use security::sasl::ScramMechanism;

use crate::chunked_map::ChunkedMap;
use crate::{MetadataRecord, MetadataVersion};

/// Credentials by mechanism (as its number) and user.
#[derive(Clone, Default, PartialEq)]
pub struct ScramImage {
    credentials: ChunkedMap<(i8, String), Arc<UserScramCredentialRecord>>,
    /// How many credentials and tombstones have each mechanism with each number of iterations.
    kinds: ChunkedMap<(i8, i32), usize>,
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
        self.credentials.get(&(mechanism, user.to_owned())).and_then(live)
    }

    /// Mechanism and user of every credential.
    pub fn users(&self) -> impl Iterator<Item = (i8, &str)> {
        let credentials = self.credentials.iter().filter_map(|(_, it)| live(it));
        credentials.map(|it| (it.mechanism, it.name.as_str()))
    }

    /// Each mechanism with each number of iterations that a credential has, in order.
    pub fn iterations(&self) -> impl Iterator<Item = (i8, i32)> {
        self.kinds.iter().map(|(kind, _)| *kind).filter(|(_, iterations)| *iterations != TOMBSTONE_ITERATIONS)
    }

    /// The first and the last credential in the order of users, and then of mechanisms.
    pub fn first_and_last(&self) -> Option<[&UserScramCredentialRecord; 2]> {
        let mut mechanisms = Vec::from_iter(self.iterations().map(|(mechanism, _)| mechanism));
        mechanisms.dedup();
        let first = |of: &i8| self.credentials.iter_from(&(*of, String::new())).find_map(|(_, it)| live(it));
        let last = |of: &i8| self.credentials.iter_back(|key| key.0 <= *of).find_map(|(_, it)| live(it));
        Some([
            mechanisms.iter().filter_map(first).min_by_key(|it| (&it.name, it.mechanism))?,
            mechanisms.iter().filter_map(last).max_by_key(|it| (&it.name, it.mechanism))?,
        ])
    }

    pub(super) fn insert(&mut self, record: &UserScramCredentialRecord) {
        let (key, kind) = ((record.mechanism, record.name.clone()), (record.mechanism, record.iterations));
        self.take(&key);
        self.credentials.insert(key, Arc::new(record.clone()));
        self.kinds.insert(kind, self.kinds.get(&kind).map_or(1, |count| count + 1));
    }

    pub(super) fn remove(&mut self, record: &RemoveUserScramCredentialRecord) {
        self.take(&(record.mechanism, record.name.clone()));
    }

    fn take(&mut self, key: &(i8, String)) {
        let Some(kind) = self.credentials.remove(key).map(|it| (it.mechanism, it.iterations)) else { return };
        if let Some(count @ 2..) = self.kinds.remove(&kind) {
            self.kinds.insert(kind, count - 1);
        }
    }

    pub(super) fn records(&self, version: MetadataVersion) -> impl Iterator<Item = MetadataRecord> {
        let written = version.has_scram().then(|| self.credentials.iter());
        written.into_iter().flatten().map(|(_, it)| it.as_ref().clone().into())
    }
}

/// `None` for a tombstone.
fn live(record: &Arc<UserScramCredentialRecord>) -> Option<&UserScramCredentialRecord> {
    (record.iterations != TOMBSTONE_ITERATIONS).then_some(&**record)
}

impl std::fmt::Debug for ScramImage {
    /// Only shows users: keys and salts are secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.credentials.iter().map(|(key, _)| key)).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_summaries_equal_those_of_a_scan(
            steps in prop::collection::vec((1..3_i8, "[a-e]", prop::option::of(0..3_i32)), 0..30),
        ) {
            let mut image = ScramImage::default();
            for (mechanism, name, iterations) in steps {
                match iterations {
                    Some(iterations) => {
                        image.insert(&UserScramCredentialRecord { iterations, ..ScramImage::tombstone(mechanism, &name) });
                    }
                    None => image.take(&(mechanism, name)),
                }
            }
            let mut all = Vec::from_iter(image.users().filter_map(|(mechanism, user)| image.get(mechanism, user)));
            all.sort_by_key(|it| (&it.name, it.mechanism));
            prop_assert!(image.iterations().eq(BTreeSet::from_iter(all.iter().map(|it| (it.mechanism, it.iterations)))));
            prop_assert_eq!(image.first_and_last(), all.first().zip(all.last()).map(|(first, last)| [*first, *last]));
        }
    }
}
