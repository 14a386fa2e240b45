//! The operating system's file system.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::io::{self, IoSlice};
use std::ops::Range;
use std::os::fd::BorrowedFd;
use std::os::unix::fs::{DirBuilderExt, FileExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::UNIX_EPOCH;

use super::{DirectoryEntry, OpenMode, VolumeSpace};
use crate::system;

/// Bytes read at once while a range is loaded into memory.
const READ_STEP: usize = 64 * 1024;
/// The bits of a mode for accounts other than the owner and the group.
const OTHERS: u32 = 0o007;

/// An open file of the operating system.
#[derive(Clone, Debug)]
pub struct RealFile {
    file: Arc<OpenFile>,
}

#[derive(Debug)]
struct OpenFile {
    file: File,
    /// Whether its file system uses the page cache, as far as known. Some have their own cache: then the system's
    /// information about pages is useless.
    uses_page_cache: AtomicBool,
    /// Its content is not needed after this process.
    is_volatile: bool,
}

pub(super) fn open(path: &Path, mode: OpenMode, is_volatile: bool) -> io::Result<RealFile> {
    let mut options = OpenOptions::new();
    options.read(true).mode(0o666 & !OTHERS);
    match mode {
        OpenMode::Read => &mut options,
        OpenMode::ReadWrite | OpenMode::Direct => options.write(true),
        OpenMode::ReadWriteOrCreate => options.write(true).create(true).truncate(false),
        OpenMode::CreateNew => options.write(true).create_new(true),
    };
    let flags = if mode == OpenMode::Direct { system::DIRECT_FLAG } else { 0 };
    // Else each read after an append changes the inode, even with `relatime`.
    let file = match options.custom_flags(flags | system::NO_ACCESS_TIME_FLAG).open(path) {
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            options.custom_flags(flags).open(path)
        }
        file => file,
    };
    match file {
        // The file system has no direct writes.
        Err(error) if mode == OpenMode::Direct && error.kind() == io::ErrorKind::InvalidInput => {
            open(path, OpenMode::ReadWrite, is_volatile)
        }
        file => Ok(opened(file?, is_volatile)),
    }
}

/// `None` if the system or the file system cannot do it, for whatever reason.
pub(super) fn unnamed(directory: &Path) -> Option<RealFile> {
    let flag = system::UNNAMED_FILE_FLAG?;
    Some(opened(
        OpenOptions::new().read(true).write(true).mode(0o600).custom_flags(flag).open(directory).ok()?,
        true,
    ))
}

fn opened(file: File, is_volatile: bool) -> RealFile {
    RealFile { file: Arc::new(OpenFile { file, uses_page_cache: AtomicBool::new(true), is_volatile }) }
}

pub(super) fn read_directory(path: &Path) -> io::Result<Vec<DirectoryEntry>> {
    let mut entries = Vec::new();
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        let is_directory = kind.is_dir() || (kind.is_symlink() && entry.path().is_dir());
        if let Ok(name) = entry.file_name().into_string() {
            entries.push(DirectoryEntry { name, is_directory });
        }
    }
    entries.sort_unstable();
    Ok(entries)
}

pub(super) fn create_directory(path: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).mode(0o777 & !OTHERS).create(path)
}

pub(super) fn create_private_directory(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

pub(super) fn close_to_others(path: &Path) -> io::Result<()> {
    match fs::metadata(path)?.mode() {
        mode if mode & OTHERS == 0 => Ok(()),
        mode => fs::set_permissions(path, Permissions::from_mode(mode & !OTHERS)),
    }
}

pub(super) fn make_directory(path: &Path) -> io::Result<()> {
    match DirBuilder::new().mode(0o777 & !OTHERS).create(path) {
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists && path.is_dir() => Ok(()),
        made => made,
    }
}

/// If the system cannot tell, for example on an unresponsive network volume, the file may exist.
pub(super) fn exists(path: &Path) -> bool {
    fs::metadata(path).map_or_else(|error| !is_absent(&error), |_| true)
}

/// As [`exists`], if it cannot be determined.
pub(super) fn is_directory(path: &Path) -> bool {
    fs::metadata(path).map_or_else(|error| !is_absent(&error), |found| found.is_dir())
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory)
}

pub(super) fn sync_directory(path: &Path) -> io::Result<()> {
    system::sync_all(&File::open(path)?)
}

pub(super) fn modified_ms(path: &Path) -> io::Result<i64> {
    let since_epoch = fs::metadata(path)?.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok(i64::try_from(since_epoch.as_millis()).unwrap_or(i64::MAX))
}

pub(super) fn space(path: &Path) -> io::Result<VolumeSpace> {
    system::space(path)
}

impl RealFile {
    fn file(&self) -> &File {
        &self.file.file
    }

    pub(super) fn is_at(&self, path: &Path) -> bool {
        match (self.file().metadata(), fs::metadata(path)) {
            (Ok(open), Ok(named)) => (open.dev(), open.ino()) == (named.dev(), named.ino()),
            (_, Err(error)) => !is_absent(&error),
            _ => true,
        }
    }

