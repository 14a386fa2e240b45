//! Losses of logs: those that show before a log is opened, and those that were found then, kept for later requests.

use types::{Offset, TopicPartition};

use super::{DirectoryName, LogDirs};
use crate::checkpoint::OffsetCheckpointKind;
use crate::files::{DELETED, FileKind, FileName};

/// A loss of a partition that no later start can detect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFinding {
    /// The partition.
    pub partition: TopicPartition,
    /// What is missing.
    pub missing: String,
}

impl LogDirs {
    /// Whether a checkpoint or the journal knows records of a partition whose segment is gone, with all later ones. Retention never does
    /// that. Ask before [`LogDirs::find`], which forgets such checkpoints. Lists the log's directory.
    pub fn has_lost_newest_segment(&self, partition: &TopicPartition) -> bool {
        let name = DirectoryName::current(partition.clone()).to_string();
        let kinds = [OffsetCheckpointKind::RecoveryPoint, OffsetCheckpointKind::Replication];
        let had_records = (self.lock().unopened.iter())
            .any(|offsets| kinds.iter().any(|kind| offsets.of(*kind).get(partition) > Some(&Offset(0))));
        let Some(base_offset) = self.absent_segments.get(&name).copied().or(had_records.then_some(Offset(0)))
        else {
            return false;
        };
        let listed =
            self.directories.iter().filter_map(|it| self.disk.read_directory(&it.path().join(&name)).ok());
        !(listed.flatten().filter_map(|entry| FileName::parse(&entry.name)))
            .any(|file| file.kind == FileKind::Log && file.mark != DELETED && file.base_offset >= base_offset)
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
