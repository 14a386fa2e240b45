//! Finds the members that are near a partition (KIP-881): a broker in the rack `client.rack` has a replica of
//! it.

use std::collections::{BTreeMap, BTreeSet};

use types::{TopicName, TopicPartition};

use super::{Members, Offered};

/// The racks of the members and of the replicas, if they matter for the assignment.
pub(super) struct Racks<'a> {
    members: BTreeMap<&'a str, &'a str>,
    offered: &'a Offered,
}

/// The racks of these members. Members without a rack are omitted.
pub(super) fn of_members<'a>(
    ids: impl Iterator<Item = &'a str>,
    members: &'a Members,
) -> BTreeMap<&'a str, &'a str> {
    let rack = |id: &'a str| {
        let rack = members.get(id)?.rack.as_deref().filter(|rack| !rack.is_empty())?;
        Some((id, rack))
    };
    ids.filter_map(rack).collect()
}

/// Whether racks matter for the assignment: at least one member is in a rack with replicas, and at least one
/// partition does not have replicas in all racks.
pub(super) fn matter<'a>(
    members: &BTreeMap<&str, &str>,
    topics: impl Iterator<Item = &'a TopicName> + Clone,
    offered: &Offered,
) -> bool {
    let partitions = topics.filter_map(|topic| offered.get(topic)).flat_map(|topic| {
        (0..topic.count).map(|index| topic.racks.get(index).into_iter().flatten().collect::<BTreeSet<_>>())
    });
    let partitions: Vec<BTreeSet<&String>> = partitions.collect();
    let all: BTreeSet<&str> = partitions.iter().flatten().map(|rack| rack.as_str()).collect();
    members.values().any(|rack| all.contains(rack)) && partitions.iter().any(|racks| racks.len() < all.len())
}

impl<'a> Racks<'a> {
    /// Returns `None` if racks do not matter for the assignment.
    pub(super) fn of(members: &'a Members, offered: &'a Offered) -> Option<Self> {
        let racks = of_members(members.keys().map(String::as_str), members);
        matter(&racks, offered.keys(), offered).then_some(Self { members: racks, offered })
    }

    fn has_replica(&self, rack: &str, partition: &TopicPartition) -> bool {
        let index = usize::try_from(partition.partition.0).unwrap_or(usize::MAX);
        let racks = self.offered.get(&partition.topic).and_then(|topic| topic.racks.get(index));
        racks.is_some_and(|racks| racks.contains(rack))
    }

    /// Whether the member has a rack, and a replica of the partition is in it.
    pub(super) fn is_near(&self, member: &str, partition: &TopicPartition) -> bool {
        self.members.get(member).is_some_and(|rack| self.has_replica(rack, partition))
    }

    /// Whether the member has a rack, and no replica of the partition is in it.
    pub(super) fn is_far(&self, member: &str, partition: &TopicPartition) -> bool {
        self.members.get(member).is_some_and(|rack| !self.has_replica(rack, partition))
    }

    /// The number of members in a rack with a replica of the partition.
    pub(super) fn near(&self, partition: &TopicPartition) -> usize {
        self.members.values().filter(|rack| self.has_replica(rack, partition)).count()
    }
}
