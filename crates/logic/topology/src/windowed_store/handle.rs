//! What the window stores and the session stores of processors share.

use std::marker::PhantomData;
use std::ops::{RangeBounds, RangeInclusive};
use std::time::Duration;

use super::cursor::{Keys, WindowCursor, retained};
use super::key::WindowKey;
use super::layout::{WindowLayout, floor, raise_floor};
use crate::builder::Plan;
use crate::codec::{Data, default_codec};
use crate::engine::{Context, DropReason, millis};
use crate::error::{Flow, Halt, Stage};
use crate::graph::StoreId;
use crate::record::{RawRecord, Record, Timestamped};
use crate::state::{Direction, split_timestamp};
use crate::store::{Store, TypedStore, byte_range};

/// Rows of a windowed store by the start of their windows or the end of their sessions, and then by their encoded keys.
///
/// A processor may write and forward during the scan. Changes of rows that are still to come may or may not be seen.
#[must_use]
pub struct WindowRows<W, V> {
    id: StoreId,
    cursor: WindowCursor,
    pub(super) start_max: i64,
    types: PhantomData<fn(W) -> V>,
}

impl<W: WindowKey, V: 'static> WindowRows<W, V> {
    /// It includes expired rows that are not yet deleted.
    pub(crate) fn new(id: StoreId, layout: WindowLayout, keys: Keys, times: &RangeInclusive<i64>) -> Self {
        Self { id, cursor: WindowCursor::new(layout, keys, times), start_max: i64::MAX, types: PhantomData }
    }

    /// Begins with the latest row (KIP-617). Call it before the first row is read.
    pub fn backward(mut self) -> Self {
        self.cursor.entries.direction = Direction::Backward;
        self
    }

    /// The next row with the time of its value. It fails as the methods of its store do.
    pub fn next(&mut self, cx: &mut Context<'_>) -> Result<Option<Record<W, V>>, Halt> {
        let store = TypedStore::<W, V>::of(cx, self.id)?;
        while let Some(row) = cx.local(self.id, |local| self.cursor.next(local))? {
            let Timestamped { value, timestamp } = cx.check(split_timestamp(&row.stored))?;
            if let Some(key) = cx.unless_skipped(|cx| store.decode_key(cx, &row.key))?
                && key.bounds().0 <= self.start_max
                && let Some(value) = store.decode_optional(cx, Some(value))?
            {
                return Ok(Some(Record::new(key, value, timestamp)));
            }
        }
        Ok(None)
    }
}

#[derive(Clone, Copy)]
pub(super) struct Handle {
    pub id: StoreId,
    pub layout: WindowLayout,
    pub has_duplicates: bool,
}

impl Handle {
    #[track_caller]
    pub fn declare<W: WindowKey<Key: Data>, V: 'static>(
        plan: &Plan,
        mut store: Store<W::Key, V>,
        size: Option<Duration>,
        retention: Duration,
    ) -> Self {
        let (size_ms, retention_ms) = (size.map(millis), millis(retention));
        let needed = size_ms.unwrap_or(0).max(1);
        if retention_ms < needed {
            plan.graph()
                .mistake(format!("the retention is {retention_ms} ms, but must be at least {needed} ms"));
        }
        store.options.is_cached.get_or_insert(false);
        let layout = WindowLayout {
            size_ms,
            retention_ms,
            logged_ms: retention_ms,
            restore_margin_ms: 0,
            is_indexed: true,
        };
        Self {
            id: store.declare_windowed::<W>(plan, layout, None, default_codec(), None).0.id,
            layout,
            has_duplicates: false,
        }
    }

    pub fn get<W: WindowKey, V: 'static>(
        self,
        cx: &mut Context<'_>,
        key: &W,
    ) -> Flow<Option<Timestamped<V>>> {
        let store = TypedStore::<W, V>::of(cx, self.id)?;
        if self.time_of(key) < cx.local(self.id, floor)? { Ok(None) } else { store.get(cx, key) }
    }

    /// `finish` can change the encoded key.
    pub fn put<W: WindowKey, V: 'static>(
        self,
        cx: &mut Context<'_>,
        key: &W,
        value: Option<&V>,
        finish: impl FnOnce(&mut Context<'_>, &mut Vec<u8>) -> Flow,
    ) -> Flow {
        let (store, (start, end)) = (TypedStore::<W, V>::of(cx, self.id)?, key.bounds());
        if !(0..=end).contains(&start) {
            return Err(cx.refuse(Stage::State, format!("a window cannot last from {start} to {end}").into()));
        }
        cx.with_buffers(|cx, key_bytes, bytes| {
            store.encode_key(cx, key, key_bytes)?;
            finish(cx, key_bytes)?;
            let has_value = value.map_or(Ok(false), |value| store.encode_value(cx, value, bytes))?;
            let record = RawRecord::new(Some(key_bytes), has_value.then_some(bytes), cx.timestamp());
            // A refused row must not let others expire.
            cx.admit(self.id, &record)?;
            let time = self.time_of(key);
            let is_late = time < cx.local(self.id, |local| raise_floor(local, self.layout.floor_at(time)))?;
            if is_late && has_value {
                cx.drop_record(DropReason::Late)?;
            }
            // The layout ignores a late record. As in Java, the changelog still gets it, for which a cache reads the row.
            if is_late && cx.task.has_cache(&cx.graph.stores[self.id.0]) {
                cx.local(self.id, |local| self.layout.write_expired(local, key_bytes, &record))?;
            }
            cx.write(self.id, &record)
        })
    }

    pub fn rows<W: WindowKey, V: 'static>(
        self,
        cx: &mut Context<'_>,
        key: &W::Key,
        times: RangeInclusive<i64>,
    ) -> Flow<WindowRows<W, V>> {
        let mut bytes = Vec::new();
        encode_inner(TypedStore::<W, V>::of(cx, self.id)?, cx, key, &mut bytes)?;
        self.scan(cx, Keys::One(bytes), times)
    }

    pub fn range<W: WindowKey, V: 'static>(
        self,
        cx: &mut Context<'_>,
        keys: impl RangeBounds<W::Key>,
        times: RangeInclusive<i64>,
    ) -> Flow<WindowRows<W, V>> {
        let store = TypedStore::<W, V>::of(cx, self.id)?;
        let (from, to) = byte_range(keys, |key, out| encode_inner(store, cx, key, out))?;
        self.scan(cx, Keys::Range(from, to), times)
    }

    fn scan<W: WindowKey, V: 'static>(
        self,
        cx: &mut Context<'_>,
        keys: Keys,
        times: RangeInclusive<i64>,
    ) -> Flow<WindowRows<W, V>> {
        Ok(WindowRows::new(self.id, self.layout, keys, &cx.local(self.id, |local| retained(local, &times))?))
    }

    fn time_of(self, key: &impl WindowKey) -> i64 {
        let (start, end) = key.bounds();
        if self.layout.size_ms.is_some() { start } else { end }
    }
}

/// Replaces the content of `out` with a key without a window.
fn encode_inner<W: WindowKey, V: 'static>(
    store: &TypedStore<W, V>,
    cx: &mut Context<'_>,
    key: &W::Key,
    out: &mut Vec<u8>,
) -> Flow {
    store.encode_key(cx, &W::from_parts(key.clone(), 0, 0), out)?;
    out.truncate(store.key.partition_bytes(out).len());
    Ok(())
}
