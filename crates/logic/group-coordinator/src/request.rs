//! Requests to a shard, and its replies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::{TopicName, Uuid};

use crate::GroupError;
use crate::classic::{
    ClassicGroupDescription, Heartbeat, JoinGroup, Joined, LeaveGroup, MemberLeft, SyncGroup, Synced,
};
use crate::cluster::ClusterView;
use crate::consumer::{
    Assigned, AssignmentJob, ConsumerGroupDescription, ConsumerHeartbeat, ConsumerHeartbeatReply,
    TopicsResolved,
};
use crate::list::GroupFilter;
use crate::offsets::{
    CommitOffsets, CommitOffsetsInTransaction, CommittedPartition, DeleteOffsets, DeletedPartition,
    FetchOffsets, FetchedOffsets,
};
use crate::share::{
    AlterShareOffsets, DeleteShareOffsets, DescribeShareGroup, InitializedPartitions, Partitions,
    ShareGroupDescription, ShareHeartbeat, ShareHeartbeatAnswer, StateChanged, StateInitialization,
};
use crate::streams::{
    DescribeStreamsGroup, Refusal, StreamsGroupDescription, StreamsHeartbeat, StreamsHeartbeatAnswer,
    TaskJob, TasksAssigned, TopicsNotCreated, UpdateTopologyDescription,
};

