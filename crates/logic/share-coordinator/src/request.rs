//! Requests to a shard, and its replies.

use std::collections::BTreeSet;

use types::{ErrorCode, LeaderEpoch, Offset, Uuid};

use crate::{SharePartitionKey, ShareState};

/// A request about one share partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OfPartition<T> {
    /// The share partition.
    pub key: SharePartitionKey,
    /// Whether the cluster has the partition.
    pub exists: bool,
    /// The request.
    pub request: T,
}

/// InitializeShareGroupState: replaces the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InitializeState {
    /// Not below that of the state so far.
    pub state_epoch: i32,
    /// −1 for `share.auto.offset.reset`.
    pub start_offset: Offset,
}

/// ReadShareGroupState, by the partition's leader of this epoch. It fences earlier leaders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadState(pub LeaderEpoch);

/// WriteShareGroupState: the batches are added to the state. The epochs are those of the writer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriteState(pub ShareState);

/// DeleteShareGroupState.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeleteState;

/// ReadShareGroupStateSummary: the state without its batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadSummary;

/// Makes old records of the log unnecessary: deletes the state of these topics, and repeats snapshots that are old.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Maintain {
    /// Topics that no longer exist.
    pub deleted_topics: BTreeSet<Uuid>,
}

/// The answer to [`Maintain`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Maintained {
    /// The rest did not fit into a batch: the request has to be repeated.
    Partly,
    /// The records before this offset may be deleted.
    NeededFrom(Offset),
}

/// Why a request is refused. Nothing has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StateError {
    /// INVALID_REQUEST.
    #[error("a partition or an epoch is negative")]
    Negative,
    /// INVALID_REQUEST.
    #[error("the share partition is not initialized")]
    NotInitialized,
    /// FENCED_LEADER_EPOCH.
    #[error("a later leader has read the state")]
    FencedLeaderEpoch,
    /// FENCED_STATE_EPOCH.
    #[error("the state was initialized again")]
    FencedStateEpoch,
    /// UNKNOWN_TOPIC_OR_PARTITION.
    #[error("the partition does not exist")]
    UnknownPartition,
}

impl StateError {
    /// Kafka's code, with which a coordinator on another broker answers.
    pub fn code(self) -> ErrorCode {
        match self {
            Self::Negative | Self::NotInitialized => ErrorCode::InvalidRequest,
            Self::FencedLeaderEpoch => ErrorCode::FencedLeaderEpoch,
            Self::FencedStateEpoch => ErrorCode::FencedStateEpoch,
            Self::UnknownPartition => ErrorCode::UnknownTopicOrPartition,
        }
    }
}

coordinator::requests! {
    /// One request to a shard.
    pub enum ShareRequest {}

    /// The reply to the request of the same name.
    pub enum ShareReply {}

    for crate::ShareShard {
        /// InitializeShareGroupState.
        Initialize(OfPartition<InitializeState>) -> Result<(), StateError>;
        /// ReadShareGroupState.
        Read(OfPartition<ReadState>) -> Result<ShareState, StateError>;
        /// WriteShareGroupState.
        Write(OfPartition<WriteState>) -> Result<(), StateError>;
        /// DeleteShareGroupState.
        Delete(OfPartition<DeleteState>) -> Result<(), StateError>;
        /// ReadShareGroupStateSummary.
        Summary(OfPartition<ReadSummary>) -> Result<ShareState, StateError>;
        /// Before the log is pruned.
        Maintain(Maintain) -> Maintained;
    }
}
