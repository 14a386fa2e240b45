//! Periodic work: flushes, checkpoints, retention.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use config::TopicConfig;
use types::{Offset, TopicPartition};

use super::{LogDirs, OpenLog, OpenLogs};
use crate::checkpoint::{CheckpointError, OffsetCheckpointKind};
use crate::{Log, LogError};

/// Unflushed bytes that a compacted log may have: its next segment begins with a sync of them, while clients wait.
const COMPACTED_BYTES_MAX: u64 = 16 << 20;

impl LogDirs {
    /// Flushes logs, those with the most unflushed bytes first, until each data directory has at most `bytes_max`
    /// unflushed: so the time of a recovery does not depend on the load before the crash. Compacted logs are flushed earlier.
    /// Returns the number of flushed logs.
    ///
    /// # Errors
    /// The first log that cannot be flushed; it accepts no more appends. The others are flushed anyway.
    pub fn flush_beyond(&self, bytes_max: u64) -> Result<usize, LogError> {
        let (mut flushed, mut first_error) = (0, None);
        for directory in 0..self.directories.len() {
            // A failed log can never be flushed again.
            let logs = self.in_directory(directory).into_iter().map(|(_, log)| (log.unflushed_bytes(), log));
            let mut logs: Vec<(u64, Arc<Log>)> =
                logs.filter(|(bytes, log)| *bytes > 0 && !log.has_failed()).collect();
            let mut unflushed: u64 = logs.iter().map(|(bytes, _)| bytes).sum();
            let is_due = |(bytes, log): &(u64, Arc<Log>)| {
                *bytes > COMPACTED_BYTES_MAX && log.config().cleanup_policy.compact
            };
            logs.sort_unstable_by_key(|each| (is_due(each), each.0));
            while let Some((bytes, log)) = logs.pop_if(|each| unflushed > bytes_max || is_due(each)) {
                let result = log.flush();
                unflushed -= bytes;
                flushed += usize::from(result.is_ok());
                first_error = first_error.or(result.err());
            }
        }
        first_error.map_or(Ok(flushed), Err)
    }

    /// Flushes the logs with a record that has waited as long as their `flush.ms` allows.
    ///
    /// # Errors
    /// The first log that cannot be flushed; it accepts no more appends. The others are flushed anyway.
    pub fn flush_overdue(&self, now_ms: i64) -> Result<(), LogError> {
        let is_overdue = |log: &Log| {
            let waited_ms = log.unflushed_ms(now_ms);
            waited_ms.is_some_and(|waited_ms| waited_ms >= log.config().flush_ms)
        };
        let overdue = self.all().into_iter().filter(|(_, log)| is_overdue(log));
        overdue.map(|(_, log)| log.flush()).fold(Ok(()), Result::and)
    }

    /// Writes the recovery points: everything below them is durable.
    ///
    /// # Errors
    /// When a checkpoint cannot be written.
    pub fn checkpoint_recovery_points(&self) -> Result<(), CheckpointError> {
        self.settings.flushed_bytes.0.store(0, Ordering::Relaxed);
        self.write_checkpoints(OffsetCheckpointKind::RecoveryPoint)
    }

    /// Writes the log start offsets that recovery cannot derive from the names of segments.
    ///
    /// # Errors
    /// When a checkpoint cannot be written.
    pub fn checkpoint_log_starts(&self) -> Result<(), CheckpointError> {
        self.write_checkpoints(OffsetCheckpointKind::LogStart)
    }

    /// Writes the log start offsets of the data directories of these partitions, because records were deleted. Many such
    /// writes may follow each other: a directory that refuses them does not count as failed for that.
    ///
    /// # Errors
    /// The first checkpoint that cannot be written; the others are written anyway.
    pub fn checkpoint_deletions(&self, partitions: &[TopicPartition]) -> Result<(), CheckpointError> {
        let _staying = self.while_nothing_switches();
        let mut directories = BTreeMap::<usize, Vec<_>>::new();
        for partition in partitions {
            if let Some(OpenLog { log, directory }) = self.lock().current.get(partition) {
                directories.entry(*directory).or_default().push((partition.clone(), log.clone()));
            }
        }
        let write = |(directory, logs): (usize, Vec<_>)| {
            self.amend_checkpoint(directory, OffsetCheckpointKind::LogStart, &logs, |log, written| {
                written != log.start_to_checkpoint()
            })
        };
        directories.into_iter().map(write).fold(Ok(()), Result::and)
    }

    /// Rewrites a checkpoint if it has an entry for one of these logs that `is_wrong`, or lacks one. Other logs are not looked at.
    pub(super) fn amend_checkpoint(
        &self,
        directory: usize,
        kind: OffsetCheckpointKind,
        logs: &[(TopicPartition, Arc<Log>)],
        is_wrong: impl Fn(&Log, Option<Offset>) -> bool,
    ) -> Result<(), CheckpointError> {
        let checkpointing = self.checkpointing();
        let of_log =
            |partition| self.directories[directory].with_written(kind, |it| it.get(partition).copied());
        if !self.is_online(directory)
            || logs.iter().all(|(partition, log)| of_log(partition).is_some_and(|it| !is_wrong(log, it)))
        {
            return Ok(());
        }
        let Some(mut offsets) = self.directories[directory].with_written(kind, BTreeMap::clone) else {
            drop(checkpointing);
            return self.write_checkpoint(directory, kind);
        };
        for (partition, log) in logs {
            match offset_of(log, kind) {
                Some(offset) => offsets.insert(partition.clone(), offset),
                None => offsets.remove(partition),
            };
        }
        self.directories[directory].write_checkpoint(kind, offsets)
    }

