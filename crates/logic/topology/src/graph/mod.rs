//! A topology as data without types: nodes, stores and topics.

mod copartition;
mod description;
mod globals;
mod names;
mod patterns;
mod sets;
mod source_rows;
mod subtopologies;
mod tables;

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

pub use description::{
    Description, Destination, GlobalStoreDescription, InternalTopic, NodeDescription, OffsetReset,
    SourceTopic, StoreDescription, Subtopology,
};
pub(crate) use globals::{GLOBAL, Global};
pub use source_rows::SourceRows;
pub(crate) use tables::Lineage;
use types::TopicName;

use crate::codec::Formats;
use crate::error::{Line, Mistake, OnError, Stage};
use crate::state::VersionedLayout;

/// The index of a node. Parents have smaller indexes than their children.
pub(crate) type NodeId = usize;

/// The index of a store among all stores of the topology.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StoreId(pub(crate) usize);

#[derive(Clone, Default)]
pub(crate) struct Node {
    pub name: String,
    pub parents: Vec<NodeId>,
    /// Replaces the parents in the search for the copartition groups that Java declares.
    declared_parents: Option<Vec<NodeId>>,
    /// For a source: the first nodes of further streams of its topic. It is their parent, but they decode the records themselves.
    pub rereaders: Vec<NodeId>,
    /// In the order in which they were added, which is the order in which they get a record.
    pub children: Vec<NodeId>,
    /// The stores that it reads or writes. Nodes that share a store are in one subtopology.
    pub stores: Vec<StoreId>,
    pub source: Option<SourceTopic>,
    /// The names of the types of a source's keys and values, for the outline.
    pub source_types: [&'static str; 2],
    /// The codecs of a source or a sink.
    pub formats: Option<Formats>,
    pub is_sink: bool,
    pub sink_topic: Option<TopicName>,
    /// Clones the output for several children: a `Fork` of the node's types.
    pub fork: Option<Arc<dyn Any + Send + Sync>>,
    pub table: tables::TableFacts,
    /// Known once the graph is described.
    pub subtopology: usize,
}

#[derive(Clone)]
pub(crate) struct StoreNode {
    pub description: StoreDescription,
    /// The changelog. Codecs get its name even if the store has none.
    pub topic: Destination,
    /// The name of the changelog before `source_as_changelog` replaces it.
    pub own_topic: Option<TopicName>,
    pub is_cached: bool,
    /// The `TypedStore`, which has the codecs.
    pub typed: Arc<dyn Any + Send + Sync>,
    pub formats: Formats,
    /// The names of the types of the keys and values, for the outline.
    pub types: [&'static str; 2],
    /// The windows of an aggregate, for the outline. It is empty for other stores.
    pub windows: String,
    pub line: Line,
}

impl StoreNode {
    /// The layout, if the store is versioned.
    pub fn versions(&self) -> Option<VersionedLayout> {
        <dyn Any>::downcast_ref(&*self.description.layout).copied()
    }
}

#[derive(Clone, Default)]
pub(crate) struct Graph {
    pub application: String,
    pub nodes: Vec<Node>,
    pub stores: Vec<StoreNode>,
    pub globals: Vec<Global>,
    copartitioned: Vec<copartition::Copartition>,
    pub policies: BTreeMap<Stage, OnError>,
    /// The argument of `advance_when_idle`.
    pub idle_delay_ms: Option<i64>,
    pub mistakes: Vec<Mistake>,
    patterns: Vec<patterns::Pattern>,
    destinations: Vec<TopicName>,
    /// Where each name was first used, by the kind of thing that it names.
    names: BTreeMap<(&'static str, String), Line>,
}

impl Graph {
    pub fn add(&mut self, kind: &str, parents: &[NodeId]) -> NodeId {
        let id = self.nodes.len();
        parents.iter().for_each(|parent| self.nodes[*parent].children.push(id));
        self.nodes.push(Node { name: format!("{kind}#{id}"), parents: parents.to_vec(), ..Node::default() });
        id
    }

    /// Lets a node use a store.
    pub fn connect(&mut self, node: NodeId, store: StoreId) {
        if !self.nodes[node].stores.contains(&store) {
            self.nodes[node].stores.push(store);
        }
    }

    /// Numbers a topic to which tasks write.
    pub fn destination(&mut self, topic: &TopicName) -> Destination {
        if !self.destinations.contains(topic) {
            self.destinations.push(topic.clone());
        }
        Destination { topic: topic.clone(), index: self.destinations.iter().position(|known| known == topic) }
    }

    /// The stores of some nodes, in the order of their first nodes.
    pub fn stores_of(&self, nodes: &[NodeId]) -> Vec<StoreId> {
        distinct(nodes.iter().flat_map(|node| self.nodes[*node].stores.iter().copied()))
    }

    pub fn nodes_of(&self, subtopology: usize) -> Vec<NodeId> {
        (0..self.nodes.len()).filter(|node| self.nodes[*node].subtopology == subtopology).collect()
    }
}

/// The first occurrence of each item.
fn distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut found = Vec::new();
    for item in items {
        if !found.contains(&item) {
            found.push(item);
        }
    }
    found
}
