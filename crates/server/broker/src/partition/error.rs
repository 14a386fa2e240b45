//! Why a partition refuses.

use registry::validation::Violation;
use remote_storage::StoreError;
use storage::{AppendError, LogError, ReadError};
use types::{LeaderEpoch, NodeId, Offset};

/// This broker does not lead the partition in the epoch the client knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LeadershipError {
    /// The client knows an epoch that has ended.
    #[error("leader epoch {known} has ended, the current one is {current}")]
    FencedLeaderEpoch {
        /// Who leads now.
        leader: NodeId,
        /// The client's.
        known: LeaderEpoch,
        /// The partition's.
        current: LeaderEpoch,
    },
    /// The client knows an epoch that this broker has not received yet.
    #[error("leader epoch {known} is newer than the current one, {current}")]
    UnknownLeaderEpoch {
        /// The client's.
        known: LeaderEpoch,
        /// The partition's.
        current: LeaderEpoch,
    },
    /// Another broker leads, or none.
    #[error("node {leader} leads the partition in epoch {leader_epoch}")]
    NotLeader {
        /// The leader; −1 for none.
        leader: NodeId,
        /// Its epoch.
        leader_epoch: LeaderEpoch,
    },
}

/// Why records were not appended.
#[derive(Debug, thiserror::Error)]
pub enum PartitionAppendError {
    /// This broker does not lead.
    #[error(transparent)]
    Leadership(#[from] LeadershipError),
    /// acks=all, and fewer replicas are in sync than `min.insync.replicas` requires. Nothing was appended.
    #[error("{in_sync} replicas are in sync, {needed} are needed")]
    NotEnoughReplicas {
        /// Replicas in sync.
        in_sync: usize,
        /// The effective minimum: min(`min.insync.replicas`, replicas).
        needed: usize,
    },
    /// The log refused the records.
    #[error(transparent)]
    Append(#[from] AppendError),
    /// The records were appended and could not be flushed.
    #[error(transparent)]
    Flush(#[from] LogError),
    /// The batch of a diskless topic is not in remote storage, and the disk has too little room for whole batches.
    #[error(
        "remote storage takes no objects, and the leader's disk is nearly full (milena.tiering.disk.reserve.bytes)"
    )]
    NoRoomForFallback,
    /// The records could never be saved, because the cluster no longer owns its objects in remote storage.
    #[error("{0}")]
    Replaced(backup::Replacement),
    /// The broker has just started, and has not read the owner marker yet.
    #[error(
        "the broker has just started, and does not know yet whether another cluster has replaced this one"
    )]
    OwnerUnknown,
    /// Only a link writes to a mirror.
    #[error("the topic is a read-only mirror of another cluster, until `milena link promote`")]
    ReadOnly,
    /// The topic validates schema ids, and the batch has not passed.
    #[error(transparent)]
    Schema(#[from] SchemaError),
}

/// Why a batch has not passed the validation of schema ids.
#[derive(Debug, thiserror::Error)]
pub enum SchemaError {
    /// The records with these indexes in the batch have no valid id. The list is not empty.
    #[error("schema validation rejects the batch because of its record {index}: {first}", index = .0[0].0, first = .0[0].1)]
    Refused(Vec<(i32, Violation)>),
    /// The broker cannot tell now, and the producer should send the batch again.
    #[error("schema ids cannot be looked up in the topic {topic}: {reason}")]
    Unavailable {
        /// The registry's topic.
        topic: String,
        /// What is wrong with that topic.
        reason: String,
    },
}

/// Why nothing could be read.
#[derive(Debug, thiserror::Error)]
pub enum PartitionReadError {
    /// This broker does not lead.
    #[error(transparent)]
    Leadership(#[from] LeadershipError),
    /// The log has no such offset, or cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The records are in remote storage, and cannot be had from there.
    #[error(transparent)]
    Tier(#[from] TierError),
}

/// Why something that needs remote storage was not done.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TierError {
    /// A request to the store has failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The topic with the list of remote segments cannot be read or written.
    #[error("__remote_log_metadata: {0}")]
    Ledger(String),
    /// The local disk has failed.
    #[error("{0}")]
    Disk(String),
    /// The leader of the partition has not answered as a follower needs it.
    #[error("the leader: {0}")]
    Leader(String),
    /// No segment of this log has the offset.
    #[error("no segment in remote storage has offset {0}")]
    NoSegment(Offset),
    /// The request has had its time.
    #[error("remote storage has not responded in time")]
    TimedOut,
}

impl From<LogError> for TierError {
    fn from(error: LogError) -> Self {
        Self::Disk(error.to_string())
    }
}

impl From<storage::cleaner::CleanError> for TierError {
    fn from(error: storage::cleaner::CleanError) -> Self {
        Self::Disk(error.to_string())
    }
}
