//! Disjoint sets of nodes.

use super::NodeId;

/// Each node is labelled with the first node of its set.
pub(super) struct Sets(Vec<NodeId>);

impl Sets {
    pub fn new(nodes: usize) -> Self {
        Self((0..nodes).collect())
    }

    pub fn unite(&mut self, nodes: &[NodeId]) {
        let labels: Vec<_> = nodes.iter().map(|node| self.0[*node]).collect();
        let Some(first) = labels.iter().min() else { return };
        self.0.iter_mut().filter(|label| labels.contains(label)).for_each(|label| *label = *first);
    }

    pub fn of(&self, node: NodeId) -> Vec<NodeId> {
        (0..self.0.len()).filter(|other| self.0[*other] == self.0[node]).collect()
    }

    /// The sets in the order of their first nodes.
    pub fn all(&self) -> Vec<Vec<NodeId>> {
        (0..self.0.len()).filter(|node| self.0[*node] == *node).map(|first| self.of(first)).collect()
    }
}
