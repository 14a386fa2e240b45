//! `window`, and `count`, `reduce` and `aggregate` by window.

use std::sync::Arc;

use super::kinds::Windows;
use super::session::{Merge, merging};
use super::shape::Division;
use crate::aggregate::Grouped;
use crate::codec::Item;
use crate::store::Store;
use crate::table::Table;
use crate::windowed_store::{Session, WindowKey, Windowed};

/// A stream that is ready to be aggregated by key and window: Java's `TimeWindowedKStream` and `SessionWindowedKStream`.
///
/// The aggregate of each task keeps the largest time of its records, over all keys and across restarts. A window closes when
/// that time has passed it by the grace period. A record that finds any of its windows closed is a processing error,
/// or is dropped as [late](crate::DropReason::Late) if the windows have a `grace` period or `split_late`.
///
/// Null keys are dropped, but null values are aggregated, except in sliding windows.
#[must_use = "windows have no effect without an aggregate"]
pub struct WindowedGroup<W: WindowKey, V: 'static> {
    pub(super) group: Grouped<W::Key, V>,
    pub(super) division: Division,
}

impl<K: Clone + 'static, V: Item> Grouped<K, V> {
    /// Divides the records of each key by their times: Java's `windowedBy`. Each kind of [`Windows`] has an example.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let windows = app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10)));
    /// windows.reduce("sums", |sum, value| sum + value).to_stream().select_key(|window, _| window.start).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 5, 1), (7, 3, 9), (7, 4, 10)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i64, i32>("out")?, [(0, 5), (0, 8), (10, 4)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn window<S: Windows<K>>(self, windows: S) -> WindowedGroup<S::Key, V> {
        WindowedGroup { group: self, division: windows.division() }
    }
}

impl<W: WindowKey, V: Item> WindowedGroup<W, V> {
    /// Counts the records of each key and window.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let windows = app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10)));
    /// windows.count("counts").to_stream().select_key(|window, _| window.start).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 5, 1), (7, 3, 9), (7, 4, 10)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i64, i64>("out")?, [(0, 1), (0, 2), (10, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn count(self, store: impl Into<Store<W::Key, i64>>) -> Table<W, i64> {
        let merge: Merge<W::Key, i64> = Arc::new(|_, total, next| next.wrapping_add(total.unwrap_or(0)));
        self.group.aggregating(|| 0, |_, _, count: i64| count.wrapping_add(1)).by_window(
            self.division,
            store.into(),
            Some(merge),
        )
    }

    /// Combines the result of a window with each new value, and the results of sessions that merge.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let windows = app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10)));
    /// windows.reduce("peaks", |peak, value| peak.max(*value)).to_stream().select_key(|window, _| window.start).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 5, 1), (7, 3, 2), (7, 4, 10)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i64, i32>("out")?, [(0, 5), (0, 5), (10, 4)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn reduce(
        self,
        store: impl Into<Store<W::Key, V>>,
        combine: impl Fn(V, &V) -> V + Send + Sync + 'static,
    ) -> Table<W, V> {
        let combine = Arc::new(combine);
        let add = combine.clone();
        let merge: Merge<W::Key, V> = Arc::new(move |_, total, next| match total {
            Some(total) => combine(total, &next),
            None => next,
        });
        self.group.reducing(move |total, value| add(total, value)).by_window(
            self.division,
            store.into(),
            Some(merge),
        )
    }
}

impl<K: Clone + 'static, V: Item> WindowedGroup<Windowed<K>, V> {
    /// Adds each record to the aggregates of its windows, which begin as `init()`.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let windows = app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10)));
    /// let budgets = windows.aggregate("budgets", || 100, |_, cents, left| left - cents);
    /// budgets.to_stream().select_key(|window, _| window.start).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 5, 1), (7, 3, 2), (7, 4, 10)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i64, i32>("out")?, [(0, 95), (0, 92), (10, 96)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn aggregate<A: Item>(
        self,
        store: impl Into<Store<K, A>>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
    ) -> Table<Windowed<K>, A> {
        self.group.aggregating(init, add).by_window(self.division, store.into(), None)
    }
}

impl<K: Clone + 'static, V: Item> WindowedGroup<Session<K>, V> {
    /// For each record, merges the sessions within its gap into `init()`, the earliest first, and then adds the record.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// app.stream::<i32, i32>("in")
    ///     .group_by_key()
    ///     .window(Sessions::with_gap(ms(10)).grace(ms(20)).emit_on_close())
    ///     .aggregate("spent", || 0, |_, cents, sum| sum + cents, |_, first, second| first + second)
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 1, 0), (7, 2, 20), (7, 4, 10), (8, 0, 99)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<Session<i32>, i32>("out")?, [(Session::new(7, 0, 20), 7)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn aggregate<A: Item>(
        self,
        store: impl Into<Store<K, A>>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
        merge: impl Fn(&K, A, A) -> A + Send + Sync + 'static,
    ) -> Table<Session<K>, A> {
        let init = Arc::new(init);
        let merge = merging(init.clone(), merge);
        self.group.aggregating(move || init(), add).by_window(self.division, store.into(), Some(merge))
    }
}
