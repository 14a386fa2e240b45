//! Deletes segments from remote storage. The start of a deletion is written to the ledger before any object is deleted. Readers then stop
//! using the segment, and any broker can finish the deletion after a failure.

use std::sync::Arc;

use remote_storage::Meter;
use tiering::{Change, Event, RemoteSegment, SegmentState};
use types::{LeaderEpoch, TopicIdPartition};

use super::ledger_topic::Shard;
use super::{Counted, TieredStorage};
use crate::partition::{Partition, TierError};

/// The number of segments that are deleted together. One delete request to S3 can name the objects of this many segments.
const SEGMENTS_AT_ONCE: usize = 200;

impl TieredStorage {
    /// Deletes segments of one partition.
    pub(super) async fn remove(
        &self,
        shard: &Arc<Shard>,
        segments: &[Arc<RemoteSegment>],
        meter: &Meter,
    ) -> Result<(), TierError> {
        // A mark is a record of a deletion, which a later owner would finish.
        self.deletions.check_may_record_deletions().await?;
        // All segments are marked as `DeleteStarted` before any object is deleted. If marking and deleting alternated, a slow store would
        // delay the marking of the later segments, and by then the decision to delete them could be outdated.
        for some in segments.chunks(SEGMENTS_AT_ONCE) {
            self.mark(shard, some, SegmentState::DeleteStarted).await?;
        }
        for some in segments.chunks(SEGMENTS_AT_ONCE) {
            let is_unfinished = |segment: &Arc<RemoteSegment>| {
                shard
                    .state()
                    .ledger
                    .tier(&segment.id.partition)
                    .entry(segment.id.id)
                    .is_some_and(|it| it.finished.is_none())
            };
            let unfinished: Vec<_> = some.iter().filter(|segment| is_unfinished(segment)).cloned().collect();
            self.delete_objects(some, &unfinished, meter).await?;
            self.mark(shard, some, SegmentState::DeleteFinished).await?;
        }
        Ok(())
    }

    /// Deletes the segments of a topic whose remote storage was switched off (KIP-950).
    pub(super) async fn remove_switched_off(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        shard: &Arc<Shard>,
        segments: &[Arc<RemoteSegment>],
    ) -> Result<(), TierError> {
        // Catch up with the controller first: remote storage may have been switched on again while this broker was cut off from the
        // controller.
        let is_current = self.tier.partitions.metadata().catch_up(&self.tier.controller).await;
        if is_current && !partition.log().is_tiered() && partition.led_epoch() == Some(epoch) {
            self.remove(shard, segments, &partition.tier().meter).await?;
        }
        Ok(())
    }

    /// Deletes the remote segments of a partition whose topic is no longer in the metadata.
    pub(super) async fn remove_orphan(&self, id: TopicIdPartition, shard: &Arc<Shard>) {
        let segments: Vec<_>;
        let abandoned: Vec<_>;
        {
            let state = shard.state();
            let tier = state.ledger.tier(&id);
            segments = tier.entries().map(|entry| entry.segment.clone()).collect();
            abandoned = tier.abandoned().cloned().collect();
        }
        // Catch up with the controller first: the topic may be missing from this broker's metadata only because the topic is new.
        let metadata = self.tier.partitions.metadata();
        if !metadata.catch_up(&self.tier.controller).await
            || metadata.image().topics.by_id(id.topic_id).is_some()
        {
            return;
        }
        let meter = Meter::default();
        let removed = match segments.is_empty() {
            true => self.delete_objects(&abandoned, &abandoned, &meter).await,
            false => self.remove(shard, &segments, &meter).await,
        };
        if let (Err(error), Some(segment)) = (removed, segments.first()) {
            let topic = &*segment.id.topic;
            let partition = id.partition;
            tracing::warn!(code = "remote-storage", topic, %partition, %error, "the segments of a deleted topic are not deleted yet");
        }
    }

    /// Deletes the objects of `segments`. `unfinished` lists the segments whose copy never finished; any open uploads of these segments are
    /// aborted first.
    pub(super) async fn delete_objects(
        &self,
        segments: &[Arc<RemoteSegment>],
        unfinished: &[Arc<RemoteSegment>],
        meter: &Meter,
    ) -> Result<(), TierError> {
        let Some(first) = segments.first() else { return Ok(()) };
        let config = self.config();
        self.removals.backoff.wait(first.id.partition, config.backoff_max).await;
        let _permit = self.removals.acquire_permit(config.removals_max, 0).await;
        let outcome = self.deletions.delete_segments(segments, unfinished, meter).await;
        let count = segments.len() as u64;
        self.removals.backoff.note(
            first.id.partition,
            outcome.as_ref().err(),
            config.backoff,
            config.backoff_max,
        );
        self.tier.counts.add(&first.id.topic, Counted::Deletions, count);
        self.tier.counts.add(
            &first.id.topic,
            Counted::FailedDeletions,
            if outcome.is_err() { count } else { 0 },
        );
        outcome
    }

    /// Writes `state` to the ledger for each segment. Skips segments that already have `state` or are no longer in the ledger.
    async fn mark(
        &self,
        shard: &Arc<Shard>,
        segments: &[Arc<RemoteSegment>],
        state: SegmentState,
    ) -> Result<(), TierError> {
        let event = |segment: &Arc<RemoteSegment>| {
            let known = shard.state();
            let entry = known
                .ledger
                .tier(&segment.id.partition)
                .entry(segment.id.id)
                .filter(|it| it.state != state)?;
            Some(Event::Changed(Change {
                custom_metadata: entry.custom_metadata.clone(),
                ..self.tier.change(segment, state)
            }))
        };
        self.tier.ledger.write(shard, segments.iter().filter_map(event).collect()).await
    }
}
