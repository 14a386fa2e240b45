//! Brings the remote segments of a partition back to the disk of a replica, newest first. The controller switches remote storage off when
//! every replica has all of them (`diskless::collector_driver`).

use std::sync::Arc;

use config::StorageMode;
use remote_storage::Index;
use storage::cleaner::RecalledSegment;
use storage::{Log, copied, decode_producer_snapshot};
use tiering::{Lineage, Span};
use types::Offset;

use super::TieredStorage;
use super::inspection::has_room;
use crate::partition::{Partition, TierError};

pub(super) fn is_due(log: &Log) -> bool {
    log.config().storage_mode == StorageMode::Recalling && log.log_start_offset() < log.first_segment_offset()
}

impl TieredStorage {
    pub(super) async fn recall(&self, partition: &Arc<Partition>) -> Result<(), TierError> {
        // Each recall has open files, and counts on the free space.
        let _permit = self.copies.acquire_permit(self.config().copies_max, 0).await;
        let (log, shard) = (partition.log(), self.tier.ledger.current(partition.id()).await?);
        let (offsets, epochs, mut end) = (log.offsets(), log.leader_epochs(), log.first_segment_offset());
        let mut spans: Vec<_> = {
            let state = shard.state();
            let lineage = Lineage {
                tier: state.ledger.tier(&partition.id()),
                epochs: &epochs,
                log_end: offsets.log_end,
            };
            lineage.spans_from(offsets.log_start).take_while(|(from, _)| *from < end).collect()
        };
        while is_due(log) {
            let (from, span) =
                spans.pop().filter(|(_, span)| span.end >= end).ok_or(TierError::NoSegment(end.plus(-1)))?;
            // The log may start within a batch.
            let from = if spans.is_empty() { span.segment.start } else { from };
            self.recall_segment(partition, (from, Span { end, ..span })).await?;
            end = from;
        }
        Ok(())
    }

    async fn recall_segment(
        &self,
        partition: &Arc<Partition>,
        source: (Offset, Span),
    ) -> Result<(), TierError> {
        let (from, span @ Span { segment, end }) = &source;
        let (log, offsets, bytes, now_ms) =
            (partition.log().clone(), *from..*end, segment.bytes, self.tier.ports.clock.now_ms());
        let reserve_bytes = self.config().disk_reserve_bytes;
        let begin = move || match has_room(&log, bytes, reserve_bytes) {
            true => Ok(RecalledSegment::begin(log, offsets, now_ms)?),
            false => Err(TierError::Disk(format!(
                "the next segment has {bytes} bytes, and the disk is nearly full: add space, or lower \
                 milena.tiering.disk.reserve.bytes"
            ))),
        };
        let recalled = self.tier.ports.blocking.run(begin).await?;
        let (recalled, _) = self
            .cold
            .each_window(partition, &source, recalled, |it, window, offsets| {
                it.add(window, offsets).map(|()| true)
            })
            .await?;
        let aborted = match segment.has_no_aborts {
            true => Vec::new(),
            false => {
                self.cold.index(partition, segment, Index::Transactions, copied::aborted_transactions).await?
            }
        };
        let producers = match span.is_whole() {
            true => {
                Some(self.cold.index(partition, segment, Index::Producers, decode_producer_snapshot).await?)
            }
            false => None,
        };
        Ok(self.tier.ports.blocking.run(move || recalled.complete(&aborted, producers, now_ms)).await?)
    }
}
