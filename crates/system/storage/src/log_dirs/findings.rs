//! Losses of logs: those that show before a log is opened, and those that were found then, kept for later requests.

use std::path::Path;

use ::io::disk::OpenMode;
use types::{Offset, TopicPartition};

use super::{DirectoryName, LogDirs};
use crate::checkpoint::OffsetCheckpointKind;
use crate::files::{FileKind, LogDirectory};
use crate::index::OffsetIndex;
use crate::segment::scan::{HeaderScan, LOOKUP_BYTES, ScannedFile};
use crate::{LogError, OpenFiles};

/// A loss of a partition that no later start can detect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFinding {
    /// The partition.
    pub partition: TopicPartition,
    /// What is missing.
    pub missing: String,
}

impl LogDirs {
    /// Whether a log ends before an offset that a checkpoint or the journal knows. Retention never causes that. Ask before
    /// [`LogDirs::find`], which forgets such checkpoints. Lists the log's directory, and reads the end of its newest segment.
    pub fn has_lost_its_end(&self, partition: &TopicPartition) -> bool {
        let name = DirectoryName::current(partition.clone()).to_string();
        let kinds = [OffsetCheckpointKind::RecoveryPoint, OffsetCheckpointKind::Replication];
        let checkpointed = (self.lock().unopened.iter())
            .flat_map(|offsets| kinds.map(|kind| offsets.of(kind).get(partition).copied()))
            .max();
        let journaled = self.absent_segments.get(&name).map(|base_offset| base_offset.plus(1));
        let Some(end) = checkpointed.flatten().max(journaled).filter(|end| *end > Offset(0)) else {
            return false;
        };
        let log = |path: &Path| LogDirectory::new(self.disk.clone(), path.join(&name), OpenFiles::default());
        !self.directories.iter().any(|directory| reaches(&log(directory.path()), end))
    }

    /// Logs and stores a loss of a partition.
    pub fn note_finding(&self, partition: &TopicPartition, missing: String) {
        tracing::error!(code = "records-lost", %partition, missing, "records are lost");
        self.lock().findings.push(LogFinding { partition: partition.clone(), missing });
    }

    /// The losses that were found since the start.
    pub fn findings(&self) -> Vec<LogFinding> {
        self.lock().findings.clone()
    }
}

/// Whether the newest segment begins at `end` or later, or has the offset before it. No file is changed.
fn reaches(log: &LogDirectory, end: Offset) -> bool {
    let Some(base_offset) = log.newest_base_offset() else { return false };
    let path = log.file(base_offset, FileKind::Log, "");
    let is_found_from = |position| -> Result<bool, LogError> {
        let file = log.disk.open(&path, OpenMode::Read).map_err(LogError::io(&path))?;
        let size = file.len().map_err(LogError::io(&path))?;
        let mut scan = HeaderScan::new(ScannedFile::Other(&file, &path), position, size, LOOKUP_BYTES);
        while let Some(batch) = scan.next()? {
            if batch.header.next_offset() >= end {
                return Ok(true);
            }
        }
        Ok(false)
    };
    // After a crash, the index may be wrong.
    let indexed = || OffsetIndex::new(log.clone(), base_offset).lookup_below(end);
    base_offset >= end
        || indexed().and_then(|entry| is_found_from(entry.position)).unwrap_or(false)
        || is_found_from(0).unwrap_or(false)
}
