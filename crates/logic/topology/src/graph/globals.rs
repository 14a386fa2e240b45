//! Global stores, whose nodes are in no subtopology.

use std::collections::BTreeMap;

use super::description::GlobalStoreDescription;
use super::{Graph, NodeId, StoreId};

/// Stands for the subtopology in the nodes and the tasks that fill global stores.
pub(crate) const GLOBAL: usize = usize::MAX;

#[derive(Clone, Copy)]
pub(crate) struct Global {
    pub store: StoreId,
    /// The source, and the node that writes the store.
    pub nodes: [NodeId; 2],
}

impl Graph {
    /// Makes a store global. `updater` is the only child of a source.
    #[track_caller]
    pub fn make_global(&mut self, store: StoreId, updater: NodeId) {
        let source = self.nodes[updater].parents[0];
        let description = &mut self.stores[store.0].description;
        let (name, changelog, defaults) =
            (description.name.clone(), description.changelog.take(), description.layout.topic_configs());
        let defaults = self.internal_topic(&name, defaults, BTreeMap::new()).configs;
        let options = [
            ("with_cache", self.stores[store.0].is_cached),
            ("changelog_config", changelog.is_some_and(|topic| topic.configs != defaults)),
            (
                "offset_reset",
                self.nodes[source].source.as_ref().is_some_and(|topic| topic.offset_reset.is_some()),
            ),
        ];
        for (option, _) in options.into_iter().filter(|(_, is_set)| *is_set) {
            self.mistake(format!("{option} has no effect: the store {name:?} is global"));
        }
        self.claim("global store", &name);
        self.connect(updater, store);
        (self.nodes[source].subtopology, self.nodes[updater].subtopology) = (GLOBAL, GLOBAL);
        self.globals.push(Global { store, nodes: [source, updater] });
    }

    /// A processor may list a global store, but its task does not own that store.
    pub(super) fn disconnect_globals(&mut self) {
        for node in self.nodes.iter_mut().filter(|node| node.subtopology != GLOBAL) {
            node.stores.retain(|store| self.globals.iter().all(|global| global.store != *store));
        }
    }

    pub(super) fn describe_global(&self, global: &Global) -> GlobalStoreDescription {
        let source = self.nodes[global.nodes[0]].source.as_ref().expect("the first node is a source");
        GlobalStoreDescription {
            name: self.stores[global.store.0].description.name.clone(),
            topic: source.name.clone(),
            nodes: global.nodes.iter().map(|node| self.describe_node(&self.nodes[*node])).collect(),
        }
    }
}
