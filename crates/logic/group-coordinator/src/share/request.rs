//! Requests to share groups, their answers, and their settings.

use std::collections::{BTreeMap, BTreeSet};

use types::{Offset, TopicIdPartition, TopicName, Uuid};

use crate::consumer::NamedPartitions;

/// Partitions, in the order of their topics' ids.
pub type Partitions = BTreeSet<TopicIdPartition>;

/// The settings of one share group. Times are in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShareGroupSettings {
    /// `share.session.timeout.ms`.
    pub session_timeout_ms: i32,
    /// `share.heartbeat.interval.ms`.
    pub heartbeat_interval_ms: i32,
    /// `share.assignment.interval.ms`: a target assignment is not computed again before this time has passed.
    pub assignment_interval_ms: i32,
    /// `group.share.max.size`.
    pub members_max: usize,
    /// `group.share.initialize.retry.interval.ms`: after this time, a call of the share coordinator counts as lost.
    pub initialize_retry_ms: i32,
}

impl ShareGroupSettings {
    /// Kafka's defaults.
    pub const DEFAULT: Self = Self {
        session_timeout_ms: 45_000,
        heartbeat_interval_ms: 5_000,
        assignment_interval_ms: 1_000,
        members_max: 200,
        initialize_retry_ms: 30_000,
    };
}

/// ShareGroupHeartbeat. Fields that are `None` have not changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareHeartbeat {
    /// The group.
    pub group_id: String,
    /// The member's id, which the client creates.
    pub member_id: String,
    /// The member's epoch; 0 to join, −1 to leave.
    pub member_epoch: i32,
    /// `client.rack`.
    pub rack_id: Option<String>,
    /// The topics that it reads.
    pub subscribed_topics: Option<BTreeSet<TopicName>>,
    /// The client's id, as its request header says.
    pub client_id: String,
    /// The client's address, in Kafka's form `/127.0.0.1`.
    pub client_host: String,
}

/// The answer to ShareGroupHeartbeat.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ShareHeartbeatAnswer {
    /// The member's epoch.
    pub member_epoch: i32,
    /// When the next heartbeat is due, in milliseconds; 0 for a member that leaves.
    pub heartbeat_interval_ms: i32,
    /// The member's partitions; `None` if they have not changed.
    pub assignment: Option<Partitions>,
    /// A job for the caller, which the answer does not wait for.
    pub initialize: Option<StateInitialization>,
}

/// State that the caller has to initialize in the share coordinator. [`StateChanged`] must follow, also after a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateInitialization {
    /// Fences the writers of earlier state.
    pub state_epoch: i32,
    /// Where each partition starts; −1 for `share.auto.offset.reset`.
    pub start_offsets: BTreeMap<TopicIdPartition, Offset>,
}

/// AlterShareGroupOffsets, for partitions that exist. It creates the group if there is none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AlterShareOffsets {
    /// The group.
    pub group_id: String,
    /// Where each partition is to start.
    pub start_offsets: BTreeMap<TopicIdPartition, Offset>,
}

/// DeleteShareGroupOffsets, and the first step of DeleteGroups. The caller has to delete the state of the partitions in the answer.
/// [`StateChanged`] must follow, also after a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeleteShareOffsets {
    /// The group.
    pub group_id: String,
    /// `None` for all.
    pub topics: Option<BTreeSet<Uuid>>,
}

/// The calls of the share coordinator that a group has asked for have ended.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StateChanged {
    /// The group.
    pub group_id: String,
    /// Partitions whose state is initialized.
    pub initialized: Partitions,
    /// Topics whose state is deleted.
    pub deleted: BTreeSet<Uuid>,
}

/// Asks which partitions of the group with this id have state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitializedPartitions(pub String);

/// ShareGroupDescribe, for the group with this id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribeShareGroup(pub String);

/// A group in the response of ShareGroupDescribe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareGroupDescription {
    /// `Empty` or `Stable`.
    pub state: &'static str,
    /// Rises when members, subscriptions or topics change.
    pub group_epoch: i32,
    /// The group epoch of the target assignment.
    pub assignment_epoch: i32,
    /// The members, in the order of their ids.
    pub members: Vec<ShareMemberDescription>,
}

/// A member in the response of ShareGroupDescribe.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "named as in the heartbeat")]
pub struct ShareMemberDescription {
    pub member_id: String,
    pub rack_id: Option<String>,
    pub member_epoch: i32,
    pub client_id: String,
    pub client_host: String,
    pub subscribed_topics: BTreeSet<TopicName>,
    pub assignment: Vec<NamedPartitions>,
}
