//! One store's part of a keyspace, with the writes since the last commit.
//!
//! A key in the keyspace consists of the store's prefix, a section, and the key that the layout has chosen.

use std::collections::BTreeSet;
use std::ops::{Bound, ControlFlow};
use std::sync::Arc;

use types::{ColdCollect, Offset, Uuid, murmur2};

use super::Map;
use super::keyspace::{Direction, KEY_BYTES_MAX, Keyspace, Visit, Write};
use crate::codec::Fields;
use crate::error::StateError;

const CHECKPOINT: u8 = 0;
const DATA: u8 = 1;
/// The length of the prefix and the section.
const HEAD_BYTES: usize = 5;
/// An estimate of what the maps and the allocator need for a buffered write.
const ENTRY_BYTES: usize = 112;

/// How much of its changelog a store contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    /// The id of the changelog, which changes if the topic is created again.
    pub topic_id: Uuid,
    /// The first offset that the store does not contain.
    pub next_offset: Offset,
}

/// The prefix of a store's keys. A hash is short, and stays the same if other stores are added.
pub(crate) fn prefix_of(store: &str) -> [u8; 4] {
    murmur2(store.as_bytes()).to_be_bytes()
}

/// The local bytes of a store. Reads see the uncommitted writes. Nothing here writes to the changelog.
pub(crate) struct Local {
    keyspace: Arc<dyn Keyspace>,
    prefix: [u8; 4],
    writes: Map<Arc<[u8]>, Option<Vec<u8>>>,
    /// The keys of `writes`, from the first scan on. Stores without scans do not pay for the order.
    ordered: Option<BTreeSet<Arc<[u8]>>>,
    bytes: usize,
    last: LastRead,
    /// Whether another thread writes the store, so that no read can be remembered.
    pub is_foreign: bool,
    /// A copy of the stored time before which rows have expired, for a layout that needs it at each write.
    pub floor: Option<i64>,
    /// The length of a key that `put` has refused.
    refused_key_bytes: Option<usize>,
}

/// The last read of the keyspace. An update reads its key twice: for the operator, and for the old value.
struct LastRead {
    key: Vec<u8>,
    value: Vec<u8>,
    found: Option<bool>,
}

impl Local {
    pub fn new(store: &str, keyspace: Arc<dyn Keyspace>) -> Self {
        let prefix = prefix_of(store);
        let last = LastRead { key: full_key(prefix, DATA, &[]), value: Vec::new(), found: None };
        Self {
            keyspace,
            prefix,
            writes: Map::default(),
            ordered: None,
            is_foreign: false,
            floor: None,
            bytes: 0,
            refused_key_bytes: None,
            last,
        }
    }

    pub fn get(&mut self, key: &[u8]) -> Result<Option<&[u8]>, StateError> {
        if let Some(value) = self.writes.get(key) {
            return Ok(value.as_deref());
        }
        let last = &mut self.last;
        if self.is_foreign || last.found.is_none() || last.key[HEAD_BYTES..] != *key {
            last.found = None;
            last.key.truncate(HEAD_BYTES);
            last.key.extend_from_slice(key);
            last.value.clear();
            last.found = Some(self.keyspace.get(&last.key, &mut last.value)?);
        }
        Ok((last.found == Some(true)).then_some(&last.value))
    }

    /// Sets the value of a key to the concatenation of `parts`.
    pub fn put(&mut self, key: &[u8], parts: &[&[u8]]) {
        let Some(Some(value)) = self.writes.get_mut(key) else {
            return self.insert(key, Some(parts.concat()));
        };
        self.bytes -= value.capacity();
        value.clear();
        parts.iter().for_each(|part| value.extend_from_slice(part));
        self.bytes += value.capacity();
    }

    pub fn delete(&mut self, key: &[u8]) {
        self.insert(key, None);
    }

    /// Fails if a key was too long. It follows all writes, so that such a key never reaches a changelog.
    pub fn check_keys(&self) -> Result<(), StateError> {
        self.refused_key_bytes
            .map_or(Ok(()), |bytes| Err(StateError::KeyTooLong { bytes, bytes_max: KEY_BYTES_MAX }))
    }

