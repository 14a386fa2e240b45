//! Joins of two tables by their keys.

use std::rc::Rc;
use std::sync::Arc;

use super::{JoinKind, Joiner};
use crate::codec::{Item, non_null};
use crate::engine::{DropReason, NO_TIME, handler};
use crate::graph::{Lineage, NodeId};
use crate::record::Timestamped;
use crate::stream::Stream;
use crate::table::{Change, Table};

/// Whether the rows of a side give results without a partner.
#[derive(Clone, Copy, PartialEq)]
enum Unmatched {
    Kept,
    Omitted,
}

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Combines the rows of the keys that are in both tables. An update of either side updates the result, which has the
    /// larger of both times. The topics of both sides need equal numbers of partitions.
    ///
    /// As in Java, a result is emitted twice if both sides change together, in their caches or through one input record.
    /// [Materialize](Self::materialize) the result before a `group_by`, which would otherwise add it twice.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.table::<i32, i32>("other", "other");
    /// app.table::<i32, i32>("rows", "in").join(&other, |amount, price| amount * price).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 3), (2, 3)])?;
    /// driver.send_all("other", [(1, Some(100)), (1, None)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, Some(300)), (1, None)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join<W: Item, R: Item>(
        &self,
        other: &Table<K, W>,
        join: impl Fn(&V, &W) -> R + Send + Sync + 'static,
    ) -> Table<K, R> {
        self.join_table(other, JoinKind::Inner, Arc::new(move |left, right| Some(join(left?, right?))))
    }

    /// As [`Self::join`], for the keys of this table.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.table::<i32, i32>("other", "other");
    /// app.table::<i32, i32>("rows", "in").left_join(&other, |price, rebate| price - rebate.unwrap_or(&0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 50)])?;
    /// driver.send_all("other", [(1, 10), (2, 10)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 50), (1, 40)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join<W: Item, R: Item>(
        &self,
        other: &Table<K, W>,
        join: impl Fn(&V, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Table<K, R> {
        self.join_table(other, JoinKind::Left, Arc::new(move |left, right| Some(join(left?, right))))
    }

    /// As [`Self::join`], for the keys of either table.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.table::<i32, i32>("other", "other");
    /// app.table::<i32, i32>("rows", "in").outer_join(&other, |a, b| a.unwrap_or(&0) + b.unwrap_or(&0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 50)])?;
    /// driver.send_all("other", [(1, 10), (2, 10)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 50), (1, 60), (2, 10)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn outer_join<W: Item, R: Item>(
        &self,
        other: &Table<K, W>,
        join: impl Fn(Option<&V>, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Table<K, R> {
        self.join_table(
            other,
            JoinKind::Outer,
            Arc::new(move |left, right| (left.is_some() || right.is_some()).then(|| join(left, right))),
        )
    }

    #[track_caller]
    fn join_table<W: Item, R: Item>(
        &self,
        other: &Table<K, W>,
        kind: JoinKind,
        join: Joiner<V, W, R>,
    ) -> Table<K, R> {
        self.plan().assert_same(other.plan());
        let (left, right) = match kind {
            JoinKind::Inner => (Unmatched::Omitted, Unmatched::Omitted),
            JoinKind::Left => (Unmatched::Kept, Unmatched::Omitted),
            JoinKind::Outer => (Unmatched::Kept, Unmatched::Kept),
        };
        let (tables, mirrored) = ([self.node(), other.node()], join.clone());
        let sides = [
            self.join_side(other, left, join.clone()),
            other.join_side(self, right, Arc::new(move |right, left| mirrored(left, right))),
        ];
        self.plan().graph().copartition(&tables);
        let mut table = Table::add(
            self.plan(),
            "table-join",
            &sides,
            self.changes.key_codec(),
            Lineage::Joined(tables),
            |_, writer| {
                handler(move |cx, key: K, change: Change<R>| writer.write(cx, key, change, cx.timestamp()))
            },
        );
        let (left, right) = (self.lookup(), other.lookup());
        table.computed = Some(Arc::new(move |wiring| {
            let (left, right, join) = (left(wiring), right(wiring), join.clone());
            Rc::new(move |cx, key| {
                let (left, time) = Timestamped::split(left(cx, key)?, NO_TIME);
                if left.is_none() && kind != JoinKind::Outer {
                    return Ok(None);
                }
                let (right, timestamp) = Timestamped::split(right(cx, key)?, time);
                Ok(join(left.as_ref(), right.as_ref())
                    .and_then(non_null)
                    .map(|value| Timestamped { value, timestamp }))
            })
        }));
        table
    }

    /// Adds the node that joins the updates of this table with the rows of the other.
    fn join_side<W: Item, R: Item>(
        &self,
        other: &Table<K, W>,
        unmatched: Unmatched,
        join: Joiner<V, W, R>,
    ) -> NodeId {
        if unmatched == Unmatched::Kept {
            self.plan().graph().send_old(self.node());
        }
        let lookup = other.lookup();
        let side: Stream<K, Change<R>> = self.changes.operator("table-join-side", move |wiring, next| {
            let nodes = &wiring.graph.nodes;
            let sends_old = nodes[nodes[wiring.node].children[0]].table.sends_old;
            let (get, join) = (lookup(wiring), join.clone());
            handler(move |cx, key: K, change: Change<V>| {
                if !change.is_latest {
                    return cx.drop_record(DropReason::Outdated);
                }
                let partner = cx.as_forwarded(|cx| get(cx, &key))?;
                let (partner, time) = Timestamped::split(partner, cx.timestamp());
                let has_row = change.new.is_some() || change.old.is_some();
                if partner.is_none() && (unmatched == Unmatched::Omitted || !has_row) {
                    return Ok(());
                }
                let new = join(change.new.as_ref(), partner.as_ref());
                let old = if sends_old { join(change.old.as_ref(), partner.as_ref()) } else { None };
                cx.at(time, |cx| next.forward(cx, key, Change::new(new, old)))
            })
        });
        self.plan().graph().look_up(side.node, other.node());
        side.node
    }
}
