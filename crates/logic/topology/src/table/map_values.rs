//! `map_values` and `transform_values` of tables.

use std::panic::Location;
use std::sync::Arc;

use super::Table;
use super::derive::Tombstones;
use crate::codec::Item;
use crate::engine::Context;
use crate::error::{BoxError, Stage};
use crate::store::AnyStore;

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Replaces the value of each row. Tombstones pass without a call.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").map_values(|euros| euros * 100).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, Some(5)), (1, None)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, Some(500)), (1, None)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn map_values<W: Item>(&self, map: impl Fn(V) -> W + Send + Sync + 'static) -> Table<K, W> {
        self.map_values_with_key(move |_, value| map(value))
    }

    /// [`Self::map_values`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").map_values_with_key(|key, value| key + value).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 6)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn map_values_with_key<W: Item>(
        &self,
        map: impl Fn(&K, V) -> W + Send + Sync + 'static,
    ) -> Table<K, W> {
        self.derive(
            "table-map-values",
            Tombstones::All,
            Arc::new(move |_, key, value| Ok(value.map(|value| map(key, value)))),
        )
    }

    /// Replaces each row with a closure that can use `stores` and can fail (KIP-292). `None` stands for no row.
    ///
    /// Unless the result is [materialized](Self::materialize), the closure also runs for lookups and old values. An error
    /// that the policy skips counts as `None`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let peaks = app.key_value_store::<i32, i32>("peaks");
    /// app.table::<i32, i32>("rows", "in")
    ///     .transform_values(&[&peaks], move |cx, key, value| {
    ///         let peak = peaks.get(cx, key)?.max(value).unwrap_or(0);
    ///         peaks.put(cx, key, &peak)?;
    ///         Ok(value.map(|value| peak - value))
    ///     })
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 9), (1, 7)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 0), (1, 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn transform_values<W: Item>(
        &self,
        stores: &[&dyn AnyStore],
        transform: impl Fn(&mut Context<'_>, &K, Option<V>) -> Result<Option<W>, BoxError> + Send + Sync + 'static,
    ) -> Table<K, W> {
        let line = Location::caller();
        let compute = move |cx: &mut Context<'_>, key: &K, value| match transform(cx, key, value) {
            Ok(value) => cx.alive().map(|()| value),
            Err(cause) => cx.fail(Stage::Processing, Some(line), cause).map(|()| None),
        };
        let table = self.derive("transform-values", Tombstones::All, Arc::new(compute));
        self.plan().connect(table.node(), stores);
        table
    }
}
