//! The keys of a store whose updates are not yet logged and forwarded (KIP-63).
//!
//! The new values are in the store's write buffer, so reads and scans never look here.

use super::current::Current;
use crate::record::length;
use crate::state::Map;

/// The merged updates of a key.
pub(super) struct Dirty {
    /// The value before the first update.
    pub old: Option<Vec<u8>>,
    /// The time of that value.
    pub old_time: i64,
    /// The record of the last update.
    pub current: Current,
    sequence: u64,
}

#[derive(Default)]
pub(super) struct Cache {
    dirty: Map<Vec<u8>, Dirty>,
    sequence: u64,
    pub bytes: usize,
}

impl Cache {
    /// Notes another update of a key. Returns `false` if it is the first one, which needs [`Self::insert`].
    pub fn update(&mut self, key: &[u8], current: &Current) -> bool {
        self.sequence += 1;
        let Some(dirty) = self.dirty.get_mut(key) else { return false };
        self.bytes = self.bytes + current.bytes() - dirty.current.bytes();
        (dirty.current, dirty.sequence) = (current.clone(), self.sequence);
        true
    }

    pub fn insert(&mut self, key: &[u8], old: Option<Vec<u8>>, old_time: i64, current: &Current) {
        self.bytes += size_of::<(Vec<u8>, Dirty)>() + key.len() + length(&old) + current.bytes();
        self.dirty
            .insert(key.to_vec(), Dirty { old, old_time, current: current.clone(), sequence: self.sequence });
    }

    pub fn get(&self, key: &[u8]) -> Option<&Dirty> {
        self.dirty.get(key)
    }

    /// Removes all keys. As in Java, their order is that of their last updates.
    pub fn take(&mut self) -> Vec<(Vec<u8>, Dirty)> {
        let mut entries: Vec<_> = std::mem::take(self).dirty.into_iter().collect();
        entries.sort_unstable_by_key(|(_, dirty)| dirty.sequence);
        entries
    }
}
