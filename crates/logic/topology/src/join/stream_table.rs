//! Joins of a stream with the rows of a table.

use std::sync::Arc;

use super::JoinKind;
use crate::codec::Item;
use crate::engine::{DropReason, handler};
use crate::stream::{Partitioned, Stream};
use crate::table::Table;

impl<K: Clone + 'static, V: 'static, P> Stream<K, V, P> {
    /// Combines each record with the row of its key, and omits records without one. Updates of the table emit nothing.
    ///
    /// Null keys and null values are dropped. The topics of both sides need equal numbers of partitions. Of a
    /// [versioned](crate::Store::versioned) table, a record gets the row that was valid at its time.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.table::<i32, i32>("other", "other");
    /// app.stream::<i32, i32>("in").join(&other, |amount, price| amount * price).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("other", [(1, 100)])?;
    /// driver.send_all("in", [(1, 3), (2, 3)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 300)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        join: impl Fn(V, W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        V: Item,
        P: Partitioned,
    {
        self.join_rows(table, JoinKind::Inner, move |_, value, row| Some(join(value, row?)))
    }

    /// As [`Self::join`], but a record without a row or with a null key (KIP-962) is combined with `None`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.table::<i32, i32>("other", "other");
    /// app.stream::<i32, i32>("in").left_join(&other, |price, rebate| price - rebate.unwrap_or(0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("other", [(1, 10)])?;
    /// driver.send_all("in", [(1, 50), (2, 50)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 40), (2, 50)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        join: impl Fn(V, Option<W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        V: Item,
        P: Partitioned,
    {
        self.join_rows(table, JoinKind::Left, move |_, value, row| Some(join(value, row)))
    }

    /// [`Self::join`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.table::<i32, i32>("other", "other");
    /// app.stream::<i32, i32>("in").join_with_key(&other, |key, value, row| key + value + row).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("other", 1, 300)?;
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 321)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_with_key<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        join: impl Fn(&K, V, W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        V: Item,
        P: Partitioned,
    {
        self.join_rows(table, JoinKind::Inner, move |key, value, row| Some(join(key, value, row?)))
    }

    /// [`Self::left_join`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.table::<i32, i32>("other", "other");
    /// app.stream::<i32, i32>("in").left_join_with_key(&other, |key, value, row| key + value + row.unwrap_or(0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("other", 1, 300)?;
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 321), (2, 22)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_with_key<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        join: impl Fn(&K, V, Option<W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        V: Item,
        P: Partitioned,
    {
        self.join_rows(table, JoinKind::Left, move |key, value, row| Some(join(key, value, row)))
    }

    #[track_caller]
    fn join_rows<W: Item, R: 'static>(
        self,
        table: &Table<K, W>,
        kind: JoinKind,
        join: impl Fn(&K, V, Option<W>) -> Option<R> + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        V: Item,
        P: Partitioned,
    {
        self.plan.assert_same(table.plan());
        let (lookup, keys, join) = (table.lookup_as_of(), self.key_codec(), Arc::new(join));
        let joined = self.operator("join-table", move |wiring, next| {
            let (get, keys, join) = (lookup(wiring), keys.clone(), join.clone());
            handler(move |cx, key: K, value: V| {
                let has_key = !keys.is_null(&key);
                if !has_key && kind == JoinKind::Inner {
                    return cx.drop_record(DropReason::NullKey);
                }
                if value.is_null() {
                    return cx.drop_record(DropReason::NullValue);
                }
                let row = if has_key { get(cx, &key)? } else { None };
                join(&key, value, row.map(|row| row.value))
                    .map_or(Ok(()), |result| next.forward(cx, key, result))
            })
        });
        self.plan.graph().look_up(joined.node, table.node());
        self.plan.graph().copartition(&[self.node, table.node()]);
        self.plan.graph().declare_sources(joined.node, &[self.node, table.node()]);
        joined.keys_of(&self)
    }
}
