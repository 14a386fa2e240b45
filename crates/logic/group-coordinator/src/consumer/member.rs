//! A member of a consumer group: its metadata, and its partitions.

use std::collections::BTreeMap;
use std::sync::Arc;

use types::{PartitionIndex, Uuid};

use crate::assignors::{Assignment, Subscription};
use crate::classic::Protocol;
use crate::timers::MemberId;

/// Partitions that a member has, each with the group epoch in which it was assigned to it. Topics without partitions
/// are not in it.
pub(crate) type Owned = BTreeMap<Uuid, BTreeMap<PartitionIndex, i32>>;

/// The progress of a member towards its target assignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemberState {
    /// It has all partitions of its epoch.
    Stable,
    /// It must revoke partitions first.
    UnrevokedPartitions,
    /// Other members must revoke partitions of its target first.
    UnreleasedPartitions,
    /// An unknown state, written by a later version of Kafka.
    Unknown,
}

impl MemberState {
    /// Its number in the log.
    pub(crate) fn number(self) -> i8 {
        match self {
            Self::Stable => 0,
            Self::UnrevokedPartitions => 1,
            Self::UnreleasedPartitions => 2,
            Self::Unknown => 127,
        }
    }

    /// The state with this number in the log.
    pub(crate) fn of(number: i8) -> Self {
        match number {
            0 => Self::Stable,
            1 => Self::UnrevokedPartitions,
            2 => Self::UnreleasedPartitions,
            _ => Self::Unknown,
        }
    }
}

/// What a member sends about itself, and the log stores.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MemberMetadata {
    pub(crate) group_instance_id: Option<Arc<str>>,
    pub(crate) rack_id: Option<String>,
    pub(crate) client_id: String,
    pub(crate) client_host: String,
    /// Names in order, each once. An empty pattern and a missing one, which only other coordinators write, mean none.
    pub(crate) subscription: Arc<Subscription>,
    /// −1 if it never sent one.
    pub(crate) rebalance_timeout_ms: i32,
    pub(crate) server_assignor: Option<String>,
    /// For a member with the classic protocol.
    pub(crate) classic: Option<ClassicProtocolMetadata>,
}

/// Additional metadata of a member with the classic protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClassicProtocolMetadata {
    pub(crate) session_timeout_ms: i32,
    /// In its order of preference.
    pub(crate) protocols: Vec<Protocol>,
}

impl MemberMetadata {
    /// The metadata of a new member.
    pub(crate) fn nothing() -> Self {
        let subscription = Subscription { names: Vec::new(), pattern: Some(Arc::from("")) };
        Self {
            group_instance_id: None,
            rack_id: None,
            client_id: String::new(),
            client_host: String::new(),
            subscription: Arc::new(subscription),
            rebalance_timeout_ms: -1,
            server_assignor: None,
            classic: None,
        }
    }

    /// The pattern that it subscribes to.
    pub(crate) fn regex(&self) -> Option<&Arc<str>> {
        self.subscription.pattern.as_ref().filter(|pattern| !pattern.is_empty())
    }
}

/// The epoch and partitions of a member, as stored in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct CurrentAssignment {
    /// −1 for a member whose records are being deleted, −2 for a static member that has left and may return.
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) state: MemberState,
    /// Its partitions.
    pub(crate) assigned: Owned,
    /// Partitions that it must revoke, and may still have.
    pub(crate) revoking: Owned,
}

impl CurrentAssignment {
    /// The state of a member that joins.
    pub(crate) fn joining() -> Self {
        Self {
            epoch: 0,
            previous_epoch: -1,
            state: MemberState::Stable,
            assigned: Owned::new(),
            revoking: Owned::new(),
        }
    }
}

/// A member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Member {
    pub(crate) id: MemberId,
    pub(crate) metadata: Arc<MemberMetadata>,
    pub(crate) current: Arc<CurrentAssignment>,
}

impl Member {
    /// A new member.
    pub(crate) fn new(id: MemberId) -> Self {
        Self {
            id,
            metadata: Arc::new(MemberMetadata::nothing()),
            current: Arc::new(CurrentAssignment::joining()),
        }
    }

    /// Its epoch.
    pub(crate) fn epoch(&self) -> i32 {
        self.current.epoch
    }

    /// Whether it uses the classic protocol.
    pub(crate) fn is_classic(&self) -> bool {
        self.metadata.classic.is_some()
    }

    /// Whether it still has to revoke partitions.
    pub(crate) fn has_to_revoke(&self) -> bool {
        self.current.state == MemberState::UnrevokedPartitions
    }

    /// Whether it has all partitions of the target assignment of this epoch.
    pub(crate) fn is_reconciled_to(&self, assignment_epoch: i32) -> bool {
        self.current.state == MemberState::Stable && self.current.epoch == assignment_epoch
    }

    /// The epoch in which the partition was assigned to it, while it has it or must revoke it.
    pub(crate) fn assignment_epoch(&self, topic: Uuid, partition: PartitionIndex) -> Option<i32> {
        let epoch = |owned: &Owned| owned.get(&topic).and_then(|of_topic| of_topic.get(&partition)).copied();
        epoch(&self.current.assigned).or_else(|| epoch(&self.current.revoking))
    }
}

/// Partitions without their epochs, in order.
pub(crate) fn partitions_of(owned: &Owned) -> Assignment {
    let of_topic =
        |(topic_id, partitions): (&Uuid, &BTreeMap<PartitionIndex, i32>)| crate::assignors::TopicAssignment {
            topic_id: *topic_id,
            partitions: partitions.keys().copied().collect(),
        };
    Assignment { topics: owned.iter().map(of_topic).collect() }
}

/// Whether `said`, the partitions that a member reports, are all in `owned`; false if it reports none.
pub(crate) fn is_within(said: Option<&Assignment>, owned: &Owned) -> bool {
    said.is_some_and(|said| {
        said.topics.iter().all(|topic| match owned.get(&topic.topic_id) {
            Some(partitions) => topic.partitions.iter().all(|partition| partitions.contains_key(partition)),
            None => false,
        })
    })
}
