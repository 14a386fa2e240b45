//! Finds the offset at which a follower continues if its next records are only in remote storage (KIP-405, KIP-1023).

use std::sync::Arc;

use remote_storage::Index;
use storage::{TierStart, copied, decode_producer_snapshot};
use tiering::RemoteSegment;
use types::{LeaderEpoch, NodeId, Offset};

use super::ColdReads;
use crate::partition::{Partition, TierError};
use crate::tiered_storage::Counted;

/// The special timestamps of ListOffsets, as `(timestamp, first ListOffsets version that supports the timestamp)`.
const EARLIEST: (i64, i16) = (-2, 4);
const EARLIEST_LOCAL: (i64, i16) = (-4, 8);
const EARLIEST_PENDING_UPLOAD: (i64, i16) = (-6, 11);

impl ColdReads {
    /// Finds the offset at which a follower starts a new local log, and the leader epochs and the producer state at that offset. The offset
    /// is the end of a remote segment. The leader has all later records on its disk, so the follower can fetch from there. Returns `None`
    /// if the follower needs nothing from remote storage: it can continue at its own log end offset, or at the leader's log start offset.
    pub(crate) async fn find_start(
        &self,
        partition: &Arc<Partition>,
        leader: NodeId,
        epoch: LeaderEpoch,
    ) -> Result<Option<TierStart>, TierError> {
        let found = self.search_start(partition, leader, epoch).await;
        self.tier.counts.add(&partition.name().topic, Counted::Rebuilds, 1);
        self.tier.counts.add(&partition.name().topic, Counted::FailedRebuilds, found.is_err().into());
        found
    }

    async fn search_start(
        &self,
        partition: &Arc<Partition>,
        leader: NodeId,
        epoch: LeaderEpoch,
    ) -> Result<Option<TierStart>, TierError> {
        let follower = Some((self.tier.partitions.metadata().node_id(), epoch));
        let ask = |query| self.tier.ledger.leaders.list_offset(leader, partition.name(), query, follower);
        let mut fetch_start = ask(EARLIEST_LOCAL).await.map_err(TierError::Leader)?;
        if self.tier.config().follows_from_tiers_end && partition.log().is_empty() {
            // KIP-1023: an empty follower skips the records that are already in remote storage. If the query for the first offset that is
            // not uploaded yet fails, the error is ignored: the leader's version may not support the query, or the leader may not have read
            // the ledger yet. The follower then starts at an earlier offset, and merely fetches more records.
            fetch_start = fetch_start.max(ask(EARLIEST_PENDING_UPLOAD).await.unwrap_or_default());
        }
        let log_start = ask(EARLIEST).await.map_err(TierError::Leader)?;
        if fetch_start <= log_start.max(partition.log().log_end_offset()) {
            return Ok(None);
        }
        let shard = self.tier.ledger.current(partition.id()).await?;
        let last = fetch_start.plus(-1);
        let mut candidate = shard.state().ledger.tier(&partition.id()).follower_start(last, None);
        while let Some(segment) = &candidate {
            if self
                .leader_has_segment(partition, (leader, epoch), segment)
                .await
                .map_err(TierError::Leader)?
            {
                return self
                    .read_with_backoff(partition, self.start_after(partition, segment, log_start))
                    .await
                    .map(Some);
            }
            candidate =
                shard.state().ledger.tier(&partition.id()).follower_start(last, Some(segment.as_ref()));
        }
        Err(TierError::NoSegment(last))
    }

    /// Whether the leader's log has the last record of a segment, and therefore all earlier records of the segment.
    async fn leader_has_segment(
        &self,
        partition: &Partition,
        (leader, epoch): (NodeId, LeaderEpoch),
        segment: &RemoteSegment,
    ) -> Result<bool, String> {
        let name = partition.name();
        let last_epoch = segment.epoch_at(segment.end.plus(-1)).unwrap_or(LeaderEpoch::NONE);
        let (found, end) = self.tier.end_of_epoch(leader, name, epoch, last_epoch).await?;
        Ok(found == last_epoch && end >= segment.end)
    }

    pub(in crate::tiered_storage) async fn start_after(
        &self,
        partition: &Partition,
        segment: &Arc<RemoteSegment>,
        log_start: Offset,
    ) -> Result<TierStart, TierError> {
        let _permit = self.reads.acquire_permit(self.tier.config().reads_max, 0).await;
        Ok(TierStart {
            log_start,
            local_start: segment.end,
            epochs: self.index(partition, segment, Index::Epochs, copied::leader_epochs).await?,
            producers: self.index(partition, segment, Index::Producers, decode_producer_snapshot).await?,
        })
    }
}
