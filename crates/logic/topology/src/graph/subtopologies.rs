//! Divides a finished graph into subtopologies, and finds the mistakes that only the whole graph shows.

use types::TopicName;

use super::description::{Description, NodeDescription, SourceTopic, Subtopology};
use super::tables::Lineage;
use super::{GLOBAL, Graph, Node, NodeId, StoreId, distinct};
use crate::error::{BuildError, Mistake, OnError};

impl Graph {
    #[track_caller]
    pub fn describe(&mut self) -> Result<Description, BuildError> {
        if self.nodes.is_empty() {
            self.mistake("the topology reads no topic".into());
        }
        for policy in self.policies.clone().into_values() {
            if let OnError::DeadLetter(topic) = policy
                && self.source(&topic).is_some()
            {
                self.mistake(format!("the topology reads its own dead letters from {topic:?}"));
            }
        }
        self.disconnect_globals();
        let count = self.number_subtopologies();
        let groups = self.copartition_groups();
        if !self.mistakes.is_empty() {
            return Err(BuildError { mistakes: self.mistakes.clone() });
        }
        let subtopologies = (0..count).map(|id| self.subtopology(id, &groups)).collect();
        let global_stores = self.globals.iter().map(|global| self.describe_global(global)).collect();
        Ok(Description { application: self.application.clone(), subtopologies, global_stores })
    }

    fn number_subtopologies(&mut self) -> usize {
        let mut sets = Sets::new(self.nodes.len());
        for (id, node) in self.nodes.iter().enumerate() {
            node.parents.iter().for_each(|parent| sets.unite(&[id, *parent]));
        }
        for (index, store) in self.stores.iter().enumerate() {
            let id = StoreId(index);
            let users: Vec<_> =
                (0..self.nodes.len()).filter(|node| self.nodes[*node].stores.contains(&id)).collect();
            let is_spare =
                |node: &Node| matches!(node.table.lineage, Lineage::OnDemand(spare) if spare == id);
            if users.is_empty() && !self.nodes.iter().any(is_spare) {
                let message =
                    format!("the store {:?} is not passed to any processor", store.description.name);
                self.mistakes.push(Mistake { location: store.line, message });
            }
            sets.unite(&users);
        }
        let mut sets = sets.all();
        sets.retain(|nodes| self.nodes[nodes[0]].subtopology != GLOBAL);
        for (id, nodes) in sets.iter().enumerate() {
            nodes.iter().for_each(|node| self.nodes[*node].subtopology = id);
        }
        sets.len()
    }

    /// Sets of at least two source nodes.
    fn copartition_groups(&mut self) -> Vec<Vec<NodeId>> {
        let mut sets = Sets::new(self.nodes.len());
        for (nodes, location) in &self.copartitioned {
            let sources = self.sources_above(nodes);
            sets.unite(&sources);
            let group = sources.first().map(|first| sets.of(*first)).unwrap_or_default();
            let count = |node: &NodeId| self.nodes[*node].source.as_ref()?.repartition.as_ref()?.partitions;
            if let [first, second, ..] = distinct(group.iter().filter_map(count))[..] {
                let message =
                    format!("the inputs need equal numbers of partitions, but have {first} and {second}");
                self.mistakes.push(Mistake { location, message });
            }
        }
        sets.all().into_iter().filter(|set| set.len() > 1).collect()
    }

    pub fn sources_above(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        let mut above = nodes.to_vec();
        for (id, node) in self.nodes.iter().enumerate().rev() {
            if above.contains(&id) {
                above.extend(&node.parents);
            }
        }
        above.retain(|node| self.nodes[*node].source.is_some());
        above
    }

    pub fn source(&self, topic: &str) -> Option<&SourceTopic> {
        self.nodes.iter().filter_map(|node| node.source.as_ref()).find(|source| *source.name == *topic)
    }

    fn subtopology(&self, id: usize, groups: &[Vec<NodeId>]) -> Subtopology {
        let ids = self.nodes_of(id);
        let nodes = || ids.iter().map(|node| &self.nodes[*node]);
        let is_repartition =
            |topic: &TopicName| self.source(topic).is_some_and(|source| source.repartition.is_some());
        let topic = |node: &NodeId| Some(self.nodes[*node].source.as_ref()?.name.clone());
        let groups = groups.iter().filter(|group| ids.contains(&group[0]));
        Subtopology {
            sources: nodes().filter_map(|node| node.source.clone()).collect(),
            repartition_sinks: distinct(
                nodes().filter_map(|node| node.sink_topic.clone()).filter(is_repartition),
            ),
            stores: self
                .stores_of(&ids)
                .iter()
                .map(|store| self.stores[store.0].description.clone())
                .collect(),
            copartition_groups: groups.map(|group| group.iter().filter_map(topic).collect()).collect(),
            nodes: nodes().map(|node| self.describe_node(node)).collect(),
        }
    }

    pub(super) fn describe_node(&self, node: &Node) -> NodeDescription {
        NodeDescription {
            name: node.name.clone(),
            source_topic: node.source.as_ref().map(|source| source.name.clone()),
            is_sink: node.is_sink,
            sink_topic: node.sink_topic.clone(),
            stores: node.stores.iter().map(|store| self.stores[store.0].description.name.clone()).collect(),
            successors: node.children.iter().map(|child| self.nodes[*child].name.clone()).collect(),
        }
    }
}

/// Disjoint sets of nodes. Each node is labelled with the first node of its set.
struct Sets(Vec<NodeId>);

impl Sets {
    fn new(nodes: usize) -> Self {
        Self((0..nodes).collect())
    }

    fn unite(&mut self, nodes: &[NodeId]) {
        let labels: Vec<_> = nodes.iter().map(|node| self.0[*node]).collect();
        let Some(first) = labels.iter().min() else { return };
        self.0.iter_mut().filter(|label| labels.contains(label)).for_each(|label| *label = *first);
    }

    fn of(&self, node: NodeId) -> Vec<NodeId> {
        (0..self.0.len()).filter(|other| self.0[*other] == self.0[node]).collect()
    }

    /// The sets in the order of their first nodes.
    fn all(&self) -> Vec<Vec<NodeId>> {
        (0..self.0.len()).filter(|node| self.0[*node] == *node).map(|first| self.of(first)).collect()
    }
}