    fn insert(&mut self, key: &[u8], value: Option<Vec<u8>>) {
        if HEAD_BYTES + key.len() > KEY_BYTES_MAX {
            self.refused_key_bytes = self.refused_key_bytes.or(value.map(|_| HEAD_BYTES + key.len()));
            return;
        }
        self.bytes += value.as_ref().map_or(0, Vec::capacity);
        if let Some(old) = self.writes.get_mut(key) {
            self.bytes -= std::mem::replace(old, value).map_or(0, |old| old.capacity());
            return;
        }
        self.bytes += ENTRY_BYTES + key.len();
        let key = Arc::<[u8]>::from(key);
        if let Some(ordered) = &mut self.ordered {
            ordered.insert(key.clone());
        }
        self.writes.insert(key, value);
    }

    /// Visits the keys in `from..to`. Without `to`, the range ends with the store.
    pub fn scan(
        &mut self,
        from: &[u8],
        to: Option<&[u8]>,
        direction: Direction,
        visit: Visit<'_>,
    ) -> Result<(), StateError> {
        if to.is_some_and(|to| to <= from) {
            return Ok(());
        }
        let Self { keyspace, prefix, writes, ordered, .. } = self;
        let ordered = ordered.get_or_insert_with(|| writes.keys().cloned().cold_collect());
        let mut range =
            ordered.range::<[u8], _>((Bound::Included(from), to.map_or(Bound::Unbounded, Bound::Excluded)));
        let mut written = std::iter::from_fn(|| direction.next(&mut range).map(|key| &**key)).peekable();
        // Visits the written keys up to a committed entry, and then that entry unless it is overwritten.
        let mut merge = |committed: Option<(&[u8], &[u8])>| {
            let is_due = |key: &&[u8]| {
                committed.is_none_or(|(limit, _)| match direction {
                    Direction::Forward => *key <= limit,
                    Direction::Backward => *key >= limit,
                })
            };
            let mut visible = committed;
            while let Some(key) = written.next_if(is_due) {
                visible = visible.filter(|(committed, _)| *committed != key);
                if let Some(value) = &writes[key] {
                    visit(key, value)?;
                }
            }
            visible.map_or(ControlFlow::Continue(()), |(key, value)| visit(key, value))
        };
        let end = to.map_or_else(|| full_key(*prefix, DATA + 1, &[]), |to| full_key(*prefix, DATA, to));
        let mut flow = ControlFlow::Continue(());
        keyspace.scan(&full_key(*prefix, DATA, from), &end, direction, &mut |key, value| {
            flow = merge(Some((&key[HEAD_BYTES..], value)));
            flow
        })?;
        if flow.is_continue() {
            let _ = merge(None);
        }
        Ok(())
    }

    /// An estimate of the memory of the uncommitted writes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn checkpoint(&self) -> Result<Option<Checkpoint>, StateError> {
        let mut bytes = Vec::new();
        if !self.keyspace.get(&full_key(self.prefix, CHECKPOINT, &[]), &mut bytes)? {
            return Ok(None);
        }
        let mut fields = Fields(&bytes);
        let (id, offset) = fields
            .array()
            .zip(fields.i64())
            .ok_or_else(|| StateError::Corrupt("a checkpoint is too short".into()))?;
        Ok(Some(Checkpoint { topic_id: Uuid::from_bytes(id), next_offset: Offset(offset) }))
    }

    pub fn delete_checkpoint(&self) -> Result<(), StateError> {
        self.keyspace.write(vec![(full_key(self.prefix, CHECKPOINT, &[]), None)])
    }

    /// Writes the buffers and the new checkpoints of stores of one keyspace in one batch.
    pub fn commit(stores: &mut [(&mut Self, Option<Checkpoint>)]) -> Result<(), StateError> {
        let mut batch: Vec<Write> = Vec::new();
        for (store, checkpoint) in &mut *stores {
            if let Some(Checkpoint { topic_id, next_offset }) = checkpoint {
                let value = [&topic_id.as_bytes()[..], &next_offset.0.to_be_bytes()].concat();
                batch.push((full_key(store.prefix, CHECKPOINT, &[]), Some(value)));
            }
            (store.ordered, store.bytes, store.last.found, store.floor) = (None, 0, None, None);
            let writes = std::mem::take(&mut store.writes).into_iter();
            batch.extend(writes.map(|(key, value)| (full_key(store.prefix, DATA, &key), value)));
        }
        batch.sort_unstable_by(|first, second| first.0.cmp(&second.0));
        if batch.is_empty() { Ok(()) } else { stores[0].0.keyspace.write(batch) }
    }
}

fn full_key(prefix: [u8; 4], section: u8, key: &[u8]) -> Vec<u8> {
    [&prefix[..], &[section], key].concat()
}
