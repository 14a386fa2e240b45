//! The rows that a join finds again and again, decoded: a clone is cheaper than most codecs.
//!
//! A row is found by the bytes that the store has just returned, so it is never out of date.

use std::cell::RefCell;
use std::hash::BuildHasher;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::Arc;

use foldhash::fast::FixedState;

use super::Getter;
use crate::codec::Item;
use crate::engine::Wiring;
use crate::error::Flow;
use crate::store::TypedStore;

/// Shorter rows are decoded as fast as they are found. Longer ones would take too much memory.
const ROW_BYTES: RangeInclusive<usize> = 32..=2048;
/// With rows of the largest size, bytes and values take about an eighth as much as the task's caches.
const CACHE_BYTES_PER_SLOT: usize = 16 * *ROW_BYTES.end();
const SLOTS_MAX: usize = 1024;

/// Looks up rows in a store. Those of a store without a cache are always decoded.
pub(super) fn getter<K: 'static, V: Item>(wiring: &Wiring<'_>, store: Arc<TypedStore<K, V>>) -> Getter<K, V> {
    let has_cache = wiring.task.has_cache(&wiring.graph.stores[store.id.0]);
    let cache_bytes = if has_cache { wiring.task.settings.cache_bytes_max } else { 0 };
    let decoded = RefCell::new(Decoded::beside_caches_of(cache_bytes));
    Rc::new(move |cx, key| {
        store
            .get_with(cx, key, &|cx, bytes| decoded.borrow_mut().get(bytes, || store.decode_value(cx, bytes)))
    })
}

struct Decoded<V>(Vec<Slot<V>>);

#[derive(Clone)]
struct Slot<V> {
    /// The hash of the last row that was missing. A row is kept when it returns, so that rare rows cost no clone.
    missed: u64,
    row: Option<(Box<[u8]>, V)>,
}

impl<V: Clone> Decoded<V> {
    fn beside_caches_of(bytes: usize) -> Self {
        Self(vec![Slot { missed: 0, row: None }; SLOTS_MAX.min(bytes / CACHE_BYTES_PER_SLOT)])
    }

    /// The value of `bytes`. Unless that is known, `decode` supplies it.
    fn get(&mut self, bytes: &[u8], decode: impl FnOnce() -> Flow<V>) -> Flow<V> {
        let count = self.0.len();
        if count == 0 || !ROW_BYTES.contains(&bytes.len()) {
            return decode();
        }
        let hash = FixedState::default().hash_one(bytes);
        let slot = &mut self.0[hash as usize % count];
        if let Some((known, value)) = &slot.row
            && **known == *bytes
        {
            return Ok(value.clone());
        }
        let value = decode()?;
        if std::mem::replace(&mut slot.missed, hash) == hash {
            slot.row = Some((bytes.into(), value.clone()));
        }
        Ok(value)
    }
}
