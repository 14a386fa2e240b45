//! Scans of key-value stores.

use std::marker::PhantomData;
use std::ops::{Bound, RangeBounds};

use super::typed::TypedStore;
use crate::engine::Context;
use crate::error::Halt;
use crate::graph::StoreId;
use crate::record::Record;
use crate::state::{Cursor, Direction, after, split_timestamp};

/// Rows of a store in the order of their encoded keys, read a few at a time.
///
/// A processor may write and forward during the scan. Changes of rows that are still to come may or may not be seen.
#[must_use]
pub struct Rows<K, V> {
    id: StoreId,
    cursor: Cursor,
    types: PhantomData<fn(K) -> V>,
}

impl<K: 'static, V: 'static> Rows<K, V> {
    pub(super) fn new(id: StoreId, cursor: Cursor) -> Self {
        Self { id, cursor, types: PhantomData }
    }

    /// Begins with the largest key (KIP-617). Call it before the first row is read.
    pub fn backward(mut self) -> Self {
        self.cursor.direction = Direction::Backward;
        self
    }

    /// The next row with its time. It fails as the methods of its store do.
    pub fn next(&mut self, cx: &mut Context<'_>) -> Result<Option<Record<K, V>>, Halt> {
        let store = TypedStore::<K, V>::of(cx, self.id)?;
        while let Some((key, stored)) = cx.local(self.id, |local| self.cursor.next(local))? {
            let stored = cx.check(split_timestamp(&stored))?;
            if let Some(key) = cx.unless_skipped(|cx| store.decode_key(cx, &key))?
                && let Some(value) = store.decode_optional(cx, Some(stored.value))?
            {
                return Ok(Some(Record::new(key, value, stored.timestamp)));
            }
        }
        Ok(None)
    }
}

/// The inclusive start and the exclusive end of a range of keys.
pub(crate) fn byte_range<K, E>(
    keys: impl RangeBounds<K>,
    mut encode: impl FnMut(&K, &mut Vec<u8>) -> Result<(), E>,
) -> Result<(Vec<u8>, Option<Vec<u8>>), E> {
    let mut bytes = |key| {
        let mut out = Vec::new();
        encode(key, &mut out).map(|()| out)
    };
    let from = match keys.start_bound() {
        Bound::Included(key) => bytes(key)?,
        Bound::Excluded(key) => after(&bytes(key)?),
        Bound::Unbounded => Vec::new(),
    };
    let to = match keys.end_bound() {
        Bound::Included(key) => Some(after(&bytes(key)?)),
        Bound::Excluded(key) => Some(bytes(key)?),
        Bound::Unbounded => None,
    };
    Ok((from, to))
}
