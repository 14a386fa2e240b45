//! One store's part of a keyspace, with the writes since the last commit.
//!
//! A key in the keyspace consists of the store's prefix, a section, and the key that the layout has chosen.

use std::ops::ControlFlow;
use std::sync::Arc;

use types::{Offset, Uuid, murmur2};

use super::arrivals::Arrivals;
use super::entries::{HEAD_BYTES, Head, length_of};
use super::joined_key::with_joined;
use super::keyspace::{Direction, KEY_BYTES_MAX, Keyspace, VALUE_BYTES_MAX, Visit};
use super::writes::Writes;
use crate::codec::Fields;
use crate::error::StateError;

const CHECKPOINT: u8 = 0;
const DATA: u8 = 1;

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
    writes: Writes,
    last: LastRead,
    /// Whether another thread writes the store, so that no read can be remembered.
    pub is_foreign: bool,
    /// A copy of the stored time before which rows have expired, for a layout that needs it at each write.
    pub floor: Option<i64>,
    /// What the layout of a join has yet to turn into writes. `get` and `scan` do not see it.
    pub arrivals: Option<Arrivals>,
    /// The lengths of the key and the value that `admits` has refused.
    refused: Option<(usize, usize)>,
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
        let last = LastRead { key: head(prefix, DATA).into(), value: Vec::new(), found: None };
        Self {
            keyspace,
            prefix,
            writes: Writes::new(head(prefix, DATA)),
            is_foreign: false,
            floor: None,
            arrivals: None,
            refused: None,
            last,
        }
    }

    pub fn get(&mut self, key: &[u8]) -> Result<Option<&[u8]>, StateError> {
        if let Some(value) = self.writes.get(key) {
            return Ok(value);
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
        if self.admits(key.len(), length_of(parts)) {
            self.writes.set(key, Some(parts));
        }
    }

    /// Whether a row with these lengths can be stored. If not, [`Self::check_keys`] fails from now on.
    pub fn admits(&mut self, key_bytes: usize, value_bytes: usize) -> bool {
        match (HEAD_BYTES + key_bytes, value_bytes) {
            (..=KEY_BYTES_MAX, ..=VALUE_BYTES_MAX) => true,
            lengths => {
                self.refused = self.refused.or(Some(lengths));
                false
            }
        }
    }

    pub fn delete(&mut self, key: &[u8]) {
        if HEAD_BYTES + key.len() <= KEY_BYTES_MAX {
            self.writes.set(key, None);
        }
    }

    /// Fails if a key or its value was too long. It follows all writes, so that such a key never reaches a changelog.
    #[inline]
    pub fn check_keys(&self) -> Result<(), StateError> {
        match self.refused {
            None => Ok(()),
            Some((..=KEY_BYTES_MAX, _)) => Err(StateError::Storage("a value has 2 GiB or more".into())),
            Some((bytes, _)) => Err(StateError::KeyTooLong { bytes, bytes_max: KEY_BYTES_MAX }),
        }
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
        let Self { keyspace, prefix, writes, .. } = self;
        let mut range = writes.range(from, to);
        let mut written = std::iter::from_fn(|| direction.next(&mut range)).peekable();
        // Visits the written keys up to a committed entry, and then that entry unless it is overwritten.
        let mut merge = |committed: Option<(&[u8], &[u8])>| {
            let is_due = |(key, _): &(&[u8], _)| {
                committed.is_none_or(|(limit, _)| match direction {
                    Direction::Forward => *key <= limit,
                    Direction::Backward => *key >= limit,
                })
            };
            let mut visible = committed;
            while let Some((key, value)) = written.next_if(is_due) {
                visible = visible.filter(|(committed, _)| *committed != key);
                if let Some(value) = value {
                    visit(key, value)?;
                }
            }
            visible.map_or(ControlFlow::Continue(()), |(key, value)| visit(key, value))
        };
        let mut flow = ControlFlow::Continue(());
        let mut visit = |key: &[u8], value: &[u8]| {
            flow = merge(Some((&key[HEAD_BYTES..], value)));
            flow
        };
        let (section, to) = to.map_or((DATA + 1, &[][..]), |to| (DATA, to));
        with_joined(&[&head(*prefix, DATA), from], |from| {
            with_joined(&[&head(*prefix, section), to], |to| keyspace.scan(from, to, direction, &mut visit))
        })?;
        if flow.is_continue() {
            let _ = merge(None);
        }
        Ok(())
    }

    /// An estimate of the memory of the uncommitted writes.
    pub fn bytes(&self) -> usize {
        self.writes.bytes() + self.arrivals.as_ref().map_or(0, |arrivals| arrivals.bytes)
    }

    /// The number of keys with uncommitted writes.
    pub fn written_keys(&self) -> usize {
        self.writes.len()
    }

    pub fn checkpoint(&self) -> Result<Option<Checkpoint>, StateError> {
        let mut bytes = Vec::new();
        if !self.keyspace.get(&head(self.prefix, CHECKPOINT), &mut bytes)? {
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
        self.keyspace.apply(&[(&head(self.prefix, CHECKPOINT), None)])
    }

    /// Writes the buffers and the new checkpoints of stores of one keyspace in one batch.
    pub fn commit(stores: &mut [(&mut Self, Option<Checkpoint>)]) -> Result<(), StateError> {
        let keyspace = stores.first().map(|(store, _)| store.keyspace.clone());
        let mut taken = Vec::new();
        for (store, checkpoint) in stores {
            assert!(store.arrivals.is_none(), "a store is swept before its commit");
            (store.last.found, store.floor) = (None, None);
            let writes = std::mem::replace(&mut store.writes, Writes::new(head(store.prefix, DATA)));
            let checkpoint =
                checkpoint.map(|it| [&it.topic_id.as_bytes()[..], &it.next_offset.0.to_be_bytes()].concat());
            taken.push((head(store.prefix, CHECKPOINT), checkpoint, writes));
        }
        taken.sort_by_key(|(key, ..)| *key);
        let mut batch = Vec::new();
        for (key, checkpoint, writes) in &taken {
            batch.extend(checkpoint.as_deref().map(|checkpoint| (&key[..], Some(checkpoint))));
            // The rows of a restore are many, and are not copied to another list.
            let earlier = std::mem::replace(&mut batch, writes.sorted());
            batch.splice(..0, earlier);
        }
        keyspace.filter(|_| !batch.is_empty()).map_or(Ok(()), |keyspace| keyspace.apply(&batch))
    }
}

fn head([a, b, c, d]: [u8; 4], section: u8) -> Head {
    [a, b, c, d, section]
}
