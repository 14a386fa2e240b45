//! `leader-epoch-checkpoint`: the start offset of each leader epoch (KIP-101).

use std::path::{Path, PathBuf};

use ::io::Disk;
use types::{LeaderEpoch, Offset};

use super::text::{self, CheckpointError};

/// A leader epoch and the first offset written in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEntry {
    /// The epoch.
    pub epoch: LeaderEpoch,
    /// The first offset of that epoch.
    pub start_offset: Offset,
}

/// The file `leader-epoch-checkpoint` in a partition's directory.
#[derive(Clone, Debug)]
pub struct LeaderEpochCheckpoint {
    disk: Disk,
    path: PathBuf,
}

impl LeaderEpochCheckpoint {
    /// The checkpoint in the partition directory `directory`.
    pub fn new(disk: Disk, directory: &Path) -> Self {
        Self { disk, path: directory.join(super::LEADER_EPOCH_CHECKPOINT) }
    }

    /// The entries in the file's order; empty if it does not exist.
    ///
    /// # Errors
    /// When the file cannot be read or is malformed.
    pub fn read(&self) -> Result<Vec<EpochEntry>, CheckpointError> {
        text::read(&self.disk, &self.path, entry)
    }

    /// The content of a file with these entries.
    pub(crate) fn encode(entries: &[EpochEntry]) -> String {
        text::lines(lines(entries))
    }

    /// The entries in the content of a file; `None` if it is malformed.
    pub(crate) fn decode(content: &[u8]) -> Option<Vec<EpochEntry>> {
        text::entries_of(content, Path::new(""), entry).ok()
    }

    /// Replaces the file.
    ///
    /// # Errors
    /// If the file system fails.
    pub fn write(&self, entries: &[EpochEntry]) -> Result<(), CheckpointError> {
        text::write(&self.disk, &self.path, lines(entries))
    }

    /// As [`LeaderEpochCheckpoint::write`], for callers that sync the directory afterwards.
    ///
    /// # Errors
    /// If the file system fails; then the old file still exists.
    pub fn replace(&self, entries: &[EpochEntry]) -> Result<(), CheckpointError> {
        text::replace(&self.disk, &self.path, lines(entries))
    }
}

fn entry(line: &str) -> Option<EpochEntry> {
    let (epoch, start_offset) = line.split_once(' ')?;
    let epoch = LeaderEpoch(epoch.parse().ok()?);
    Some(EpochEntry { epoch, start_offset: Offset(start_offset.trim().parse().ok()?) })
}

fn lines(entries: &[EpochEntry]) -> impl ExactSizeIterator<Item = String> {
    entries.iter().map(|entry| format!("{} {}", entry.epoch, entry.start_offset))
}
