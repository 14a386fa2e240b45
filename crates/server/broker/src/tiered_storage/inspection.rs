//! Compares a partition's log with the ledger, the list of remote segments. The inspection finds how far the log is copied, which segments
//! retention removes, and which work is due.

use std::cell::Cell;
use std::sync::Arc;

use storage::{ClosedSegment, Log};
use tiering::{Expiry, LeaderLog, Lineage, RemoteSegment, SegmentState, Tier, is_copy_due};
use types::LeaderEpoch;
use waits::TierWait;

use super::TieredStorage;
use super::ledger_topic::Shard;
use crate::partition::{Amount, Partition, TierError, TierSummary};

/// A disk with less free space than this percentage counts as nearly full.
const FREE_PERCENT_MIN: u64 = 15;

/// The copies and deletions that are due for a partition that this broker leads.
#[derive(Debug, Default)]
pub(super) struct DueWork {
    pub(super) copies: bool,
    pub(super) cleans: bool,
    /// The segments to delete.
    pub(super) removals: Vec<Arc<RemoteSegment>>,
    /// Whether the segments in `removals` are deleted because remote storage was switched off for the topic.
    pub(super) is_switched_off: bool,
    /// Whether the log start has moved. The new log start is checkpointed before any segment is deleted.
    pub(super) has_new_start: bool,
}

/// Updates the log's tiered end: the offset up to which the records are in remote storage. Removes copied pointers. May block on disk IO.
pub(super) fn update_tiered_end(partition: &Partition, shard: &Shard, now_ms: i64) {
    let (log, clean_end) = (partition.log(), Cell::new(None));
    log.update_tiered_end(|epochs, offsets| {
        let state = shard.state();
        let lineage = Lineage { tier: state.ledger.tier(&partition.id()), epochs, log_end: offsets.log_end };
        clean_end.set(lineage.clean_end(offsets.log_start));
        lineage.tiered_end(offsets.log_start, offsets.local_start)
    });
    log.update_superseded_end(clean_end.get());
    // Other logs wait for the next check of retention, as in Kafka.
    let is_urgent = log.config().storage_mode.may_have_pointers() || log.pointers_start().is_some();
    if is_urgent
        && log.has_needless_segment()
        && let Err(error) = log.delete_old_segments(now_ms)
    {
        tracing::warn!(partition = %partition.name(), %error, "copied segments stay on the disk");
    }
}

/// Whether the disk of a log can take `bytes` that need not be there. 15 % of the disk stay free, but at most `reserve_bytes`.
pub(crate) fn has_room(log: &Log, bytes: u64, reserve_bytes: u64) -> bool {
    log.space()
        .is_none_or(|space| space.usable >= bytes + (space.total / 100 * FREE_PERCENT_MIN).min(reserve_bytes))
}

/// The segments that cleanings of this leader and of earlier ones have begun, and not finished.
pub(super) fn unfinished_cleanings(tier: &Tier, epoch: LeaderEpoch) -> impl Iterator<Item = &RemoteSegment> {
    let started =
        tier.entries().filter(|entry| entry.state == SegmentState::CopyStarted).map(|entry| &*entry.segment);
    started.filter(move |segment| segment.cleaned.is_some_and(|cleaned| cleaned.leader_epoch <= epoch))
}

/// Whether `segment` has to be copied now. `segment` is the first segment that remote storage lacks.
pub(super) fn is_due(log: &Log, segment: &ClosedSegment, now_ms: i64) -> bool {
    let config = log.config();
    let age_ms = now_ms.saturating_sub(segment.max_timestamp_ms);
    log.is_tiered()
        && !config.remote_log_copy_disable
        && is_copy_due(config.remote_copy_lag(), age_ms, segment.newer_bytes)
}

