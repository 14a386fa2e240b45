//! Finds the logs in the data directories.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use ::io::Disk;
use types::{TopicPartition, Uuid};

use super::{DataDirectoryError, DirectoryKind, DirectoryName, LogDirs, OpenLogs};
use crate::checkpoint::PartitionMetadataFile;

/// The metadata log's topic: it belongs to the quorum, not to the broker.
pub(super) const METADATA_TOPIC: &str = "__cluster_metadata";

/// A partition's directory found at the start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundLog {
    /// Its partition and its kind.
    pub name: DirectoryName,
    /// Its path.
    pub path: PathBuf,
    /// The topic's id from `partition.metadata`; `None` if there is no such file.
    pub topic_id: Option<Uuid>,
    pub(super) directory: usize,
}

/// Whether a directory that is named like a partition's has files, but none of a log.
pub(super) fn is_foreign(disk: &Disk, directory: &Path) -> bool {
    let entries = disk.read_directory(directory).unwrap_or_default();
    // The second may still have the name of its replacement, if the node was killed while it made the log.
    let is_of_log = |name: &str| name.ends_with(".log") || name.starts_with("partition.metadata");
    !entries.is_empty() && !entries.iter().any(|entry| is_of_log(&entry.name))
}

impl LogDirs {
    /// Lists every partition's directory. Other directories are ignored. A `partition.metadata` that cannot be read is
    /// treated as missing: then the topic's name decides. Checkpointed offsets of partitions without a directory are
    /// removed. A data directory that cannot be listed goes offline.
    ///
    /// # Errors
    /// If this happens to the last one.
    pub fn find(&self) -> Result<Vec<FoundLog>, DataDirectoryError> {
        self.find_assigned(|_, _| false)
    }

    /// As [`LogDirs::find`]. `is_assigned` returns whether the metadata has the replica of a log in the directory with this id: if
    /// there is no other log, a copy there takes its place, as in Kafka.
    ///
    /// # Errors
    /// As there.
    pub fn find_assigned(
        &self,
        is_assigned: impl Fn(&FoundLog, Uuid) -> bool,
    ) -> Result<Vec<FoundLog>, DataDirectoryError> {
        let mut found = Vec::new();
        for directory in (0..self.directories.len()).filter(|directory| self.is_online(*directory)) {
            let listed = match self.list(directory) {
                Ok(listed) => listed,
                Err(error) => {
                    self.lose(directory, error.to_string());
                    if self.online_ids().is_empty() {
                        return Err(error);
                    }
                    continue;
                }
            };
            for (name, path) in listed {
                let metadata = PartitionMetadataFile::new(self.disk.clone(), &path).read();
                let topic_id = metadata.unwrap_or_else(|error| {
                    tracing::warn!(%error, "partition.metadata unreadable, treated as missing");
                    None
                });
                found.push(FoundLog { name, path, topic_id, directory });
            }
        }
        self.complete_moves(&mut found, is_assigned);
        found.retain(|found| self.is_online(found.directory));
        self.forget_all_but(&found);
        Ok(found)
    }

    /// Whether a directory is only named like a partition's, `project-2` say, and has files of another program.
    pub fn is_foreign(&self, found: &FoundLog) -> bool {
        found.topic_id.is_none() && is_foreign(&self.disk, &found.path)
    }

    /// The directories of partitions in a data directory.
    pub(super) fn list(&self, directory: usize) -> Result<Vec<(DirectoryName, PathBuf)>, DataDirectoryError> {
        let data = self.directories[directory].path();
        let listed = self.disk.read_directory(data);
        let listed = listed.map_err(|source| DataDirectoryError::Io { path: data.to_owned(), source })?;
        let directories = listed.into_iter().filter(|entry| entry.is_directory);
        let named = directories
            .filter_map(|entry| Some((DirectoryName::parse(&entry.name)?, data.join(&entry.name))));
        Ok(named.filter(|(name, _)| name.partition.topic.as_ref() != METADATA_TOPIC).collect())
    }

    /// Whether every log in a data directory is open; false if it cannot be listed.
    pub(super) fn are_all_open(&self, directory: usize) -> bool {
        let listed = self.list(directory).inspect_err(|error| {
            tracing::error!(code = "disk-error", %error, "it is unknown whether every log was opened");
        });
        let open = self.lock();
        let is_open = |name: &DirectoryName| {
            open.current.get(&name.partition).is_some_and(|log| log.directory == directory)
        };
        listed.is_ok_and(|listed| {
            listed.iter().all(|(name, _)| name.kind != DirectoryKind::Current || is_open(name))
        })
    }

    fn forget_all_but(&self, found: &[FoundLog]) {
        let has_log: BTreeSet<(usize, &TopicPartition)> = (found.iter())
            .filter(|found| found.name.kind == DirectoryKind::Current)
            .map(|found| (found.directory, &found.name.partition))
            .collect();
        let mut open = self.lock();
        for directory in 0..self.directories.len() {
            for partition in open.unopened[directory].partitions() {
                if !has_log.contains(&(directory, &partition)) {
                    open.forget(directory, &partition);
                }
            }
        }
    }

    /// Adds a directory that an earlier run marked for deletion to the list of directories to remove.
    pub fn resume_deletion(&self, found: FoundLog, now_ms: i64, delay_ms: i64) {
        let deleted = super::DeletedLog { path: found.path, remove_at_ms: now_ms.saturating_add(delay_ms) };
        self.lock().deleted.push(deleted);
    }
}

impl OpenLogs {
    /// Removes the checkpointed offsets of a log that no longer exists; the files may still contain them.
    pub(super) fn forget(&mut self, directory: usize, partition: &TopicPartition) {
        self.unopened[directory].remove(partition);
        self.stale_names.insert(partition.clone());
    }
}
