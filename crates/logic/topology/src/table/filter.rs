//! `filter` and `filter_not` of tables.

use std::sync::Arc;

use super::Table;
use super::derive::Tombstones;
use crate::codec::Item;

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Keeps the rows that match. Another update becomes a tombstone, unless a store shows that there was no row to delete.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").filter(|_, stock| *stock > 0).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 0), (1, 5), (1, 0)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, Some(5)), (1, None)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn filter(&self, matches: impl Fn(&K, &V) -> bool + Send + Sync + 'static) -> Self {
        let table = self.derive(
            "table-filter",
            Tombstones::Needed,
            Arc::new(move |_, key, value| Ok(value.filter(|value| matches(key, value)))),
        );
        let mut graph = self.plan().graph();
        if graph.offers_old(self.node()) {
            graph.send_old(table.node());
        }
        Self { value: self.value.clone(), ..table }
    }

    /// Keeps the rows that do not match, with the tombstones of [`Self::filter`].
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").filter_not(|_, stock| *stock > 0).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5), (2, 0)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(2, 0)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn filter_not(&self, matches: impl Fn(&K, &V) -> bool + Send + Sync + 'static) -> Self {
        self.filter(move |key, value| !matches(key, value))
    }
}
