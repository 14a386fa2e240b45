//! Which data directories have a journal, and what it means for their logs.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use types::{Mutex, Offset, TopicPartition};

use super::{DataDirectory, DataDirectoryError, DirectoryName, FoundLog, LogDirs};
use crate::{Journal, LogError, journal};

/// What a data directory has for a journal.
#[derive(Debug)]
pub(super) enum Journaling {
    /// None, by the settings.
    Off,
    /// None, because another program has used the directory and no setting decides.
    Unset,
    On(Arc<Journal>),
    /// That of an earlier process, for the logs that have refused its replay: see [`crate::Replayed::refused`].
    Kept(Mutex<BTreeMap<String, String>>),
}

/// Whether the logs of a data directory share their syncs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JournalState {
    /// They do not, as the settings say.
    Off,
    /// They would with `milena.journal.enable=true`.
    Unset,
    /// They do.
    Working,
    /// The journal has to keep its entries. The node's log has the reason.
    Stalled,
}

/// Replays the journal of a directory at a start, and tells the operator. Adds the segments that it has not found to `absent`.
pub(super) fn replay(
    directory: &mut DataDirectory,
    absent: &mut BTreeMap<String, Offset>,
) -> Result<Journaling, DataDirectoryError> {
    let (replayed, path) = (directory.replay_journal()?, directory.path().display());
    absent.extend(replayed.absent);
    if replayed.segments > 0 {
        tracing::info!(%path, segments = replayed.segments, restored_bytes = replayed.restored_bytes, "journal replayed");
    }
    for reason in replayed.doubts {
        tracing::error!(code = "journal-damaged", %path, reason,
            "acknowledged records may be missing here: the controller will assume that this broker has lost records");
    }
    if let Some(error) = replayed.guard_error {
        tracing::warn!(%path, %error, "Apache Kafka and older releases reject the directory until milena storage replay has run");
    }
    Ok(if replayed.refused.is_empty() {
        Journaling::Off
    } else {
        Journaling::Kept(Mutex::new(replayed.refused))
    })
}

impl LogDirs {
    /// Lets directories have a journal of `bytes`: all, none, or by default those that prefer one. A journal has no files until
    /// [`Journal::commit`] needs them.
    pub fn use_journals(&mut self, is_enabled: Option<bool>, bytes: u64) {
        for (journal, directory) in self.journals.iter_mut().zip(&self.directories) {
            let is_wanted = directory.meta().is_some_and(|meta| is_enabled.unwrap_or(meta.prefers_journal));
            *journal = match journal {
                Journaling::Kept(_) => continue,
                _ if is_wanted => Journaling::On(Journal::new(
                    self.disk.clone(),
                    directory.path(),
                    self.entropy.clone(),
                    bytes,
                )),
                _ if is_enabled.is_none() => Journaling::Unset,
                _ => Journaling::Off,
            };
        }
    }

    /// The journal of a directory, by its index in [`LogDirs::directories`].
    pub fn journal(&self, directory: usize) -> Option<&Arc<Journal>> {
        match &self.journals[directory] {
            Journaling::On(journal) => Some(journal),
            _ => None,
        }
    }

    /// The state of each directory that is online. Does not wait for the disk.
    pub fn journal_states(&self) -> Vec<(&Path, JournalState)> {
        let state = |index: usize| match &self.journals[index] {
            Journaling::Off => JournalState::Off,
            Journaling::Unset => JournalState::Unset,
            Journaling::On(journal) if !journal.is_stalled() => JournalState::Working,
            Journaling::On(_) | Journaling::Kept(_) => JournalState::Stalled,
        };
        let online = (0..self.journals.len()).filter(|index| self.is_online(*index));
        online.map(|index| (self.directories[index].path(), state(index))).collect()
    }

    /// Why a log lacks records that the journal has.
    pub(super) fn replay_refusal(&self, found: &FoundLog) -> Option<String> {
        let Journaling::Kept(refused) = &self.journals[found.directory] else { return None };
        refused.lock().get(&found.name.to_string()).cloned()
    }

    /// Calls [`Journal::release`] for each journal. This is done now and then, because nothing is due in an idle or stalled journal.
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
        for (index, directory) in self.directories.iter().enumerate() {
            if let Journaling::Kept(refused) = &self.journals[index]
                && self.is_online(index)
                && let Some(id) = directory.meta().and_then(|meta| meta.journal)
                && let mut refused = refused.lock()
                && refused.contains_key(&name)
                // While the log is there, no other one can take its name.
                && !self.disk.exists(&directory.path().join(&name))
            {
                let mut others = refused.clone();
                others.remove(&name);
                journal::give_up(&self.disk, directory.path(), id, &others)?;
                *refused = others;
            }
        }
        self.online_journals().try_for_each(|journal| {
            journal.cancel(&name).or_else(|_| {
                // That removes a journal that has failed, with all its entries.
                journal.release();
                journal.cancel(&name)
            })
        })
    }
}