/// Defines requests that consist of the id of their group.
macro_rules! by_group_id {
    ($($(#[$doc:meta])* $name:ident,)*) => {
        $($(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $name(pub String);)*
    };
}

by_group_id! {
    /// DescribeGroups, for the group with this id.
    DescribeGroup,
    /// ConsumerGroupDescribe, for the group with this id.
    DescribeConsumerGroup,
    /// DeleteGroups, for the group with this id.
    DeleteGroup,
    /// Makes every member of the group with this id revoke its partitions and receive them again. No Kafka request does this; embedded
    /// tests do.
    RebalanceGroup,
}

coordinator::requests! {
    /// One request to the shard that holds its group.
    pub enum GroupRequest {
        /// The job of [`GroupReply::Assign`] is done. The reply is that of the original request.
        Assigned(Box<Assigned>),
        /// The same for [`GroupReply::AssignTasks`].
        TasksAssigned(Box<TasksAssigned>),
        /// The job that accompanied the reply to a heartbeat is done.
        TopicsResolved(TopicsResolved),
        /// The topics or settings of the cluster have changed.
        ClusterChanged {
            /// The new view.
            cluster: ClusterView,
            /// Topics that are new, changed or deleted.
            changed: Arc<BTreeSet<TopicName>>,
            /// Whether there are new topics, which patterns may match.
            has_new_topics: bool,
        },
        /// These topics were deleted: delete their offsets.
        TopicsDeleted {
            /// Their names, each with the id of the topic that is gone: a new topic may have the same name.
            topics: BTreeMap<TopicName, Uuid>,
        },
    }

    /// The reply to the request of the same name.
    pub enum GroupReply {
        /// A job for the caller, outside the coordinator's loop: see [`crate::consumer`].
        Assign(Box<AssignmentJob>),
        /// The same for a streams group.
        AssignTasks(Box<TaskJob>),
        /// The result of the job is applied.
        TopicsResolved,
        /// The view is replaced.
        ClusterChanged,
        /// The deletion has begun.
        TopicsDeleted,
        /// The marker of a transaction is committed. The caller that ended the transaction creates this reply, not the shard.
        TransactionEnded,
    }

    for crate::GroupShard {
        /// JoinGroup.
        Join(JoinGroup) -> Joined;
        /// SyncGroup.
        Sync(SyncGroup) -> Result<Synced, GroupError>;
        /// Heartbeat.
        Heartbeat(Heartbeat) -> Result<(), GroupError>;
        /// LeaveGroup.
        Leave(LeaveGroup) -> Result<Vec<MemberLeft>, GroupError>;
        /// DescribeGroups.
        Describe(DescribeGroup) -> Result<ClassicGroupDescription, GroupError>;
        /// ListGroups, for this shard.
        List(GroupFilter) -> Vec<ListedGroup>;
        /// DeleteGroups.
        Delete(DeleteGroup) -> Result<(), GroupError>;
        /// OffsetCommit.
        CommitOffsets(CommitOffsets) -> Result<Vec<CommittedPartition>, GroupError>;
        /// TxnOffsetCommit.
        CommitOffsetsInTransaction(CommitOffsetsInTransaction) -> Result<Vec<CommittedPartition>, GroupError>;
        /// OffsetFetch, for one group.
        FetchOffsets(FetchOffsets) -> Result<FetchedOffsets, GroupError>;
        /// OffsetDelete.
        DeleteOffsets(DeleteOffsets) -> Result<Vec<DeletedPartition>, GroupError>;
        /// ConsumerGroupHeartbeat.
        ConsumerHeartbeat(Box<ConsumerHeartbeat>) -> ConsumerHeartbeatReply;
        /// ConsumerGroupDescribe.
        ConsumerDescribe(DescribeConsumerGroup) -> Result<ConsumerGroupDescription, GroupError>;
        /// ShareGroupHeartbeat.
        ShareHeartbeat(ShareHeartbeat) -> Result<ShareHeartbeatAnswer, GroupError>;
        /// ShareGroupDescribe.
        ShareDescribe(DescribeShareGroup) -> Result<ShareGroupDescription, GroupError>;
        /// DescribeShareGroupOffsets for all partitions.
        InitializedPartitions(InitializedPartitions) -> Partitions;
        /// The first step of AlterShareGroupOffsets.
        AlterShareOffsets(AlterShareOffsets) -> Result<StateInitialization, GroupError>;
        /// The first step of DeleteShareGroupOffsets.
        DeleteShareOffsets(DeleteShareOffsets) -> Result<Partitions, GroupError>;
        /// The last step of a change in the share coordinator.
        ShareStateChanged(StateChanged) -> Result<(), GroupError>;
        /// StreamsGroupHeartbeat.
        StreamsHeartbeat(Box<StreamsHeartbeat>) -> Result<StreamsHeartbeatAnswer, Refusal>;
        /// StreamsGroupDescribe.
        StreamsDescribe(DescribeStreamsGroup) -> Result<StreamsGroupDescription, GroupError>;
        /// StreamsGroupTopologyDescriptionUpdate.
        UpdateTopologyDescription(UpdateTopologyDescription) -> Result<(), Refusal>;
        /// The outcome of the creation of internal topics.
        TopicsNotCreated(TopicsNotCreated) -> ();
        /// A rebalance that a test asks for.
        Rebalance(RebalanceGroup) -> Result<(), GroupError>;
    }
}

impl GroupReply {
    /// Whether it is a job that the caller has to run before its request is answered.
    pub fn is_job(&self) -> bool {
        matches!(self, Self::Assign(_) | Self::AssignTasks(_))
    }

    /// Runs the job, which may take long; returns the id of its group, and the request with the result.
    ///
    /// # Panics
    /// If it is no job.
    pub fn run_job(self) -> (String, GroupRequest) {
        match self {
            Self::Assign(job) => (job.group_id().to_owned(), GroupRequest::Assigned(Box::new(job.run()))),
            Self::AssignTasks(job) => {
                let assigned = Box::new(job.run());
                (assigned.group_id().to_owned(), GroupRequest::TasksAssigned(assigned))
            }
            other => unreachable!("{other:?} is no job"),
        }
    }
}

/// A group in the response of ListGroups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedGroup {
    /// The group.
    pub group_id: String,
    /// `consumer`, `connect`, …; empty for a group that only has offsets.
    pub protocol_type: String,
    /// `Stable`, `Empty`, …
    pub state: &'static str,
    /// `classic`, `consumer`, `share` or `streams`, as Kafka writes them.
    pub group_type: &'static str,
}
