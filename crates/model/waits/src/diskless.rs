//! What waits at a diskless partition, or at one that changes its storage mode; and what makes it slow or expensive.

use types::{NodeId, Offset};

use super::{Explanation, WaitingClient};

/// Where a producer's batch is before its leader has appended it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BatchStage {
    /// It waits for room in the buffer.
    Room,
    /// It is in the buffer.
    Buffer,
    /// Its object is being written.
    Put,
    /// It is on its way to the leader.
    Leader,
}

/// What one broker knows about such a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the explanation of each variant says what its fields mean")]
pub enum DisklessWait {
    /// Batches that the broker has taken.
    Batches { stage: BatchStage, batches: u32 },
    /// The store takes no shared objects.
    StoreAway { reason: String, falls_back: bool },
    /// Batches were replicated whole.
    Fallback { bytes: u64, ago_ms: i64 },
    /// The batches of pointers are being read.
    Filling { batches: usize },
    /// A producer waits for its requests in flight.
    SmallBatches { client: WaitingClient, batch_bytes: u64 },
    /// The zone of a client is not known.
    ClientWithoutZone { client: WaitingClient, bytes: u64 },
    /// No replica is in these zones.
    ZonesWithoutReplica { zones: Vec<String> },
    /// A replica has the oldest pointers of the cluster.
    HoldsFloor { replica: NodeId, floor: i64, generation: i64 },
    /// A replica does not say which objects it needs.
    CollectionStopped { replica: NodeId, since_ms: i64, generations: i64 },
    /// The store does not list or delete shared objects.
    CollectionFails { reason: String },
    /// The topic is no longer diskless, and this replica has pointers.
    PointersLeft { from: Offset, bytes: u64 },
    /// The topic becomes local, and this replica lacks its first records.
    NotRecalled { offsets: i64 },
    /// A switch waits for these replicas.
    SwitchNeedsReplicas { replicas: Vec<NodeId> },
}

impl BatchStage {
    /// In the order in which a batch passes them.
    pub const ALL: [Self; 4] = [Self::Room, Self::Buffer, Self::Put, Self::Leader];

    fn explain(self, evidence: String) -> Explanation {
        let (code, cause, freed_by) = match self {
            Self::Room => (
                "partition.diskless-buffer-full",
                "producers wait, because the buffer of a broker is full",
                "the end of earlier uploads; more brokers share the load",
            ),
            Self::Buffer => (
                "partition.diskless-buffered",
                "batches are collected for a shared object",
                "the end of milena.diskless.linger.ms, or 8 MiB of batches",
            ),
            Self::Put => (
                "partition.diskless-put",
                "batches wait for their upload",
                "the response from remote storage, or 5 s without one",
            ),
            Self::Leader => (
                "partition.diskless-leader",
                "batches wait for their append at the leader",
                "the upload of earlier batches, and the leader's response",
            ),
        };
        Explanation::of(code, cause, evidence, freed_by)
    }
}

impl From<&DisklessWait> for Explanation {
    fn from(wait: &DisklessWait) -> Self {
        const TRIES_AGAIN: &str =
            "the removal of this cause: the broker retries; `milena storage check` tests object storage";
        const RETURN: &str = "the return of the replica, or its replacement: `milena node drain`";
        match wait {
            DisklessWait::Batches { stage, batches } => stage.explain(format!("{batches} batches")),
            DisklessWait::StoreAway { reason, falls_back } => Self::of(
                "partition.diskless-store-away",
                match falls_back {
                    true => {
                        "remote storage takes no objects, so the batches of diskless topics are replicated whole"
                    }
                    false => "remote storage takes no objects, so producers of diskless topics get errors",
                },
                reason.clone(),
                TRIES_AGAIN,
            ),
            DisklessWait::Fallback { bytes, ago_ms } => Self::of(
                "partition.diskless-fallback",
                "batches were replicated whole, which costs disk space and traffic between zones",
                format!("{bytes} bytes since the start, the last ones {ago_ms} ms ago"),
                "ten minutes in which remote storage takes every object; the broker's log has its errors",
            ),
            DisklessWait::Filling { batches } => Self::of(
                "partition.diskless-fill",
                "the batches of pointers are being read, and their consumers wait",
                format!("{batches} batches"),
                "their arrival from another broker, or from remote storage",
            ),
            DisklessWait::SmallBatches { client, batch_bytes } => Self::of(
                "partition.diskless-small-batches",
                "small batches limit a producer, which sends only five during each upload",
                format!("{client} sends batches of {batch_bytes} bytes"),
                "batch.size=1000000 and linger.ms=100 at the producer",
            ),
            DisklessWait::ClientWithoutZone { client, bytes } => Self::of(
                "partition.diskless-client-without-zone",
                "the zone of a client is not known, so its records may cross zones",
                format!("{client} has written or read {bytes} bytes"),
                "milena_zone=RACK in its client.id, client.rack at a consumer, or milena.diskless.zones at the brokers",
            ),
            DisklessWait::ZonesWithoutReplica { zones } => Self::of(
                "partition.diskless-zone-without-replica",
                "a zone has no replica, so the records of its clients cross zones",
                format!("no replica in {}", zones.join(", ")),
                "a replica in each zone: `milena topic alter --replication-factor`, or `milena balance`",
            ),
            DisklessWait::HoldsFloor { replica, floor, generation } => Self::of(
                "partition.diskless-holds-floor",
                "the oldest shared objects of the cluster are kept for this partition",
                format!(
                    "replica {replica} needs the generations from {floor} on, and the newest is {generation}"
                ),
                "the copy of its oldest segment, which is closed after segment.ms or an hour",
            ),
            DisklessWait::CollectionStopped { replica, since_ms, generations } => Self::of(
                "partition.diskless-collection-stopped",
                "no shared object is deleted, because a replica does not say which ones it needs",
                format!(
                    "replica {replica} has not reported for at least {since_ms} ms, and {generations} generations are kept"
                ),
                RETURN,
            ),
            DisklessWait::CollectionFails { reason } => Self::of(
                "partition.diskless-collection-fails",
                "old shared objects cannot be deleted",
                reason.clone(),
                TRIES_AGAIN,
            ),
            DisklessWait::PointersLeft { from, bytes } => Self::of(
                "partition.switch-pointers-left",
                "replicas still have pointers",
                format!("from offset {from} on; {bytes} bytes are not copied"),
                "the copy of their segments, which waits for open transactions",
            ),
            DisklessWait::NotRecalled { offsets } => Self::of(
                "partition.switch-not-recalled",
                "replicas download the records that only remote storage has",
                format!("{offsets} offsets are left"),
                "the end of the downloads",
            ),
            DisklessWait::SwitchNeedsReplicas { replicas } => Self::of(
                "partition.switch-needs-replicas",
                "the storage mode changes only when all replicas are in sync",
                format!(
                    "not in sync: {}",
                    replicas.iter().map(NodeId::to_string).collect::<Vec<_>>().join(", ")
                ),
                RETURN,
            ),
        }
    }
}
