//! The window stores of processors.

use std::marker::PhantomData;
use std::ops::RangeBounds;
use std::time::Duration;

use super::cursor::inclusive;
use super::handle::{Handle, WindowRows};
use super::key::Windowed;
use super::layout::{SEQUENCE, WindowLayout};
use crate::builder::Builder;
use crate::codec::{Data, Fields};
use crate::engine::Context;
use crate::error::{Halt, Stage, StateError};
use crate::graph::StoreId;
use crate::record::Timestamped;
use crate::state::{Layout, Local};
use crate::store::{AnyStore, Store};

impl Builder {
    /// Declares a store for processors that has values by key and start of a window. A window expires when one is written
    /// that starts at least `retention` later. A retention below `size` is a mistake.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// /// Drops a record if its key has passed within 10 ms.
    /// struct Distinct(WindowStore<i32, bool>);
    ///
    /// impl Processor<i32, i32> for Distinct {
    ///     type Key = i32;
    ///     type Value = i32;
    ///
    ///     fn process(&mut self, cx: &mut ProcessorContext<i32, i32>, record: Record<i32, i32>) -> Result<(), BoxError> {
    ///         if self.0.fetch(cx, &record.key, record.timestamp - 10..)?.next(cx)?.is_none() {
    ///             self.0.put(cx, &record.key, record.timestamp, &true)?;
    ///             cx.forward(record)?;
    ///         }
    ///         Ok(())
    ///     }
    /// }
    ///
    /// let seen = app.window_store("seen", ms(10), ms(100));
    /// app.stream("in").process(&[&seen], move || Distinct(seen)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 1, 0), (7, 2, 5), (7, 3, 20)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(7, 1), (7, 3)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn window_store<K: Data, V: 'static>(
        &self,
        store: impl Into<Store<K, V>>,
        size: Duration,
        retention: Duration,
    ) -> WindowStore<K, V> {
        WindowStore(
            Handle::declare::<Windowed<K>, V>(&self.plan, store.into(), Some(size), retention),
            PhantomData,
        )
    }

    /// As [`Self::window_store`], for [`WindowStore::append`]: Java's `retainDuplicates`. The changelog is not compacted.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let store = app.window_store_with_duplicates::<i32, i32>("bids", ms(10), ms(100));
    /// app.table::<i32, i32>("rows", "in")
    ///     .transform_values(&[&store], move |cx, key, value| {
    ///         store.append(cx, key, 0, &value.unwrap_or(0))?;
    ///         Ok(store.fetch(cx, key, ..)?.next(cx)?.map(|first| first.value))
    ///     })
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 10), (1, 20)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, Some(10)), (1, Some(10))]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn window_store_with_duplicates<K: Data, V: 'static>(
        &self,
        store: impl Into<Store<K, V>>,
        size: Duration,
        retention: Duration,
    ) -> WindowStore<K, V> {
        let mut store: Store<K, V> = store.into();
        // Java repeats the changelog keys of duplicates after a restart.
        if store.options.is_logged {
            store.options.configs.entry("cleanup.policy".into()).or_insert("delete".into());
        }
        WindowStore(
            Handle { has_duplicates: true, ..self.window_store::<K, V>(store, size, retention).0 },
            PhantomData,
        )
    }
}

/// The handle of a store with windows of one size: Java's `WindowStore`. Times are milliseconds since 1970.
///
/// A write to an expired window is counted as [late](crate::DropReason::Late). The methods stop the task if the storage or a
/// codec fails, or if a null key or a negative start is written.
pub struct WindowStore<K, V>(Handle, PhantomData<fn(K) -> V>);

impl<K: Clone + 'static, V: 'static> WindowStore<K, V> {
    /// The value that [`Self::put`] has set for a key in a window.
    pub fn get(&self, cx: &mut Context<'_>, key: &K, start: i64) -> Result<Option<V>, Halt> {
        Ok(self.get_timestamped(cx, key, start)?.map(|found| found.value))
    }

