//! What happens after the offsets of a partition have changed: delayed requests are checked again, coordinators reply, and
//! the controller is asked to confirm changes of the in-sync replicas.

use std::sync::Arc;

use io::Blocking;
use types::TopicIdPartition;
use waits::UnreadLog;

use super::isr_proposals::IsrProposals;
use crate::delayed::{DelayedFetches, DelayedProduces};
use crate::partition::{Advance, Appended, Partition, ReplicationProgress};

/// The coordinators, as the partitions of their topics see them.
pub(crate) trait CoordinatorListener: std::fmt::Debug + Send + Sync {
    /// The high watermark of a partition moved: replies may wait for that.
    fn high_watermark_moved(&self, partition: &Partition);

    /// The partition's log, if it is a coordinator's and the coordinator cannot read it.
    fn unread_log(&self, partition: &Partition) -> Option<UnreadLog>;
}

/// Everything that depends on the offsets of partitions.
#[derive(Debug)]
pub(crate) struct PartitionListeners {
    delayed_produces: DelayedProduces,
    delayed_fetches: DelayedFetches,
    coordinators: Arc<dyn CoordinatorListener>,
    isr_proposals: IsrProposals,
    /// Followers of all topics may have consumers: `replica.selector.class` is set.
    has_selector: bool,
    blocking: Blocking,
}

impl PartitionListeners {
    pub(crate) fn new(
        delayed_produces: DelayedProduces,
        delayed_fetches: DelayedFetches,
        coordinators: Arc<dyn CoordinatorListener>,
        has_selector: bool,
        blocking: Blocking,
    ) -> Self {
        let isr_proposals = IsrProposals::default();
        Self { delayed_produces, delayed_fetches, coordinators, isr_proposals, has_selector, blocking }
    }

    /// A leader has appended.
    pub(crate) fn after_append(&self, partition: &Partition, appended: &Appended) {
        if appended.moved_high_watermark {
            self.high_watermark_moved(partition);
        }
        if appended.has_followers {
            self.delayed_fetches.touch(&partition.id());
        }
    }

    /// A follower has fetched, or the in-sync replicas have changed.
    pub(crate) fn after_replication(
        self: &Arc<Self>,
        partition: &Arc<Partition>,
        progress: ReplicationProgress,
    ) {
        if progress.has_proposal {
            self.isr_proposals.add(partition.id());
        }
        if progress.moved_log_start {
            self.delayed_produces.touch(&partition.id());
        }
        match progress.high_watermark {
            Advance::Stayed => {}
            Advance::Moved => self.high_watermark_moved(partition),
            Advance::Due => {
                let (listeners, partition) = (self.clone(), partition.clone());
                self.blocking.spawn(move || {
                    if partition.catch_up_high_watermark() {
                        listeners.high_watermark_moved(&partition);
                    }
                });
            }
        }
    }

    /// The high watermark has moved. A follower without consumers learns that with its next records.
    pub(crate) fn high_watermark_moved(&self, partition: &Partition) {
        self.delayed_produces.touch(&partition.id());
        match self.has_selector || partition.is_diskless() {
            true => self.delayed_fetches.touch(&partition.id()),
            false => self.delayed_fetches.touch_quietly(&partition.id()),
        }
        self.coordinators.high_watermark_moved(partition);
    }

    /// Checks again every request that waits on a partition.
    pub(crate) fn check_delayed(&self, id: &TopicIdPartition) {
        self.delayed_produces.touch(id);
        self.delayed_fetches.touch(id);
    }

    /// Produce and DeleteRecords requests that wait for replication.
    pub(crate) fn delayed_produces(&self) -> &DelayedProduces {
        &self.delayed_produces
    }

    /// Fetch requests that wait for records.
    pub(crate) fn delayed_fetches(&self) -> &DelayedFetches {
        &self.delayed_fetches
    }

    /// The coordinators, whose replies wait for the high watermark.
    pub(crate) fn coordinators(&self) -> &dyn CoordinatorListener {
        &*self.coordinators
    }

    /// Partitions whose in-sync replicas the controller has to confirm.
    pub(crate) fn isr_proposals(&self) -> &IsrProposals {
        &self.isr_proposals
    }
}
