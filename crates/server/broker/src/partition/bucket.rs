//! What the bucket keeps a partition from doing. A log that may have lost records is *held* until it is compared with the bucket, and a
//! cluster that no longer owns its objects is *fenced*. So are the saved topics of a starting broker, until it knows the owner.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use backup::{Replacement, Selection};
use bytes::Bytes;
use storage::TierStart;
use tokio::sync::Notify;
use types::{LeaderEpoch, Mutex, Offset, TopicIdPartition, Uuid};

use super::{FollowError, Partition, PartitionAppendError, ReplicationProgress};

/// Shared by the partitions of a broker.
#[derive(Debug, Default)]
pub(crate) struct BucketGate {
    /// Read by each append, so it is kept beside `fence`.
    is_fenced: AtomicBool,
    fence: Mutex<Fence>,
    /// The partitions whose logs were missing at the start, or are shorter than those in the bucket.
    pub(crate) gone: Mutex<BTreeSet<TopicIdPartition>>,
    /// Notified when a partition that is held can be found among the broker's partitions.
    pub(crate) held: Notify,
}

/// Which topics take no records.
#[derive(Debug, Default)]
pub(crate) struct Fence {
    /// With `Some`, all that are tiered, diskless or selected.
    pub(crate) replaced: Option<(Replacement, Selection)>,
    /// Those that wait for the first look at the owner marker.
    pub(crate) unconfirmed: BTreeSet<Uuid>,
}

impl BucketGate {
    pub(crate) fn with_fence<T>(&self, change: impl FnOnce(&mut Fence) -> T) -> T {
        let mut fence = self.fence.lock();
        let result = change(&mut fence);
        self.is_fenced.store(fence.replaced.is_some() || !fence.unconfirmed.is_empty(), Ordering::Relaxed);
        result
    }
}

impl Partition {
    pub(super) fn check_fence(&self) -> Result<(), PartitionAppendError> {
        let gate = &self.context.bucket;
        if !gate.is_fenced.load(Ordering::Relaxed) {
            return Ok(());
        }
        let fence = gate.fence.lock();
        match &fence.replaced {
            Some((replacement, selection)) if self.log.is_tiered() || selection.has(&self.name.topic) => {
                Err(PartitionAppendError::Replaced(*replacement))
            }
            _ if fence.unconfirmed.contains(&self.id.topic_id) => Err(PartitionAppendError::OwnerUnknown),
            _ => Ok(()),
        }
    }

    /// Clients and followers get NOT_LEADER_OR_FOLLOWER until [`Self::release`], or until another broker leads.
    pub(crate) fn hold(&self) {
        self.is_held.store(true, Ordering::Release);
    }

    /// Holds the log now if this broker leads. Otherwise holds it when the broker is elected, unless it has got a new record by then.
    pub(crate) fn doubt(&self) {
        let leadership = self.leadership();
        self.doubted_below.store(leadership.leader_epoch().0, Ordering::Relaxed);
        if leadership.leads() {
            self.hold();
        }
    }

    pub(super) fn is_doubted(&self) -> bool {
        let epoch = self.doubted_below.load(Ordering::Relaxed);
        epoch > 0 && self.log.latest_epoch() < Some(LeaderEpoch(epoch))
    }

    pub(crate) fn is_held(&self) -> bool {
        self.is_held.load(Ordering::Acquire)
    }

    /// The epoch in which this broker would lead if the partition were not held.
    pub(crate) fn held_epoch(&self) -> Option<LeaderEpoch> {
        let current = self.leadership();
        (current.leads() && self.is_held()).then_some(current.leader_epoch())
    }

    pub(crate) fn release(&self) -> ReplicationProgress {
        self.doubted_below.store(0, Ordering::Relaxed);
        self.is_held.store(false, Ordering::Release);
        ReplicationProgress::of(self.hurry_high_watermark())
    }

    /// Empties a log that is held in `epoch`, and lets it go on at `start`. Waits for the disk.
    pub(crate) fn resume_at(
        &self,
        epoch: LeaderEpoch,
        start: &TierStart,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        self.while_held(epoch, &|| Ok(self.start_at(start, now_ms)?))
    }

    /// Appends committed batches of earlier epochs to a log that is held in `epoch`. Waits for the disk.
    pub(crate) fn resume_with(
        &self,
        epoch: LeaderEpoch,
        batches: &Bytes,
        log_start: Offset,
        now_ms: i64,
    ) -> Result<(), FollowError> {
        self.while_held(epoch, &|| self.append_saved(epoch, batches, log_start, now_ms))
    }

    fn while_held(
        &self,
        epoch: LeaderEpoch,
        change: &dyn Fn() -> Result<(), FollowError>,
    ) -> Result<(), FollowError> {
        let _alone = self.until_nothing_is_written();
        if self.held_epoch() != Some(epoch) {
            return Err(FollowError::NotFollowing(epoch));
        }
        let changed = change();
        self.leadership_mut().begin_epoch_at(self.log.log_end_offset());
        changed
    }
}
