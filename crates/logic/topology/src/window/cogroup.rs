//! `window` and `aggregate` of several streams (KIP-150).

use std::sync::Arc;

use super::kinds::Windows;
use super::session::merging;
use super::shape::Division;
use crate::aggregate::Cogrouped;
use crate::codec::Item;
use crate::store::Store;
use crate::table::Table;
use crate::windowed_store::{Session, WindowKey, Windowed};

/// Streams that add to the same windows, by the rules of [`WindowedGroup`](crate::WindowedGroup). A window closes for all of
/// them at once.
#[must_use = "windows have no effect without an aggregate"]
pub struct WindowedCogroup<W: WindowKey, A> {
    group: Cogrouped<W::Key, A>,
    division: Division,
}

impl<K: Clone + 'static, A: Item> Cogrouped<K, A> {
    /// Divides the records of each key by their times.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let refunds = app.stream::<i32, i32>("refunds").group_by_key();
    /// app.stream::<i32, i32>("in")
    ///     .group_by_key()
    ///     .cogroup(|_, paid, sum: i32| sum + paid)
    ///     .cogroup(refunds, |_, refund, sum| sum - refund)
    ///     .window(Tumbling::of(ms(10)))
    ///     .aggregate("sums", || 0);
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 50, 1), (7, 20, 2)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// driver.send_at("refunds", 7, 30, 3)?;
    /// assert_eq!(driver.window_store::<i32, i32>("sums")?.fetch(&7, .., 100)?, [(Windowed::new(7, 0, 10), 40)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn window<S: Windows<K>>(self, windows: S) -> WindowedCogroup<S::Key, A> {
        WindowedCogroup { group: self, division: windows.division() }
    }
}

impl<K: Clone + 'static, A: Item> WindowedCogroup<Windowed<K>, A> {
    /// Keeps the aggregates in one store. Each begins as `init()`.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let payments = app.stream::<i32, i32>("in").group_by_key().cogroup(|_, paid, sum: i32| sum + paid);
    /// let sums = payments.window(Tumbling::of(ms(10))).aggregate("sums", || 0);
    /// sums.to_stream().select_key(|window, _| window.start).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 5, 1), (7, 3, 9), (7, 4, 10)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i64, i32>("out")?, [(0, 5), (0, 8), (10, 4)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn aggregate(
        self,
        store: impl Into<Store<K, A>>,
        init: impl Fn() -> A + Send + Sync + 'static,
    ) -> Table<Windowed<K>, A> {
        self.group.aggregating(Arc::new(init)).by_window(self.division, store.into(), None)
    }
}

impl<K: Clone + 'static, A: Item> WindowedCogroup<Session<K>, A> {
    /// For each record, merges the sessions within its gap into `init()`, the earliest first, and then adds the record.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let refunds = app.stream::<i32, i32>("refunds").group_by_key();
    /// app.stream::<i32, i32>("in")
    ///     .group_by_key()
    ///     .cogroup(|_, paid, sum: i32| sum + paid)
    ///     .cogroup(refunds, |_, refund, sum| sum - refund)
    ///     .window(Sessions::with_gap(ms(10)))
    ///     .aggregate("sums", || 0, |_, first, second| first + second)
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("in", 7, 50, 1)?;
    /// driver.send_at("refunds", 7, 30, 3)?;
    /// assert_eq!(driver.read::<Session<i32>, Option<i32>>("out")?.pop(), Some((Session::new(7, 1, 3), Some(20))));
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn aggregate(
        self,
        store: impl Into<Store<K, A>>,
        init: impl Fn() -> A + Send + Sync + 'static,
        merge: impl Fn(&K, A, A) -> A + Send + Sync + 'static,
    ) -> Table<Session<K>, A> {
        let init = Arc::new(init);
        self.group.aggregating(init.clone()).by_window(
            self.division,
            store.into(),
            Some(merging(init, merge)),
        )
    }
}
