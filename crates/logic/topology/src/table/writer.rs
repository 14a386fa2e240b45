//! The exit of each operator that makes a table.

use std::rc::Rc;
use std::sync::Arc;

use super::Change;
use crate::codec::{Item, non_null};
use crate::engine::{Context, Next, Wiring};
use crate::error::Flow;
use crate::graph::{Graph, NodeId};
use crate::state::{Validity, VersionedLayout};
use crate::store::TypedStore;

/// Stores the updates of a table if it has a store, and forwards them at once or when they leave the cache.
pub(crate) struct TableWriter<K, V> {
    pub store: Option<Arc<TypedStore<K, V>>>,
    pub sends_old: bool,
    is_cached: bool,
    versions: Option<VersionedLayout>,
    pub next: Next<K, Change<V>>,
}

impl<K: 'static, V: Item> TableWriter<K, V> {
    pub(super) fn new(wiring: &mut Wiring<'_>) -> Self {
        let store = store_of::<K, V>(wiring.graph, wiring.node);
        let sends_old = wiring.graph.nodes[wiring.node].table.sends_old;
        let cached = store.clone().filter(|store| wiring.task.has_cache(&wiring.graph.stores[store.id.0]));
        let is_cached = cached.is_some();
        if let Some(store) = cached {
            let (open, next) = (store.id, wiring.next::<K, Change<V>>());
            wiring.task.stores.get(open).listener = Some(Rc::new(move |cx, key, new, old| {
                if next.children.is_empty() {
                    return Ok(());
                }
                let key = store.decode_key(cx, key)?;
                let new = new.map(|new| store.decode_value(cx, new)).transpose()?;
                let old = store.decode_optional(cx, old.filter(|_| sends_old))?;
                next.forward(cx, key, Change::new(new, old))
            }));
        }
        Self {
            store,
            sends_old,
            is_cached,
            versions: wiring.graph.versions(wiring.node),
            next: wiring.next(),
        }
    }

    /// Whether the operator has to compute old values. Those of a stored table come from its store.
    pub fn needs_old(&self) -> bool {
        self.sends_old && self.store.is_none()
    }

    /// Updates a row, whose key is not null.
    pub fn write(&self, cx: &mut Context<'_>, key: K, mut change: Change<V>, timestamp: i64) -> Flow {
        change.new = change.new.and_then(non_null);
        change.old = change.old.filter(|_| self.sends_old).and_then(non_null);
        if let Some(store) = &self.store {
            if self.sends_old && !self.is_cached {
                change.old = store.get(cx, &key)?.map(|old| old.value);
            }
            let validity = match self.versions {
                Some(layout) => store.put_version(cx, layout, &key, change.new.as_ref(), timestamp)?,
                None => store.put(cx, &key, change.new.as_ref(), timestamp).map(|()| Validity::Latest)?,
            };
            if validity == Validity::Expired {
                return Ok(());
            }
            change.is_latest = validity == Validity::Latest;
        }
        if self.is_cached { Ok(()) } else { cx.at(timestamp, |cx| self.next.forward(cx, key, change)) }
    }
}

pub(super) fn store_of<K: 'static, V: 'static>(
    graph: &Graph,
    table: NodeId,
) -> Option<Arc<TypedStore<K, V>>> {
    let store = &graph.stores[graph.nodes[table].table.store?.0];
    Some(store.typed.clone().downcast().expect("the store of a table has its types"))
}
