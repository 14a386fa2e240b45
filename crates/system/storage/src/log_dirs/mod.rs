//! The data directories of a node and the logs in them: Kafka's LogManager.
//!
//! *Order at a start:* examine the directories ([`SurveyedDirectory`]), lock them, begin (removes the clean-shutdown
//! marker), find the logs, open them in parallel. *At a stop:* close every log, write the checkpoints, then the marker.
//! There are no timers here: the owner calls the functions of `maintenance` when they are due.

mod checkpointed_offsets;
mod choice;
mod cleaning;
mod close;
mod create;
mod data_directory;
mod delete;
mod describe;
mod directory_name;
mod find;
mod findings;
mod journals;
mod kept_copies;
mod kept_tail;
mod maintenance;
mod moves;
mod offline;
mod open;
mod progress;
mod remote_start;
mod shared_sync;
mod survey;
mod truncate;

#[cfg(test)]
mod log_dirs_test;
#[cfg(test)]
mod moves_test;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard};

use ::io::{Disk, Entropy};
use types::{BrokerEpoch, Mutex, Offset, RwLock, TopicPartition, Uuid};

use crate::checkpoint::{MetaProperties, OffsetCheckpointKind};
use crate::{Log, LogSettings, OpenFiles};
use delete::UnmarkedLog;
use journals::Journaling;
use offline::Refusals;

pub use checkpointed_offsets::CheckpointedOffsets;
pub use cleaning::DirtyLog;
pub use create::NewLog;
pub use data_directory::{DataDirectory, DataDirectoryError, DirectoryState};
pub use describe::DescribedDirectory;
pub use directory_name::{DirectoryKind, DirectoryName};
pub use find::FoundLog;
pub use findings::LogFinding;
pub use journals::JournalState;
pub use moves::{Move, MoveError};
pub use offline::{Losses, LostDirectory, OfflineDirectory};
pub use open::OpenLogError;
pub use remote_start::has_remote_start;
pub use survey::{MetadataLogFound, SurveyedDirectory};

/// The data directories of a node, locked, and the logs that are open in them.
#[derive(Debug)]
pub struct LogDirs {
    disk: Disk,
    entropy: Entropy,
    settings: LogSettings,
    directories: Vec<DataDirectory>,
    /// By directory.
    journals: Vec<Journaling>,
    /// See [`crate::Replayed::absent`].
    absent_segments: BTreeMap<String, Offset>,
    /// The directory of the metadata log, if it may not contain partitions: locked, and otherwise not used.
    metadata_only: Option<DataDirectory>,
    /// The directory of the metadata log itself, if it must be monitored.
    metadata_log: Option<PathBuf>,
    /// Directories that the start could not use.
    unusable: Vec<OfflineDirectory>,
    /// By directory: whether it was closed cleanly before this start.
    had_clean_shutdown: Vec<bool>,
    /// By directory: the broker epoch at its clean stop.
    clean_shutdown_epochs: Vec<Option<BrokerEpoch>>,
    open: Mutex<OpenLogs>,
    /// Held while a checkpoint is collected and written, so that none overwrites a newer one. Taken before `open`.
    checkpointing: Mutex<()>,
    /// Held while a move begins.
    moving: Mutex<()>,
    /// Held alone while a log changes its data directory, and shared by those who rely on the directory of one.
    switching: RwLock<()>,
}

#[derive(Debug, Default)]
struct OpenLogs {
    current: BTreeMap<TopicPartition, OpenLog>,
    /// By directory: the checkpointed offsets of logs that are not open.
    unopened: Vec<CheckpointedOffsets>,
    /// Logs without a partition whose directories could not be renamed.
    unmarked: Vec<UnmarkedLog>,
    /// Logs of deleted topics, until their files may be removed.
    deleted: Vec<DeletedLog>,
    /// Partitions without a log that may still be in the checkpoints on disk.
    stale_names: BTreeSet<TopicPartition>,
    /// Directories of logs that are being created, and those that a failed attempt could not remove.
    half_made: BTreeSet<PathBuf>,
    /// Partitions whose logs are being created, and the data directory that each one gets.
    being_made: BTreeMap<TopicPartition, usize>,
    /// Logs that are being copied to another data directory.
    moves: BTreeMap<TopicPartition, Arc<Move>>,
    /// Copies of logs that are not removed, because of a failure.
    kept: Vec<(TopicPartition, PathBuf)>,
    /// The data directories that were asked for, of partitions without a log.
    preferred: BTreeMap<TopicPartition, usize>,
    /// Data directories that get no new logs.
    cordoned: BTreeSet<usize>,
    /// Data directories that have failed since the start, and why.
    offline: BTreeMap<usize, String>,
    /// Checkpoints that a directory has refused one time after the other.
    refusals: BTreeMap<(usize, OffsetCheckpointKind), Refusals>,
    /// What was found missing.
    findings: Vec<LogFinding>,
}

