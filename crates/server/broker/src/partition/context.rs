//! The state that all partitions of a broker share: its id, the time, the other brokers in the metadata, and the tasks that partitions
//! call on.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use ::replication::ReplicaDurability;
use ::replication::leadership::BrokerState;
use arc_swap::ArcSwap;
use metadata::MetadataImage;
use storage::Log;
use storage::log_dirs::LogDirs;
use tokio::time::Instant;
use types::NodeId;

use super::BucketGate;
use super::handovers::Handovers;
use super::log_syncs::LogSyncs;

/// How often replicas have left and joined the ISR of the partitions that this broker leads.
#[derive(Debug, Default)]
pub struct IsrChanges {
    shrinks: AtomicU64,
    expands: AtomicU64,
    failures: AtomicU64,
}

impl IsrChanges {
    /// Replicas have left.
    pub fn shrinks(&self) -> u64 {
        self.shrinks.load(Relaxed)
    }

    /// Replicas have joined.
    pub fn expands(&self) -> u64 {
        self.expands.load(Relaxed)
    }

    /// The controller has refused a change.
    pub fn failures(&self) -> u64 {
        self.failures.load(Relaxed)
    }

    /// The controller has answered a proposal, after which an ISR of `before` replicas has `after`.
    pub(super) fn note(&self, before: usize, after: usize) {
        let counter = match after.cmp(&before) {
            std::cmp::Ordering::Less => &self.shrinks,
            std::cmp::Ordering::Greater => &self.expands,
            std::cmp::Ordering::Equal => &self.failures,
        };
        counter.fetch_add(1, Relaxed);
    }
}

/// Shared by the partitions of a broker.
#[derive(Debug)]
pub struct PartitionContext {
    /// The broker's own id.
    pub(super) local: NodeId,
    pub(super) log_dirs: Arc<LogDirs>,
    /// `replica.lag.time.max.ms`.
    pub(super) replica_lag_max: Duration,
    /// `milena.replica.durability`.
    durability: ReplicaDurability,
    started_at: Instant,
    image: Arc<ArcSwap<MetadataImage>>,
    /// Receives the partitions that this broker leads while its disk is full.
    pub(super) handovers: Arc<Handovers>,
    /// Receives the partitions whose records count only when they are synced.
    syncs: LogSyncs,
    pub(super) isr_changes: IsrChanges,
    pub(crate) bucket: BucketGate,
}

impl PartitionContext {
    /// The context of a broker that follows `image`.
    pub(crate) fn new(
        local: NodeId,
        log_dirs: Arc<LogDirs>,
        (replica_lag_max, durability): (Duration, ReplicaDurability),
        started_at: Instant,
        image: Arc<ArcSwap<MetadataImage>>,
        handovers: Arc<Handovers>,
    ) -> Self {
        let (syncs, isr_changes) = (LogSyncs::default(), IsrChanges::default());
        Self {
            local,
            log_dirs,
            replica_lag_max,
            durability,
            started_at,
            image,
            handovers,
            syncs,
            isr_changes,
            bucket: BucketGate::default(),
        }
    }

    /// If every append is flushed, only what is durable counts, whatever the node's setting is.
    pub(crate) fn durability_of(&self, log: &Log) -> ReplicaDurability {
        match self.durability {
            ReplicaDurability::PageCache if log.config().flush_messages != 1 => ReplicaDurability::PageCache,
            _ => ReplicaDurability::Synced,
        }
    }

    /// Partitions whose logs are to be synced.
    pub(crate) fn syncs(&self) -> &LogSyncs {
        &self.syncs
    }

    /// How often in-sync replicas have changed.
    pub(crate) fn isr_changes(&self) -> &IsrChanges {
        &self.isr_changes
    }

    /// Time since the broker was made; never goes back.
    pub(super) fn now(&self) -> Duration {
        self.started_at.elapsed()
    }

    pub(super) fn broker(&self, id: NodeId) -> BrokerState {
        match self.image.load().cluster.broker(id) {
            Some(broker) if broker.fenced => BrokerState::Fenced,
            Some(broker) if broker.in_controlled_shutdown => BrokerState::ShuttingDown(broker.epoch),
            Some(broker) => BrokerState::Active(broker.epoch),
            None => BrokerState::Fenced,
        }
    }
}
