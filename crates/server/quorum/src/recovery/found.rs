//! All directories of partitions on a node, including those that were moved aside.

use std::path::PathBuf;

use config::StorageMode;
use storage::checkpoint::{LeaderEpochCheckpoint, PartitionMetadataFile};
use storage::log_dirs::{DirectoryKind, DirectoryName, has_remote_start};
use types::{LeaderEpoch, Uuid};

use super::{RecoveryError, StoppedNode};
use crate::METADATA_LOG_DIRECTORY;
use crate::inspection::partitions::has_pointers;

/// A directory with a partition's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FoundPartition {
    pub(super) path: PathBuf,
    pub(super) name: DirectoryName,
    pub(super) topic_id: Uuid,
    /// The id of the data directory.
    pub(super) directory_id: Uuid,
    /// An upper bound of the epochs of its records.
    pub(super) leader_epoch: LeaderEpoch,
    /// What the files say about the mode of its topic.
    pub(super) mode: StorageMode,
}

/// A log may have this many epochs more than its checkpoint, which is written with the next flush.
pub(super) const UNWRITTEN_EPOCHS_MAX: i32 = 100;

/// The logs in use and those moved aside, except logs without a topic id.
pub(super) fn partitions(node: &StoppedNode) -> Result<Vec<FoundPartition>, RecoveryError> {
    let mut found = Vec::new();
    for (data_directory, directory_id) in &node.directories {
        let entries = node.disk.read_directory(data_directory).map_err(RecoveryError::io(data_directory))?;
        for entry in entries.iter().filter(|entry| entry.is_directory && entry.name != METADATA_LOG_DIRECTORY)
        {
            let Some(name) = DirectoryName::parse(&entry.name) else { continue };
            if !matches!(name.kind, DirectoryKind::Current | DirectoryKind::Stray) {
                continue;
            }
            let path = data_directory.join(&entry.name);
            let Ok(Some(topic_id)) = PartitionMetadataFile::new(node.disk.clone(), &path).read() else {
                continue;
            };
            let epochs = LeaderEpochCheckpoint::new(node.disk.clone(), &path).read().unwrap_or_default();
            let leader_epoch =
                epochs.last().map_or(0, |last| last.epoch.0).saturating_add(UNWRITTEN_EPOCHS_MAX);
            let leader_epoch = LeaderEpoch(leader_epoch);
            let mode = match has_remote_start(&node.disk, &path, None) {
                _ if has_pointers(&node.disk, &path) => StorageMode::Diskless,
                Ok(true) => StorageMode::Tiered,
                _ => StorageMode::Local,
            };
            found.push(FoundPartition {
                path,
                name,
                topic_id,
                directory_id: *directory_id,
                leader_epoch,
                mode,
            });
        }
    }
    Ok(found)
}
