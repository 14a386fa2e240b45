//! One partition on this broker: its log and its leadership.
//!
//! *Locks:* `writing`, then those of the log, then `leadership`. Who writes to the log holds `writing` shared, so that a
//! change of leader waits for writes under way and nothing is written under an epoch that has ended. Where a disk holds them
//! up, only this partition waits ([`Partition::try_apply_leadership`]). `leadership` is held for
//! moments only, never while the disk or a lock of the log is waited for: no fetch waits for the disk write of an append.

mod activity;
mod append;
mod bucket;
mod context;
mod delete_records;
mod diskless;
mod error;
mod follower;
pub(crate) mod handovers;
mod high_watermark;
mod leading;
mod list_offsets;
mod log_syncs;
mod mirror;
mod nearest;
mod read;
mod refusal;
mod restored;
mod synced;
mod throttled;
mod tier;
mod traffic;
mod turnstile;
mod written;

use std::hint::spin_loop;
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicI64, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock, RwLockReadGuard, RwLockWriteGuard, Weak};

use ::replication::Leadership;
use ::replication::leadership::{BrokerState, Conditions, LeaderLog};
use config::{StorageMode, TopicConfig};
use storage::{Log, LogOffsets};
use types::{LeaderEpoch, NodeId, Offset, RwLock, TopicIdPartition, TopicPartition};

pub use ::record::validate::{RejectionKind, ValidateError};
pub use ::replication::LeadershipChange;
pub use ::replication::leadership::{FollowerError, IsrAnswer, IsrProposal};
pub use ::replication::producer_state::{ProducerEntry, ProducerStateError};
pub(crate) use activity::Distance;
pub use append::{Appended, CheckedAppend, TransactionTerms};
pub use context::{IsrChanges, PartitionContext};
pub use delete_records::DeleteRecordsError;
pub(crate) use diskless::BufferedBatch;
pub use error::{LeadershipError, PartitionAppendError, PartitionReadError, SchemaError, TierError};
pub(crate) use follower::Fetched;
pub use follower::FollowError;
pub use high_watermark::Advance;
pub use leading::{Acknowledgement, ReplicationProgress};
pub use list_offsets::{ListOffsetsError, OffsetsRequest};
pub use mirror::EndedCopy;
pub use read::{
    FetchResult, FetchingReplica, Isolation, PartitionRead, PartitionRequest, ReadFrom, ReadRequest, Source,
};
pub use storage::{
    AbortedTransaction, AppendError, FoundOffset, LogError, OffsetQuery, ReadError, VerificationGuard,
};
pub use tier::{Amount, TierSummary};
pub(crate) use tier::{Findings, TierStatus};
pub use traffic::{Traffic, TrafficCounts};

use bucket::BucketGate;
use high_watermark::TRIES;
use refusal::Refusals;
use turnstile::Turnstile;

/// One partition on this broker.
#[derive(Debug)]
pub struct Partition {
    this: Weak<Self>,
    context: Arc<PartitionContext>,
    id: TopicIdPartition,
    name: TopicPartition,
    log: Arc<Log>,
    writing: RwLock<()>,
    leadership: RwLock<Leadership>,
    /// A thread that may wait for the log is about to move the high watermark.
    is_advance_due: AtomicBool,
    /// The log is about to be synced, with all that it has by then.
    is_sync_due: AtomicBool,
    /// The disk has refused to sync the log: what is not acknowledged yet never will be.
    has_sync_failed: AtomicBool,
    /// Read by each request, so it is kept outside the log's settings.
    is_diskless: AtomicBool,
    /// The first leader epoch in which producers may write. Read by each append, too.
    writable_from: AtomicI32,
    /// The log is not served until it has been compared with the bucket.
    is_held: AtomicBool,
    /// See [`Self::doubt`]; 0 if the log is not doubted.
    doubted_below: AtomicI32,
    buffered: AtomicU32,
    batch_left_buffer: tokio::sync::Notify,
    refusals: Refusals,
    traffic: Traffic,
    pub(crate) turnstile: Turnstile,
    /// Made when it is first needed.
    tier: OnceLock<Box<TierStatus>>,
    /// The high watermark when this broker last stopped leading; −1: it never has.
    committed_as_leader: AtomicI64,
    /// The log was truncated, and its checkpoints may not contain that yet.
    is_truncation_incomplete: AtomicBool,
}

impl Partition {
    /// The partition `name` with its opened log. It has no leader until [`Partition::apply_leadership`] is called.
    pub fn new(
        context: Arc<PartitionContext>,
        id: TopicIdPartition,
        name: TopicPartition,
        log: Arc<Log>,
    ) -> Arc<Self> {
        let leadership = RwLock::new(Leadership::new(context.local));
        let is_truncation_incomplete = AtomicBool::new(log.is_below_checkpoints());
        Arc::new_cyclic(|this| Self {
            this: this.clone(),
            context,
            id,
            name,
            is_diskless: AtomicBool::new(log.config().storage_mode == StorageMode::Diskless),
            writable_from: log.config().origin.writable_from().0.into(),
            is_held: AtomicBool::new(false),
            doubted_below: 0.into(),
            buffered: AtomicU32::new(0),
            batch_left_buffer: tokio::sync::Notify::new(),
            log,
            writing: RwLock::default(),
            leadership,
            is_advance_due: AtomicBool::new(false),
            is_sync_due: AtomicBool::new(false),
            has_sync_failed: AtomicBool::new(false),
            refusals: Refusals::default(),
            traffic: Traffic::default(),
            turnstile: Turnstile::default(),
            tier: OnceLock::new(),
            committed_as_leader: AtomicI64::new(-1),
            is_truncation_incomplete,
        })
    }

