//! What filters and mappings of tables share.

use std::rc::Rc;
use std::sync::Arc;

use super::{Change, Lookup, Table};
use crate::codec::{Item, non_null};
use crate::engine::{Context, NO_TIME, handler};
use crate::error::Flow;
use crate::graph::Lineage;
use crate::record::Timestamped;

/// Computes a row from the parent's row.
type Compute<K, V, W> = Arc<dyn Fn(&mut Context<'_>, &K, Option<V>) -> Flow<Option<W>> + Send + Sync>;

/// Which tombstones an operator emits.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Tombstones {
    All,
    /// None for rows that are known not to exist.
    Needed,
}

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// A table in which each row depends only on this table's row with the same key.
    pub(super) fn derive<W: Item>(
        &self,
        kind: &str,
        tombstones: Tombstones,
        compute: Compute<K, V, W>,
    ) -> Table<K, W> {
        let (parent, for_updates) = (self.node(), compute.clone());
        let mut table = Table::add(
            self.plan(),
            kind,
            &[parent],
            self.changes.key_codec(),
            Lineage::Derived(parent),
            move |wiring, writer| {
                // Versions that come out of order need the tombstones after them.
                let omits_tombstones = tombstones == Tombstones::Needed
                    && writer.sends_old
                    && wiring.graph.versions(parent).is_none();
                let compute = for_updates.clone();
                handler(move |cx, key: K, change: Change<V>| {
                    let new = compute(cx, &key, change.new)?;
                    let old = if writer.needs_old() { compute(cx, &key, change.old)? } else { None };
                    if omits_tombstones && new.is_none() {
                        let existed = match &writer.store {
                            Some(store) => store.get(cx, &key)?.is_some(),
                            None => old.is_some(),
                        };
                        if !existed {
                            return Ok(());
                        }
                    }
                    writer.write(cx, key, Change { new, old, is_latest: change.is_latest }, cx.timestamp())
                })
            },
        );
        table.computed = Some(computed_from(self.lookup(), compute.clone()));
        table.computed_as_of = Some(computed_from(self.lookup_as_of(), compute));
        table
    }
}

fn computed_from<K: 'static, V: 'static, W: Item>(
    lookup: Lookup<K, V>,
    compute: Compute<K, V, W>,
) -> Lookup<K, W> {
    Arc::new(move |wiring| {
        let (parent, compute) = (lookup(wiring), compute.clone());
        Rc::new(move |cx, key| {
            let (value, time) = parent(cx, key)?.map(|row| (row.value, row.timestamp)).unzip();
            let value = cx.at(time.unwrap_or(cx.timestamp()), |cx| compute(cx, key, value))?;
            Ok(value
                .and_then(non_null)
                .map(|value| Timestamped { value, timestamp: time.unwrap_or(NO_TIME) }))
        })
    })
}
