//! A partition of a diskless topic: batches that wait for their upload, and pointers that are outdated.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use net::ConnectionContext;
use replication::LeadershipChange;
use waits::BatchStage;

use super::Partition;

/// Counts a batch while it is on its way from this broker to the leader. With its connection, and its stage.
#[derive(Debug)]
pub(crate) struct BufferedBatch(pub(crate) Arc<Partition>, u64, BatchStage);

impl BufferedBatch {
    pub(crate) fn new(partition: Arc<Partition>, producer: &ConnectionContext, bytes: usize) -> Self {
        partition.buffered.fetch_add(1, Ordering::AcqRel);
        partition.tier().activity.lock().begin_batch(producer, bytes);
        Self(partition, producer.id, BatchStage::Room)
    }

    pub(crate) fn enter(&mut self, stage: BatchStage) {
        self.0.tier().activity.lock().move_batch(std::mem::replace(&mut self.2, stage), stage);
    }
}

impl Drop for BufferedBatch {
    fn drop(&mut self) {
        self.0.tier().activity.lock().end_batch(self.1, self.2);
        self.0.buffered.fetch_sub(1, Ordering::AcqRel);
        self.0.batch_left_buffer.notify_waiters();
    }
}

impl Partition {
    /// Whether new batches go to remote storage at once.
    pub fn is_diskless(&self) -> bool {
        self.is_diskless.load(Ordering::Relaxed)
    }

    /// The batches that this broker has taken, and that the leader has not appended yet.
    pub fn buffered_batches(&self) -> u32 {
        self.buffered.load(Ordering::Acquire)
    }

    /// Whether the next batch goes into the buffer. After a switch to another mode, waits until the buffer has no batch of the partition:
    /// if new batches queued up behind those, a busy partition would never leave the buffer.
    pub async fn stays_buffered(&self) -> bool {
        loop {
            let (left, is_diskless) = (self.batch_left_buffer.notified(), self.is_diskless());
            if is_diskless || self.buffered_batches() == 0 {
                return is_diskless;
            }
            left.await;
        }
    }

    /// Removes the pointers of a log that has just been opened, if the topic became local while this broker was away and was no replica.
    /// Their objects are deleted, and the leader has the records.
    pub(super) fn cut_outdated_pointers(&self, first: &LeadershipChange) {
        let is_outdated = !self.log.is_tiered()
            && first.leader != self.context.local
            && !first.isr.contains(&self.context.local);
        let Some(offset) = self.log.pointers_start().filter(|_| is_outdated) else { return };
        let partition = &self.name;
        match self.truncate(|dirs| dirs.truncate_to(partition, offset, 0)) {
            Ok(_) => {
                tracing::warn!(%partition, %offset, "the topic is no longer diskless: its records are copied from the leader again")
            }
            Err(error) => {
                tracing::error!(code = "disk-error", %partition, %error, "outdated pointers cannot be removed")
            }
        }
    }
}
