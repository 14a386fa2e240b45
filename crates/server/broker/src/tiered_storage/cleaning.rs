//! Compacts the remote segments of a partition. The leader downloads them, and uploads merged segments, which outrank their sources. The next
//! inspection then finds the sources needless.

use std::sync::Arc;

use remote_storage::Index;
use storage::cleaner::{CleanerSettings, TierCleaning};
use storage::{ClosedSegment, SegmentCopy, decode_producer_snapshot};
use tiering::{Change, Cleaned, CleaningPlan, Event, Lineage, Remark, SegmentState, Span};
use types::{LeaderEpoch, Offset};

use super::copy::may_copy;
use super::inspection::unfinished_cleanings;
use super::ledger_topic::Shard;
use super::{Counted, TieredStorage};
use crate::partition::{Partition, TierError};

/// Bounds the file in which a new segment is written, unless one source is larger.
const MERGED_BYTES_MAX: u64 = 256 << 20;

impl TieredStorage {
    /// Runs one cleaning, if one is due. Stops when this broker no longer leads in `epoch`, or the topic's settings change.
    pub(super) async fn clean(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
    ) -> Result<(), TierError> {
        let _turn = self.cleaner_turn.lock().await;
        // A former leader must not go on: its second cleaning could remove a tombstone whose key the new leader has kept.
        if !self.tier.partitions.metadata().catch_up(&self.tier.controller).await
            || partition.led_epoch() != Some(epoch)
        {
            return Ok(());
        }
        let shard = self.tier.ledger.current(partition.id()).await?;
        let abandon = |segment| {
            Event::Changed(Change {
                remark: Some(Remark::OnlyIfUnfinished),
                ..self.tier.change(segment, SegmentState::DeleteStarted)
            })
        };
        let abandoned: Vec<_> =
            unfinished_cleanings(shard.state().ledger.tier(&partition.id()), epoch).cloned().collect();
        self.tier.ledger.write(&shard, abandoned.iter().map(abandon).collect()).await?;

        let Some((plan, mut cleaning)) = self.plan_cleaning(partition, &shard) else { return Ok(()) };
        for (from, span) in plan.sources.iter().filter(|(_, span)| span.end > plan.first_dirty) {
            let dirty = (plan.first_dirty.max(*from), span.clone());
            cleaning.expect_aborted(&self.cold.aborted_in(partition, span).await?, dirty.0);
            let has_room;
            (cleaning, has_room) =
                self.cold.each_window(partition, &dirty, cleaning, TierCleaning::read_keys).await?;
            if !has_room {
                break;
            }
        }
        let cleaned = plan.cleaned(epoch, cleaning.end_keys()?);
        let segment_bytes = u64::from(partition.log().config().segment_bytes.unsigned_abs());
        for group in plan.groups(cleaned.first_dirty, segment_bytes.min(MERGED_BYTES_MAX)) {
            let Some(going_on) = self.replace(partition, &shard, group, cleaning, cleaned).await? else {
                return Ok(());
            };
            cleaning = going_on;
        }
        self.tier.counts.add(&partition.name().topic, Counted::Cleanings, 1);
        tracing::info!(partition = %partition.name(), first_dirty = %cleaned.first_dirty, "remote segments compacted");
        Ok(())
    }

    fn plan_cleaning(&self, partition: &Partition, shard: &Shard) -> Option<(CleaningPlan, TierCleaning)> {
        let (log, now_ms) = (partition.log(), self.tier.ports.clock.now_ms());
        let (offsets, epochs, config) = (log.offsets(), log.leader_epochs(), log.config());
        let plan = {
            let state = Some(shard.state()).filter(|state| !state.has_unknown())?;
            let lineage = Lineage {
                tier: state.ledger.tier(&partition.id()),
                epochs: &epochs,
                log_end: offsets.log_end,
            };
            lineage.cleaning(offsets.log_start..offsets.last_stable, &config, now_ms)?
        };
        let mut settings = CleanerSettings::default();
        if let Some(node) = &*self.tier.node_config() {
            settings.map_bytes_max = usize::try_from(node.log_cleaner.dedupe_buffer_size).unwrap_or(0);
            settings.map_load_factor = node.log_cleaner.io_buffer_load_factor;
        }
        let cleaning =
            TierCleaning::new(log.clone(), plan.first_dirty..plan.sources.last()?.1.end, settings, now_ms);
        Arc::ptr_eq(&config, &log.config()).then_some((plan, cleaning))
    }

    /// Uploads one segment for `group`. Returns the cleaning if it may go on.
    async fn replace(
        &self,
        partition: &Arc<Partition>,
        shard: &Arc<Shard>,
        group: &[(Offset, Span)],
        cleaning: TierCleaning,
        cleaned: Cleaned,
    ) -> Result<Option<TierCleaning>, TierError> {
        let (start, last) = (group[0].0, &group[group.len() - 1].1);
        let bytes = group.iter().map(|(_, span)| span.segment.bytes).sum();
        let replaced = ClosedSegment {
            start,
            end: last.end,
            bytes,
            newer_bytes: 0,
            max_timestamp_ms: last.segment.max_timestamp_ms,
        };
        let mut work = self
            .tier
            .ports
            .blocking
            .run(move || cleaning.begin_segment(replaced).map(|segment| (cleaning, segment)))
            .await?;
        for source @ (from, span) in group {
            work.0.expect_aborted(&self.cold.aborted_in(partition, span).await?, *from);
            (work, _) = self
                .cold
                .each_window(partition, source, work, |(cleaning, segment), window, offsets| {
                    cleaning.copy(segment, window, offsets).map(|()| true)
                })
                .await?;
        }
        let verified = |content: &[u8]| decode_producer_snapshot(content).map(|_| content.to_vec());
        let producers = self.cold.index(partition, &last.segment, Index::Producers, verified).await?;
        let (cleaning, segment) = work;
        let (copy, cleaning) =
            self.tier.ports.blocking.run(move || (cleaning.end_segment(segment, producers), cleaning)).await;
        let copy = SegmentCopy { epochs: CleaningPlan::epochs_of(group), ..copy? };
        let _permit = self
            .copies
            .acquire_permit(self.config().copies_max, bytes.min(self.tier.segments.settings().part_bytes))
            .await;
        let may_go_on = || may_copy(partition, cleaned.leader_epoch) && cleaning.is_up_to_date();
        let is_finished =
            may_go_on() && self.upload(partition, shard, copy, Some(cleaned), &may_go_on).await?;
        Ok(is_finished.then_some(cleaning))
    }
}
