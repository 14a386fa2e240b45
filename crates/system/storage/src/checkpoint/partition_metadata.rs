//! `partition.metadata`: the topic id of a partition's directory (KIP-516).

use std::io;
use std::path::{Path, PathBuf};

use ::io::Disk;
use ::io::disk::Replacement;
use types::Uuid;

use super::text::CheckpointError;

/// The file `partition.metadata` in a partition's directory.
#[derive(Clone, Debug)]
pub struct PartitionMetadataFile {
    disk: Disk,
    path: PathBuf,
}

impl PartitionMetadataFile {
    /// The file in the partition directory `directory`.
    pub fn new(disk: Disk, directory: &Path) -> Self {
        Self { disk, path: directory.join(super::PARTITION_METADATA) }
    }

    /// The topic id in the file; `None` if there is no file.
    ///
    /// # Errors
    /// When the file cannot be read, has another version than 0, or has no id.
    pub fn read(&self) -> Result<Option<Uuid>, CheckpointError> {
        let content = match self.disk.read(&self.path) {
            Ok(content) => content,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(CheckpointError::io(&self.path, error)),
        };
        let text = String::from_utf8_lossy(&content);
        let mut lines = text.lines();
        let version = lines.next().unwrap_or_default();
        if version != "version: 0" {
            return Err(CheckpointError::malformed(&self.path, 1, version));
        }
        let id_line = lines.next().unwrap_or_default();
        let topic_id: Option<Uuid> = id_line.strip_prefix("topic_id: ").and_then(|id| id.trim().parse().ok());
        match topic_id {
            Some(topic_id) if !topic_id.is_zero() => Ok(Some(topic_id)),
            _ => Err(CheckpointError::malformed(&self.path, 2, id_line)),
        }
    }

    /// Replaces the file.
    ///
    /// # Errors
    /// If the file system fails.
    pub fn write(&self, topic_id: Uuid) -> Result<(), CheckpointError> {
        let written = self.disk.write_atomically(&self.path, text(topic_id).as_bytes());
        written.map_err(|error| CheckpointError::io(&self.path, error))
    }

    /// Begins to replace the file, together with others.
    ///
    /// # Errors
    /// If the file system fails.
    pub fn begin(&self, topic_id: Uuid) -> io::Result<Replacement> {
        self.disk.begin_replacing(&self.path, text(topic_id).as_bytes())
    }
}

fn text(topic_id: Uuid) -> String {
    format!("version: 0\ntopic_id: {topic_id}")
}
