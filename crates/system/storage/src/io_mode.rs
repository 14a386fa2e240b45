//! Whether a read may wait for the disk.

use std::path::PathBuf;
use std::sync::{MutexGuard, RwLockReadGuard};

use ::io::DiskFile;
use types::{Mutex, RwLock};

use crate::LogError;

/// What a reader does if the data is not in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IoMode {
    /// The reader waits for the disk.
    Blocking,
    /// The read fails with [`LogError::NotInMemory`], because its thread also serves other connections.
    NonBlocking,
}

impl IoMode {
    /// Fills the buffer up to the end of the file, and returns the number of bytes.
    pub(crate) fn read(
        self,
        file: &DiskFile,
        buffer: &mut [u8],
        position: u64,
        path: impl FnOnce() -> PathBuf,
    ) -> Result<usize, LogError> {
        let read = match self {
            Self::Blocking => file.read_at(buffer, position),
            Self::NonBlocking => match file.read_held(buffer, position) {
                Ok(false) => return Err(LogError::NotInMemory),
                held => held.map(|_| buffer.len()),
            },
        };
        read.map_err(|source| LogError::Io { path: path(), source })
    }

    /// Locks for reading; the holder of the lock may be waiting for the disk.
    pub(crate) fn read_lock<T>(self, lock: &RwLock<T>) -> Result<RwLockReadGuard<'_, T>, LogError> {
        match self {
            Self::Blocking => Ok(lock.read()),
            Self::NonBlocking => lock.try_read().ok_or(LogError::NotInMemory),
        }
    }

    /// As [`Self::read_lock`].
    pub(crate) fn lock<T>(self, mutex: &Mutex<T>) -> Result<MutexGuard<'_, T>, LogError> {
        match self {
            Self::Blocking => Ok(mutex.lock()),
            Self::NonBlocking => mutex.try_lock().ok_or(LogError::NotInMemory),
        }
    }

    /// Whether a closed file may be opened.
    pub(crate) fn check_open(self, is_open: bool) -> Result<(), LogError> {
        if is_open || self == Self::Blocking { Ok(()) } else { Err(LogError::NotInMemory) }
    }
}
