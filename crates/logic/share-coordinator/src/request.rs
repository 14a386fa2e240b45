//! The requests to a shard of the share coordinator, and the replies.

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
    /// The new state epoch, which must not be below the current state epoch.
    pub state_epoch: i32,
    /// The new start offset; −1 leaves the decision to `share.auto.offset.reset`.
    pub start_offset: Offset,
}

/// ReadShareGroupState, sent by the partition's leader with its leader epoch. The read fences leaders of earlier epochs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadState(pub LeaderEpoch);

/// WriteShareGroupState: adds batches to the state. The state epoch and the leader epoch are the writer's, and may be fenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WriteState(pub ShareState);

/// DeleteShareGroupState.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeleteState;

/// ReadShareGroupStateSummary: the state without its batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReadSummary;

/// Prepares the pruning of the log: deletes the state of deleted topics, and writes old snapshots again at the end of the log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Maintain {
    /// Topics that no longer exist.
    pub deleted_topics: BTreeSet<Uuid>,
}

/// The answer to [`Maintain`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Maintained {
    /// The remaining work did not fit into one batch, so the request has to be repeated.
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
        /// Sent before the log is pruned.
        Maintain(Maintain) -> Maintained;
    }
}
