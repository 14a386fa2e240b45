//! `global_table` and `global_store`: state of which each instance has a whole copy (KIP-99).

use crate::builder::{Builder, Plan};
use crate::codec::SharedCodec;
use crate::engine::DropReason;
use crate::processor::Processor;
use crate::store::{AnyStore, KeyValueStore, Store};
use crate::stream::Stream;
use crate::topic::Topic;

/// The latest value of each key in all partitions of a topic: Java's `GlobalKTable`.
///
/// An instance loads it before it processes records. Later updates apply as they arrive, whatever their times are, so a
/// second run can give other results.
#[derive(Clone)]
pub struct GlobalTable<K, V> {
    pub(crate) plan: Plan,
    pub(crate) key: SharedCodec<K>,
    store: KeyValueStore<K, V>,
}

impl<K, V> GlobalTable<K, V> {
    /// The handle with which any processor can read the rows. A write stops its task.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let prices = app.global_table::<i32, i32>("prices", "prices").store();
    /// let orders = app.table::<i32, i32>("orders", "in");
    /// orders.transform_values(&[&prices], move |cx, key, _| Ok(prices.get(cx, key)?)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("prices", 1, 100)?;
    /// driver.send_all("in", [(1, 3)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 100)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn store(&self) -> KeyValueStore<K, V> {
        self.store
    }
}

impl Builder {
    /// Reads all of a topic in each instance. Null values delete, and null keys are dropped.
    ///
    /// The store has no cache and no changelog. A policy with dead letters only skips a record, because each instance reads it.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.global_table::<i32, i32>("prices", "in");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(30, 100), (30, 120)])?;
    /// assert_eq!(driver.store::<i32, i32>("prices")?.get(&30)?, Some(120));
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn global_table<K: 'static, V: 'static>(
        &self,
        store: impl Into<Store<K, V>>,
        topic: impl Into<Topic<K, V>>,
    ) -> GlobalTable<K, V> {
        let topic = topic.into();
        let key = topic.key.clone();
        let store = KeyValueStore::declare(&self.plan, store.into(), key.clone(), Some(topic.value.clone()));
        let keys = key.clone();
        let updater: Stream<(), ()> =
            self.plan.source(topic.nullable(), None).then("global-table", move |cx, key, row, _| match row {
                _ if keys.is_null(&key) => cx.drop_record(DropReason::NullKey),
                Some(row) => store.put(cx, &key, &row),
                None => store.delete(cx, &key),
            });
        self.plan.graph().make_global(store.id(), updater.node);
        GlobalTable { plan: self.plan.clone(), key, store }
    }

    /// Makes a store global: in each instance, one processor fills it from all of a topic, and all others can read it.
    ///
    /// The rules of [`Self::global_table`] apply. The processor also runs when the store is loaded again.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// struct Invert(KeyValueStore<i32, i32>);
    ///
    /// impl Processor<i32, i32> for Invert {
    ///     type Key = ();
    ///     type Value = ();
    ///
    ///     fn process(&mut self, cx: &mut ProcessorContext<(), ()>, record: Record<i32, i32>) -> Result<(), BoxError> {
    ///         Ok(self.0.put(cx, &record.value, &record.key)?)
    ///     }
    /// }
    ///
    /// let owners = app.key_value_store("owners");
    /// app.global_store(&owners, "phones", move || Invert(owners));
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("phones", 1, 5550)?;
    /// assert_eq!(driver.store("owners")?.get(&5550)?, Some(1));
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn global_store<K: 'static, V: 'static, R: Processor<K, V, Key = (), Value = ()>>(
        &self,
        store: &dyn AnyStore,
        topic: impl Into<Topic<K, V>>,
        make: impl Fn() -> R + Send + Sync + 'static,
    ) {
        let updater = self.plan.source(topic.into(), None).process(&[store], make);
        self.plan.graph().make_global(store.id(), updater.node);
    }
}