    /// As [`Self::get`], with the time of the value.
    pub fn get_timestamped(
        &self,
        cx: &mut Context<'_>,
        key: &K,
        start: i64,
    ) -> Result<Option<Timestamped<V>>, Halt> {
        self.0.get(cx, &self.window(key, start))
    }

    /// Sets the value of a key in a window, with the time of the current record. Null deletes it.
    pub fn put(&self, cx: &mut Context<'_>, key: &K, start: i64, value: &V) -> Result<(), Halt> {
        self.0.put(cx, &self.window(key, start), Some(value), |_, _| Ok(()))
    }

    /// Deletes what [`Self::put`] has set.
    pub fn delete(&self, cx: &mut Context<'_>, key: &K, start: i64) -> Result<(), Halt> {
        self.0.put(cx, &self.window(key, start), None::<&V>, |_, _| Ok(()))
    }

    /// Adds a value beside those that the key has in a window. Only scans find it, and only expiry deletes it. It stops the
    /// task unless the store is from [`Builder::window_store_with_duplicates`].
    pub fn append(&self, cx: &mut Context<'_>, key: &K, start: i64, value: &V) -> Result<(), Halt> {
        let Handle { id, layout, has_duplicates } = self.0;
        if !has_duplicates {
            return Err(cx.halt(Stage::State, "append needs a window_store_with_duplicates".into()));
        }
        self.0.put(cx, &self.window(key, start), Some(value), |cx, key| {
            cx.local(id, |local| number(layout, local, key))
        })
    }

    /// The windows of a key that start in a range.
    pub fn fetch(
        &self,
        cx: &mut Context<'_>,
        key: &K,
        starts: impl RangeBounds<i64>,
    ) -> Result<WindowRows<Windowed<K>, V>, Halt> {
        self.0.rows(cx, key, inclusive(starts))
    }

    /// The windows of a range of keys that start in a range (KIP-155). Keys are compared by their bytes.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let store = app.window_store::<i32, i32>("bids", ms(10), ms(100));
    /// app.table::<i32, i32>("rows", "in")
    ///     .transform_values(&[&store], move |cx, key, value| {
    ///         store.put(cx, key, 0, &value.unwrap_or(0))?;
    ///         Ok(store.range(cx, ..*key, 0..10)?.next(cx)?.map(|row| row.value))
    ///     })
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 10), (5, 50), (3, 30)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, None), (5, Some(10)), (3, Some(10))]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn range(
        &self,
        cx: &mut Context<'_>,
        keys: impl RangeBounds<K>,
        starts: impl RangeBounds<i64>,
    ) -> Result<WindowRows<Windowed<K>, V>, Halt> {
        self.0.range(cx, keys, inclusive(starts))
    }

    /// The windows of all keys that start in a range.
    pub fn fetch_all(
        &self,
        cx: &mut Context<'_>,
        starts: impl RangeBounds<i64>,
    ) -> Result<WindowRows<Windowed<K>, V>, Halt> {
        self.0.range(cx, .., inclusive(starts))
    }

    fn window(&self, key: &K, start: i64) -> Windowed<K> {
        Windowed::new(key.clone(), start, start.saturating_add(self.0.layout.size_ms.unwrap_or(0)))
    }
}

/// Gives a changelog key the next free sequence number. One can be taken because Java counts from 1 after each restart.
fn number(layout: WindowLayout, local: &mut Local, key: &mut Vec<u8>) -> Result<(), StateError> {
    let mut sequence = local.get(SEQUENCE)?.and_then(|bytes| Fields(bytes).i32()).unwrap_or(0);
    loop {
        sequence = sequence.wrapping_add(1).max(1);
        key.truncate(key.len() - size_of::<i32>());
        key.extend(sequence.to_be_bytes());
        if layout.get(local, key)?.is_none() {
            return Ok(());
        }
    }
}

impl<K, V> AnyStore for WindowStore<K, V> {
    fn id(&self) -> StoreId {
        self.0.id
    }
}

impl<K, V> Clone for WindowStore<K, V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<K, V> Copy for WindowStore<K, V> {}
