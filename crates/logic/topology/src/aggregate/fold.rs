//! What all aggregates of streams share: any number of inputs, of any types, fold their records into one table.

use std::rc::Rc;
use std::sync::Arc;

use crate::builder::Plan;
use crate::codec::{Item, SharedCodec};
use crate::engine::{Context, DropReason, handler};
use crate::error::Flow;
use crate::graph::{Lineage, NodeId};
use crate::record::Timestamped;
use crate::state::KeyValueLayout;
use crate::store::Store;
use crate::stream::Stream;
use crate::table::{Change, Table};

/// The value of a record without its type.
pub(crate) struct Addend<'a, K, A> {
    pub is_null: bool,
    /// Adds the value to an aggregate, or begins one. It can be called several times.
    pub add: &'a dyn Fn(&K, Option<A>) -> A,
}

/// The entrance of the node that keeps the aggregates.
pub(crate) type Fold<K, A> = Rc<dyn Fn(&mut Context<'_>, K, Addend<'_, K, A>) -> Flow>;

/// The inputs of an aggregate. The only child of their nodes has a [`Fold`] as its entrance.
pub(crate) struct Inputs<K, A> {
    pub plan: Plan,
    pub nodes: Vec<NodeId>,
    pub key: SharedCodec<K>,
    /// The codec that the aggregates inherit.
    pub value: Option<SharedCodec<A>>,
}

impl<K: Clone + 'static, A: Item> Inputs<K, A> {
    pub fn new<V: Item>(
        stream: Stream<K, V>,
        add: impl Fn(&K, &V, Option<A>) -> A + Send + Sync + 'static,
    ) -> Self {
        let add = Arc::new(add);
        let node = stream.plan.add("aggregate-input", &[stream.node], move |wiring| {
            let (add, fold) =
                (add.clone(), wiring.children::<Fold<K, A>>().pop().expect("an input has its aggregate"));
            handler(move |cx, key: K, value: V| {
                fold(cx, key, Addend { is_null: value.is_null(), add: &|key, total| add(key, &value, total) })
            })
        });
        Self { key: stream.key_codec(), plan: stream.plan, nodes: vec![node], value: None }
    }

    /// Keeps one aggregate for each key.
    #[track_caller]
    pub fn by_key(self, store: Store<K, A>) -> Table<K, A> {
        let store = store.declare(&self.plan, Arc::new(KeyValueLayout), self.key.clone(), self.value);
        let totals = store.clone();
        let table = Table::add(
            &self.plan,
            "aggregate",
            &self.nodes,
            self.key,
            Lineage::Stored,
            move |_, writer| -> Fold<K, A> {
                let totals = totals.clone();
                Rc::new(move |cx, key, addend| {
                    if totals.key.is_null(&key) {
                        return cx.drop_record(DropReason::NullKey);
                    }
                    if addend.is_null {
                        return cx.drop_record(DropReason::NullValue);
                    }
                    let (total, time) = Timestamped::split(totals.get(cx, &key)?, cx.timestamp());
                    let total = (addend.add)(&key, total);
                    writer.write(cx, key, Change::new(Some(total), None), time)
                })
            },
        );
        table.stored_in(&store)
    }
}
