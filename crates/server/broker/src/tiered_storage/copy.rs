//! Copies the closed segments of a partition to remote storage, one segment at a time.

use std::collections::BTreeMap;
use std::io::Read;
use std::sync::Arc;

use io::FileRegion;
use remote_storage::{Cause, Index, NewSegment};
use storage::{ClosedSegment, SegmentCopy, SegmentIndexes};
use tiering::{Change, Cleaned, Event, RemoteSegment, SegmentId, SegmentState};
use types::{LeaderEpoch, Offset, TopicIdPartition};

use super::inspection::{is_due, update_tiered_end};
use super::ledger_topic::Shard;
use super::{Counted, Failed, TieredStorage};
use crate::partition::{Partition, TierError};

/// A reader of a local segment's batches. The region shrinks to the bytes that are not read yet.
struct Batches(FileRegion);

impl Read for Batches {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let wanted = buffer.len().min(self.0.length);
        let read = self.0.file.read_at(&mut buffer[..wanted], self.0.position)?;
        self.0.position += read as u64;
        self.0.length -= read;
        Ok(read)
    }
}

pub(super) fn may_copy(partition: &Partition, epoch: LeaderEpoch) -> bool {
    let log = partition.log();
    partition.led_epoch() == Some(epoch) && log.is_tiered() && !log.config().remote_log_copy_disable
}

impl TieredStorage {
    /// Has the records of a tiered partition below `end` copied in the next round. Closes the active segment for that.
    pub async fn copy_soon(&self, partition: &Partition, end: Offset) -> Result<(), Failed> {
        let id = partition.id();
        let Some(log) = Some(partition.log().clone()).filter(|it| it.is_tiered()) else { return Ok(()) };
        let (end, now_ms) = (end.min(log.log_end_offset()), self.tier.ports.clock.now_ms());
        if self.wanted_copies.lock().get(&id).is_none_or(|rolled| *rolled < end) {
            self.tier.ports.blocking.run(move || log.roll(now_ms)).await?;
            self.wanted_copies.lock().insert(id, end);
        }
        self.tier.hurry();
        Ok(())
    }

    /// Cancels [`Self::copy_soon`] for all partitions but those to `keep`.
    pub fn retain_wanted_copies(&self, keep: impl Fn(&TopicIdPartition) -> bool) {
        self.wanted_copies.lock().retain(|id, _| keep(id));
    }

    /// Whether the next segment is copied regardless of `remote.copy.lag.ms` and `remote.copy.lag.bytes`.
    pub(super) fn is_copy_wanted(&self, partition: &Partition) -> bool {
        self.wanted_copies.lock().get(&partition.id()).is_some_and(|end| *end > partition.copied_end())
    }

    /// Copies all segments that are due. Stops at the first failure, or when this broker no longer leads the partition in `epoch`.
    pub(super) async fn copy_due(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
    ) -> Result<(), TierError> {
        let mut last: Option<ClosedSegment> = None;
        loop {
            let shard = self.tier.ledger.current(partition.id()).await?;
            let inspected = partition.clone();
            let read = shard.clone();
            let now_ms = self.tier.ports.clock.now_ms();
            let next = self.tier.ports.blocking.run(move || {
                update_tiered_end(&inspected, &read, now_ms);
                inspected.log().segments_to_copy()
            });
            let next = next
                .await?
                .first()
                .copied()
                .filter(|first| is_due(partition.log(), first, now_ms) || self.is_copy_wanted(partition));
            let Some(closed) = next.filter(|_| may_copy(partition, epoch)) else { return Ok(()) };
            if last.replace(closed).is_some_and(|last| last.start == closed.start) {
                return Err(TierError::Ledger(format!(
                    "it has not kept the copy from offset {}",
                    closed.start
                )));
            }
            self.copy_in_turn(partition, epoch, &shard, closed).await?;
            if !may_copy(partition, epoch) {
                return Ok(());
            }
        }
    }

    /// Copies one segment within the limits of the broker. It is no error if this broker may no longer copy.
    #[io::boxed]
    pub(super) async fn copy_in_turn(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        shard: &Arc<Shard>,
        closed: ClosedSegment,
    ) -> Result<(), TierError> {
        let config = self.config();
        self.copies.backoff.wait(partition.id(), config.backoff_max).await;
        let _permit = self
            .copies
            .acquire_permit(config.copies_max, closed.bytes.min(self.tier.segments.settings().part_bytes))
            .await;
        let outcome = self.copy(partition, epoch, shard, closed).await;
        if !may_copy(partition, epoch) {
            self.copies.backoff.skip();
            return Ok(());
        }
        self.copies.backoff.note(partition.id(), outcome.as_ref().err(), config.backoff, config.backoff_max);
        self.tier.counts.add(&partition.name().topic, Counted::FailedCopies, outcome.is_err().into());
        outcome
    }

