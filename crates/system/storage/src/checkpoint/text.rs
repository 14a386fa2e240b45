//! The common format of all checkpoints: version line, count line, entries.

use std::io;
use std::path::{Path, PathBuf};

use ::io::Disk;
use ::io::disk::{is_no_descriptor, is_no_space};

/// Why a checkpoint could not be read.
#[derive(Debug, thiserror::Error)]
pub enum CheckpointError {
    /// The file cannot be read or written.
    #[error("{path}: {source}")]
    Io {
        /// The checkpoint's file.
        path: PathBuf,
        /// The error of the file system.
        source: io::Error,
    },
    /// The file's content is not a checkpoint of the known version.
    #[error("{path}: line {line} is not valid in a checkpoint: {found:?}")]
    Malformed {
        /// The checkpoint's file.
        path: PathBuf,
        /// Number of the line, from 1.
        line: usize,
        /// The line's text.
        found: String,
    },
}

impl CheckpointError {
    /// Whether the disk was full, or there was no file descriptor: a retry may succeed later.
    pub fn is_temporary(&self) -> bool {
        matches!(self, Self::Io { source, .. } if is_no_space(source) || is_no_descriptor(source))
    }

    pub(super) fn io(path: &Path, source: io::Error) -> Self {
        Self::Io { path: path.to_owned(), source }
    }

    pub(super) fn malformed(path: &Path, line: usize, found: &str) -> Self {
        Self::Malformed { path: path.to_owned(), line, found: found.to_owned() }
    }
}

/// Writes `entries` under version 0.
pub(super) fn write(
    disk: &Disk,
    path: &Path,
    entries: impl ExactSizeIterator<Item = String>,
) -> Result<(), CheckpointError> {
    disk.write_atomically(path, lines(entries).as_bytes()).map_err(|error| CheckpointError::io(path, error))
}

/// As [`write`], for callers that sync the directory afterwards.
pub(super) fn replace(
    disk: &Disk,
    path: &Path,
    entries: impl ExactSizeIterator<Item = String>,
) -> Result<(), CheckpointError> {
    disk.replace(path, lines(entries).as_bytes()).map_err(|error| CheckpointError::io(path, error))
}

pub(super) fn lines(entries: impl ExactSizeIterator<Item = String>) -> String {
    let mut text = format!("0\n{}\n", entries.len());
    for entry in entries {
        text.push_str(&entry);
        text.push('\n');
    }
    text
}

/// Reads the entries of a version-0 checkpoint; a missing file has none.
pub(super) fn read<T>(
    disk: &Disk,
    path: &Path,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<Vec<T>, CheckpointError> {
    let content = match disk.read(path) {
        Ok(content) => content,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(CheckpointError::io(path, error)),
    };
    entries_of(&content, path, parse)
}

/// The entries in the content of the checkpoint at `path`.
pub(super) fn entries_of<T>(
    content: &[u8],
    path: &Path,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<Vec<T>, CheckpointError> {
    // Kafka creates an empty file before it writes the first checkpoint.
    if content.is_empty() {
        return Ok(Vec::new());
    }
    let text = String::from_utf8_lossy(content);
    let mut lines = text.lines();
    let version = lines.next().unwrap_or_default();
    if version.trim() != "0" {
        return Err(CheckpointError::malformed(path, 1, version));
    }
    let count_line = lines.next().unwrap_or_default();
    let count: usize =
        count_line.trim().parse().map_err(|_| CheckpointError::malformed(path, 2, count_line))?;
    let mut entries = Vec::new();
    for (index, line) in lines.enumerate() {
        entries.push(parse(line).ok_or_else(|| CheckpointError::malformed(path, index + 3, line))?);
    }
    if entries.len() != count {
        return Err(CheckpointError::malformed(path, 2, count_line));
    }
    Ok(entries)
}
