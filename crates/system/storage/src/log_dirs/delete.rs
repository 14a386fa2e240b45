//! Removal of logs without a partition: they are renamed at once, and those of deleted partitions are removed after a
//! delay, so that slow readers can finish.

use std::path::PathBuf;
use std::sync::Arc;

use types::TopicPartition;

use super::{
    DataDirectoryError, DeletedLog, DirectoryKind, DirectoryName, FoundLog, LogDirs, OpenLog, OpenLogs,
};
use crate::Log;

/// A log without a partition, whose directory is not renamed yet.
#[derive(Debug)]
pub(super) struct UnmarkedLog {
    partition: TopicPartition,
    /// The index of its data directory.
    directory: usize,
    pub(super) path: PathBuf,
    /// The log, if it is open: new files of it are created in the renamed directory.
    log: Option<Arc<Log>>,
    /// When its files may be removed; `None` if an operator decides.
    remove_at_ms: Option<i64>,
}

impl UnmarkedLog {
    fn unopened(found: &FoundLog, remove_at_ms: Option<i64>) -> Self {
        let FoundLog { name, path, directory, .. } = found.clone();
        Self { partition: name.partition, directory, path, log: None, remove_at_ms }
    }
}

impl LogDirs {
    /// Closes a log and marks its directory for removal. Returns whether there was one.
    ///
    /// # Errors
    /// If the directory cannot be renamed: this is repeated before another log of the partition is created, and with
    /// each [`LogDirs::remove_deleted`].
    pub fn delete(&self, partition: &TopicPartition, now_ms: i64) -> Result<bool, DataDirectoryError> {
        let _staying = self.while_nothing_switches();
        let deleted = self.delete_current(partition, now_ms);
        // Afterwards: without a log, no other move begins.
        self.cancel_move(partition);
        if matches!(deleted, Ok(true)) {
            self.take_kept(partition).iter().for_each(|path| self.discard_copy(partition, path));
        }
        deleted
    }

    fn delete_current(&self, partition: &TopicPartition, now_ms: i64) -> Result<bool, DataDirectoryError> {
        let mut open = self.lock();
        let Some(OpenLog { log, directory }) = open.current.remove(partition) else { return Ok(false) };
        let unmarked = UnmarkedLog {
            partition: partition.clone(),
            directory,
            path: log.path(),
            remove_at_ms: Some(now_ms.saturating_add(log.config().file_delete_delay_ms)),
            log: Some(log),
        };
        self.mark(&mut open, unmarked)?;
        Ok(true)
    }

    /// Marks the directory of a log that is not open, and whose partition was deleted. It has no readers: the next
    /// [`LogDirs::remove_deleted`] removes it.
    ///
    /// # Errors
    /// As [`LogDirs::delete`].
    pub fn delete_unopened(&self, found: &FoundLog, now_ms: i64) -> Result<(), DataDirectoryError> {
        self.mark(&mut self.lock(), UnmarkedLog::unopened(found, Some(now_ms)))
    }

    /// Keeps a log without a partition as a stray log under another name, as in Kafka: nothing is lost, and an operator
    /// can examine it.
    ///
    /// # Errors
    /// As [`LogDirs::delete`].
    pub fn set_aside(&self, found: &FoundLog) -> Result<(), DataDirectoryError> {
        self.mark(&mut self.lock(), UnmarkedLog::unopened(found, None))
    }

    /// Renames a directory with the suffix of `kind`.
    fn mark(&self, open: &mut OpenLogs, unmarked: UnmarkedLog) -> Result<(), DataDirectoryError> {
        let UnmarkedLog { partition, directory, path, log, remove_at_ms } = &unmarked;
        let kind = remove_at_ms.map_or(DirectoryKind::Stray, |_| DirectoryKind::Delete);
        let name = DirectoryName::marked(partition.clone(), kind, self.entropy.bytes16()).to_string();
        let to = path.with_file_name(&name);
        let renamed = match log {
            Some(log) => log.rename_directory(&name),
            None => self.disk.rename(path, &to),
        };
        // A directory that no longer exists needs no new name.
        if let Err(source) = renamed
            && self.disk.exists(path)
        {
            let path = path.clone();
            open.unmarked.push(unmarked);
            return Err(DataDirectoryError::Io { path, source });
        }
        // After a power failure, Apache Kafka must not find a log with pointers under the name of a partition.
        if log.as_ref().is_none_or(|log| log.pointers_start().is_some())
            && let Err(error) = self.disk.sync_directory(self.directories[*directory].path())
        {
            tracing::warn!(path = %to.display(), %error, "the new name of a removed log may not survive a power failure");
        }
        open.forget(*directory, partition);
        match *remove_at_ms {
            Some(remove_at_ms) => open.deleted.push(DeletedLog { path: to, remove_at_ms }),
            None => {
                tracing::warn!(from = %path.display(), to = %to.display(), "a stray log is renamed");
            }
        }
        Ok(())
    }

    /// Marks directories of the selected partitions that could not be renamed before.
    ///
    /// # Errors
    /// The first one that fails again; the others are marked anyway.
    pub(super) fn mark_again(
        &self,
        is_asked_for: impl Fn(&TopicPartition) -> bool,
    ) -> Result<(), DataDirectoryError> {
        // Held all the time: none of them may be used as the log of its partition.
        let mut open = self.lock();
        let (asked_for, others): (Vec<_>, Vec<_>) =
            std::mem::take(&mut open.unmarked).into_iter().partition(|it| is_asked_for(&it.partition));
        open.unmarked = others;
        asked_for.into_iter().map(|it| self.mark(&mut open, it)).fold(Ok(()), Result::and)
    }

    /// Marks all of them that can be renamed now.
    pub(super) fn mark_all_again(&self) {
        if let Err(error) = self.mark_again(|_| true) {
            tracing::warn!(%error, "a stray log cannot be renamed yet");
        }
    }

    /// Removes the directories whose delay has passed. Returns their number.
    ///
    /// # Errors
    /// The first directory that cannot be removed; the next call tries it again. The others are removed anyway.
    pub fn remove_deleted(&self, now_ms: i64) -> std::io::Result<usize> {
        self.mark_all_again();
        let due: Vec<DeletedLog> = {
            let mut open = self.lock();
            let (due, waiting) =
                std::mem::take(&mut open.deleted).into_iter().partition(|log| log.remove_at_ms <= now_ms);
            open.deleted = waiting;
            due
        };
        let (mut removed, mut result) = (0, Ok(()));
        for log in due {
            match self.disk.remove_directory(&log.path) {
                Ok(()) => removed += 1,
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                Err(error) => {
                    tracing::warn!(path = %log.path.display(), %error, "a deleted log cannot be removed yet");
                    self.lock().deleted.push(log);
                    result = result.and(Err(error));
                }
            }
        }
        result.map(|()| removed)
    }
}
