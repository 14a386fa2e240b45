//! What a restore would lose.

use backup::{Selection, Treatment};
use broker::partition::Partition;
use config::INTERNAL_TOPICS;
use metrics::Page;
use metrics::items::tiering;
use protocol::private_messages::backup_response::{BackupResponse, LedPartition};
use types::Offset;

use super::Backups;

impl Backups {
    /// What this broker knows about catalogs, without partitions.
    pub fn backup_status(&self) -> BackupResponse {
        let (interval, replacement) =
            (self.catalog_interval(), self.ownership.replacement().map(|it| it.to_string()));
        let unsupported = self.tier.segments.source("").err().filter(|_| !self.tier.selection().0.is_empty());
        let (selection, image) = (self.tier.selection(), self.tier.partitions.metadata().image());
        let mut topics = image.topics.iter().filter(|it| !INTERNAL_TOPICS.contains(&&*it.name)).peekable();
        let is_void =
            !selection.0.is_empty() && topics.peek().is_some() && !topics.any(|it| selection.has(&it.name));
        let void =
            is_void.then(|| format!("milena.backup.topics={} selects no topic", selection.0.join(",")));
        // All work of a replaced cluster fails for the one reason.
        let problems = self.tier.problems.failures().into_iter().filter(|_| replacement.is_none());
        BackupResponse {
            store: self.tier.segments.settings().url(),
            catalog_age_ms: self
                .catalogs
                .newest_ms()
                .map_or(-1, |ms| self.tier.ports.clock.now_ms().saturating_sub(ms).max(0)),
            catalog_interval_ms: interval.as_millis() as i64,
            problems: problems.chain(void).collect(),
            retention_ms: self.period_ms(),
            source_id: self.tier.source_id().unwrap_or_default(),
            faults: replacement
                .into_iter()
                .chain(unsupported)
                .chain(self.tier.problems.waiting_logs())
                .collect(),
            ..Default::default()
        }
    }

    /// The partitions that this broker leads, except those of internal topics.
    pub fn saved_partitions(&self) -> Vec<LedPartition> {
        let (selection, is_regular) = (self.tier.selection(), !self.catalog_interval().is_zero());
        let all = self.tier.partitions.all();
        let led =
            all.iter().filter(|it| it.led_epoch().is_some() && !INTERNAL_TOPICS.contains(&&*it.name().topic));
        led.map(|partition| self.describe_saved(partition, &selection, is_regular)).collect()
    }

    /// Writes the metrics of the backup.
    pub fn write_metrics(&self, page: &mut Page) {
        let (status, seconds) = (self.backup_status(), |ms: i64| ms as f64 / 1000.0);
        let unsaved_ms = self.saved_partitions().iter().map(|it| it.unsaved_ms).fold(0, i64::max);
        page.add(&tiering::UNSAVED_AGE, &[], seconds(unsaved_ms));
        if status.catalog_age_ms >= 0 {
            page.add(&tiering::CATALOG_AGE, &[], seconds(status.catalog_age_ms));
        }
        page.add(&tiering::BACKUP_FAULTS, &[], status.faults.len());
    }

    /// `is_regular` says that packs are written without `milena backup`.
    pub(super) fn describe_saved(
        &self,
        partition: &Partition,
        selection: &Selection,
        is_regular: bool,
    ) -> LedPartition {
        let (log, offsets, now_ms) =
            (partition.log(), partition.log().offsets(), self.tier.ports.clock.now_ms());
        let (treatment, selected) = self.treatment(selection, partition);
        let is_archived = treatment == Treatment::Archived;
        let chain = selected.chains.as_ref().map(|it| &it.current);
        let chain = chain
            .filter(|it| is_archived && !selected.is_renewed && it.id >= self.ownership.chains_from_ms());
        let (saved_end, is_continuous, complete_ms) = if is_archived {
            (
                offsets.log_start.max(Offset(chain.map_or(0, |it| it.end_offset))),
                is_regular,
                selected.complete_ms(),
            )
        } else {
            let complete_ms = self.state.lock().tails_complete_ms;
            (self.saved_end(partition), self.has_tails(partition), complete_ms)
        };
        LedPartition {
            topic: partition.name().topic.to_string(),
            partition: partition.name().partition.0,
            is_tiered: log.is_tiered(),
            is_copying: log.is_tiered() && !log.config().remote_log_copy_disable,
            copied_end: partition.copied_end().0,
            saved_end: saved_end.0,
            last_stable: offsets.last_stable.0,
            end_offset: offsets.high_watermark.0,
            topic_id: partition.id().topic_id,
            log_start: offsets.log_start.0,
            is_archived,
            is_withheld: treatment == Treatment::Withheld,
            unsaved_ms: match complete_ms {
                _ if !is_continuous => -1,
                _ if saved_end >= offsets.high_watermark => 0,
                since_ms => now_ms.saturating_sub(since_ms.unwrap_or(now_ms)).max(1),
            },
            chain: chain.and_then(|it| backup::encode(it).ok()).unwrap_or_default(),
            ..Default::default()
        }
    }

    pub(super) fn has_tails(&self, partition: &Partition) -> bool {
        let is_left = || self.state.lock().left_at_stop.contains(&partition.id());
        (partition.log().config().storage_mode.may_have_pointers() || is_left())
            && !self.tier.config().tail_interval.is_zero()
            && self.tier.has_backups()
    }

    /// The offset up to which segments and tails have a partition that this broker leads.
    pub(super) fn saved_end(&self, partition: &Partition) -> Offset {
        let tail = self.state.lock().tails.get(&partition.id()).copied();
        let tail = tail
            .filter(|(epoch, _)| self.saving_epoch(partition) == Some(*epoch) && partition.log().is_tiered());
        partition.copied_end().max(tail.map_or(Offset(0), |(_, end)| end))
    }
}
