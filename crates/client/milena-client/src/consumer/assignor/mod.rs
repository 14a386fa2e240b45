//! Kafka's four assignors, which decide which member of a group reads which partitions. They are pure
//! functions of the subscriptions.
//!
//! The leader of a classic group computes the assignment of all members. The result must therefore be the
//! same with every client library.

mod general;
mod partition_movements;
mod quota;
mod racks;
mod range;
mod round_robin;
mod sticky;
mod user_data;

use std::collections::{BTreeMap, BTreeSet};

use types::{TopicName, TopicPartition};

use crate::metadata::TopicMetadata;
use racks::Racks;

pub(crate) use user_data::StickyMemory;

/// An assignor of classic groups (`partition.assignment.strategy`).
///
/// Example: [`ConsumerConfig`](crate::consumer::ConsumerConfig).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Assignor {
    /// `range`: each member gets consecutive partitions of each topic (Kafka's RangeAssignor).
    Range,
    /// `roundrobin`: the members get the partitions in turn (RoundRobinAssignor).
    RoundRobin,
    /// `sticky`: the assignment is balanced, and as similar to the last one as possible (StickyAssignor,
    /// KIP-54).
    Sticky,
    /// `cooperative-sticky`: same as `sticky`, but members continue to read the partitions that they keep
    /// during a rebalance (CooperativeStickyAssignor, KIP-429).
    CooperativeSticky,
}

/// The subscription that a member sends when it joins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MemberSubscription {
    pub(crate) instance_id: Option<String>,
    pub(crate) topics: BTreeSet<TopicName>,
    /// The partitions that the member owns.
    pub(crate) owned: Vec<TopicPartition>,
    /// The generation in which it got these partitions; `None` if its version of the subscription does not
    /// have this field.
    pub(crate) generation: Option<i32>,
    /// Data of the assignor.
    pub(crate) user_data: Option<Vec<u8>>,
    /// The rack of the member (KIP-881).
    pub(crate) rack: Option<String>,
}

/// The members by member id.
pub(crate) type Members = BTreeMap<String, MemberSubscription>;

/// The topics whose partitions are assigned. Topics that do not exist are omitted.
pub(crate) type Offered = BTreeMap<TopicName, OfferedTopic>;

/// The partitions of a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct OfferedTopic {
    /// The number of partitions.
    pub(crate) count: usize,
    /// The racks with replicas of each partition. Partitions after the last entry have no known racks.
    pub(crate) racks: Vec<BTreeSet<String>>,
}

impl From<&TopicMetadata> for OfferedTopic {
    fn from(topic: &TopicMetadata) -> Self {
        Self { count: topic.partitions.len(), racks: topic.racks.clone() }
    }
}

/// The number of partitions of each topic.
type PartitionCounts = BTreeMap<TopicName, usize>;

/// The partitions of each member.
pub(crate) type Assignment = BTreeMap<String, Vec<TopicPartition>>;

impl Assignor {
    /// The name in the protocol, such as `range`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Range => "range",
            Self::RoundRobin => "roundrobin",
            Self::Sticky => "sticky",
            Self::CooperativeSticky => "cooperative-sticky",
        }
    }

    /// The assignor with this name in the protocol; `None` if there is none.
    pub fn by_name(name: &str) -> Option<Self> {
        [Self::Range, Self::RoundRobin, Self::Sticky, Self::CooperativeSticky]
            .into_iter()
            .find(|assignor| assignor.name() == name)
    }

    /// Whether members keep their partitions during a rebalance (KIP-429).
    pub const fn is_cooperative(self) -> bool {
        matches!(self, Self::CooperativeSticky)
    }

    /// Computes the assignment. Every member has an entry in it.
    pub(crate) fn assign(self, members: &Members, offered: &Offered) -> Assignment {
        let subscribed: BTreeSet<&TopicName> = members.values().flat_map(|member| &member.topics).collect();
        let offered: Offered = offered
            .iter()
            .filter(|(name, topic)| topic.count > 0 && subscribed.contains(name))
            .map(|(name, topic)| (name.clone(), topic.clone()))
            .collect();
        let counts: PartitionCounts =
            offered.iter().map(|(name, topic)| (name.clone(), topic.count)).collect();
        let racks = Racks::of(members, &offered);
        match self {
            Self::Range => range::assign(members, &offered),
            Self::RoundRobin => round_robin::assign(members, &counts),
            Self::Sticky => sticky::assign(members, &counts, racks.as_ref(), user_data::of_sticky).0,
            Self::CooperativeSticky => sticky::assign_cooperatively(members, &counts, racks.as_ref()),
        }
    }
}

/// The member ids in Kafka's order: static members by instance id, then the others by member id.
fn in_order<'a>(members: impl Iterator<Item = (&'a String, &'a MemberSubscription)>) -> Vec<&'a str> {
    let mut members: Vec<_> = members.collect();
    members.sort_by_key(|(id, member)| (member.instance_id.is_none(), &member.instance_id, *id));
    members.into_iter().map(|(id, _)| id.as_str()).collect()
}

/// All partitions of these topics, in the order of the topics.
fn partitions_of<'a>(topics: impl Iterator<Item = (&'a TopicName, usize)>) -> Vec<TopicPartition> {
    let all = topics.flat_map(|(topic, count)| {
        (0..count).map(move |index| TopicPartition::new(topic.clone(), index as i32))
    });
    all.collect()
}

#[cfg(test)]
#[path = "assignor_test.rs"]
mod tests;
