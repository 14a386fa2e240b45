//! Which data directory gets a new log: the one that was asked for, else the one with the fewest logs that is not cordoned (KIP-1066).

use std::path::Path;

use types::{TopicPartition, Uuid};

use super::{DirectoryName, LogDirs, OpenLogs, is_named};

/// The number of partitions without a log whose directories are remembered: clients can name any.
const PREFERRED_MAX: usize = 10_000;

impl LogDirs {
    /// Sets the directories that get no new logs, as `cordoned.log.dirs` names them: by their paths, or all by `*`. Other paths are
    /// ignored: a disk that was emptied may have been taken out since.
    pub fn set_cordoned(&self, paths: &[String]) {
        let is_all = paths.iter().any(|path| path == "*");
        let named = paths.iter().filter_map(|path| self.index_of(Path::new(path)));
        self.lock().cordoned = named.chain((0..self.directories.len()).filter(|_| is_all)).collect();
    }

    /// The ids of the directories that get no new logs.
    pub fn cordoned_ids(&self) -> Vec<Uuid> {
        self.lock().cordoned.iter().filter_map(|index| self.directories[*index].id()).collect()
    }

    /// Whether this is the path of a directory of `log.dirs`, in use or not: as it is written there, or from the root.
    pub fn has_directory(&self, path: &Path) -> bool {
        self.index_of(path).is_some() || self.unusable.iter().any(|it| is_named(&it.path, path))
    }

    pub(super) fn index_of(&self, path: &Path) -> Option<usize> {
        self.directories.iter().position(|it| it.takes_new_logs() && is_named(it.path(), path))
    }

    /// Chooses the data directory for a new log, which counts from now on. If all are cordoned, the controller has not known it yet.
    pub(super) fn reserve_directory(&self, partition: &TopicPartition) -> Option<usize> {
        let mut open = self.lock();
        let is_fit = |directory: &usize| {
            self.directories[*directory].takes_new_logs() && !open.offline.contains_key(directory)
        };
        let fit: Vec<usize> = (0..self.directories.len()).filter(is_fit).collect();
        let name = DirectoryName::current(partition.clone()).to_string();
        let preferred = open.preferred.remove(partition);
        let cost = |directory: &usize| {
            let is_taken = self.disk.exists(&self.directories[*directory].path().join(&name));
            let is_cordoned = open.cordoned.contains(directory);
            (is_taken, is_cordoned, preferred != Some(*directory), open.count_in(*directory))
        };
        let chosen = match fit.as_slice() {
            // Thousands of logs need not be counted for each new one.
            [only] => *only,
            _ => fit.into_iter().min_by_key(cost)?,
        };
        open.being_made.insert(partition.clone(), chosen);
        Some(chosen)
    }
}

impl OpenLogs {
    /// Remembers the directory for a log that does not exist yet.
    pub(super) fn prefer(&mut self, partition: &TopicPartition, directory: usize) {
        if self.preferred.len() == PREFERRED_MAX {
            self.preferred.pop_first();
        }
        self.preferred.insert(partition.clone(), directory);
    }

    /// The number of logs in a data directory, with those that are being created.
    fn count_in(&self, directory: usize) -> usize {
        let current = self.current.values().map(|log| log.directory);
        current.chain(self.being_made.values().copied()).filter(|it| *it == directory).count()
    }
}
