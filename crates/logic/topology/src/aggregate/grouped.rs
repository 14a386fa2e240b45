//! `group_by`, and `count`, `reduce` and `aggregate` of streams.

use super::fold::Inputs;
use crate::codec::Item;
use crate::graph::NodeId;
use crate::store::Store;
use crate::stream::{Partitioned, Repartition, Stream};
use crate::table::Table;

/// A stream that is ready to be aggregated by key: Java's `KGroupedStream`.
///
/// Records with a null key or a null value are dropped; `None` and `()` are null. An aggregate has the largest time of its
/// records, and a null aggregate deletes its row.
#[derive(Clone)]
#[must_use = "a group has no effect without an aggregate"]
pub struct Grouped<K: 'static, V: 'static> {
    pub(crate) stream: Stream<K, V>,
    /// The stream before the repartition topic of `group_by`, whose sources Java declares for a cogroup.
    pub(super) ungrouped: NodeId,
}

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Groups the records by the keys that they have.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").group_by_key().reduce("sums", |sum, value| sum + value).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(7, 5), (8, 1), (7, 3)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(7, 5), (8, 1), (7, 8)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn group_by_key(self) -> Grouped<K, V>
    where
        V: Item,
        P: Partitioned,
    {
        Grouped { stream: self.marked(), ungrouped: self.node }
    }

    /// Groups the records by new keys, through a repartition topic.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").group_by("by-city", |_, city| *city).count("visits").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 30), (2, 30)])?;
    /// assert_eq!(driver.read::<i32, i64>("out")?, [(30, 1), (30, 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn group_by<L: 'static>(
        self,
        topic: impl Into<Repartition<L, V>>,
        select: impl Fn(&K, &V) -> L + Send + Sync + 'static,
    ) -> Grouped<L, V>
    where
        V: Item,
    {
        Grouped {
            ungrouped: self.node,
            stream: self.select_key(select).repartition(topic.into().drop_null_keys()),
        }
    }
}

impl<K: Clone + 'static, V: Item> Grouped<K, V> {
    /// Counts the records of each key.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").group_by_key().count("counts").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(7, 5), (8, 5), (7, 5)])?;
    /// assert_eq!(driver.read::<i32, i64>("out")?, [(7, 1), (8, 1), (7, 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn count(self, store: impl Into<Store<K, i64>>) -> Table<K, i64> {
        self.aggregate(store, || 0, |_, _, count: i64| count.wrapping_add(1))
    }

    /// Combines the result so far with each new value. The first value of a key is its first result.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").group_by_key().reduce("sums", |sum, value| sum + value).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5), (1, 6)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5), (1, 11)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn reduce(
        self,
        store: impl Into<Store<K, V>>,
        combine: impl Fn(V, &V) -> V + Send + Sync + 'static,
    ) -> Table<K, V> {
        self.reducing(combine).by_key(store.into())
    }

    /// Adds each record to an aggregate of any type, which begins as `init()`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in")
    ///     .group_by_key()
    ///     .aggregate("means", || (0, 0), |_, value, (sum, count)| (sum + value, count + 1))
    ///     .map_values(|(sum, count)| sum / count)
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 4), (1, 8)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 4), (1, 6)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn aggregate<A: Item>(
        self,
        store: impl Into<Store<K, A>>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
    ) -> Table<K, A> {
        self.aggregating(init, add).by_key(store.into())
    }

    pub(crate) fn reducing(self, combine: impl Fn(V, &V) -> V + Send + Sync + 'static) -> Inputs<K, V> {
        let value = self.stream.value.clone();
        let add = move |_: &K, value: &V, total: Option<V>| {
            total.map_or_else(|| value.clone(), |total| combine(total, value))
        };
        Inputs { value, ..Inputs::new(self.stream, add) }
    }

    pub(crate) fn aggregating<A: Item>(
        self,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
    ) -> Inputs<K, A> {
        Inputs::new(self.stream, move |key, value, total| add(key, value, total.unwrap_or_else(&init)))
    }
}
