//! Joins of a stream with a global table.

use super::JoinKind;
use crate::codec::Item;
use crate::engine::DropReason;
use crate::global::GlobalTable;
use crate::stream::Stream;

impl<K: 'static, V: Item, P> Stream<K, V, P> {
    /// Combines each record with the row whose key `select` returns, and omits records without one. No repartition is needed.
    ///
    /// Null values are dropped, and so are records for which `select` returns `None`. Updates of the table emit nothing.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let prices = app.global_table::<i32, i32>("prices", "prices");
    /// app.stream::<i32, i32>("in").join_global(&prices, |_, product| Some(*product), |_, price| price).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("prices", 30, 100)?;
    /// driver.send_all("in", [(1, 30), (2, 40)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 100)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_global<G: 'static, W: 'static, R: 'static>(
        self,
        table: &GlobalTable<G, W>,
        select: impl Fn(&K, &V) -> Option<G> + Send + Sync + 'static,
        join: impl Fn(V, W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R, P> {
        self.join_global_rows(table, JoinKind::Inner, select, move |_, _, value, row| Some(join(value, row?)))
    }

    /// As [`Self::join_global`], but a record without a row or without a selected key (KIP-962) is combined with `None`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let prices = app.global_table::<i32, i32>("prices", "prices");
    /// app.stream::<i32, i32>("in").left_join_global(&prices, |_, product| Some(*product), |_, price| price).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("prices", 30, 100)?;
    /// driver.send_all("in", [(1, 30), (2, 40)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, Some(100)), (2, None)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_global<G: 'static, W: 'static, R: 'static>(
        self,
        table: &GlobalTable<G, W>,
        select: impl Fn(&K, &V) -> Option<G> + Send + Sync + 'static,
        join: impl Fn(V, Option<W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R, P> {
        self.join_global_rows(table, JoinKind::Left, select, move |_, _, value, row| Some(join(value, row)))
    }

    /// [`Self::join_global`] with a closure that also reads the record's key and the selected key.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.global_table::<i32, i32>("other", "other");
    /// app.stream::<i32, i32>("in")
    ///     .join_global_with_keys(&other, |key, _| Some(key * 10), |key, selected, _, row| key + selected + row)
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("other", 10, 300)?;
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 311)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_global_with_keys<G: 'static, W: 'static, R: 'static>(
        self,
        table: &GlobalTable<G, W>,
        select: impl Fn(&K, &V) -> Option<G> + Send + Sync + 'static,
        join: impl Fn(&K, &G, V, W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R, P> {
        self.join_global_rows(table, JoinKind::Inner, select, move |key, selected, value, row| {
            Some(join(key, selected?, value, row?))
        })
    }

    /// [`Self::left_join_global`] with a closure that also reads the record's key and the selected key.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let other = app.global_table::<i32, i32>("other", "other");
    /// app.stream::<i32, i32>("in")
    ///     .left_join_global_with_keys(&other, |key, _| Some(key * 10), |key, selected, _, row| key + selected.unwrap_or(&0) + row.unwrap_or(0))
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("other", 10, 300)?;
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 311), (2, 22)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_global_with_keys<G: 'static, W: 'static, R: 'static>(
        self,
        table: &GlobalTable<G, W>,
        select: impl Fn(&K, &V) -> Option<G> + Send + Sync + 'static,
        join: impl Fn(&K, Option<&G>, V, Option<W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R, P> {
        self.join_global_rows(table, JoinKind::Left, select, move |key, selected, value, row| {
            Some(join(key, selected, value, row))
        })
    }

    #[track_caller]
    fn join_global_rows<G: 'static, W: 'static, R: 'static>(
        self,
        table: &GlobalTable<G, W>,
        kind: JoinKind,
        select: impl Fn(&K, &V) -> Option<G> + Send + Sync + 'static,
        join: impl Fn(&K, Option<&G>, V, Option<W>) -> Option<R> + Send + Sync + 'static,
    ) -> Stream<K, R, P> {
        self.plan.assert_same(&table.plan);
        let (rows, keys) = (table.store(), table.key.clone());
        let joined = self.then("join-global", move |cx, key, value, next| {
            if value.is_null() {
                return cx.drop_record(DropReason::NullValue);
            }
            let selected = select(&key, &value).filter(|selected| !keys.is_null(selected));
            let row = match &selected {
                Some(selected) => rows.get(cx, selected)?,
                None if kind == JoinKind::Inner => return cx.drop_record(DropReason::NullKey),
                None => None,
            };
            join(&key, selected.as_ref(), value, row).map_or(Ok(()), |result| next.forward(cx, key, result))
        });
        joined.keys_of(&self)
    }
}
