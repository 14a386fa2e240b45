//! Copies the records of segments that the store has lost again, if the leader's disk still has them.
//!
//! *Invariant:* the deletion of a lost segment is recorded only after a read has missed one of its objects, and finished copies have all
//! its records. The ledger gets only the records of ordinary copies and deletions.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::TryStreamExt;
use remote_storage::{Cause, Index, Meter, StoreError};
use tiering::{Lineage, RemoteSegment, Repair, SegmentState};
use types::{LeaderEpoch, Uuid};

use super::TieredStorage;
use super::copy::may_copy;
use super::ledger_topic::Shard;
use crate::partition::{Partition, TierError};

impl TieredStorage {
    /// Replaces segments that a listing lacks, oldest first. Leaves those in `missing` that it has neither replaced nor found.
    #[io::boxed]
    pub(super) async fn repair_segments(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        shard: &Arc<Shard>,
        missing: &mut BTreeSet<Uuid>,
    ) {
        let suspects: Vec<_> = (shard.state().ledger.tier(&partition.id()).entries())
            .filter(|it| it.state == SegmentState::CopyFinished && missing.contains(&it.segment.id.id))
            .map(|it| it.segment.clone())
            .collect();
        for segment in suspects {
            match self.repair_segment(partition, epoch, shard, &segment, missing).await {
                Ok(true) => _ = missing.remove(&segment.id.id),
                Ok(false) => {}
                Err(error) => {
                    tracing::warn!(code = "remote-storage", partition = %partition.name(), %error, "a lost segment is not replaced yet");
                    // A damaged local segment must not stop the repair of the others.
                    if !matches!(error, TierError::Disk(_)) {
                        return;
                    }
                }
            }
        }
    }

    /// Returns whether the store has the records of `lost` now.
    async fn repair_segment(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        shard: &Arc<Shard>,
        lost: &Arc<RemoteSegment>,
        missing: &BTreeSet<Uuid>,
    ) -> Result<bool, TierError> {
        let meter = &partition.tier().meter;
        let next_step = || {
            let offsets = partition.log().offsets();
            let epochs = &partition.log().leader_epochs();
            let step = Lineage {
                tier: shard.state().ledger.tier(&partition.id()),
                epochs,
                log_end: offsets.log_end,
            }
            .repair(lost, missing, offsets.log_start, offsets.local_start);
            step.filter(|_| may_copy(partition, epoch))
        };
        if next_step().is_none() {
            return Ok(false);
        }
        match self.read_each_object(lost, meter).await {
            Err(error) if error.cause == Cause::NotFound => {}
            read => return Ok(read.map(|()| true)?),
        }
        let mut last = None;
        while let Some(step) = next_step().filter(|it| last.replace(*it) != Some(*it)) {
            let Repair::Copy(offset) = step else {
                self.remove(shard, std::slice::from_ref(lost), meter).await?;
                tracing::warn!(code = "remote-storage", partition = %partition.name(), start = %lost.start, end = %lost.end, "remote storage had lost a segment, which was copied again");
                return Ok(true);
            };
            let log = partition.log().clone();
            let now_ms = self.tier.ports.clock.now_ms();
            if let Some(closed) =
                self.tier.ports.blocking.run(move || log.close_segment_at(offset, now_ms)).await?
            {
                self.copy_in_turn(partition, epoch, shard, closed).await?;
            }
        }
        Ok(false)
    }

    /// Reads a little of each object that a reader needs.
    async fn read_each_object(&self, segment: &Arc<RemoteSegment>, meter: &Meter) -> Result<(), StoreError> {
        let open = self.tier.segments.open(segment, meter).await?;
        self.tier.segments.read(&open, 0..1, meter).try_next().await?;
        for index in [Index::Epochs, Index::Producers, Index::Offsets, Index::Times] {
            self.tier.segments.index(&open, index, meter).await?;
        }
        Ok(())
    }
}
