//! Tables: the latest value of each key, as a stream of changes.

mod decoded;
mod derive;
mod expire;
mod filter;
mod map_values;
mod source_changelog;
mod to_stream;
mod to_table;
mod writer;

use std::rc::Rc;
use std::sync::Arc;

pub(crate) use writer::TableWriter;

use crate::builder::Plan;
use crate::codec::{Item, SharedCodec};
use crate::engine::{Context, Wiring};
use crate::error::Flow;
use crate::graph::{Lineage, NodeId};
use crate::record::Timestamped;
use crate::state::KeyValueLayout;
use crate::store::{KeyValueStore, Store, TypedStore};
use crate::stream::Stream;

/// An update of a row. `None` means that there is no row, and the values are never null.
#[derive(Clone)]
pub(crate) struct Change<V> {
    pub new: Option<V>,
    /// Always `None` unless an operator has called `Graph::send_old`.
    pub old: Option<V>,
    /// `false` if a versioned table has a newer version of the row.
    pub is_latest: bool,
}

impl<V> Change<V> {
    pub fn new(new: Option<V>, old: Option<V>) -> Self {
        Self { new, old, is_latest: true }
    }
}

/// Looks up a row of a table in a task.
pub(crate) type Getter<K, V> = Rc<dyn Fn(&mut Context<'_>, &K) -> Flow<Option<Timestamped<V>>>>;

/// Makes the getter of a table for a task.
pub(crate) type Lookup<K, V> = Arc<dyn Fn(&mut Wiring<'_>) -> Getter<K, V> + Send + Sync>;

/// The latest value of each key: Java's `KTable`. A null value deletes its row.
///
/// A table without a store computes its rows again for lookups and old values, so its closures should give equal results
/// for equal arguments.
#[derive(Clone)]
pub struct Table<K: 'static, V: 'static> {
    pub(crate) changes: Stream<K, Change<V>>,
    /// The codec with which the values were read or stored, while they are unchanged.
    pub(crate) value: Option<SharedCodec<V>>,
    /// Looks up rows if the table has no store.
    pub(crate) computed: Option<Lookup<K, V>>,
    /// The same at the time of the current record, if the table passes on the versions of its parent.
    pub(crate) computed_as_of: Option<Lookup<K, V>>,
}

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// Keeps the result of a filter, a mapping or a join in a store, which can be queried. It is a mistake if the table has one.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").map_values(|euros| euros * 100).materialize("cents").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.store("cents")?.get(&1)?, Some(500));
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 500)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn materialize(self, store: impl Into<Store<K, V>>) -> Self {
        if self.plan().graph().nodes[self.node()].table.store.is_some() {
            self.plan().graph().mistake("materialize has no effect: the table already has a store".into());
            return self;
        }
        let store = store.into().declare(
            self.plan(),
            Arc::new(KeyValueLayout),
            self.changes.key_codec(),
            self.value.clone(),
        );
        self.stored_in(&store)
    }

    /// The handle with which processors can read the rows of their task: Java's `queryableStoreName`. A write stops the task.
    /// It is `None` unless the table has its own store, without windows and without versions.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let prices = app.table::<i32, i32>("prices", "prices").store().ok_or("no store")?;
    /// let orders = app.table::<i32, i32>("orders", "in");
    /// orders.transform_values(&[&prices], move |cx, key, _| Ok(prices.get(cx, key)?)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("prices", 1, 100)?;
    /// driver.send("in", 1, 3)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 100)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn store(&self) -> Option<KeyValueStore<K, V>> {
        let graph = self.plan().graph();
        let id = graph.nodes[self.node()].table.store?;
        <dyn std::any::Any>::is::<KeyValueLayout>(&*graph.stores[id.0].description.layout)
            .then(|| KeyValueStore::of_table(id))
    }

    /// Names the last operator in the description of the topology (KIP-307).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").filter(|_, value| *value > 0).named("positive").to("out");
    /// assert!(app.build()?.describe().to_string().contains("-> positive"));
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn named(self, name: &str) -> Self {
        Self { changes: self.changes.named(name), ..self }
    }

    /// Adds the node of a table. `make` returns its entrance for each task, which passes all updates to the writer.
    pub(crate) fn add<E: 'static>(
        plan: &Plan,
        kind: &str,
        parents: &[NodeId],
        key: SharedCodec<K>,
        lineage: Lineage,
        make: impl Fn(&mut Wiring<'_>, TableWriter<K, V>) -> E + Send + Sync + 'static,
    ) -> Self {
        let node = plan.add(kind, parents, move |wiring| {
            expire::wire::<K, V>(wiring);
            let writer = TableWriter::new(wiring);
            make(wiring, writer)
        });
        plan.graph().nodes[node].table.lineage = lineage;
        // The clone allows any number of children.
        let mut changes = Stream::of(plan, node).clone();
        changes.key = Some(key);
        Self { changes, value: None, computed: None, computed_as_of: None }
    }

    /// Keeps the rows in a store of any kind.
    pub(crate) fn stored_in(self, store: &TypedStore<K, V>) -> Self {
        self.plan().graph().materialize(self.node(), store.id);
        Self { value: Some(store.value.clone()), ..self }
    }

    /// How rows are looked up. The node that does so needs `Graph::look_up`.
    pub(crate) fn lookup(&self) -> Lookup<K, V> {
        let (node, computed) = (self.node(), self.computed.clone());
        Arc::new(move |wiring| match writer::store_of::<K, V>(wiring.graph, node) {
            Some(store) => decoded::getter(wiring, store),
            None => computed.as_ref().expect("a table that is looked up is stored or computed")(wiring),
        })
    }

    /// As [`Self::lookup`], but a versioned table has the rows that were valid at the time of the current record.
    pub(crate) fn lookup_as_of(&self) -> Lookup<K, V> {
        let (node, latest, computed) = (self.node(), self.lookup(), self.computed_as_of.clone());
        Arc::new(move |wiring| {
            match (wiring.graph.versions(node), writer::store_of::<K, V>(wiring.graph, node), &computed) {
                (Some(layout), Some(store), _) => Rc::new(move |cx, key| store.get_version(cx, layout, key)),
                (Some(_), None, Some(computed)) => computed(wiring),
                _ => latest(wiring),
            }
        })
    }

    pub(crate) fn plan(&self) -> &Plan {
        &self.changes.plan
    }

    pub(crate) fn node(&self) -> NodeId {
        self.changes.node
    }
}