    /// The partition by its topic's id.
    pub fn id(&self) -> TopicIdPartition {
        self.id
    }

    /// The partition by its topic's name.
    pub fn name(&self) -> &TopicPartition {
        &self.name
    }

    /// The partition's log.
    pub fn log(&self) -> &Arc<Log> {
        &self.log
    }

    /// What clients and replicas have sent and read.
    pub fn traffic(&self) -> &Traffic {
        &self.traffic
    }

    /// Follows a change in the metadata log, after the writes under way. What is older than the known state changes nothing.
    ///
    /// A new epoch of this leader is written to the log with the first append, not here: otherwise, a node with thousands of
    /// partitions would write thousands of files. Until then, [`Partition::end_offset_for_epoch`] includes it.
    ///
    /// If every append is flushed, recovered records are flushed before they are served: after a crash the recovery point is
    /// below the acknowledged records, and the high watermark would not move until the next append.
    pub fn apply_leadership(&self, new: LeadershipChange) -> ReplicationProgress {
        // A change of the ISR alone does not wait for a disk.
        let alone = self.is_new_epoch(&new).then(|| self.until_nothing_is_written());
        self.change_leadership(new, alone)
    }

    /// As [`Partition::apply_leadership`], unless a write takes its time: then nothing changes, and the change is given back.
    pub(crate) fn try_apply_leadership(
        &self,
        new: LeadershipChange,
    ) -> Result<ReplicationProgress, LeadershipChange> {
        if !self.is_new_epoch(&new) {
            return Ok(self.change_leadership(new, None));
        }
        for _ in 0..TRIES {
            match self.writing.try_write() {
                Some(alone) => return Ok(self.change_leadership(new, Some(alone))),
                None => spin_loop(),
            }
        }
        Err(new)
    }

    fn is_new_epoch(&self, new: &LeadershipChange) -> bool {
        new.leader_epoch > self.leadership().leader_epoch()
    }

    /// `alone` keeps others from writing where the epoch changes.
    fn change_leadership(
        &self,
        new: LeadershipChange,
        alone: Option<RwLockWriteGuard<'_, ()>>,
    ) -> ReplicationProgress {
        if self.leader_epoch() == LeaderEpoch::NONE {
            self.cut_outdated_pointers(&new);
        }
        let is_to_lead = new.leader == self.context.local;
        let leads_anew = alone.is_some() && is_to_lead;
        if leads_anew {
            self.log.begin_to_lead(new.leader_epoch);
        }
        if is_to_lead && self.is_doubted() {
            self.hold();
            self.context.bucket.held.notify_one();
        }
        let mut leadership = self.leadership_mut();
        let has_led = leadership.leads();
        let has_changed = leadership.apply(new, self.log.log_end_offset(), self.context.now());
        if !leadership.leads() && leadership.leader() != NodeId::NONE {
            self.is_held.store(false, Ordering::Release);
        }
        if has_led && !leadership.leads() {
            self.committed_as_leader.store(self.log.high_watermark().0, Ordering::Relaxed);
        }
        if has_changed && is_to_lead && !leadership.leads() {
            let (partition, isr) = (&self.name, leadership.isr());
            tracing::error!(code = "leader-not-in-sync", %partition, ?isr, "the metadata name a leader that is not in sync");
        }
        let has_proposal = leadership.proposal().is_some();
        drop((leadership, alone));
        // What was written before the start may not count yet.
        self.sync_if_due();
        match has_changed {
            true => {
                ReplicationProgress { has_proposal, ..ReplicationProgress::of(self.hurry_high_watermark()) }
            }
            false => ReplicationProgress::default(),
        }
    }

    /// The end of a leader epoch: the largest known epoch that is not greater than the requested one, and the first offset of the
    /// next epoch (KIP-101, KIP-279). An epoch older than all known ones ends at the start of the oldest. `None` for an epoch
    /// newer than the leader's, and if no epoch is known.
    pub fn end_offset_for_epoch(&self, epoch: LeaderEpoch) -> Option<(LeaderEpoch, Offset)> {
        let current = self.leadership();
        // The leader of a mirror appends the batches of older epochs: its own epoch has not begun.
        let start = match self.is_read_only_in(current.leader_epoch()) {
            true => self.log.log_end_offset(),
            false => current.epoch_start_offset(),
        };
        let led = (current.leads() && current.leader_epoch().0 >= 0).then(|| (current.leader_epoch(), start));
        drop(current);
        let end = match led {
            Some(led) => self.log.end_offset_for_epoch_led(epoch, led),
            None => self.log.end_offset_for_epoch(epoch),
        };
        end.map(|end| (end.epoch, end.end_offset))
    }

