//! Requests and replies about committed offsets, as domain types.

use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, TopicPartition, Uuid};

use crate::GroupError;

/// OffsetCommit. The handler has resolved topic ids, and the errors for unknown topics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitOffsets {
    /// The group; may be empty for clients without one, as far as Kafka allows it.
    pub group_id: String,
    /// The member, empty for a client that only stores offsets.
    pub member_id: String,
    /// Its `group.instance.id`.
    pub group_instance_id: Option<String>,
    /// Generation (classic) or member epoch (consumer); −1 for a client that only stores offsets.
    pub generation_or_member_epoch: i32,
    /// Whether the version of the request supports member epochs (v9+, KIP-848).
    pub knows_member_epochs: bool,
    /// Retention of the offsets in milliseconds (v2–4); `None`: `offsets.retention.minutes` after the group is empty.
    pub retention_ms: Option<i64>,
    /// The offsets to commit, in the request's order.
    pub offsets: Vec<CommitOffset>,
}

/// TxnOffsetCommit. The handler adds the errors for unknown topics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitOffsetsInTransaction {
    /// The producer of the transaction.
    pub producer: (ProducerId, ProducerEpoch),
    /// The group.
    pub group_id: String,
    /// The member; empty if the request has none (before v3).
    pub member_id: String,
    /// Its `group.instance.id`.
    pub group_instance_id: Option<String>,
    /// Generation (classic) or member epoch (consumer); −1 if the request has none.
    pub generation_or_member_epoch: i32,
    /// Whether the version of the request knows `StaleMemberEpoch` and `GroupIdNotFound` (v6+, KIP-1319).
    pub knows_member_epochs: bool,
    /// The offsets to commit, in the request's order.
    pub offsets: Vec<CommitOffset>,
}

/// One offset to commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitOffset {
    /// The partition.
    pub partition: TopicPartition,
    /// The topic's id, if known.
    pub topic_id: Option<Uuid>,
    /// The next offset to read.
    pub offset: Offset,
    /// Epoch of the record read last (KIP-320).
    pub leader_epoch: Option<LeaderEpoch>,
    /// Free text of the client.
    pub metadata: String,
}

/// The result for one partition, in the request's order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedPartition {
    /// The partition.
    pub partition: TopicPartition,
    /// Why its offset is not committed.
    pub error: Option<GroupError>,
}

/// OffsetFetch for one group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchOffsets {
    /// The group.
    pub group_id: String,
    /// The id and epoch of the requesting member (v9+).
    pub member: Option<(String, i32)>,
    /// Which partitions; `None`: all with a committed offset.
    pub partitions: Option<Vec<TopicPartition>>,
    /// Return an error for offsets that an open transaction may change (KIP-447).
    pub require_stable: bool,
}

/// A committed offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedOffset {
    /// The next offset to read.
    pub offset: Offset,
    /// Epoch of the record read last.
    pub leader_epoch: Option<LeaderEpoch>,
    /// Free text of the client.
    pub metadata: String,
    /// When it was committed, wall clock.
    pub committed_at_ms: i64,
    /// When it expires, wall clock, if the commit had a retention.
    pub expires_at_ms: Option<i64>,
    /// The topic's id, if the commit contained it.
    pub topic_id: Option<Uuid>,
}

/// One partition in the response of OffsetFetch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchedOffset {
    /// The partition.
    pub partition: TopicPartition,
    /// `None`: nothing is committed. [`GroupError::UnstableOffsetCommit`] is the only error here.
    pub committed: Result<Option<CommittedOffset>, GroupError>,
}

/// The requested partitions, in the request's order; if all were requested, by topic and partition.
pub type FetchedOffsets = Vec<FetchedOffset>;

/// OffsetDelete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeleteOffsets {
    /// The group.
    pub group_id: String,
    /// The partitions.
    pub partitions: Vec<TopicPartition>,
}

/// The result of the deletion of one offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeletedPartition {
    /// The partition.
    pub partition: TopicPartition,
    /// Why it was not deleted.
    pub error: Option<GroupError>,
}

impl CommitOffsetsInTransaction {
    /// Whether the client does not say which member it is. It may then commit even if there are members.
    pub(crate) fn is_anonymous(&self) -> bool {
        self.member_id.is_empty() && self.group_instance_id.is_none() && self.generation_or_member_epoch == -1
    }
}