    /// Writes the high watermarks.
    ///
    /// # Errors
    /// When a checkpoint cannot be written.
    pub fn checkpoint_high_watermarks(&self) -> Result<(), CheckpointError> {
        self.write_checkpoints(OffsetCheckpointKind::Replication)
    }

    /// Writes the checkpoints of every kind.
    ///
    /// # Errors
    /// The first directory where one cannot be written; the others are written anyway.
    pub(super) fn checkpoint_all(&self) -> Result<(), CheckpointError> {
        let directories = 0..self.directories.len();
        directories.map(|directory| self.checkpoint_directory(directory)).fold(Ok(()), Result::and)
    }

    /// Writes the checkpoints of every kind in one data directory.
    ///
    /// # Errors
    /// When one cannot be written; later ones are not written, either.
    pub(super) fn checkpoint_directory(&self, directory: usize) -> Result<(), CheckpointError> {
        self.write_checkpoint(directory, OffsetCheckpointKind::RecoveryPoint)?;
        self.write_checkpoint(directory, OffsetCheckpointKind::LogStart)?;
        self.write_checkpoint(directory, OffsetCheckpointKind::Replication)?;
        self.write_checkpoint(directory, OffsetCheckpointKind::Cleaner)
    }

    /// Writes each directory's checkpoint of this kind, as is done now and then. A directory that refuses it again and again
    /// counts as failed.
    ///
    /// # Errors
    /// The first that cannot be written; the others are written anyway.
    pub(super) fn write_checkpoints(&self, kind: OffsetCheckpointKind) -> Result<(), CheckpointError> {
        let write = |directory| {
            let written = self.write_checkpoint(directory, kind);
            self.note_checkpoint(directory, kind, &written);
            written
        };
        (0..self.directories.len()).map(write).fold(Ok(()), Result::and)
    }

    /// Writes a checkpoint: the offsets of the directory's open logs, and the earlier offsets of the others.
    fn write_checkpoint(&self, directory: usize, kind: OffsetCheckpointKind) -> Result<(), CheckpointError> {
        let _checkpointing = self.checkpointing();
        if !self.is_online(directory) {
            return Ok(());
        }
        let (mut offsets, logs) = {
            let open = self.lock();
            (open.unopened[directory].of(kind).clone(), open.in_directory(directory))
        };
        let told = logs.into_iter().filter_map(|(partition, log)| Some((partition, offset_of(&log, kind)?)));
        offsets.extend(told);
        self.directories[directory].write_checkpoint(kind, offsets)
    }

    /// Removes old segments of the logs whose settings match `is_meant`. Returns their number.
    ///
    /// # Errors
    /// The first log for which this fails. The others are processed anyway.
    pub fn apply_retention(
        &self,
        now_ms: i64,
        is_meant: impl Fn(&TopicConfig) -> bool,
    ) -> Result<usize, LogError> {
        let meant = self.all().into_iter().filter(|(_, log)| is_meant(&log.config()));
        sum_of(meant, |log| log.delete_old_segments(now_ms))
    }

    /// Removes the files of old segments whose delay has passed. Returns their number.
    ///
    /// # Errors
    /// The first file that cannot be removed; the next call tries it again. The others are removed anyway.
    pub fn remove_expired_files(&self, now_ms: i64) -> Result<usize, LogError> {
        sum_of(self.all(), |log| log.remove_expired_files(now_ms))
    }

    pub(super) fn in_directory(&self, directory: usize) -> Vec<(TopicPartition, Arc<Log>)> {
        self.lock().in_directory(directory)
    }
}

impl OpenLogs {
    fn in_directory(&self, directory: usize) -> Vec<(TopicPartition, Arc<Log>)> {
        let inside = self.current.iter().filter(|(_, log)| log.directory == directory);
        inside.map(|(partition, open)| (partition.clone(), open.log.clone())).collect()
    }
}

/// Calls `change` for all logs, even if one fails, and adds the results.
fn sum_of(
    logs: impl IntoIterator<Item = (TopicPartition, Arc<Log>)>,
    work: impl Fn(&Log) -> Result<usize, LogError>,
) -> Result<usize, LogError> {
    let (mut sum, mut result) = (0, Ok(()));
    for (_, log) in logs {
        match work(&log) {
            Ok(done) => sum += done,
            Err(error) => result = result.and(Err(error)),
        }
    }
    result.map(|()| sum)
}

/// The entries of a log in the checkpoints.
pub(super) fn offsets_of(log: &Log) -> Vec<(OffsetCheckpointKind, Offset)> {
    use OffsetCheckpointKind::{Cleaner, LogStart, RecoveryPoint, Replication};
    let kinds = [RecoveryPoint, LogStart, Replication, Cleaner];
    kinds.into_iter().filter_map(|kind| Some((kind, offset_of(log, kind)?))).collect()
}

/// The offset of a log for a checkpoint of this kind, if it needs an entry.
pub(super) fn offset_of(log: &Log, kind: OffsetCheckpointKind) -> Option<Offset> {
    match kind {
        OffsetCheckpointKind::RecoveryPoint => Some(log.recovery_start()),
        OffsetCheckpointKind::LogStart => log.start_to_checkpoint(),
        OffsetCheckpointKind::Replication => Some(log.high_watermark()),
        OffsetCheckpointKind::Cleaner => log.first_dirty_offset(),
    }
}
