//! Small damaged files that a start creates again from the log.

use std::path::{Path, PathBuf};

use io::Disk;
use storage::checkpoint::{CheckpointError, LeaderEpochCheckpoint, PartitionMetadataFile};

/// Files that a start does not need.
#[derive(Debug, Default)]
pub struct Repairs {
    damaged: Vec<(PathBuf, String)>,
}

/// The new suffix of a damaged file; neither Apache Kafka nor Milena reads it.
pub(crate) const DAMAGED: &str = ".damaged";

impl Repairs {
    /// The checkpoints in a metadata log's directory that cannot be read: recovery finds leader epochs in the batches, and the id
    /// of the metadata's topic is always the same.
    pub(super) fn of_checkpoints(disk: &Disk, directory: &Path) -> Self {
        let mut repairs = Self::default();
        let epochs = LeaderEpochCheckpoint::new(disk.clone(), directory).read().map(drop);
        let topic = PartitionMetadataFile::new(disk.clone(), directory).read().map(drop);
        for error in [epochs.err(), topic.err()].into_iter().flatten() {
            if let CheckpointError::Malformed { path, .. } = &error {
                repairs.add(path.clone(), &error);
            }
        }
        repairs
    }

    pub(super) fn add(&mut self, path: PathBuf, reason: &dyn std::error::Error) {
        self.damaged.push((path, reason.to_string()));
    }

    /// Keeps the files under another name.
    ///
    /// # Errors
    /// The first that cannot be renamed, and why.
    pub fn perform(&self, disk: &Disk) -> Result<(), (PathBuf, std::io::Error)> {
        for (path, reason) in &self.damaged {
            let mut aside = path.clone().into_os_string();
            aside.push(DAMAGED);
            let aside = PathBuf::from(aside);
            let renamed = disk.rename(path, &aside);
            renamed
                .and_then(|()| disk.sync_directory(path.parent().unwrap_or(Path::new("."))))
                .map_err(|error| (path.clone(), error))?;
            tracing::warn!(reason, kept_as = %aside.display(), "a corrupt file is rebuilt from the metadata log");
        }
        Ok(())
    }
}