impl TieredStorage {
    /// Applies retention, updates the partition's status, and returns the work that is due. May block on disk IO. `shard` is the ledger
    /// partition that lists the segments of `partition`. The caller must have read `shard` to its end after this broker became the leader
    /// in `epoch`.
    pub(super) fn inspect(
        &self,
        partition: &Partition,
        epoch: LeaderEpoch,
        shard: &Shard,
    ) -> Result<DueWork, TierError> {
        let log = partition.log();
        let now_ms = self.tier.ports.clock.now_ms();
        let config = log.config();
        let offsets = log.offsets();
        let epochs = log.leader_epochs();
        let leader = LeaderLog {
            leader_epoch: epoch,
            log_start: offsets.log_start,
            local_start: offsets.local_start,
            high_watermark: offsets.high_watermark,
            only_local_bytes: log.only_local_bytes(),
            retention: config.retention(),
        };
        let state = shard.state();
        let tier = state.ledger.tier(&partition.id());
        let lineage = Lineage { tier, epochs: &epochs, log_end: offsets.log_end };
        let is_complete = !state.has_unknown() && state.has_deletions;
        let Expiry { log_start, mut segments } = lineage.expiry(&leader, is_complete, now_ms);
        // The lost segment seems to make its new copy needless. While `state` is held, that copy cannot finish.
        if self.sweeps.is_repairing(partition.id()) {
            segments
                .retain(|it| tier.entry(it.id.id).is_some_and(|it| it.state != SegmentState::CopyStarted));
        }
        let unlisted =
            (!is_complete).then(|| lineage.covered_until(log_start)).filter(|end| *end < offsets.local_start);
        let stored: Amount =
            tier.entries().filter(|it| it.finished.is_some()).map(|it| it.segment.bytes).sum();
        let cleans = lineage.cleaning(log_start..offsets.last_stable, &config, now_ms).is_some()
            || unfinished_cleanings(tier, epoch).next().is_some();
        drop(state);
        let has_new_start = log_start > offsets.log_start;
        if has_new_start {
            if !partition
                .expire_below(epoch, log_start)
                .map_err(|error| TierError::Disk(error.to_string()))?
            {
                return Ok(DueWork::default());
            }
            self.tier.partitions.listeners().delayed_fetches().touch(&partition.id());
        }
        let closed = if config.remote_log_copy_disable { Vec::new() } else { log.segments_to_copy()? };
        let copies = closed.first().is_some_and(|first| is_due(log, first, now_ms));
        let status = partition.tier();
        let to_copy = closed.iter().map(|segment| segment.bytes).sum();
        let requests = status.meter.requests();
        let monthly_cost = requests.monthly_cost(status.since.elapsed(), stored.bytes, self.config().prices);
        let mut waits =
            closed.first().map_or_else(Vec::new, |first| self.waits(partition, first, to_copy, copies));
        waits.extend(unlisted.map(|offset| TierWait::Unlisted { offset: offset.0 }));
        status.set_summary(TierSummary {
            stored,
            to_copy,
            to_delete: segments.iter().map(|segment| segment.bytes).sum(),
            requests,
            monthly_cost: (monthly_cost * 1e6).round() as u64,
            waits,
        });
        Ok(DueWork { copies, cleans, removals: segments, is_switched_off: false, has_new_start })
    }

    /// The waits that `milena why` shows for the closed segments that are not copied yet. `first` is the oldest of these segments.
    ///
    /// The warnings about retention and disk space are added only if the copy of `first` is late, which means that it was already due at
    /// the previous inspection. Otherwise every newly closed segment could cause a warning.
    fn waits(
        &self,
        partition: &Partition,
        first: &ClosedSegment,
        to_copy: Amount,
        is_due: bool,
    ) -> Vec<TierWait> {
        let Amount { segments, bytes } = to_copy;
        let mut waits = vec![TierWait::NotCopied { segments, bytes, is_held_back: !is_due }];
        if partition.tier().note_due(is_due.then_some(first.start)) {
            let log = partition.log();
            let retention = partition.log().config().retention();
            let is_old = retention.ms >= 0
                && self.tier.ports.clock.now_ms().saturating_sub(first.max_timestamp_ms) > retention.ms;
            if is_old || u64::try_from(retention.bytes).is_ok_and(|bytes_max| first.newer_bytes >= bytes_max)
            {
                waits.push(TierWait::OutlivesRetention { bytes });
            }
            let space = log.space().filter(|space| space.usable < space.total / 100 * FREE_PERCENT_MIN);
            waits.extend(space.map(|space| TierWait::DiskFills { usable_bytes: space.usable }));
        }
        waits
    }
}
