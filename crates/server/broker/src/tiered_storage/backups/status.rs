//! What a restore would lose.

use backup::{Selection, Treatment};
use config::INTERNAL_TOPICS;
use protocol::private_messages::backup_response::{BackupResponse, LedPartition};
use types::Offset;

use crate::partition::Partition;
use crate::tiered_storage::TieredStorage;

impl TieredStorage {
    /// What this broker knows about catalogs, without partitions.
    pub fn backup_status(&self) -> BackupResponse {
        let (interval, replacement) = (self.catalog_interval(), self.replacement().map(|it| it.to_string()));
        let unsupported = self.segments.source("").err().filter(|_| !self.selection().0.is_empty());
        let (selection, image) = (self.selection(), self.partitions.metadata().image());
        let mut topics = image.topics.iter().filter(|it| !INTERNAL_TOPICS.contains(&&*it.name)).peekable();
        let is_void =
            !selection.0.is_empty() && topics.peek().is_some() && !topics.any(|it| selection.has(&it.name));
        let void =
            is_void.then(|| format!("milena.backup.topics={} selects no topic", selection.0.join(",")));
        let state = self.backups.state.lock();
        // All work of a replaced cluster fails for the one reason.
        let problems = state.problems.iter().filter(|_| replacement.is_none());
        BackupResponse {
            store: self.segments.settings().url(),
            catalog_age_ms: state
                .catalog_ms
                .map_or(-1, |ms| self.ports.clock.now_ms().saturating_sub(ms).max(0)),
            catalog_interval_ms: interval.as_millis() as i64,
            problems: problems.map(|(problem, reason)| format!("{problem}: {reason}")).chain(void).collect(),
            retention_ms: self.period_ms(),
            source_id: self.source_id().unwrap_or_default(),
            faults: replacement
                .into_iter()
                .chain(unsupported)
                .chain(state.waiting_logs.iter().take(10).cloned())
                .collect(),
            ..Default::default()
        }
    }

    /// The partitions that this broker leads, except those of internal topics.
    pub fn saved_partitions(&self) -> Vec<LedPartition> {
        let (selection, is_regular) = (self.selection(), !self.catalog_interval().is_zero());
        let all = self.partitions.all();
        let led =
            all.iter().filter(|it| it.led_epoch().is_some() && !INTERNAL_TOPICS.contains(&&*it.name().topic));
        led.map(|partition| self.describe_saved(partition, &selection, is_regular)).collect()
    }

    /// `is_regular` says that packs are written without `milena backup`.
    pub(super) fn describe_saved(
        &self,
        partition: &Partition,
        selection: &Selection,
        is_regular: bool,
    ) -> LedPartition {
        let (log, offsets, now_ms) = (partition.log(), partition.log().offsets(), self.ports.clock.now_ms());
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
            let complete_ms = self.backups.state.lock().tails_complete_ms;
            (self.saved_end(partition), self.has_tails(partition), complete_ms)
        };
        LedPartition {
            topic: partition.name().topic.to_string(),
            partition: partition.name().partition.0,
            is_tiered: log.is_tiered(),
            is_copying: log.is_tiered() && !log.config().remote_log_copy_disable,
            copied_end: copied_end(partition).0,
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
        let is_left = || self.backups.state.lock().left_at_stop.contains(&partition.id());
        (partition.log().config().storage_mode.may_have_pointers() || is_left())
            && !self.config().tail_interval.is_zero()
            && self.has_backups()
    }

    /// The offset up to which segments and tails have a partition that this broker leads.
    pub fn saved_end(&self, partition: &Partition) -> Offset {
        let tail = self.backups.state.lock().tails.get(&partition.id()).copied();
        let tail = tail
            .filter(|(epoch, _)| self.saving_epoch(partition) == Some(*epoch) && partition.log().is_tiered());
        copied_end(partition).max(tail.map_or(Offset(0), |(_, end)| end))
    }
}

/// The first offset that is neither copied nor deleted.
pub(super) fn copied_end(partition: &Partition) -> Offset {
    partition.log().offsets().local_start.max(partition.log().tiered_end().unwrap_or_default())
}
