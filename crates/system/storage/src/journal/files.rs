//! The two files of a journal, which are written in turn, and the guard in `meta.properties` that keeps other programs out.
//!
//! *Order:* the files are durable before the guard, and the guard before the first entry. The entries are gone before the guard.

use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};

use ::io::disk::{BLOCK_BYTES, OpenMode};
use ::io::{Disk, DiskFile};
use types::Uuid;

use super::format::{Lap, ROUND_BYTES_MAX, Round};
use crate::LogError;
use crate::checkpoint::{MetaProperties, MetaPropertiesError};

/// A file grows by zeros, so that most syncs change no metadata of the file system.
const GROWTH_BYTES_MAX: u64 = 1 << 20;

/// The files of a journal that is in use.
#[derive(Debug)]
pub(super) struct Files {
    files: [DiskFile; 2],
    lengths: [u64; 2],
    /// Entries with batches end here.
    file_bytes: u64,
    pub(super) lap: Lap,
    /// Of the next round, in the file of `lap`.
    position: u64,
    pub(super) round: Round,
}

/// The file of a lap.
pub(super) fn path(directory: &Path, lap_number: u64) -> PathBuf {
    directory.join(format!("milena-journal-{}", lap_number % 2))
}

impl Files {
    pub(super) fn create(
        disk: &Disk,
        directory: &Path,
        journal: Uuid,
        file_bytes: u64,
    ) -> Result<Self, LogError> {
        let create = |number| {
            let path = path(directory, number);
            let created = disk.open(&path, OpenMode::ReadWriteOrCreate).and_then(|file| file.set_len(0));
            let file = created.and_then(|()| disk.open(&path, OpenMode::Direct));
            file.and_then(|file| begin_lap(&file, Lap { journal, number }).map(|()| file))
                .map_err(LogError::io(path))
        };
        let files = [create(0)?, create(1)?];
        disk.sync_directory(directory).map_err(LogError::io(directory))?;
        change_meta(disk, directory, |meta| meta.journal = Some(journal))?;
        let (start, lap) = (BLOCK_BYTES as u64, Lap { journal, number: 0 });
        let round =
            Round::new(ROUND_BYTES_MAX.min(file_bytes as usize) + growth_bytes(file_bytes) + BLOCK_BYTES);
        Ok(Self { files, lengths: [start; 2], file_bytes, lap, position: start, round })
    }

    /// Whether the round can take an entry of this size.
    pub(super) fn has_room(&self, entry_bytes: usize) -> bool {
        let length = self.round.length() + entry_bytes;
        length <= ROUND_BYTES_MAX && self.position + length as u64 <= self.file_bytes
    }

    /// Makes the round durable.
    pub(super) fn write_round(&mut self) -> io::Result<()> {
        let side = (self.lap.number % 2) as usize;
        let size = self.round.length().next_multiple_of(BLOCK_BYTES);
        let end = self.position + size as u64;
        let zeros = if end > self.lengths[side] { growth_bytes(self.file_bytes) } else { 0 };
        let bytes = self.round.seal(self.lap, size + zeros);
        self.files[side].append(&mut [IoSlice::new(bytes)], self.position)?;
        self.files[side].sync()?;
        (self.position, self.lengths[side]) = (end, self.lengths[side].max(end + zeros as u64));
        Ok(())
    }

    /// Goes on in the other file, in which [`begin_lap`] has prepared the next lap.
    pub(super) fn turn(&mut self) {
        (self.lap.number, self.position) = (self.lap.number + 1, BLOCK_BYTES as u64);
    }

    /// The file that is not being written, and its next lap.
    pub(super) fn other(&self) -> (DiskFile, Lap) {
        let number = self.lap.number + 1;
        (self.files[(number % 2) as usize].clone(), Lap { number, ..self.lap })
    }
}

fn growth_bytes(file_bytes: u64) -> usize {
    (GROWTH_BYTES_MAX.min(file_bytes / 32) as usize).next_multiple_of(BLOCK_BYTES)
}

/// Writes the first round of a lap, which is empty. That voids all other rounds in the file.
pub(super) fn begin_lap(file: &DiskFile, lap: Lap) -> io::Result<()> {
    file.append(&mut [IoSlice::new(Round::new(BLOCK_BYTES).seal(lap, BLOCK_BYTES))], 0)?;
    file.sync()
}

/// Removes all entries, which also frees space for [`remove`] on a full disk. The file of the last lap comes last: it may cancel entries
/// of the other one.
pub(super) fn empty(disk: &Disk, directory: &Path, last_lap_number: u64) -> Result<(), LogError> {
    for path in [1, 0].map(|ahead| path(directory, last_lap_number % 2 + ahead)) {
        let file = disk.open(&path, OpenMode::ReadWrite);
        let emptied = file.and_then(|file| file.set_len(BLOCK_BYTES as u64).and_then(|()| file.sync()));
        unless_missing(emptied).map_err(LogError::io(path))?;
    }
    Ok(())
}

/// Removes the guard, and the files. They have no entries, or no guard refers to them.
pub(super) fn remove(disk: &Disk, directory: &Path) -> Result<(), LogError> {
    change_meta(disk, directory, |meta| meta.journal = None)?;
    for path in [0, 1].map(|number| path(directory, number)).into_iter().filter(|path| disk.exists(path)) {
        disk.remove_file(&path).map_err(LogError::io(path))?;
    }
    Ok(())
}

fn unless_missing(result: io::Result<()>) -> io::Result<()> {
    result.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

/// Writes `meta.properties` if `change` changes it.
pub(super) fn change_meta(
    disk: &Disk,
    directory: &Path,
    change: impl FnOnce(&mut MetaProperties),
) -> Result<(), LogError> {
    let failed = |error| match error {
        MetaPropertiesError::Io { path, source } => LogError::Io { path, source },
        MetaPropertiesError::Malformed { path, .. } => {
            LogError::corrupt(path, 0, "a key is missing or unusable")
        }
    };
    let old = MetaProperties::read(disk, directory).map_err(failed)?;
    let old = old.ok_or_else(|| LogError::corrupt(directory, 0, "meta.properties is missing"))?;
    let mut new = old.clone();
    change(&mut new);
    if new == old { Ok(()) } else { new.write(disk, directory).map_err(failed) }
}
