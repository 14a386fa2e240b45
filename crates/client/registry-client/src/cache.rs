//! Bounded memories: of schemas, and of ids that have no usable schema.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use schemas::payload::SchemaId;
use tokio::time::Instant;

use crate::error::RegistryError;

const ENTRIES_MAX: usize = 1000;
/// Counts the texts of schemas. A single larger entry is kept, too.
const BYTES_MAX: usize = 8 << 20;

pub(crate) const MISS_LIFETIME: Duration = Duration::from_secs(10);
/// For each class of ids, within [`MISS_LIFETIME`].
pub(crate) const MISSES_MAX: usize = 64;

/// A map that forgets the entries that were used longest ago.
pub(crate) struct Cache<K, V> {
    entries: BTreeMap<K, Entry<V>>,
    bytes: usize,
    uses: u64,
}

struct Entry<V> {
    value: V,
    bytes: usize,
    last_use: u64,
}

impl<K, V> Default for Cache<K, V> {
    fn default() -> Self {
        Self { entries: BTreeMap::new(), bytes: 0, uses: 0 }
    }
}

impl<K: Ord, V: Clone> Cache<K, V> {
    pub fn get(&mut self, key: &K) -> Option<V> {
        let entry = self.entries.get_mut(key)?;
        self.uses += 1;
        entry.last_use = self.uses;
        Some(entry.value.clone())
    }

    pub fn insert(&mut self, key: K, value: V, bytes: usize) {
        self.uses += 1;
        self.bytes += bytes;
        self.bytes -=
            self.entries.insert(key, Entry { value, bytes, last_use: self.uses }).map_or(0, |old| old.bytes);
        while (self.entries.len() > ENTRIES_MAX || (self.bytes > BYTES_MAX && self.entries.len() > 1))
            && let Some((oldest, bytes)) = self.entries.values().map(|it| (it.last_use, it.bytes)).min()
        {
            self.entries.retain(|_, entry| entry.last_use != oldest);
            self.bytes -= bytes;
        }
    }
}

/// The recent ids in one subject's records that had no usable schema.
///
/// Binary data can have another apparent id in each record, so remembering ids does not suffice: their number is limited, too. Small
/// numbers, large numbers and GUIDs have separate limits, so that random bytes do not hide the small ids that registries give out.
#[derive(Default)]
pub(crate) struct Misses([VecDeque<(Instant, SchemaId, RegistryError)>; 3]);

impl Misses {
    /// The error for an id for which the registry is not to be asked now.
    pub fn refusal(&mut self, id: SchemaId, now: Instant) -> Option<RegistryError> {
        let recent = self.class(id);
        recent.drain(..recent.partition_point(|(since, ..)| now - *since >= MISS_LIFETIME));
        match recent.iter().find(|(_, known, _)| *known == id) {
            Some((.., error)) => Some(error.clone()),
            None => (recent.len() >= MISSES_MAX).then_some(RegistryError::NotAsked(id)),
        }
    }

    pub fn note(&mut self, id: SchemaId, error: RegistryError, now: Instant) {
        if self.refusal(id, now).is_none() {
            self.class(id).push_back((now, id, error));
        }
    }

    fn class(&mut self, id: SchemaId) -> &mut VecDeque<(Instant, SchemaId, RegistryError)> {
        &mut self.0[match id {
            SchemaId::Number(..1_000_000) => 0,
            SchemaId::Number(_) => 1,
            SchemaId::Guid(_) => 2,
        }]
    }
}
