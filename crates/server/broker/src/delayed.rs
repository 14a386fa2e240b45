//! The Fetch and Produce requests that wait in the purgatories. Their services add them, and partitions wake them.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;
use types::{NodeId, Offset, TopicIdPartition};
use waits::WaitingClient;

use crate::partition::{FetchingReplica, Isolation, Partition, PartitionRequest, ReadFrom};
use crate::purgatory::{Purgatory, Watch};

/// Fetch requests that wait for records.
pub type DelayedFetches = Purgatory<TopicIdPartition, DelayedFetch>;

/// The partitions of a follower's session that have changed.
pub type Changes = Watch<TopicIdPartition, DelayedFetch>;

/// What is noted of a Fetch request that waits.
#[derive(Clone, Debug)]
pub struct DelayedFetch {
    pub(crate) client: WaitingClient,
    pub(crate) entries: Arc<Vec<FetchEntry>>,
    pub(crate) bounds: FetchBounds,
    pub(crate) since: Instant,
}

/// One partition of a fetch.
#[derive(Clone, Debug)]
pub struct FetchEntry {
    /// The partition.
    pub partition: Arc<Partition>,
    /// What the client requests.
    pub request: PartitionRequest,
    /// The follower that the consumer is sent to instead.
    pub nearest: Option<NodeId>,
}

/// Bounds of a whole fetch.
#[derive(Clone, Copy, Debug)]
pub struct FetchBounds {
    /// Bytes of all partitions together; the first batch may exceed it (KIP-74).
    pub max_bytes: usize,
    /// Bytes that are worth answering before `max_wait` has passed.
    pub min_bytes: usize,
    /// How long to wait for `min_bytes`.
    pub max_wait: Duration,
    /// Up to where the client sees.
    pub isolation: Isolation,
    /// Which replicas may answer.
    pub from: ReadFrom,
    /// The replica that fetches; `None` for a consumer.
    pub replica: Option<FetchingReplica>,
}

/// Produce requests that wait for their acknowledgement, and DeleteRecords that wait for followers, without a note.
pub type DelayedProduces = Purgatory<TopicIdPartition, DelayedProduce>;

/// What is noted of one partition of a Produce request that waits.
#[derive(Clone, Debug)]
pub struct DelayedProduce {
    pub(crate) client: Arc<WaitingClient>,
    pub(crate) end: Offset,
    /// The log has to be flushed first.
    pub(crate) is_flush_due: bool,
    pub(crate) since: Instant,
    pub(crate) deadline: Instant,
}