/// A log in use.
#[derive(Clone, Debug)]
struct OpenLog {
    log: Arc<Log>,
    /// The index of its data directory.
    directory: usize,
}

/// A log whose directory is marked for deletion.
#[derive(Debug)]
struct DeletedLog {
    path: PathBuf,
    remove_at_ms: i64,
}

/// Whether `name` is `path`, as it is written or from the root.
fn is_named(path: &Path, name: &Path) -> bool {
    path == name || std::path::absolute(path).is_ok_and(|path| path == name)
}

impl LogDirs {
    /// Manages the logs in `directories`. Before their logs are opened, [`LogDirs::find`] must be called.
    ///
    /// Journals are replayed first. A directory where that fails, or whose clean-shutdown marker cannot be removed, is offline from the
    /// beginning.
    ///
    /// # Errors
    /// If this happens to all of them.
    pub fn begin(
        disk: Disk,
        entropy: Entropy,
        settings: LogSettings,
        mut directories: Vec<DataDirectory>,
    ) -> Result<Self, DataDirectoryError> {
        let mut offline = BTreeMap::new();
        let mut states: Vec<DirectoryState> = Vec::with_capacity(directories.len());
        let (count, mut absent_segments) = (directories.len(), BTreeMap::new());
        let mut journals = Vec::from_iter((0..count).map(|_| Journaling::Off));
        for (index, directory) in directories.iter_mut().enumerate() {
            match journals::replay(directory, &mut absent_segments)
                .map(|kept| journals[index] = kept)
                .and_then(|()| directory.begin())
            {
                Ok(state) => states.push(state),
                Err(error) if offline.len() + 1 == count => return Err(error),
                Err(error) => {
                    offline.insert(index, error.to_string());
                    states.push(DirectoryState::default());
                }
            }
        }
        let had_clean_shutdown = states.iter().map(|state| state.had_clean_shutdown).collect();
        let clean_shutdown_epochs = states.iter().map(|state| state.clean_shutdown_epoch).collect();
        let unopened = states.into_iter().map(|state| state.offsets).collect();
        Ok(Self {
            disk,
            entropy,
            settings,
            directories,
            journals,
            absent_segments,
            metadata_only: None,
            metadata_log: None,
            unusable: Vec::new(),
            had_clean_shutdown,
            clean_shutdown_epochs,
            open: Mutex::new(OpenLogs { unopened, offline, ..OpenLogs::default() }),
            checkpointing: Mutex::default(),
            moving: Mutex::default(),
            switching: RwLock::default(),
        })
    }

    /// Also monitors the metadata log in `log`; `only` is its data directory if that has no other logs.
    pub fn keep_metadata_log(&mut self, log: PathBuf, only: Option<DataDirectory>) {
        (self.metadata_log, self.metadata_only) = (Some(log), only);
    }

    /// Adds directories that the start could not use.
    pub fn note_unusable(&mut self, unusable: Vec<OfflineDirectory>) {
        self.unusable = unusable;
    }

    /// Sets `producer.id.expiration.ms` for every log.
    pub fn set_producer_id_expiration_ms(&self, ms: i64) {
        self.settings.producer_id_expiration.set_ms(ms);
    }

    /// Bytes that have been flushed since the recovery points were last written down. A recovery would check them again.
    pub fn bytes_to_check_again(&self) -> u64 {
        self.settings.flushed_bytes.0.load(Ordering::Relaxed)
    }

    /// The open files of its logs.
    pub fn open_files(&self) -> &OpenFiles {
        &self.settings.open_files
    }

    /// Whether transactions are verified: see [`LogDirs::set_transaction_verification`].
    pub fn verifies_transactions(&self) -> bool {
        self.settings.transaction_verification.is_on()
    }

    /// Sets whether the first records of a transaction must be verified with its coordinator
    /// (`transaction.partition.verification.enable`).
    pub fn set_transaction_verification(&self, is_on: bool) {
        self.settings.transaction_verification.set(is_on);
    }