    /// Changes the topic's settings for appends from now on. With a smaller `min.insync.replicas`, earlier records may be committed.
    pub fn apply_config(&self, config: Arc<TopicConfig>) -> ReplicationProgress {
        self.is_diskless.store(config.storage_mode == StorageMode::Diskless, Ordering::Relaxed);
        self.writable_from.store(config.origin.writable_from().0, Ordering::Release);
        self.log.update_config(config);
        ReplicationProgress::of(self.hurry_high_watermark())
    }

    /// Whether this broker leads in the epoch a client knows.
    ///
    /// # Errors
    /// See [`LeadershipError`].
    pub fn check_epoch(&self, known: Option<LeaderEpoch>) -> Result<(), LeadershipError> {
        self.checked_leadership(known).map(drop)
    }

    /// The leader; −1 if there is none.
    pub fn leader(&self) -> NodeId {
        self.leadership().leader()
    }

    /// The epoch in which this broker leads; `None` while it does not.
    pub fn led_epoch(&self) -> Option<LeaderEpoch> {
        let current = self.leadership();
        (current.leads() && !self.is_held()).then_some(current.leader_epoch())
    }

    /// The newest leader epoch that this broker knows.
    pub(crate) fn leader_epoch(&self) -> LeaderEpoch {
        self.leadership().leader_epoch()
    }

    /// Ends the partition's life here: its topic was deleted, or the replica is elsewhere, and that is led by `led_by`. Those
    /// who wait for it get the error of [`Self::check_epoch`]. A write may be under way still: see [`Self::await_writes`].
    pub fn retire(&self, led_by: Option<(NodeId, LeaderEpoch)>) {
        self.leadership_mut().retire(led_by);
    }

    /// Waits for the writes under way.
    pub(crate) fn await_writes(&self) {
        drop(self.until_nothing_is_written());
    }

    /// Keeps the leader epoch as it is, until what this returns is dropped.
    fn writing(&self) -> RwLockReadGuard<'_, ()> {
        self.writing.read()
    }

    fn until_nothing_is_written(&self) -> RwLockWriteGuard<'_, ()> {
        self.writing.write()
    }

    /// The leader, the followers and their positions. The guard must be dropped before anything is awaited.
    pub(crate) fn leadership(&self) -> RwLockReadGuard<'_, Leadership> {
        self.leadership.read()
    }

    fn leadership_mut(&self) -> RwLockWriteGuard<'_, Leadership> {
        self.leadership.write()
    }

    /// The leadership, if the client's epoch is the current one and this broker leads (KIP-320).
    fn checked_leadership(
        &self,
        known_epoch: Option<LeaderEpoch>,
    ) -> Result<RwLockReadGuard<'_, Leadership>, LeadershipError> {
        self.checked_replica(known_epoch, ReadFrom::Leader)
    }

    /// The leadership, if the epoch a client knows is the current one and this broker may answer.
    fn checked_replica(
        &self,
        known_epoch: Option<LeaderEpoch>,
        from: ReadFrom,
    ) -> Result<RwLockReadGuard<'_, Leadership>, LeadershipError> {
        let current = self.leadership();
        let (leader, leader_epoch) = (current.leader(), current.leader_epoch());
        // Without a replica there is no epoch to compare with, only somebody else to ask.
        if let Some(known) = known_epoch.filter(|_| !current.is_retired()) {
            if known < leader_epoch {
                return Err(LeadershipError::FencedLeaderEpoch { leader, known, current: leader_epoch });
            }
            if known > leader_epoch {
                return Err(LeadershipError::UnknownLeaderEpoch { known, current: leader_epoch });
            }
        }
        if self.is_held() {
            return Err(LeadershipError::NotLeader { leader: NodeId::NONE, leader_epoch });
        }
        let may_answer = match from {
            ReadFrom::Leader => current.leads(),
            ReadFrom::AnyReplica => current.is_replica(),
        };
        if !may_answer {
            return Err(LeadershipError::NotLeader { leader, leader_epoch });
        }
        Ok(current)
    }

    /// The offsets of the log for its leader.
    fn leader_log(&self) -> LeaderLog {
        let LogOffsets { log_start, high_watermark, log_end, .. } = self.log.offsets();
        let replicated_end = self.replicated_end(log_end);
        LeaderLog { log_start, high_watermark, replicated_end, log_end }
    }

    fn conditions<'a>(&self, brokers: &'a dyn Fn(NodeId) -> BrokerState) -> Conditions<'a> {
        Conditions {
            now: self.context.now(),
            lag_max: self.context.replica_lag_max,
            min_insync_replicas: self.min_insync_replicas(),
            brokers,
        }
    }

    /// `min.insync.replicas` of the topic.
    fn min_insync_replicas(&self) -> usize {
        usize::try_from(self.log.config().min_insync_replicas).unwrap_or(1)
    }
}
