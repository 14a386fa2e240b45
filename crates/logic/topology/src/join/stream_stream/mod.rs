//! Joins of two streams within a window of time.

mod matcher;
mod nodes;
mod options;
mod retained;
mod self_join;
mod unmatched;
mod with_key;

pub use options::{JoinWindow, StreamJoin};

use crate::codec::Item;
use crate::stream::{Partitioned, Stream};

impl<K: Clone + 'static, V: Item, P> Stream<K, V, P> {
    /// Combines each pair of records that have equal keys and are within the window. A result has the larger of both times.
    ///
    /// Null keys and null values are dropped. With a grace period, a late record still matches what is kept. The topics of both sides need equal
    /// numbers of partitions.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let (orders, payments) = (app.stream::<i32, i32>("orders"), app.stream::<i32, i32>("payments"));
    /// orders.join_stream(payments, "paid", JoinWindow::of(Duration::from_secs(5)), |due, paid| due - paid).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("orders", 1, 100, 1000)?;
    /// driver.send_at("payments", 1, 70, 6000)?;
    /// driver.send_at("payments", 1, 30, 6001)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 30)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_stream<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(&V, &W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.join_stream_with_key(other, stores, window, move |_, left, right| join(left, right))
    }

    /// As [`Self::join_stream`], and a record of this stream that finds no partner is combined with `None`.
    ///
    /// That result has the record's time, and is emitted when either stream passes the end of its window and the grace period.
    /// It is emitted at once if the key is null (KIP-962), or if the record arrives after the end of its window.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let (orders, payments) = (app.stream::<i32, i32>("orders"), app.stream::<i32, i32>("payments"));
    /// orders.left_join_stream(payments, "paid", JoinWindow::of(Duration::from_secs(5)), |_, paid| paid.is_some()).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("orders", 1, 100, 1000)?;
    /// driver.send_at("orders", 2, 100, 6001)?;
    /// assert_eq!(driver.read::<i32, bool>("out")?, [(1, false)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_stream<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(&V, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.left_join_stream_with_key(other, stores, window, move |_, left, right| join(left, right))
    }

    /// As [`Self::left_join_stream`], for the records of both streams.
    ///
    /// ```
    /// # use topology::*;
    /// # use std::time::Duration;
    /// # let app = Builder::new("app");
    /// let (orders, payments) = (app.stream::<i32, i32>("orders"), app.stream::<i32, i32>("payments"));
    /// let window = JoinWindow::of(Duration::from_secs(5));
    /// orders.outer_join_stream(payments, "paid", window, |due, paid| due.unwrap_or(&0) - paid.unwrap_or(&0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_at("payments", 1, 70, 1000)?;
    /// driver.send_at("orders", 2, 100, 6001)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, -70)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn outer_join_stream<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(Option<&V>, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.outer_join_stream_with_key(other, stores, window, move |_, left, right| join(left, right))
    }
}
