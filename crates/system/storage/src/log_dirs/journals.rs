//! Which data directories have a journal, and what it means for their logs.

use std::sync::Arc;

use types::TopicPartition;

use super::{DataDirectory, DataDirectoryError, DirectoryName, LogDirs};
use crate::{Journal, LogError};

/// Replays the journal of a directory at a start, and tells the operator.
pub(super) fn replay(directory: &mut DataDirectory) -> Result<(), DataDirectoryError> {
    let (replayed, path) = (directory.replay_journal()?, directory.path().display());
    if replayed.segments > 0 {
        tracing::info!(%path, segments = replayed.segments, restored_bytes = replayed.restored_bytes, "journal replayed");
    }
    for reason in replayed.doubts {
        tracing::error!(code = "journal-damaged", %path, reason,
            "acknowledged records may be missing here: the controller will assume that this broker has lost records");
    }
    if let Some(error) = replayed.guard_error {
        tracing::warn!(%path, %error, "Apache Kafka and older releases refuse the directory until milena storage replay has run");
    }
    Ok(())
}

impl LogDirs {
    /// Lets directories have a journal of `bytes`: all, none, or by default those that prefer one. A journal has no files until
    /// [`Journal::commit`] needs them.
    pub fn use_journals(&mut self, is_enabled: Option<bool>, bytes: u64) {
        for (journal, directory) in self.journals.iter_mut().zip(&self.directories) {
            let is_wanted = directory.meta().is_some_and(|meta| is_enabled.unwrap_or(meta.prefers_journal));
            *journal = is_wanted
                .then(|| Journal::new(self.disk.clone(), directory.path(), self.entropy.clone(), bytes));
        }
    }

    /// The journal of a directory, by its index in [`LogDirs::directories`].
    pub fn journal(&self, directory: usize) -> Option<&Arc<Journal>> {
        self.journals[directory].as_ref()
    }

    /// Calls [`Journal::release`] for each journal. This is done now and then, because a release that failed is not due again.
    pub fn release_journals(&self) {
        self.online_journals().for_each(|journal| journal.release());
    }

    fn online_journals(&self) -> impl Iterator<Item = &Arc<Journal>> {
        (0..self.journals.len()).filter_map(|index| self.journal(index).filter(|_| self.is_online(index)))
    }

    /// Whether no broker has used the directory.
    pub(super) fn is_new(&self, index: usize) -> bool {
        let has_no_epoch = self.directories[index].meta().is_some_and(|meta| meta.synced_epoch.is_none());
        has_no_epoch && !self.was_clean(index) && self.list(index).is_ok_and(|logs| logs.is_empty())
    }

    /// Cancels the entries of an earlier log of the partition, before another one takes its name.
    pub(super) fn cancel_entries_of(&self, partition: &TopicPartition) -> Result<(), LogError> {
        let name = DirectoryName::current(partition.clone()).to_string();
        self.online_journals().try_for_each(|journal| journal.cancel(&name))
    }
}
