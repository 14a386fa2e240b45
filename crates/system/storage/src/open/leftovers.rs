//! Cleans up files of an interrupted deletion, compaction or split.

use std::collections::BTreeSet;

use types::Offset;

use crate::LogError;
use crate::files::{CLEANED, DELETED, FileKind, FileName, LogDirectory, SWAP};
use crate::segment::scan::{HeaderScan, ScannedFile, WALK_BYTES};

/// Removes files that were marked for removal or are unfinished, and completes replacements that had begun.
///
/// A `.cleaned` file is unfinished; `.swap` files at or above the first of them may belong to the same unfinished split
/// and are removed, too (KAFKA-6264). The other `.swap` files are complete: the files that they replace are removed,
/// then they are renamed. Returns the segments that were being deleted, some of whose files may not be marked yet.
pub(super) fn tidy(directory: &LogDirectory) -> Result<BTreeSet<Offset>, LogError> {
    let names = names(directory)?;
    let deleted = names.iter().filter(|file| file.mark == DELETED).map(|file| file.base_offset).collect();
    let first_cleaned = names.iter().filter(|file| file.mark == CLEANED).map(|file| file.base_offset).min();
    let mut replaced: Option<(Offset, Offset)> = None;
    let mut swaps = Vec::new();
    for file in names {
        let is_unfinished = first_cleaned.is_some_and(|first| file.base_offset >= first);
        match file.mark {
            DELETED | CLEANED => remove(directory, &file)?,
            SWAP if is_unfinished => remove(directory, &file)?,
            SWAP => {
                if file.kind == FileKind::Log {
                    // One without batches replaces at least the segment with its name.
                    let end = next_offset(directory, &file)?.max(file.base_offset.plus(1));
                    let (low, high) = replaced.unwrap_or((file.base_offset, end));
                    replaced = Some((low.min(file.base_offset), high.max(end)));
                }
                swaps.push(file);
            }
            _ => {}
        }
    }
    if let Some((low, high)) = replaced {
        for file in self::names(directory)?.into_iter().filter(|file| file.mark.is_empty()) {
            if (low..high).contains(&file.base_offset) {
                remove(directory, &file)?;
            }
        }
    }
    for file in swaps {
        let from = directory.file(file.base_offset, file.kind, SWAP);
        let to = directory.file(file.base_offset, file.kind, "");
        directory.disk.rename(&from, &to).map_err(LogError::io(&from))?;
    }
    Ok(deleted)
}

fn names(directory: &LogDirectory) -> Result<Vec<FileName>, LogError> {
    let path = directory.path();
    let entries = directory.disk.read_directory(&path).map_err(LogError::io(&*path))?;
    let files = entries.iter().filter(|entry| !entry.is_directory);
    Ok(files.filter_map(|entry| FileName::parse(&entry.name)).collect())
}

fn remove(directory: &LogDirectory, file: &FileName) -> Result<(), LogError> {
    let path = directory.file(file.base_offset, file.kind, file.mark);
    directory.disk.remove_file(&path).map_err(LogError::io(&path))
}

/// The offset after the last complete batch in the copy of a move, whose last file may be marked `.cleaned`. `None` without batches.
pub(crate) fn end_of_copy(directory: &LogDirectory) -> Result<Option<Offset>, LogError> {
    let mut files = names(directory)?;
    files.retain(|file| file.kind == FileKind::Log && file.mark != DELETED);
    files.sort_by_key(|file| file.base_offset);
    for file in files.iter().rev() {
        let end = next_offset(directory, file)?;
        if end > file.base_offset {
            return Ok(Some(end));
        }
    }
    Ok(None)
}

/// The offset after the last complete batch.
fn next_offset(directory: &LogDirectory, file: &FileName) -> Result<Offset, LogError> {
    let path = directory.file(file.base_offset, file.kind, file.mark);
    let opened = directory.disk.open(&path, ::io::disk::OpenMode::Read).map_err(LogError::io(&path))?;
    let length = opened.len().map_err(LogError::io(&path))?;
    let mut scan = HeaderScan::new(ScannedFile::Other(&opened, &path), 0, length, WALK_BYTES);
    let mut next = file.base_offset;
    loop {
        match scan.next() {
            Ok(Some(located)) => next = located.header.next_offset(),
            Ok(None) | Err(LogError::Corrupt { .. }) => return Ok(next),
            Err(error) => return Err(error),
        }
    }
}
