//! The storage of a task, and its implementation in memory.

use std::collections::BTreeMap;
use std::ops::{Bound, ControlFlow};

use types::RwLock;

use crate::error::StateError;

/// The longest key that is written to a keyspace, with what its store adds. Reads may have longer keys.
pub const KEY_BYTES_MAX: usize = 65_500;

/// The longest value that is written to a keyspace.
pub const VALUE_BYTES_MAX: usize = i32::MAX as usize;

/// The version of the bytes in a keyspace. It rises with each change of a layout, so that older state is restored again.
pub const LAYOUT_VERSION: u32 = 1;

/// A key and its new value. `None` deletes the key.
pub type Row<'a> = (&'a [u8], Option<&'a [u8]>);

/// A [`Row`] that owns its bytes.
pub type Write = (Vec<u8>, Option<Vec<u8>>);

/// Receives the keys and values of a scan until it returns `Break`. It must not use the keyspace.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>;

/// The order of a scan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// The smallest key comes first.
    Forward,
    /// The largest key comes first.
    Backward,
}

impl Direction {
    /// The next item of a sorted iterator in this direction.
    pub fn next<I: DoubleEndedIterator>(self, items: &mut I) -> Option<I::Item> {
        match self {
            Self::Forward => items.next(),
            Self::Backward => items.next_back(),
        }
    }
}

/// The committed state of all stores of a task, with their changelog offsets, ordered by the bytes of the keys.
///
/// Any thread may read. Each call of `get` or `scan` sees a snapshot: all of a batch, or nothing of it. Keys are never empty.
pub trait Keyspace: Send + Sync {
    /// Appends the value of a key to `value`. Returns whether the key exists.
    fn get(&self, key: &[u8], value: &mut Vec<u8>) -> Result<bool, StateError>;

    /// Visits the keys in `from..to`. The caller ensures that `from < to`.
    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), StateError>;

    /// Applies a batch, whose keys ascend strictly. A crash may lose the latest batches, but never a part of one.
    fn apply(&self, batch: &[Row<'_>]) -> Result<(), StateError>;

    /// As [`Self::apply`], for rows that own their bytes.
    fn write(&self, batch: Vec<Write>) -> Result<(), StateError> {
        self.apply(&Vec::from_iter(batch.iter().map(|(key, value)| (&key[..], value.as_deref()))))
    }
}

/// A keyspace in memory.
#[derive(Debug, Default)]
pub struct MemoryKeyspace(RwLock<BTreeMap<Vec<u8>, Box<[u8]>>>);

impl Keyspace for MemoryKeyspace {
    fn get(&self, key: &[u8], value: &mut Vec<u8>) -> Result<bool, StateError> {
        Ok(self.0.read().get(key).inspect(|found| value.extend_from_slice(found)).is_some())
    }

    fn scan(&self, from: &[u8], to: &[u8], direction: Direction, visit: Visit<'_>) -> Result<(), StateError> {
        let entries = self.0.read();
        let mut range = entries.range::<[u8], _>((Bound::Included(from), Bound::Excluded(to)));
        while direction.next(&mut range).is_some_and(|(key, value)| visit(key, value).is_continue()) {}
        Ok(())
    }

    fn apply(&self, batch: &[Row<'_>]) -> Result<(), StateError> {
        let mut entries = self.0.write();
        for &(key, value) in batch {
            match value {
                Some(value) => entries.insert(key.into(), value.into()),
                None => entries.remove(key),
            };
        }
        Ok(())
    }
}
