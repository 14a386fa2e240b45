//! `group_by`, `count`, `reduce` and `aggregate` of tables.

use std::sync::Arc;

use super::change_codec::ChangeCodec;
use crate::codec::{Item, SharedCodec, non_null};
use crate::engine::{DropReason, handler};
use crate::graph::Lineage;
use crate::record::Timestamped;
use crate::state::KeyValueLayout;
use crate::store::Store;
use crate::stream::{Rekeyed, Repartition, Stream};
use crate::table::{Change, Table};

/// The rows of a table in groups: Java's `KGroupedTable`.
///
/// An update subtracts the old row from its group, and then adds the new row to its group. If the group is the same, that is
/// one update of the aggregate (KIP-904). A null aggregate deletes its row.
#[derive(Clone)]
#[must_use = "a group has no effect without an aggregate"]
pub struct GroupedTable<K: 'static, V: 'static> {
    changes: Stream<K, Change<V>>,
    value: SharedCodec<V>,
}

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Gives each row a group and a value, which travel through a repartition topic. If either is null, the row is in no
    /// group.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").group_by("by-city", |user, city| (city, *user)).count("residents").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 30), (2, 30), (1, 40)])?;
    /// assert_eq!(driver.read::<i32, i64>("out")?, [(30, 1), (30, 2), (30, 1), (40, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn group_by<L: PartialEq + 'static, W: Item>(
        &self,
        topic: impl Into<Repartition<L, W>>,
        select: impl Fn(&K, V) -> (L, W) + Send + Sync + 'static,
    ) -> GroupedTable<L, W> {
        self.plan().graph().send_old(self.node());
        let selected: Rekeyed<L, Change<W>> =
            self.changes.then("table-group-by", move |cx, key, change, next| {
                if !change.is_latest {
                    return cx.drop_record(DropReason::Outdated);
                }
                let member =
                    |row: Option<V>| row.map(|row| select(&key, row)).filter(|(_, value)| !value.is_null());
                match (member(change.new), member(change.old)) {
                    (Some((to, new)), Some((from, old))) if to == from => {
                        next.forward(cx, from, Change::new(Some(new), Some(old)))
                    }
                    (new, old) => {
                        old.map_or(Ok(()), |(from, old)| {
                            next.forward(cx, from, Change::new(None, Some(old)))
                        })?;
                        new.map_or(Ok(()), |(to, new)| next.forward(cx, to, Change::new(Some(new), None)))
                    }
                }
            });
        let (topic, value) = topic.into().drop_null_keys().wrap_values(|inner| Arc::new(ChangeCodec(inner)));
        GroupedTable { changes: selected.repartition(topic), value }
    }
}

impl<K: Clone + 'static, V: Item> GroupedTable<K, V> {
    /// Counts the rows of each group.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").group_by("by-city", |user, city| (city, *user)).count("residents").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 30), (1, 40)])?;
    /// assert_eq!(driver.read::<i32, i64>("out")?, [(30, 1), (30, 0), (40, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn count(self, store: impl Into<Store<K, i64>>) -> Table<K, i64> {
        self.aggregate(
            store,
            || 0,
            |_, _, count: i64| count.wrapping_add(1),
            |_, _, count| count.wrapping_sub(1),
        )
    }

    /// Combines the values of each group. The first value of a group is its first result.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in")
    ///     .group_by("by-bank", |account, cents| (account / 100, cents))
    ///     .reduce("deposits", |sum, new| sum + new, |sum, old| sum - old)
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(101, 5), (102, 6), (101, 1)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5), (1, 11), (1, 7)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn reduce(
        self,
        store: impl Into<Store<K, V>>,
        add: impl Fn(V, &V) -> V + Send + Sync + 'static,
        subtract: impl Fn(V, &V) -> V + Send + Sync + 'static,
    ) -> Table<K, V> {
        let codec = Some(self.value.clone());
        let add = move |_: &K, new, total| match total {
            Some(total) => add(total, &new),
            None => new,
        };
        self.fold(store.into(), codec, add, move |_, old, total| subtract(total, old))
    }

    /// Keeps an aggregate of any type for each group, which begins as `init()`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in")
    ///     .group_by("by-bank", |account, cents| (account / 100, i64::from(cents)))
    ///     .aggregate("assets", || 100_i64, |_, new, sum| sum + new, |_, old, sum| sum - old)
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(101, Some(5)), (101, None)])?;
    /// assert_eq!(driver.read::<i32, i64>("out")?, [(1, 105), (1, 100)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn aggregate<A: Item>(
        self,
        store: impl Into<Store<K, A>>,
        init: impl Fn() -> A + Send + Sync + 'static,
        add: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
        subtract: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
    ) -> Table<K, A> {
        self.fold(
            store.into(),
            None,
            move |key, new, total| add(key, &new, total.unwrap_or_else(&init)),
            subtract,
        )
    }

    #[track_caller]
    fn fold<A: Item>(
        self,
        store: Store<K, A>,
        codec: Option<SharedCodec<A>>,
        add: impl Fn(&K, V, Option<A>) -> A + Send + Sync + 'static,
        subtract: impl Fn(&K, &V, A) -> A + Send + Sync + 'static,
    ) -> Table<K, A> {
        let (plan, key) = (&self.changes.plan, self.changes.key_codec());
        let store = store.declare(plan, Arc::new(KeyValueLayout), key.clone(), codec);
        let shared = Arc::new((store.clone(), add, subtract));
        let table = Table::add(
            plan,
            "table-aggregate",
            &[self.changes.node],
            key,
            Lineage::Stored,
            move |_, writer| {
                let shared = shared.clone();
                handler(move |cx, key: K, change: Change<V>| {
                    let (totals, add, subtract) = &*shared;
                    let (mut total, time) = Timestamped::split(totals.get(cx, &key)?, cx.timestamp());
                    if let Some(old) = change.old {
                        total = total.and_then(|total| non_null(subtract(&key, &old, total)));
                    }
                    if let Some(new) = change.new {
                        total = Some(add(&key, new, total));
                    }
                    writer.write(cx, key, Change::new(total, None), time)
                })
            },
        );
        table.stored_in(&store)
    }
}
