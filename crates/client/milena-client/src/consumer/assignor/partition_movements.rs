//! Stores which partitions have moved between which members during one computation. This avoids that two
//! partitions of a topic are exchanged between two members, when moving neither has the same effect.

use std::collections::{BTreeMap, BTreeSet};

use types::{TopicName, TopicPartition};

/// The old and the new owner.
type Pair = (String, String);

#[derive(Default)]
pub(super) struct PartitionMovements {
    by_partition: BTreeMap<TopicPartition, Pair>,
    by_topic: BTreeMap<TopicName, BTreeMap<Pair, BTreeSet<TopicPartition>>>,
}

impl PartitionMovements {
    /// Stores that a partition has moved from one member to another.
    pub(super) fn moved(&mut self, partition: &TopicPartition, from: &str, to: &str) {
        let origin = match self.forget(partition) {
            None => from.to_owned(),
            Some((origin, _)) if origin == to => return,
            Some((origin, _)) => origin,
        };
        let pair = (origin, to.to_owned());
        let pairs = self.by_topic.entry(partition.topic.clone()).or_default();
        pairs.entry(pair.clone()).or_default().insert(partition.clone());
        self.by_partition.insert(partition.clone(), pair);
    }

    /// Selects a partition to move from `from` to `to`. If a partition of the same topic has moved in the
    /// other direction before, it is moved back instead.
    pub(super) fn best(&self, partition: &TopicPartition, from: &str, to: &str) -> TopicPartition {
        let Some(pairs) = self.by_topic.get(&partition.topic) else { return partition.clone() };
        let from = self.by_partition.get(partition).map_or(from, |(origin, _)| origin.as_str());
        let reverse = (to.to_owned(), from.to_owned());
        pairs.get(&reverse).and_then(BTreeSet::first).unwrap_or(partition).clone()
    }

    fn forget(&mut self, partition: &TopicPartition) -> Option<Pair> {
        let pair = self.by_partition.remove(partition)?;
        if let Some(pairs) = self.by_topic.get_mut(&partition.topic) {
            if let Some(moved) = pairs.get_mut(&pair) {
                moved.remove(partition);
                if moved.is_empty() {
                    pairs.remove(&pair);
                }
            }
            if pairs.is_empty() {
                self.by_topic.remove(&partition.topic);
            }
        }
        Some(pair)
    }
}
