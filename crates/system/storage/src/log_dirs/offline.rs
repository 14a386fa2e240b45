//! Data directories that are not in use: those that a start could not use, and those that fail while the node runs.
//!
//! The removal of a directory causes no errors: open files stay writable, but no start will find them. So the owner
//! must call [`LogDirs::look_after`] every second.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use types::{TopicPartition, Uuid};

use super::{DataDirectory, LogDirs};
use crate::Log;
use crate::checkpoint::{CheckpointError, OffsetCheckpointKind};

/// How often a directory has to refuse a checkpoint, one time after the other, until it counts as failed. Only those count that
/// are written now and then, so that this takes seconds: a fault may pass. Who has to cut a log tries as often as he likes.
const REFUSALS_MAX: u32 = 3;

/// A data directory that is not in use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OfflineDirectory {
    /// Its path.
    pub path: PathBuf,
    /// What is wrong with it.
    pub reason: String,
}

/// A failed directory, and its partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostDirectory {
    /// The directory.
    pub directory: OfflineDirectory,
    /// The partitions with open logs in it.
    pub partitions: Vec<TopicPartition>,
}

/// The losses since the last check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Losses {
    /// Directories.
    pub directories: Vec<LostDirectory>,
    /// Logs that were removed from directories that still exist.
    pub logs: Vec<TopicPartition>,
    /// What is wrong with the metadata log, without which the node cannot continue.
    pub metadata_log: Option<OfflineDirectory>,
}

impl Losses {
    /// Whether nothing was lost.
    pub fn is_empty(&self) -> bool {
        self.directories.is_empty() && self.logs.is_empty() && self.metadata_log.is_none()
    }
}

/// How often a directory has refused a checkpoint since it took it.
#[derive(Debug)]
pub(super) struct Refusals {
    count: u32,
    reason: String,
}

impl LogDirs {
    /// The data directories that are not in use.
    pub fn offline(&self) -> Vec<OfflineDirectory> {
        let open = self.lock();
        let failed = open.offline.iter().map(|(index, reason)| self.offline_directory(*index, reason));
        failed.chain(self.unusable.iter().cloned()).collect()
    }

    /// The ids of the directories that have failed since the start.
    pub fn failed_ids(&self) -> Vec<Uuid> {
        self.lock().offline.keys().filter_map(|index| self.directories[*index].id()).collect()
    }

    /// Whether there is a directory in use for new logs.
    pub fn takes_new_logs(&self) -> bool {
        let fits = self.directories.iter().enumerate().filter(|(_, directory)| directory.takes_new_logs());
        fits.map(|(index, _)| index).any(|index| self.is_online(index))
    }

    /// The ids of the directories in use.
    pub fn online_ids(&self) -> Vec<Uuid> {
        let open = self.lock();
        let online =
            self.directories.iter().enumerate().filter(|(index, _)| !open.offline.contains_key(index));
        online.filter_map(|(_, directory)| directory.id()).collect()
    }

    /// Checks that the directories exist and accept writes, and that the logs still have their files. What is lost is
    /// out of use when this returns.
    pub fn look_after(&self) -> Losses {
        let mut losses = Losses::default();
        for (index, directory) in self.directories.iter().enumerate() {
            if self.is_online(index)
                && let Some(reason) = self.why_failed(index, directory)
            {
                losses.directories.push(self.lose(index, reason));
            }
        }
        losses.metadata_log = self.why_no_metadata_log();
        // There may be thousands of logs, which nobody uses. One that is removed changes its data directory; so does a checkpoint
        // soon after each append, and then a log is found, too, of which only a file was removed.
        let changed = (0..self.directories.len()).filter(|index| self.directories[*index].has_changed());
        for (partition, log) in changed.flat_map(|index| self.in_directory(index)) {
            if !log.is_on_disk() && self.take_out(&partition, &log) {
                self.keep_copies_of(std::slice::from_ref(&partition));
                losses.logs.push(partition);
            }
        }
        losses
    }

