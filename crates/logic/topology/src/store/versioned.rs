//! Versioned stores for processors and tables (KIP-889).

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use super::Store;
use super::key_value::AnyStore;
use super::typed::TypedStore;
use crate::builder::Builder;
use crate::codec::{Data, default_codec};
use crate::engine::{Context, DropReason, millis};
use crate::error::{Flow, Halt, Stage};
use crate::graph::StoreId;
use crate::record::{RawRecord, Timestamped};
use crate::state::{KeyValueLayout, Validity, Version, VersionedLayout};

impl<K, V> Store<K, V> {
    /// Makes a table without windows keep the versions of its rows, so that time decides and not the offset (KIP-914).
    ///
    /// - A stream joins the version that was valid at the time of its record, also through filters and mappings without stores.
    /// - Joins of tables and `group_by` ignore updates that are out of order, and filters emit all tombstones.
    /// - Updates that are more than `history` older than the newest in their task are dropped.
    /// - The table has no cache, and cannot be suppressed.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let prices = app.table::<i32, i32>(Store::new("prices").versioned(Duration::from_secs(60)), "prices");
    /// app.stream::<i32, i32>("in").join(&prices, |amount, price| amount * price).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("prices", 1, 100, 1000)?;
    /// driver.send_at("prices", 1, 200, 3000)?;
    /// driver.send_at("in", 1, 3, 2000)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 300)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn versioned(mut self, history: Duration) -> Self {
        self.options.versions = Some(VersionedLayout { history_ms: millis(history) });
        self
    }
}

impl Builder {
    /// Declares a store for processors that knows the values of each key for `history` before its newest write.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let prices = app.versioned_store::<i32, i32>("prices", Duration::from_secs(60));
    /// app.table::<i32, i32>("rows", "in")
    ///     .transform_values(&[&prices], move |cx, key, price| {
    ///         let now = cx.timestamp();
    ///         prices.put(cx, key, &price.unwrap_or(0), now)?;
    ///         Ok(prices.get_as_of(cx, key, now - 1000)?.map(|earlier| earlier.value))
    ///     })
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("in", 1, 5, 1000)?;
    /// driver.send_at("in", 1, 6, 2500)?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, None), (1, Some(5))]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn versioned_store<K: Data, V: 'static>(
        &self,
        store: impl Into<Store<K, V>>,
        history: Duration,
    ) -> VersionedStore<K, V> {
        let (mut store, layout) = (store.into(), VersionedLayout { history_ms: millis(history) });
        if store.options.versions.replace(layout).is_some() {
            self.plan.graph().mistake("versioned has no effect: versioned_store sets the history".into());
        }
        let id = store.declare(&self.plan, Arc::new(KeyValueLayout), default_codec(), None).id;
        VersionedStore { id, layout, types: PhantomData }
    }
}

/// The handle of a store with the history of its keys: Java's `VersionedKeyValueStore`.
///
/// Times are in milliseconds since 1970. The methods fail as those of a [`KeyValueStore`](crate::KeyValueStore) do.
pub struct VersionedStore<K, V> {
    id: StoreId,
    layout: VersionedLayout,
    types: PhantomData<fn(K) -> V>,
}

impl<K: 'static, V: 'static> VersionedStore<K, V> {
    /// The version with the largest time, unless that is a tombstone.
    pub fn get(&self, cx: &mut Context<'_>, key: &K) -> Result<Option<Version<V>>, Halt> {
        self.get_as_of(cx, key, i64::MAX)
    }

    /// The version that is valid at a time. Before the history of the store, only the latest version is found.
    pub fn get_as_of(
        &self,
        cx: &mut Context<'_>,
        key: &K,
        timestamp: i64,
    ) -> Result<Option<Version<V>>, Halt> {
        let store = TypedStore::<K, V>::of(cx, self.id)?;
        cx.with_buffers(|cx, bytes, _| {
            store.encode_key(cx, key, bytes)?;
            let found = cx
                .local(self.id, |local| self.layout.versions(local, bytes, timestamp..=timestamp, 1))?
                .pop();
            let Some(version) = found else { return Ok(None) };
            cx.unless_skipped(|cx| version.decode(|value| store.decode_value(cx, value)))
        })
    }

    /// Adds a version, or replaces the one with the same time. Null is a tombstone.
    pub fn put(&self, cx: &mut Context<'_>, key: &K, value: &V, timestamp: i64) -> Result<Validity, Halt> {
        TypedStore::of(cx, self.id)?.put_version(cx, self.layout, key, Some(value), timestamp)
    }

    /// Adds a tombstone: the key has no value from this time until its next version.
    pub fn delete(&self, cx: &mut Context<'_>, key: &K, timestamp: i64) -> Result<Validity, Halt> {
        TypedStore::<K, V>::of(cx, self.id)?.put_version(cx, self.layout, key, None, timestamp)
    }
}

impl<K: 'static, V: 'static> TypedStore<K, V> {
    /// The value that is valid at the time of the current record.
    pub fn get_version(
        &self,
        cx: &mut Context<'_>,
        layout: VersionedLayout,
        key: &K,
    ) -> Flow<Option<Timestamped<V>>> {
        let time = cx.timestamp();
        cx.with_buffers(|cx, key_bytes, bytes| {
            self.encode_key(cx, key, key_bytes)?;
            let found = cx.local(self.id, |local| layout.as_of(local, key_bytes, time, bytes))?;
            let Some(timestamp) = found else { return Ok(None) };
            cx.unless_skipped(|cx| Ok(Timestamped { value: self.decode_value(cx, bytes)?, timestamp }))
        })
    }

    /// As in Java, an expired version is logged too. A restore drops it again.
    pub fn put_version(
        &self,
        cx: &mut Context<'_>,
        layout: VersionedLayout,
        key: &K,
        value: Option<&V>,
        timestamp: i64,
    ) -> Flow<Validity> {
        if timestamp < 0 {
            return Err(cx.refuse(Stage::State, format!("the timestamp {timestamp} is negative").into()));
        }
        cx.with_buffers(|cx, key_bytes, bytes| {
            self.encode_key(cx, key, key_bytes)?;
            let has_value = value.map_or(Ok(false), |value| self.encode_value(cx, value, bytes))?;
            let validity = cx.local(self.id, |local| layout.validity(local, key_bytes, timestamp))?;
            if validity == Validity::Expired {
                cx.drop_record(DropReason::Late)?;
            }
            cx.write(self.id, &RawRecord::new(Some(key_bytes), has_value.then_some(&bytes[..]), timestamp))?;
            Ok(validity)
        })
    }
}

impl<K, V> AnyStore for VersionedStore<K, V> {
    fn id(&self) -> StoreId {
        self.id
    }
}

impl<K, V> Clone for VersionedStore<K, V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<K, V> Copy for VersionedStore<K, V> {}
