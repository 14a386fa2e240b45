//! The session stores of processors.

use std::marker::PhantomData;
use std::ops::RangeBounds;
use std::time::Duration;

use super::cursor::inclusive;
use super::handle::{Handle, WindowRows};
use super::key::Session;
use crate::builder::Builder;
use crate::codec::Data;
use crate::engine::Context;
use crate::error::Halt;
use crate::graph::StoreId;
use crate::store::{AnyStore, Store};

impl Builder {
    /// Declares a store for processors that has values by key, start and end (KIP-94). A session expires when one is written
    /// that ends at least `retention` later.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// /// Books a room until the time in the value, and tells whether it was free.
    /// struct Book(SessionStore<i32, bool>);
    ///
    /// impl Processor<i32, i64> for Book {
    ///     type Key = i32;
    ///     type Value = bool;
    ///
    ///     fn process(&mut self, cx: &mut ProcessorContext<i32, bool>, record: Record<i32, i64>) -> Result<(), BoxError> {
    ///         let stay = Session::new(record.key, record.timestamp, record.value);
    ///         let is_free = self.0.overlapping(cx, &stay.key, stay.start..=stay.end)?.next(cx)?.is_none();
    ///         if is_free {
    ///             self.0.put(cx, &stay, &true)?;
    ///         }
    ///         Ok(cx.forward(record.with_value(is_free))?)
    ///     }
    /// }
    ///
    /// let stays = app.session_store("stays", ms(100));
    /// app.stream("in").process(&[&stays], move || Book(stays)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 20_i64, 10), (7, 30, 20), (7, 9, 5)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i32, bool>("out")?, [(7, true), (7, false), (7, true)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn session_store<K: Data, V: 'static>(
        &self,
        store: impl Into<Store<K, V>>,
        retention: Duration,
    ) -> SessionStore<K, V> {
        SessionStore(Handle::declare::<Session<K>, V>(&self.plan, store.into(), None, retention), PhantomData)
    }
}

/// The handle of a store with windows of any size: Java's `SessionStore`. Times are milliseconds since 1970.
///
/// A write to an expired session is counted as [late](crate::DropReason::Late). The methods stop the task if the storage or a
/// codec fails, or if a session is written that has a null key, a negative start, or an end before its start.
pub struct SessionStore<K, V>(Handle, PhantomData<fn(K) -> V>);

impl<K: Clone + 'static, V: 'static> SessionStore<K, V> {
    /// The value of a session.
    pub fn get(&self, cx: &mut Context<'_>, session: &Session<K>) -> Result<Option<V>, Halt> {
        Ok(self.0.get(cx, session)?.map(|found| found.value))
    }

    /// Sets the value of a session. Null deletes it.
    pub fn put(&self, cx: &mut Context<'_>, session: &Session<K>, value: &V) -> Result<(), Halt> {
        self.0.put(cx, session, Some(value), |_, _| Ok(()))
    }

    /// Deletes a session.
    pub fn delete(&self, cx: &mut Context<'_>, session: &Session<K>) -> Result<(), Halt> {
        self.0.put(cx, session, None::<&V>, |_, _| Ok(()))
    }

    /// The sessions of a key that neither end before a range nor start after it: Java's `findSessions`.
    pub fn overlapping(
        &self,
        cx: &mut Context<'_>,
        key: &K,
        times: impl RangeBounds<i64>,
    ) -> Result<WindowRows<Session<K>, V>, Halt> {
        let (first, last) = inclusive(times).into_inner();
        let mut rows = self.0.rows(cx, key, first..=i64::MAX)?;
        rows.start_max = last;
        Ok(rows)
    }

    /// [`Self::overlapping`] for a range of keys (KIP-155), which are compared by their bytes.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let store = app.session_store::<i32, i32>("stays", ms(100));
    /// app.table::<i32, i32>("rows", "in")
    ///     .transform_values(&[&store], move |cx, key, value| {
    ///         store.put(cx, &Session::new(*key, 2, 8), &value.unwrap_or(0))?;
    ///         Ok(store.overlapping_range(cx, ..*key, 4..6)?.next(cx)?.map(|row| row.value))
    ///     })
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 10), (5, 50), (3, 30)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, None), (5, Some(10)), (3, Some(10))]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn overlapping_range(
        &self,
        cx: &mut Context<'_>,
        keys: impl RangeBounds<K>,
        times: impl RangeBounds<i64>,
    ) -> Result<WindowRows<Session<K>, V>, Halt> {
        let (first, last) = inclusive(times).into_inner();
        let mut rows = self.0.range(cx, keys, first..=i64::MAX)?;
        rows.start_max = last;
        Ok(rows)
    }

    /// The sessions of all keys that end in a range.
    pub fn fetch_all(
        &self,
        cx: &mut Context<'_>,
        ends: impl RangeBounds<i64>,
    ) -> Result<WindowRows<Session<K>, V>, Halt> {
        self.0.range(cx, .., inclusive(ends))
    }
}

impl<K, V> AnyStore for SessionStore<K, V> {
    fn id(&self) -> StoreId {
        self.0.id
    }
}

impl<K, V> Clone for SessionStore<K, V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<K, V> Copy for SessionStore<K, V> {}
