//! Truncation of a log that is also effective after a crash.

use std::sync::Arc;

use types::{Offset, TopicPartition};

use super::maintenance::offset_of;
use super::{LogDirs, OpenLog};
use crate::checkpoint::OffsetCheckpointKind::{self, Cleaner, LogStart, RecoveryPoint, Replication};
use crate::{Log, LogError, TierStart};

impl LogDirs {
    /// Truncates a log like [`Log::truncate_to`], and updates the checkpoints. Otherwise, after a crash, records
    /// appended in place of the removed ones would be treated as flushed, committed and compacted. Returns whether
    /// there were any; false for a log that is not open.
    ///
    /// # Errors
    /// If the disk fails: nothing may be appended before a retry or [`LogDirs::complete_truncation`] has succeeded.
    pub fn truncate_to(
        &self,
        partition: &TopicPartition,
        offset: Offset,
        now_ms: i64,
    ) -> Result<bool, LogError> {
        self.change_end(partition, |log| log.truncate_to(offset, now_ms))
    }

    /// Empties a log as [`Log::truncate_fully_and_start_at`] does, and updates the checkpoints.
    ///
    /// # Errors
    /// As [`LogDirs::truncate_to`].
    pub fn start_over_at(
        &self,
        partition: &TopicPartition,
        offset: Offset,
        now_ms: i64,
    ) -> Result<(), LogError> {
        self.change_end(partition, |log| log.truncate_fully_and_start_at(offset, now_ms).map(|()| true))?;
        Ok(())
    }

    /// Empties a log, lets it go on where remote storage ends, and updates the checkpoints. After a crash, it is empty at its log start,
    /// or has all that `start` says.
    ///
    /// # Errors
    /// As [`LogDirs::truncate_to`].
    pub fn start_after_tier(
        &self,
        partition: &TopicPartition,
        start: &TierStart,
        now_ms: i64,
    ) -> Result<(), LogError> {
        self.start_over_at(partition, start.log_start, now_ms)?;
        self.change_end(partition, |log| log.skip_tier(start, now_ms).map(|()| true)).map(drop)
    }

    /// Writes what a truncation could not write because the disk was full. Removes nothing.
    ///
    /// # Errors
    /// While the disk has no room for it.
    pub fn complete_truncation(&self, partition: &TopicPartition) -> Result<(), LogError> {
        self.change_end(partition, |log| log.write_epochs().map(|()| false)).map(drop)
    }

    fn change_end(
        &self,
        partition: &TopicPartition,
        change: impl FnOnce(&Arc<Log>) -> Result<bool, LogError>,
    ) -> Result<bool, LogError> {
        let _staying = self.while_nothing_switches();
        let open = self.lock().current.get(partition).cloned();
        let Some(OpenLog { log, directory }) = open else { return Ok(false) };
        let has_changed = change(&log)?;
        // Even if nothing has changed: an earlier attempt may have failed at this point.
        let logs = [(partition.clone(), log)];
        for kind in [RecoveryPoint, LogStart, Replication, Cleaner] {
            self.amend_checkpoint(directory, kind, &logs, |log, written| is_wrong(kind, log, written))?;
        }
        Ok(has_changed)
    }
}

/// Whether a start after a crash would draw a wrong conclusion from this entry of a checkpoint. One that is too low usually only costs time.
fn is_wrong(kind: OffsetCheckpointKind, log: &Log, written: Option<Offset>) -> bool {
    let start = log.log_start_offset();
    match kind {
        // The names of the segments do not tell.
        LogStart if log.is_tiered() || start != log.first_segment_offset() => written != Some(start),
        LogStart => written > Some(start),
        _ => written > offset_of(log, kind),
    }
}
