//! Offsets of undecided transactions.

use std::collections::{BTreeMap, BTreeSet};

use foldhash::fast::FixedState;
use hashbrown::HashMap;
use types::{ProducerId, TopicPartition};

use super::{OffsetAndMetadata, Partitions};
use crate::timers::GroupId;

/// What producers have committed in transactions that have no marker yet.
///
/// *Invariant:* a producer has a pending offset for a partition if and only if it is among the partition's holders.
#[derive(Debug, Default)]
pub(super) struct Pending {
    by_producer: BTreeMap<ProducerId, BTreeMap<GroupId, Partitions>>,
    /// The producers with a pending offset, for lookups by partition.
    holders: HashMap<GroupId, HashMap<TopicPartition, BTreeSet<ProducerId>, FixedState>, FixedState>,
}

impl Pending {
    pub(super) fn put(
        &mut self,
        producer: ProducerId,
        group_id: &str,
        partition: TopicPartition,
        kept: OffsetAndMetadata,
    ) -> Option<OffsetAndMetadata> {
        let holders = self.holders.entry(group_id.into()).or_default();
        holders.entry(partition.clone()).or_default().insert(producer);
        let groups = self.by_producer.entry(producer).or_default();
        groups.entry(group_id.into()).or_default().insert(partition, kept)
    }

    /// Removes and returns the pending offsets of a producer.
    pub(super) fn take(&mut self, producer: ProducerId) -> BTreeMap<GroupId, Partitions> {
        let taken = self.by_producer.remove(&producer).unwrap_or_default();
        for (group_id, partitions) in &taken {
            for partition in partitions.keys() {
                self.release(group_id, partition, producer);
            }
        }
        taken
    }

    /// Removes and returns the pending offsets of a partition, of all producers.
    pub(super) fn remove(
        &mut self,
        group_id: &str,
        partition: &TopicPartition,
    ) -> Vec<(ProducerId, OffsetAndMetadata)> {
        let held = self.holders.get(group_id).and_then(|partitions| partitions.get(partition));
        let producers = held.cloned().unwrap_or_default().into_iter();
        producers
            .filter_map(|producer| Some((producer, self.remove_of(producer, group_id, partition)?)))
            .collect()
    }

    /// Removes and returns a producer's pending offset of a partition.
    pub(super) fn remove_of(
        &mut self,
        producer: ProducerId,
        group_id: &str,
        partition: &TopicPartition,
    ) -> Option<OffsetAndMetadata> {
        self.release(group_id, partition, producer);
        let groups = self.by_producer.get_mut(&producer)?;
        let partitions = groups.get_mut(group_id)?;
        let removed = partitions.remove(partition);
        if partitions.is_empty() {
            groups.remove(group_id);
        }
        if groups.is_empty() {
            self.by_producer.remove(&producer);
        }
        removed
    }

    /// Whether an undecided transaction has an offset for the partition.
    pub(super) fn holds(&self, group_id: &str, partition: &TopicPartition) -> bool {
        self.holders.get(group_id).is_some_and(|partitions| partitions.contains_key(partition))
    }

    /// Whether an undecided transaction has any offset of the group.
    pub(super) fn holds_any(&self, group_id: &str) -> bool {
        self.holders.contains_key(group_id)
    }

    /// The partitions of a group with pending offsets, each once.
    pub(super) fn partitions(&self, group_id: &str) -> impl Iterator<Item = &TopicPartition> {
        self.holders.get(group_id).into_iter().flat_map(HashMap::keys)
    }

    /// The same, each with its producers.
    pub(super) fn holders(&self, group_id: &str) -> impl Iterator<Item = (TopicPartition, Vec<ProducerId>)> {
        let partitions = self.holders.get(group_id).into_iter().flatten();
        partitions.map(|(partition, producers)| (partition.clone(), producers.iter().copied().collect()))
    }

    /// All pending offsets, by producer and group.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&GroupId, &Partitions)> {
        self.by_producer.values().flatten()
    }

    fn release(&mut self, group_id: &str, partition: &TopicPartition, producer: ProducerId) {
        let Some(partitions) = self.holders.get_mut(group_id) else { return };
        if let Some(producers) = partitions.get_mut(partition) {
            producers.remove(&producer);
            if producers.is_empty() {
                partitions.remove(partition);
            }
        }
        if partitions.is_empty() {
            self.holders.remove(group_id);
        }
    }

    #[cfg(test)]
    pub(super) fn is_empty(&self) -> bool {
        self.by_producer.is_empty() && self.holders.is_empty()
    }
}