    /// So that a command which root runs leaves the node a file that it can read. Other users cannot give files away, and need not.
    /// The owner of the directory must not gain a file elsewhere by a link, so `own_path` has to be this file's only name.
    pub(super) fn take_owner_of(&self, path: &Path, own_path: &Path) {
        if let Ok(old) = fs::metadata(path)
            && old.uid() != rustix::process::geteuid().as_raw()
            && self.is_only_at(own_path)
            && std::os::unix::fs::fchown(self.file(), Some(old.uid()), Some(old.gid())).is_ok()
        {
            let _ = self.file().set_permissions(old.permissions());
        }
    }

    pub(super) fn is_only_at(&self, path: &Path) -> bool {
        let (Ok(open), Ok(named)) = (self.file().metadata(), fs::symlink_metadata(path)) else {
            return false;
        };
        (open.dev(), open.ino(), 1) == (named.dev(), named.ino(), named.nlink())
    }

    pub(super) fn reopen_direct(&self) -> io::Result<Self> {
        Ok(opened(system::reopen_direct(self.file())?, self.file.is_volatile))
    }

    pub(super) fn set_modified_ms(&self, at_ms: i64) -> io::Result<()> {
        let since_epoch = std::time::Duration::from_millis(u64::try_from(at_ms).unwrap_or(0));
        self.file().set_modified(UNIX_EPOCH + since_epoch)
    }

    pub(super) fn append(&self, mut slices: &mut [IoSlice<'_>], mut position: u64) -> io::Result<()> {
        while slices.iter().any(|slice| !slice.is_empty()) {
            match rustix::io::pwritev(self.file(), slices, position) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(written) => {
                    position += written as u64;
                    IoSlice::advance_slices(&mut slices, written);
                }
                Err(rustix::io::Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    pub(super) fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<usize> {
        let mut filled = 0;
        while filled < buffer.len() {
            match self.file().read_at(&mut buffer[filled..], position + filled as u64) {
                Ok(0) => break,
                Ok(read) => filled += read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(filled)
    }

    pub(super) fn read_held(&self, buffer: &mut [u8], position: u64) -> io::Result<bool> {
        system::read_held(self.file(), buffer, position)
    }

    pub(super) fn holds(&self, position: u64, length: usize) -> bool {
        !self.file.uses_page_cache.load(Ordering::Relaxed) || system::holds(self.file(), position, length)
    }

    pub(super) fn fill(&self, position: u64, length: usize) -> io::Result<()> {
        // Reading also works without a free descriptor and on other systems, and reports an error of the disk again.
        system::load(self.file(), position, length).or_else(|_| self.read_through(position, length))?;
        // If memory is short, the beginning of the range may be evicted already. Its last byte was read a moment ago.
        let end = self.len()?.min(position + length as u64);
        if end > position && !system::holds(self.file(), end - 1, 1) {
            self.file.uses_page_cache.store(false, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Reads a range as far as the file goes, and discards the bytes.
    fn read_through(&self, position: u64, length: usize) -> io::Result<()> {
        let mut scratch = vec![0; length.min(READ_STEP)];
        let mut done = 0;
        while done < length {
            let step = scratch.len().min(length - done);
            match self.read_at(&mut scratch[..step], position + done as u64)? {
                0 => break,
                read => done += read,
            }
        }
        Ok(())
    }

    pub(super) fn is_shared(&self) -> bool {
        Arc::strong_count(&self.file) > 1
    }

    pub(super) fn len(&self) -> io::Result<u64> {
        Ok(self.file().metadata()?.len())
    }

    pub(super) fn set_len(&self, length: u64) -> io::Result<()> {
        self.file().set_len(length)
    }

    pub(super) fn reserve(&self, positions: Range<u64>) -> io::Result<()> {
        system::reserve(self.file(), positions)
    }

    pub(super) fn keeps_reservations(&self) -> bool {
        system::keeps_reservations(self.file())
    }

    pub(super) fn begin_sync(&self) {
        system::begin_writeback(self.file());
    }

    pub(super) fn sync(&self) -> io::Result<()> {
        if self.file.is_volatile { Ok(()) } else { system::sync_data(self.file()) }
    }

    pub(super) fn try_lock(&self) -> io::Result<bool> {
        // Java's FileChannel.tryLock takes a POSIX record lock on the whole file; only the same kind conflicts with it.
        match rustix::fs::fcntl_lock(self.file(), rustix::fs::FlockOperation::NonBlockingLockExclusive) {
            Ok(()) => Ok(true),
            Err(rustix::io::Errno::AGAIN | rustix::io::Errno::ACCESS) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    pub(super) fn send_to(&self, socket: BorrowedFd<'_>, position: u64, length: usize) -> io::Result<usize> {
        system::send_file(socket, self.file(), position, length)
    }
}
