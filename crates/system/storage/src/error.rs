//! Errors of the disk, and damaged files.

use std::io;
use std::path::{Path, PathBuf};

use ::io::disk::{is_no_descriptor, is_no_space};

use crate::checkpoint::CheckpointError;

/// Why a log could not be opened, written or read.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// An error of the file system. The data directory must be treated as failed.
    #[error("{path}: {source}")]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The error of the file system.
        source: io::Error,
    },
    /// The content of a file is damaged.
    #[error("{path}, byte {position}: {reason}")]
    Corrupt {
        /// The file.
        path: PathBuf,
        /// The position in the file.
        position: u64,
        /// What is wrong.
        reason: &'static str,
    },
    /// The data is not in memory, and the reader does not wait for the disk ([`crate::IoMode::NonBlocking`]).
    #[error("what is to be read is not in memory")]
    NotInMemory,
    /// The log has a pointer at this offset, and the batch is not on the disk yet ([`crate::Log::unfilled`]).
    #[error("the batch at offset {0} has to be read from remote storage first")]
    NotFilled(types::Offset),
    /// `leader-epoch-checkpoint` or `partition.metadata` cannot be read or written.
    #[error(transparent)]
    Checkpoint(#[from] CheckpointError),
    /// An earlier write failed in a way that left the file's content unknown; the log only serves reads and must be
    /// opened again.
    #[error("{path}: an earlier write failed; the log accepts no more records until it is opened again")]
    Failed {
        /// The log's directory.
        path: PathBuf,
    },
}

impl LogError {
    pub(crate) fn io(path: impl AsRef<Path>) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { path: path.as_ref().to_owned(), source }
    }

    /// Whether a file or directory could not be opened for lack of file descriptors: nothing has happened to it, and
    /// the operation may be repeated, even a sync.
    pub fn is_no_descriptor(&self) -> bool {
        matches!(self, Self::Io { source, .. } if is_no_descriptor(source))
    }

    /// Whether the disk was full, or there was no file descriptor: a retry may succeed later.
    pub(crate) fn is_temporary(&self) -> bool {
        match self {
            Self::Io { source, .. } => is_no_space(source) || is_no_descriptor(source),
            Self::Checkpoint(error) => error.is_temporary(),
            _ => false,
        }
    }

    /// Whether the file does not exist.
    pub(crate) fn is_missing_file(&self) -> bool {
        matches!(self, Self::Io { source, .. } if source.kind() == io::ErrorKind::NotFound)
    }

    pub(crate) fn corrupt(path: impl AsRef<Path>, position: u64, reason: &'static str) -> Self {
        Self::Corrupt { path: path.as_ref().to_owned(), position, reason }
    }
}
