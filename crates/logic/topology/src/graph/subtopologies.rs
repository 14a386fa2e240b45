//! Divides a finished graph into subtopologies, and finds the mistakes that only the whole graph shows.

use types::TopicName;

use super::description::{Description, NodeDescription, SourceTopic, Subtopology};
use super::sets::Sets;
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
                && self.reader_of(&topic).is_some()
            {
                self.mistake(format!("the topology reads its own dead letters from {topic:?}"));
            }
        }
        self.disconnect_globals();
        self.apply_policy_to_restores();
        let ids = self.number_subtopologies();
        let groups = self.needed_groups();
        if !self.mistakes.is_empty() {
            return Err(BuildError { mistakes: self.mistakes.clone() });
        }
        let declared = self.declared_groups().unwrap_or_else(|| groups.clone());
        let subtopologies = ids.into_iter().map(|id| self.subtopology(id, &groups, &declared)).collect();
        let global_stores = self.globals.iter().map(|global| self.describe_global(global)).collect();
        Ok(Description { application: self.application.clone(), subtopologies, global_stores })
    }

    /// Returns the ids. As in Java, each global store takes a number.
    fn number_subtopologies(&mut self) -> Vec<usize> {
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
        let mut ids = Vec::new();
        for (id, nodes) in sets.all().iter().enumerate() {
            if self.nodes[nodes[0]].subtopology != GLOBAL {
                nodes.iter().for_each(|node| self.nodes[*node].subtopology = id);
                ids.push(id);
            }
        }
        ids
    }

    pub fn source(&self, topic: &str) -> Option<&SourceTopic> {
        self.nodes.iter().filter_map(|node| node.source.as_ref()).find(|source| *source.name == *topic)
    }

    fn subtopology(&self, id: usize, groups: &[Vec<NodeId>], declared: &[Vec<NodeId>]) -> Subtopology {
        let ids = self.nodes_of(id);
        let nodes = || ids.iter().map(|node| &self.nodes[*node]);
        let is_repartition =
            |topic: &TopicName| self.source(topic).is_some_and(|source| source.repartition.is_some());
        let topics = |groups: &[Vec<NodeId>]| {
            let own = groups.iter().filter(|group| ids.contains(&group[0]));
            own.map(|group| group.iter().map(|node| self.topic_of(*node).clone()).collect()).collect()
        };
        Subtopology {
            id,
            sources: nodes().filter_map(|node| node.source.clone()).collect(),
            repartition_sinks: distinct(
                nodes().filter_map(|node| node.sink_topic.clone()).filter(is_repartition),
            ),
            stores: self
                .stores_of(&ids)
                .iter()
                .map(|store| self.stores[store.0].description.clone())
                .collect(),
            copartition_groups: topics(groups),
            declared_copartition_groups: topics(declared),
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
            successors: node
                .children
                .iter()
                .chain(&node.rereaders)
                .map(|child| self.nodes[*child].name.clone())
                .collect(),
        }
    }
}