    /// The data directories, in the order of `log.dirs`.
    pub fn directories(&self) -> &[DataDirectory] {
        &self.directories
    }

    /// Whether every directory was closed cleanly before this start.
    pub fn had_clean_shutdown(&self) -> bool {
        self.had_clean_shutdown.iter().all(|was_clean| *was_clean)
    }

    /// The broker epoch at the last clean stop, if all directories have the same (KIP-966).
    pub fn clean_shutdown_epoch(&self) -> Option<BrokerEpoch> {
        let first = (*self.clean_shutdown_epochs.first()?)?;
        self.clean_shutdown_epochs.iter().all(|epoch| *epoch == Some(first)).then_some(first)
    }

    /// The last epoch in which the broker counted only synced records as replicated to it, if all directories were in use then and
    /// are in use now: they contain all that it had acknowledged, although it may not have stopped cleanly.
    pub fn synced_epoch(&self) -> Option<BrokerEpoch> {
        let epoch_of = |directory: &DataDirectory| directory.meta()?.synced_epoch;
        let first = epoch_of(self.directories.first()?)?;
        let are_all_here = self.unusable.is_empty() && self.lock().offline.is_empty();
        let is_whole = are_all_here && self.directories.iter().all(|it| epoch_of(it) == Some(first));
        is_whole.then_some(first)
    }

    /// Writes down in every directory that from this epoch on, the broker counts only synced records as replicated to it. This is called
    /// before any log is opened. A new directory is noted as one that prefers a journal.
    ///
    /// # Errors
    /// If one of the directories refuses. Then nothing is known of this epoch after an unclean end.
    pub fn set_synced_epoch(&mut self, epoch: BrokerEpoch) -> Result<(), DataDirectoryError> {
        for index in 0..self.directories.len() {
            if let Some(meta) = self.directories[index].meta().cloned() {
                let prefers_journal = meta.prefers_journal || self.is_new(index);
                self.directories[index].set_meta(MetaProperties {
                    synced_epoch: Some(epoch),
                    prefers_journal,
                    ..meta
                })?;
            }
        }
        Ok(())
    }

    /// The log of a partition, if it is open.
    pub fn get(&self, partition: &TopicPartition) -> Option<Arc<Log>> {
        self.lock().current.get(partition).map(|open| open.log.clone())
    }

    /// Whether a partition has a log, open or not: one that could not be opened is not replaced by an empty one. The
    /// files of a failed attempt to create one are ignored, and so are those of other programs, and the log of a deleted
    /// topic whose directory could not be renamed.
    pub fn has_log_of(&self, partition: &TopicPartition) -> bool {
        let name = DirectoryName::current(partition.clone()).to_string();
        let open = self.lock();
        let is_left = |path: &PathBuf| {
            open.half_made.contains(path) || open.unmarked.iter().any(|unmarked| unmarked.path == *path)
        };
        let holds = |path: PathBuf| {
            self.disk.is_directory(&path) && !is_left(&path) && !find::is_foreign(&self.disk, &path)
        };
        // A log in an offline directory belongs to another topic with the same name: its own topic is offline, too.
        let mut online =
            self.directories.iter().enumerate().filter(|(index, _)| !open.offline.contains_key(index));
        open.current.contains_key(partition)
            || online.any(|(_, directory)| holds(directory.path().join(&name)))
    }

    /// The id of the directory with a partition's log.
    pub fn directory_id(&self, partition: &TopicPartition) -> Option<Uuid> {
        let directory = self.lock().current.get(partition)?.directory;
        self.directories[directory].id()
    }

    /// Which of the data directories has a partition's log, in the order of `log.dirs`; `None` for a log that is not open.
    pub fn directory_of(&self, partition: &TopicPartition) -> Option<usize> {
        self.lock().current.get(partition).map(|open| open.directory)
    }

    /// All open logs.
    pub fn all(&self) -> Vec<(TopicPartition, Arc<Log>)> {
        self.lock().current.iter().map(|(partition, open)| (partition.clone(), open.log.clone())).collect()
    }

    /// Whether a directory was closed cleanly before this start.
    fn was_clean(&self, directory: usize) -> bool {
        self.had_clean_shutdown[directory]
    }

    fn checkpointing(&self) -> MutexGuard<'_, ()> {
        self.checkpointing.lock()
    }

    fn lock(&self) -> MutexGuard<'_, OpenLogs> {
        self.open.lock()
    }
}