    async fn copy(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        shard: &Arc<Shard>,
        closed: ClosedSegment,
    ) -> Result<(), TierError> {
        self.shared.fill_offsets(partition, closed.start..closed.end).await?;
        let log = partition.log().clone();
        let copy = self.tier.ports.blocking.run(move || log.segment_copy(closed)).await?;
        let Some(copy) = copy.filter(|_| may_copy(partition, epoch)) else { return Ok(()) };
        self.upload(partition, shard, copy, None, &|| may_copy(partition, epoch)).await.map(drop)
    }

    /// Adds a segment to the ledger and the store, as long as `may_copy` holds. Returns whether the ledger has it as finished.
    pub(super) async fn upload(
        &self,
        partition: &Partition,
        shard: &Arc<Shard>,
        copy: SegmentCopy,
        cleaned: Option<Cleaned>,
        may_copy: &(dyn Fn() -> bool + Sync),
    ) -> Result<bool, TierError> {
        self.ownership.check_not_replaced().await?;
        let topic = &partition.name().topic;
        let SegmentCopy { offsets, max_timestamp_ms, batches, is_compressed, epochs, indexes } = copy;
        let segment = Arc::new(RemoteSegment {
            id: SegmentId { topic: topic.clone(), partition: partition.id(), id: self.tier.ports.new_id() },
            start: offsets.start,
            end: offsets.end,
            cleaned,
            bytes: batches.length as u64,
            max_timestamp_ms,
            epochs,
            has_no_aborts: indexes.transactions.is_none(),
            broker: self.tier.partitions.metadata().node_id(),
            started_ms: self.tier.ports.clock.now_ms(),
        });
        self.tier.counts.add(topic, Counted::Copies, 1);
        self.tier.ledger.write(shard, vec![Event::Started(RemoteSegment::clone(&segment))]).await?;
        let check_may_copy =
            || may_copy().then_some(()).ok_or_else(|| Cause::Other.because("it was given up"));
        let rate =
            || self.config().copy_rate.min(self.tier.segments.settings().upload_rate.unwrap_or(u64::MAX));
        let admit = |bytes: usize| async move {
            self.copies.throttle(bytes as u64, rate).await;
            check_may_copy()
        };
        let new =
            NewSegment { batches: Box::new(Batches(batches)), is_compressed, indexes: by_kind(indexes) };
        let copied = self.tier.segments.copy(&segment, new, &partition.tier().meter, admit).await;
        // If this broker may no longer copy the partition (`may_copy`), even a successful upload is marked for deletion, not as finished.
        // The reason is a change of leader: the next leader may already have copied the same records, in a segment with different start and
        // end offsets. When two copies overlap, Apache Kafka's brokers read only the one that has finished last. So finishing this copy
        // would hide the next leader's copy from those brokers.
        let (state, custom_metadata) =
            match copied.clone().and_then(|custom| check_may_copy().map(|()| custom)) {
                Ok(custom) => (
                    SegmentState::CopyFinished,
                    custom.filter(|it| it.len() <= self.config().custom_metadata_bytes_max),
                ),
                Err(_) => (SegmentState::DeleteStarted, None),
            };
        let change = Change { custom_metadata, ..self.tier.change(&segment, state) };
        let written = self.tier.ledger.write(shard, vec![Event::Changed(change)]).await;
        let listed = shard.state().ledger.tier(&partition.id()).entry(segment.id.id).map(|entry| entry.state);
        if listed.is_none() {
            // The segment was deleted from the ledger during the upload. That deletion has missed any objects that were written after it,
            // so the objects are deleted here.
            self.deletions
                .delete_segments(std::slice::from_ref(&segment), &[], &partition.tier().meter)
                .await?;
        }
        copied?;
        written?;
        self.tier.counts.add(
            topic,
            Counted::CopiedBytes,
            if state == SegmentState::CopyFinished { segment.bytes } else { 0 },
        );
        Ok(listed == Some(SegmentState::CopyFinished))
    }
}

/// The indexes of a segment, as the store takes them.
pub fn by_kind(
    SegmentIndexes { offsets, times, producers, epochs, transactions }: SegmentIndexes,
) -> BTreeMap<Index, Vec<u8>> {
    let always = [
        (Index::Offsets, offsets),
        (Index::Times, times),
        (Index::Producers, producers),
        (Index::Epochs, epochs),
    ];
    always.into_iter().chain(transactions.map(|content| (Index::Transactions, content))).collect()
}
