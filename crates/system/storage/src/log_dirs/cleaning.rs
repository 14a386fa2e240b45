//! Chooses the next log to clean, and checkpoints the cleaned offsets.

use std::sync::Arc;

use types::TopicPartition;

use super::LogDirs;
use crate::checkpoint::{CheckpointError, OffsetCheckpointKind};
use crate::cleaner::{CleanError, Cleanable, CleanerSettings, Cleaning};
use crate::{Log, LogError};

/// A log that needs cleaning.
#[derive(Clone, Debug)]
pub struct DirtyLog {
    /// Its partition.
    pub partition: TopicPartition,
    /// The log.
    pub log: Arc<Log>,
    /// The part that can be cleaned.
    pub range: Cleanable,
}

impl LogDirs {
    /// The compacted log with the largest dirty part, of those that are dirtier than their `min.cleanable.dirty.ratio`
    /// or have waited for `max.compaction.lag.ms`. Logs that are being cleaned, or cannot be, are skipped. After a
    /// failed attempt, another log is preferred once: with the next call, the log is considered again.
    pub fn next_to_clean(&self, now_ms: i64) -> Option<DirtyLog> {
        let compacted =
            self.all().into_iter().filter(|(_, log)| log.config().cleanup_policy.compact && !log.is_tiered());
        let fit = compacted.filter(|(_, log)| log.cleaner.is_free() && !log.has_failed());
        let due = fit.filter_map(|(partition, log)| {
            let range = log.cleanable(now_ms).inspect_err(|error| {
                tracing::error!(code = "disk-error", %partition, %error, "the part of a log that has to be cleaned cannot be determined");
            });
            let ratio_min = log.config().min_cleanable_dirty_ratio;
            let range = range.ok().filter(|range| range.is_due(ratio_min))?;
            Some((log.cleaner.take_given_up(), DirtyLog { partition, log, range }))
        });
        let next = due.max_by(|(a_gave_up, a), (b_gave_up, b)| {
            b_gave_up.cmp(a_gave_up).then(a.range.dirty_ratio().total_cmp(&b.range.dirty_ratio()))
        });
        next.map(|(_, dirty)| dirty)
    }

    /// Begins to clean a log. `None` if a cleaning is in progress, or has failed permanently.
    ///
    /// The log is made durable first, and the recovery point is checkpointed: a cleaning leaves gaps, and a recovery
    /// treats gaps above the recovery point as losses if the topic is no longer compacted.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn begin_cleaning(
        &self,
        dirty: &DirtyLog,
        settings: CleanerSettings,
        now_ms: i64,
    ) -> Result<Option<Cleaning>, CleanError> {
        self.make_durable(&dirty.log).inspect_err(|_| dirty.log.cleaner.give_up())?;
        Ok(dirty.log.begin_cleaning(dirty.range, settings, now_ms))
    }

    fn make_durable(&self, log: &Log) -> Result<(), LogError> {
        log.flush()?;
        log.write_epochs()?;
        Ok(self.checkpoint_recovery_points()?)
    }

    /// Writes the checkpoint of the cleaned offsets.
    ///
    /// # Errors
    /// When a checkpoint cannot be written.
    pub fn checkpoint_first_dirty(&self) -> Result<(), CheckpointError> {
        self.write_checkpoints(OffsetCheckpointKind::Cleaner)
    }
}
