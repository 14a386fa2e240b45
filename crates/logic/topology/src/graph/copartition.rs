//! Which source topics need equal numbers of partitions, and which of them the coordinator is told about.
//!
//! A streams group accepts only members with equal topologies, so the *declared* groups are Java's, with their gaps and their
//! order. A runtime checks the rest itself.

use std::collections::BTreeMap;
use std::panic::Location;

use types::TopicName;
use types::java_order::{HashOrder, hash_of_text};

use super::sets::Sets;
use super::{Graph, NodeId, distinct};
use crate::error::{Line, Mistake};

/// The demand of one operator, as source nodes.
#[derive(Clone)]
pub(super) struct Copartition {
    needed: Vec<NodeId>,
    declared: Vec<NodeId>,
    line: Line,
}

impl Graph {
    /// Demands that equal keys of these nodes are in the same task.
    #[track_caller]
    pub fn copartition(&mut self, nodes: &[NodeId]) {
        let (needed, declared) = (self.sources_above(nodes), self.declared_above(nodes));
        self.copartitioned.push(Copartition { needed, declared, line: Location::caller() });
    }

    /// Says that Java gives a node the sources of `others`, and not those of its parents. It affects only later demands.
    pub fn declare_sources(&mut self, node: NodeId, others: &[NodeId]) {
        self.nodes[node].declared_parents = Some(others.to_vec());
    }

    pub fn sources_above(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        self.sources_along(nodes, |node| &node.parents)
    }

    fn declared_above(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        self.sources_along(nodes, |node| node.declared_parents.as_ref().unwrap_or(&node.parents))
    }

    fn sources_along(&self, nodes: &[NodeId], parents: fn(&super::Node) -> &Vec<NodeId>) -> Vec<NodeId> {
        let mut above = nodes.to_vec();
        for (id, node) in self.nodes.iter().enumerate().rev() {
            if above.contains(&id) {
                above.extend(parents(node));
            }
        }
        (0..self.nodes.len()).filter(|id| above.contains(id) && self.nodes[*id].source.is_some()).collect()
    }

    /// Disjoint sets of at least two source nodes.
    pub(super) fn needed_groups(&mut self) -> Vec<Vec<NodeId>> {
        let mut sets = Sets::new(self.nodes.len());
        for Copartition { needed, line, .. } in &self.copartitioned {
            sets.unite(needed);
            let group = needed.first().map(|first| sets.of(*first)).unwrap_or_default();
            let count = |node: &NodeId| self.nodes[*node].source.as_ref()?.repartition.as_ref()?.partitions;
            if let [first, second, ..] = distinct(group.iter().filter_map(count))[..] {
                let message =
                    format!("the inputs need equal numbers of partitions, but have {first} and {second}");
                self.mistakes.push(Mistake { location: line, message });
            }
        }
        sets.all().into_iter().filter(|set| set.len() > 1).collect()
    }

    /// `None` if a group spans subtopologies. Java cannot run such a topology in a streams group.
    pub(super) fn declared_groups(&self) -> Option<Vec<Vec<NodeId>>> {
        let (mut groups, mut group_of, mut sources) =
            (Vec::<Vec<NodeId>>::new(), BTreeMap::new(), Vec::new());
        for demand in &self.copartitioned {
            // A demand extends only the first group that it touches, so groups can overlap.
            let members = self.in_hash_order(&demand.declared);
            let index = members.iter().find_map(|node| group_of.get(node).copied()).unwrap_or(groups.len());
            groups.resize(groups.len().max(index + 1), Vec::new());
            groups[index].extend(&members);
            sources.extend(members.into_iter().filter(|node| group_of.insert(*node, index).is_none()));
        }
        let mut groups = distinct(sources.iter().map(|node| self.in_hash_order(&groups[group_of[node]])));
        let order = HashOrder::of_set_copied_from(sources.len());
        groups.sort_by_key(|group| {
            order.place(group.iter().map(|node| self.hash(*node)).fold(0, i32::wrapping_add))
        });
        let subtopologies =
            |group: &[NodeId]| distinct(group.iter().map(|node| self.nodes[*node].subtopology));
        groups.iter().all(|group| subtopologies(group).len() == 1).then_some(groups)
    }

    /// Where two topics have one place in the table, Java's order depends on its generated names of nodes, and can be another.
    fn in_hash_order(&self, sources: &[NodeId]) -> Vec<NodeId> {
        let mut sources = distinct(sources.iter().copied());
        let order = HashOrder::of_map_grown_to(sources.len());
        sources.sort_by_key(|node| order.place(self.hash(*node)));
        sources
    }

    fn hash(&self, source: NodeId) -> i32 {
        hash_of_text(self.topic_of(source))
    }

    pub(super) fn topic_of(&self, source: NodeId) -> &TopicName {
        &self.nodes[source].source.as_ref().expect("groups consist of sources").name
    }
}
