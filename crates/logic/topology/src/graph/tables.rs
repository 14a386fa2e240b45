//! Which tables are stored, and which send old values. Both show in the output, so the rules are Java's.

use super::{Graph, NodeId, StoreId};
use crate::state::VersionedLayout;

/// Where a table without a store gets its rows.
#[derive(Clone, Default)]
pub(crate) enum Lineage {
    /// It has a store from the beginning.
    #[default]
    Stored,
    /// It is made from a stream, and gets this store when an operator needs it.
    OnDemand(StoreId),
    /// It computes them from the rows of one table.
    Derived(NodeId),
    /// It computes them from the rows of two tables.
    Joined([NodeId; 2]),
}

#[derive(Clone, Default)]
pub(crate) struct TableFacts {
    pub lineage: Lineage,
    pub store: Option<StoreId>,
    pub sends_old: bool,
    /// For a windowed aggregate: how far its time is after the end of a window when that closes.
    pub closes_after_ms: Option<i64>,
    /// If rows expire: the store of their times, and their lifetime in milliseconds.
    pub expiry: Option<(StoreId, i64)>,
}

impl Graph {
    pub fn materialize(&mut self, table: NodeId, store: StoreId) {
        self.nodes[table].table.store = Some(store);
        self.connect(table, store);
    }

    /// The layout of the versioned store that a table has, or from which it computes its rows (KIP-914).
    pub fn versions(&self, table: NodeId) -> Option<VersionedLayout> {
        let facts = &self.nodes[table].table;
        match (facts.store, &facts.lineage) {
            (Some(store), _) => self.stores[store.0].versions(),
            (None, Lineage::Derived(parent)) => self.versions(*parent),
            (None, _) => None,
        }
    }

    /// Whether a table offers old values to an operator that can also work without them.
    pub fn offers_old(&self, table: NodeId) -> bool {
        let facts = &self.nodes[table].table;
        match (facts.store, &facts.lineage) {
            (None, Lineage::OnDemand(_)) => false,
            (None, Lineage::Derived(parent)) => self.offers_old(*parent),
            _ => true,
        }
    }

    /// Makes a table send the old value with each update.
    pub fn send_old(&mut self, table: NodeId) {
        let facts = &mut self.nodes[table].table;
        facts.sends_old = true;
        match (facts.store, facts.lineage.clone()) {
            (_, Lineage::Joined(sides)) => sides.into_iter().for_each(|side| self.send_old(side)),
            (None, Lineage::OnDemand(store)) => self.materialize(table, store),
            (None, Lineage::Derived(parent)) => self.send_old(parent),
            _ => {}
        }
    }

    /// Connects `reader` to the stores that its lookups in `table` need.
    pub fn look_up(&mut self, reader: NodeId, table: NodeId) {
        let facts = self.nodes[table].table.clone();
        match (facts.store, facts.lineage) {
            (None, Lineage::OnDemand(store)) => self.materialize(table, store),
            (None, Lineage::Derived(parent)) => self.look_up(reader, parent),
            (None, Lineage::Joined(sides)) => sides.into_iter().for_each(|side| self.look_up(reader, side)),
            _ => {}
        }
        self.nodes[table].stores.clone().into_iter().for_each(|store| self.connect(reader, store));
    }
}
