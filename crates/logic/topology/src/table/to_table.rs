//! `table` and `to_table`: records as updates of rows.

use std::sync::Arc;

use super::{Change, Table};
use crate::builder::Builder;
use crate::codec::{Item, SharedCodec};
use crate::engine::{DropReason, handler};
use crate::graph::Lineage;
use crate::state::KeyValueLayout;
use crate::store::Store;
use crate::stream::{Partitioned, Stream};
use crate::topic::Topic;

impl Builder {
    /// Reads a topic as a table. The later offset wins, whatever the times are. Null values delete, and null keys are dropped.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table("prices", Topic::<i32, i32>::new("in")).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5), (1, 6)])?;
    /// assert_eq!(driver.store("prices")?.get(&1)?, Some(6));
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5), (1, 6)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn table<K: Clone + 'static, V: Item>(
        &self,
        store: impl Into<Store<K, V>>,
        topic: impl Into<Topic<K, V>>,
    ) -> Table<K, V> {
        let (mut store, topic) = (store.into(), topic.into());
        let (codec, topic) = (Some(topic.value.clone()), topic.nullable());
        if !std::mem::take(&mut store.options.reuses_source) {
            return self.stream(topic).into_rows(store, codec, |row| row);
        }
        let table = self.plan.source(topic.clone(), None).into_rows(store, codec, |row| row);
        table.restore_from(topic);
        table
    }
}

impl<K: Clone + 'static, V: 'static, P> Stream<K, V, P> {
    /// Keeps the latest value of each key, by the rules of [`Builder::table`] (KIP-523).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").to_table("latest").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5), (1, 6)])?;
    /// assert_eq!(driver.store("latest")?.get(&1)?, Some(6));
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5), (1, 6)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn to_table(self, store: impl Into<Store<K, V>>) -> Table<K, V>
    where
        V: Item,
        P: Partitioned,
    {
        let codec = self.value.clone();
        self.into_rows(store.into(), codec, Some)
    }

    #[track_caller]
    fn into_rows<W: Item>(
        self,
        mut store: Store<K, W>,
        codec: Option<SharedCodec<W>>,
        row: fn(V) -> Option<W>,
    ) -> Table<K, W>
    where
        P: Partitioned,
    {
        // Only its store tells a versioned table which updates are out of order.
        let is_on_demand =
            store.options.versions.is_none() && std::mem::take(&mut store.options.is_on_demand);
        let store = store.declare(&self.plan, Arc::new(KeyValueLayout), self.key_codec(), codec);
        let keys = store.key.clone();
        let table = Table::add(
            &self.plan,
            "table",
            &[self.node],
            self.key_codec(),
            Lineage::OnDemand(store.id),
            move |_, writer| {
                let keys = keys.clone();
                handler(move |cx, key: K, value: V| {
                    if keys.is_null(&key) {
                        return cx.drop_record(DropReason::NullKey);
                    }
                    writer.write(cx, key, Change::new(row(value), None), cx.timestamp())
                })
            },
        );
        if is_on_demand {
            Table { value: Some(store.value.clone()), ..table }
        } else {
            table.stored_in(&store)
        }
    }
}

impl<K: Clone + 'static, V: Item, P> Stream<K, Option<V>, P> {
    /// The inverse of [`Table::to_stream`]: as [`Self::to_table`], but the rows have the type inside the `Option`. The store
    /// does not inherit the codec of the values.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, Option<i32>>("in").to_table_with_tombstones("rows").map_values(|n| n + 1).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, Some(5)), (1, None)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, Some(6)), (1, None)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn to_table_with_tombstones(self, store: impl Into<Store<K, V>>) -> Table<K, V>
    where
        P: Partitioned,
    {
        self.into_rows(store.into(), None, |row| row)
    }
}
