//! The two files of a journal, which are written in turn, and the guard in `meta.properties` that keeps other programs out.
//!
//! *Order:* the files are durable before the guard, and the guard before the first entry. The entries are gone before the guard.
//! The block after a round is durable before the round, so a file that ends earlier was cut.

use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};

use ::io::disk::{BLOCK_BYTES, OpenMode};
use ::io::{Disk, DiskFile, LargeBuffer};
use types::Uuid;

use super::format::{Lap, ROUND_BYTES_MAX, Round};
use crate::LogError;
use crate::checkpoint::{MetaProperties, MetaPropertiesError};

/// A file grows by zeros, so that most syncs change no metadata of the file system.
const GROWTH_BYTES_MAX: u64 = 1 << 20;
const BLOCK: u64 = BLOCK_BYTES as u64;
/// The first round of a lap, and the block after it.
const EMPTY_BYTES: u64 = 2 * BLOCK;

/// The files of a journal that is in use.
#[derive(Debug)]
pub(super) struct Files {
    files: [DiskFile; 2],
    lengths: [u64; 2],
    /// Only entries that cancel make a file longer than this.
    file_bytes: u64,
    pub(super) lap: Lap,
    /// Of the next round, in the file of `lap`.
    position: u64,
    pub(super) round: Round,
}

/// The names of a journal's files in its data directory.
pub const FILE_NAMES: [&str; 2] = ["milena-journal-0", "milena-journal-1"];

/// The file of a lap.
pub(super) fn path(directory: &Path, lap_number: u64) -> PathBuf {
    directory.join(FILE_NAMES[(lap_number % 2) as usize])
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
            let begin = |file| {
                grow(&file, 0..EMPTY_BYTES)?;
                begin_lap(&file, Lap { journal, number }).map(|()| file)
            };
            file.and_then(begin).map_err(LogError::io(path))
        };
        let files = [create(0)?, create(1)?];
        disk.sync_directory(directory).map_err(LogError::io(directory))?;
        change_meta(disk, directory, |meta| meta.journal = Some(journal))?;
        let (lap, file_bytes) = (Lap { journal, number: 0 }, file_bytes / BLOCK * BLOCK);
        let round = Round::new(ROUND_BYTES_MAX.min(file_bytes as usize)).map_err(LogError::io(directory))?;
        Ok(Self { files, lengths: [EMPTY_BYTES; 2], file_bytes, lap, position: BLOCK, round })
    }

    /// Whether the round can take an entry of this size.
    pub(super) fn has_room(&self, entry_bytes: usize) -> bool {
        let length = self.round.length() + entry_bytes;
        length <= ROUND_BYTES_MAX && self.position + length as u64 + BLOCK <= self.file_bytes
    }

    /// The size of the lap so far.
    pub(super) fn position(&self) -> u64 {
        self.position
    }

    /// Makes the round durable.
    pub(super) fn write_round(&mut self) -> io::Result<()> {
        let side = (self.lap.number % 2) as usize;
        let (file, length) = (&self.files[side], &mut self.lengths[side]);
        let needed = end_after(self.position, self.round.length());
        if needed > *length {
            let step = GROWTH_BYTES_MAX.min(self.file_bytes / 32).next_multiple_of(BLOCK);
            let grown = (needed + step).min(self.file_bytes).max(needed);
            grow(file, *length..grown)?;
            *length = grown;
        }
        let next = write(file, self.position, self.lap, &mut self.round)?;
        self.round.adapt_to(next - self.position);
        self.position = next;
        Ok(())
    }

    /// Goes on in the other file, in which [`begin_lap`] has prepared the next lap.
    pub(super) fn turn(&mut self) {
        (self.lap.number, self.position) = (self.lap.number + 1, BLOCK);
    }

    /// The file that is not being written, and its next lap.
    pub(super) fn other(&self) -> (DiskFile, Lap) {
        let number = self.lap.number + 1;
        (self.files[(number % 2) as usize].clone(), Lap { number, ..self.lap })
    }
}

/// The length that a file has at least, once it has a round of this size at this position.
pub(super) fn end_after(position: u64, round_bytes: usize) -> u64 {
    position + round_bytes.next_multiple_of(BLOCK_BYTES) as u64 + BLOCK
}

/// Writes zeros to whole blocks, durably.
pub(super) fn grow(file: &DiskFile, range: Range<u64>) -> io::Result<()> {
    let zeros = LargeBuffer::zeroed((range.end - range.start) as usize)?;
    file.append(&mut [IoSlice::new(&zeros)], range.start)?;
    file.sync()
}

/// Makes a round durable, and returns the position of the next one.
pub(super) fn write(file: &DiskFile, position: u64, lap: Lap, round: &mut Round) -> io::Result<u64> {
    let bytes = round.seal(lap);
    file.append(&mut [IoSlice::new(bytes)], position)?;
    file.sync().map(|()| position + bytes.len() as u64)
}

/// Writes the first round of a lap, which is empty. That voids all other rounds in the file.
pub(super) fn begin_lap(file: &DiskFile, lap: Lap) -> io::Result<()> {
    write(file, 0, lap, &mut Round::new(BLOCK_BYTES)?).map(drop)
}

/// Removes all entries, which also frees space for [`remove`] on a full disk. The file of the last lap comes last: it may cancel entries
/// of the other one. A file that cannot be written is removed.
pub(super) fn empty(disk: &Disk, directory: &Path, last: Lap) -> Result<(), LogError> {
    for lap in [1, 2].map(|ahead| Lap { number: last.number + ahead, ..last }) {
        let path = path(directory, lap.number);
        let emptied = disk.open(&path, OpenMode::Direct).and_then(|file| {
            match begin_lap(&file, lap) {
                // A file system that copies on write needs room even for that. A crash in between leaves a doubt, not a wrong entry.
                Err(error) if error.kind() == io::ErrorKind::StorageFull => {
                    file.set_len(0)?;
                    file.sync()?;
                    grow(&file, 0..EMPTY_BYTES)?;
                    begin_lap(&file, lap)?;
                }
                begun => begun?,
            }
            file.set_len(EMPTY_BYTES)?;
            file.sync()
        });
        match unless_missing(emptied).map_err(LogError::io(&path)) {
            // Until the guard is gone, too, a crash leaves a doubt.
            Err(error) if !error.is_temporary() => {
                disk.remove_file(&path).and_then(|()| disk.sync_directory(directory)).map_err(|_| error)?;
            }
            emptied => emptied?,
        }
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
