//! What compaction sees of the keys. Registries have spelled one key in several ways, and compaction keeps the last
//! record of each spelling. So a deleted value returns unless every spelling gets a tombstone.

use std::collections::{BTreeMap, BTreeSet};

use super::record::{Key, Record};

#[derive(Clone, Debug, Default)]
pub(crate) struct Spellings {
    /// The spellings other than the newest whose last record has a value.
    older: BTreeMap<Key, BTreeSet<Vec<u8>>>,
    /// The spellings whose last record contradicts the state, and could take effect after compaction.
    stale: BTreeMap<Vec<u8>, Key>,
}

impl Spellings {
    /// A tombstone for each spelling. The newest comes last, so that no outdated value outlives the current one.
    pub fn tombstones(&self, key: &Key) -> Vec<Record> {
        let older = self.older.get(key).into_iter().flatten().cloned();
        older.chain([key.bytes()]).map(|spelling| Record::new(spelling, None)).collect()
    }

    pub fn stale(&self) -> impl Iterator<Item = (&Vec<u8>, &Key)> {
        self.stale.iter()
    }

    pub(super) fn note_value(&mut self, key: &Key, spelling: &[u8]) {
        self.stale.remove(spelling);
        if key.bytes() != spelling {
            self.older.entry(key.clone()).or_default().insert(spelling.to_vec());
        }
    }

    pub(super) fn note_tombstone(&mut self, key: &Key, spelling: &[u8]) {
        self.stale.remove(spelling);
        if self.older.get_mut(key).is_some_and(|older| older.remove(spelling) && older.is_empty()) {
            self.older.remove(key);
        }
    }

    /// Notes a record with a value that was not applied.
    pub(super) fn note_ignored(&mut self, key: &Key, spelling: &[u8]) {
        self.note_value(key, spelling);
        self.stale.insert(spelling.to_vec(), key.clone());
    }

    /// Notes that the state has lost the value of a key.
    pub(super) fn note_removed(&mut self, key: &Key) {
        for tombstone in self.tombstones(key) {
            self.stale.insert(tombstone.key, key.clone());
        }
    }
}
