//! The local copy of the metadata log at a start. The controllers have the whole log: a damaged copy is moved aside,
//! and fetched again.

use std::path::Path;

use storage::LogError;
use storage::checkpoint::CheckpointError;

use crate::METADATA_LOG_DIRECTORY;
use crate::inspection::DAMAGED;
use crate::metadata_log::MetadataLogError;
use crate::raft_driver::{QuorumError, QuorumOptions, RaftDriver};
use crate::snapshot_file::SnapshotError;

/// Opens the log, and begins to follow.
pub(super) fn open(options: &QuorumOptions, data_directory: &Path) -> Result<RaftDriver, QuorumError> {
    match RaftDriver::open(options, data_directory, &mut |_| Ok(())) {
        Err(damage) if is_damage(&damage) => {
            let directory = data_directory.join(METADATA_LOG_DIRECTORY);
            set_aside(options, &directory)
                .map_err(|source| MetadataLogError::Io { path: directory.clone(), source })?;
            tracing::warn!(%damage, directory = %directory.display(),
                "the copy of the metadata log is corrupt; it is fetched again from the controllers");
            RaftDriver::open(options, data_directory, &mut |_| Ok(()))
        }
        opened => opened,
    }
}

/// Whether the content of files is damaged, as opposed to errors of the disk.
fn is_damage(error: &QuorumError) -> bool {
    let is_damaged_snapshot = |error: &SnapshotError| {
        matches!(error, SnapshotError::Batch { .. } | SnapshotError::Incomplete { .. })
    };
    match error {
        QuorumError::Snapshot(error) => is_damaged_snapshot(error),
        QuorumError::Log(error) => match error {
            MetadataLogError::Snapshot(error) => is_damaged_snapshot(error),
            MetadataLogError::Inconsistent(_)
            | MetadataLogError::Batch { .. }
            | MetadataLogError::ForeignTopic { .. }
            | MetadataLogError::Log(
                LogError::Corrupt { .. } | LogError::Checkpoint(CheckpointError::Malformed { .. }),
            )
            | MetadataLogError::PartitionMetadata(CheckpointError::Malformed { .. }) => true,
            _ => false,
        },
        _ => false,
    }
}

/// Keeps every file under another name, which neither Apache Kafka nor Milena reads. Files from an earlier time are
/// removed.
fn set_aside(options: &QuorumOptions, directory: &Path) -> std::io::Result<()> {
    for entry in options.disk.read_directory(directory)? {
        if !entry.is_directory && !entry.name.ends_with(DAMAGED) {
            let (from, to) =
                (directory.join(&entry.name), directory.join(format!("{}{DAMAGED}", entry.name)));
            options.disk.rename(&from, &to)?;
        }
    }
    options.disk.sync_directory(directory)
}