    fn why_failed(&self, index: usize, directory: &DataDirectory) -> Option<String> {
        if let Err(error) = directory.look() {
            return Some(error.to_string());
        }
        let open = self.lock();
        let mut refusals = open.refusals.iter().filter(|((directory, _), _)| *directory == index);
        refusals
            .find(|(_, refusals)| refusals.count >= REFUSALS_MAX)
            .map(|(_, refusals)| refusals.reason.clone())
    }

    fn why_no_metadata_log(&self) -> Option<OfflineDirectory> {
        let path = self.metadata_log.as_ref()?;
        let directory = path.parent().unwrap_or(path);
        let offline = |reason| Some(OfflineDirectory { path: directory.to_owned(), reason });
        if let Some(Err(error)) = self.metadata_only.as_ref().map(DataDirectory::look) {
            return offline(error.to_string());
        }
        let is_here = |lost: &OfflineDirectory| lost.path == directory;
        if let Some(lost) = self.offline().into_iter().find(is_here) {
            return Some(lost);
        }
        let is_there = self.disk.is_directory(path);
        if is_there { None } else { offline(format!("{} was removed", path.display())) }
    }

    /// Takes a directory offline.
    pub(super) fn lose(&self, index: usize, reason: String) -> LostDirectory {
        let _staying = self.while_nothing_switches();
        self.journal(index).inspect(|journal| journal.abandon());
        let mut open = self.lock();
        let directory = self.offline_directory(index, &reason);
        let is_here = |path: &Path| path.starts_with(self.directories[index].path());
        open.offline.insert(index, reason);
        open.deleted.retain(|deleted| !is_here(&deleted.path));
        open.unmarked.retain(|unmarked| !is_here(&unmarked.path));
        open.half_made.retain(|path| !is_here(path));
        let lost = open.current.extract_if(.., |_, log| log.directory == index);
        let partitions: Vec<_> = lost.map(|(partition, _)| partition).collect();
        open.moves.retain(|partition, moving| {
            let has_lost_target = moving.directory == index;
            if has_lost_target {
                tracing::error!(code = "move-failed", %partition, "a log stays where it is: the directory that it was moved to has failed");
            }
            !has_lost_target
        });
        drop(open);
        self.keep_copies_of(&partitions);
        LostDirectory { directory, partitions }
    }

    /// Removes an open log whose files no longer exist; false if it was closed or replaced in the meantime.
    fn take_out(&self, partition: &TopicPartition, log: &Arc<Log>) -> bool {
        let mut open = self.lock();
        let is_it = |open: &&super::OpenLog| Arc::ptr_eq(&open.log, log);
        let Some(directory) = open.current.get(partition).filter(is_it).map(|open| open.directory) else {
            return false;
        };
        open.current.remove(partition);
        open.forget(directory, partition);
        true
    }

    pub(super) fn is_online(&self, index: usize) -> bool {
        !self.lock().offline.contains_key(&index)
    }

    /// Notes whether a directory took a checkpoint. Want of room or of file descriptors is no failure of the directory.
    pub(super) fn note_checkpoint(
        &self,
        index: usize,
        kind: OffsetCheckpointKind,
        written: &Result<(), CheckpointError>,
    ) {
        let mut open = self.lock();
        match written {
            Ok(()) => drop(open.refusals.remove(&(index, kind))),
            Err(error) if error.is_temporary() => {}
            Err(error) => {
                let known = open.refusals.remove(&(index, kind)).map_or(0, |refusals| refusals.count);
                let refusals = Refusals { count: known.saturating_add(1), reason: error.to_string() };
                open.refusals.insert((index, kind), refusals);
            }
        }
    }

    fn offline_directory(&self, index: usize, reason: &str) -> OfflineDirectory {
        OfflineDirectory { path: self.directories[index].path().to_owned(), reason: reason.to_owned() }
    }
}
