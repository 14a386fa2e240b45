//! The disk as a port: synchronous and coarse, enum-dispatched.
//!
//! *Durability:* data written by [`DiskFile::append`] survives the death of the process; it survives a power failure
//! after [`DiskFile::sync`] returned, and a new, renamed or removed name once [`Disk::sync_directory`] returned for its
//! parent. The simulated disk loses all unsynced data in a simulated crash.
//!
//! *Permissions:* new files and directories grant nothing to other accounts, whatever the umask is.

#[cfg(test)]
mod disk_test;
mod real;
mod replacement;
mod simulated;
mod tail;

use std::io::{self, IoSlice};
use std::ops::Range;
use std::os::fd::BorrowedFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;

pub use real::RealFile;
pub use replacement::Replacement;
pub use simulated::{Held, SimulatedDisk, SimulatedFile};
pub use tail::{Tail, TailPool};

use crate::system;

/// A file system; cheap to clone.
#[derive(Clone, Debug)]
pub enum Disk {
    /// The operating system's.
    Real,
    /// The operating system's, for data that ends with this process: syncs succeed without doing anything.
    Volatile,
    /// One in memory, with injected faults.
    Simulated(SimulatedDisk),
}

/// An open file; cheap to clone, closed when the last clone is dropped. All reads and writes have an explicit position.
#[derive(Clone, Debug)]
pub enum DiskFile {
    /// A file of the operating system.
    Real(RealFile),
    /// A file of a simulated disk.
    Simulated(SimulatedFile),
    /// One of these, with its newest bytes in memory: see [`DiskFile::with_tail`].
    Tailed(Arc<Tail>),
}

/// How [`Disk::open`] treats a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    /// Read an existing file.
    Read,
    /// Read and write an existing file.
    ReadWrite,
    /// Read and write; created if it does not exist.
    ReadWriteOrCreate,
    /// Read and write a new file; an existing one is an error.
    CreateNew,
    /// Write an existing file past the page cache, where the file system can. The address, the position and the length of each write
    /// must be multiples of [`BLOCK_BYTES`].
    Direct,
}

/// The unit of writes with [`OpenMode::Direct`].
pub const BLOCK_BYTES: usize = 4096;

/// One name in a directory.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DirectoryEntry {
    /// The name without its directory.
    pub name: String,
    /// Whether it is a directory itself.
    pub is_directory: bool,
}

/// The space on the volume of a path, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VolumeSpace {
    /// The total space.
    pub total: u64,
    /// The space available to this process.
    pub usable: u64,
}

/// Whether an operation failed for lack of disk space: a retry may succeed later.
pub fn is_no_space(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// Whether an open failed for lack of file descriptors of this process (EMFILE) or of the machine (ENFILE): the same
/// operation may succeed after some are closed.
pub fn is_no_descriptor(error: &io::Error) -> bool {
    matches!(error.raw_os_error(), Some(libc::EMFILE | libc::ENFILE))
}

/// An error that [`is_no_descriptor`] recognizes, for callers that keep descriptors free for others.
pub fn no_descriptor() -> io::Error {
    io::Error::from_raw_os_error(libc::EMFILE)
}

macro_rules! dispatch {
    ($self:ident, $real:expr, $simulated:ident => $simulation:expr) => {
        match $self {
            Disk::Real | Disk::Volatile => $real,
            Disk::Simulated($simulated) => $simulation,
        }
    };
}

impl Disk {
    /// Opens a file.
    ///
    /// # Errors
    /// As the file system reports them: not found, exists already, no permission, no space.
    pub fn open(&self, path: &Path, mode: OpenMode) -> io::Result<DiskFile> {
        let is_volatile = matches!(self, Self::Volatile);
        dispatch!(self, real::open(path, mode, is_volatile).map(DiskFile::Real), disk => disk.open(path, mode).map(DiskFile::Simulated))
    }

    /// Creates a file without a name in a directory. It ends with its last handle, or with the process. If the file system cannot do
    /// that, the file has a name with `suffix` for a moment.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn unnamed_file(&self, directory: &Path, suffix: &str) -> io::Result<DiskFile> {
        if let Some(file) = dispatch!(self, real::unnamed(directory), _disk => None) {
            return Ok(DiskFile::Real(file));
        }
        let mut number = 0_u32;
        loop {
            let path = directory.join(format!("unnamed-{number}{suffix}"));
            match self.open(&path, OpenMode::CreateNew) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => number += 1,
                file => return file.and_then(|file| self.remove_file(&path).map(|()| file)),
            }
        }
    }

    /// Reads a whole file. Meant for small ones: checkpoints, properties, snapshots.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        let file = self.open(path, OpenMode::Read)?;
        let mut content = vec![0; usize::try_from(file.len()?).map_err(io::Error::other)?];
        file.read_exact_at(&mut content, 0)?;
        Ok(content)
    }

    /// Replaces a file atomically: readers, also after a crash, see either the old or the new content. It is written as
    /// `<name>.tmp`, synced, renamed, and the directory is synced.
    ///
    /// # Errors
    /// As the file system reports them; then the old content is still there.
    pub fn write_atomically(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        self.replace(path, content)?;
        self.sync_directory(path.parent().unwrap_or(Path::new(".")))
    }

    /// As [`Disk::write_atomically`], for callers that sync the directory afterwards: until then a power failure may
    /// restore the old content.
    ///
    /// # Errors
    /// As the file system reports them; then the old content is still there.
    pub fn replace(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        let new = self.begin_replacing(path, content)?;
        new.sync()?;
        new.finish()
    }

    /// Writes a file's new content without replacing the file yet.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn begin_replacing(&self, path: &Path, content: &[u8]) -> io::Result<Replacement> {
        Replacement::write(self, path, content)
    }

    /// Renames a file or directory, replacing a file with the new name.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        dispatch!(self, std::fs::rename(from, to), disk => disk.rename(from, to))
    }

    /// Removes a file.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn remove_file(&self, path: &Path) -> io::Result<()> {
        dispatch!(self, std::fs::remove_file(path), disk => disk.remove_file(path))
    }

    /// Removes a directory and all that is in it.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn remove_directory(&self, path: &Path) -> io::Result<()> {
        dispatch!(self, std::fs::remove_dir_all(path), disk => disk.remove_directory(path))
    }

    /// Removes a directory unless there is something in it.
    ///
    /// # Errors
    /// As the file system reports them: `DirectoryNotEmpty`, `NotFound`.
    pub fn remove_empty_directory(&self, path: &Path) -> io::Result<()> {
        dispatch!(self, std::fs::remove_dir(path), disk => match disk.read_directory(path)?.is_empty() {
            true => disk.remove_directory(path),
            false => Err(io::ErrorKind::DirectoryNotEmpty.into()),
        })
    }

    /// Creates a directory and its parents; an existing one is not an error.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn create_directory(&self, path: &Path) -> io::Result<()> {
        dispatch!(self, real::create_directory(path), disk => disk.create_directory(path))
    }

    /// Creates a directory that only its owner can enter, and its parents with the usual mode. An existing one is not changed.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn create_private_directory(&self, path: &Path) -> io::Result<()> {
        dispatch!(self, real::create_private_directory(path), disk => disk.create_directory(path))
    }

    /// Removes the permissions of accounts other than the owner and the group.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn close_to_others(&self, path: &Path) -> io::Result<()> {
        dispatch!(self, real::close_to_others(path), _disk => Ok(()))
    }

    /// Creates a directory in an existing one; it is not an error if it already exists.
    ///
    /// # Errors
    /// As the file system reports them: `NotFound` if its parent is missing, `AlreadyExists` if something else has the
    /// name.
    pub fn make_directory(&self, path: &Path) -> io::Result<()> {
        dispatch!(self, real::make_directory(path), disk => disk.make_directory(path))
    }

    /// The content of a directory, sorted by name. Names that are not UTF-8 are omitted: Kafka creates none. A symbolic
    /// link is treated like its target.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn read_directory(&self, path: &Path) -> io::Result<Vec<DirectoryEntry>> {
        dispatch!(self, real::read_directory(path), disk => disk.read_directory(path))
    }

    /// Makes names in this directory durable: of created, renamed and removed files.
    ///
    /// # Errors
    /// As the file system reports them; never retry on the same handle.
    pub fn sync_directory(&self, path: &Path) -> io::Result<()> {
        match self {
            Self::Real => real::sync_directory(path),
            Self::Volatile => Ok(()),
            Self::Simulated(disk) => disk.sync_directory(path),
        }
    }

    /// Whether a file or directory with this name exists.
    pub fn exists(&self, path: &Path) -> bool {
        dispatch!(self, real::exists(path), disk => disk.exists(path))
    }

    /// Whether there is a directory with this name, or a symbolic link to one.
    pub fn is_directory(&self, path: &Path) -> bool {
        dispatch!(self, real::is_directory(path), disk => disk.is_directory(path))
    }

    /// Whether this name still refers to this open file.
    pub fn leads_to(&self, path: &Path, file: &DiskFile) -> bool {
        match (self, file) {
            (Self::Simulated(disk), DiskFile::Simulated(file)) => disk.leads_to(path, file),
            (Self::Real | Self::Volatile, DiskFile::Real(file)) => file.is_at(path),
            (_, DiskFile::Tailed(tail)) => self.leads_to(path, &tail.file),
            _ => false,
        }
    }

    /// The path of a file or directory without symbolic links.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        dispatch!(self, std::fs::canonicalize(path), disk => disk.resolve(path))
    }

    /// The space on the volume of a file or directory.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn space(&self, path: &Path) -> io::Result<VolumeSpace> {
        dispatch!(self, real::space(path), disk => disk.space(path))
    }

    /// Milliseconds since the Unix epoch at which the file was last written, or a name in the directory last changed.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn modified_ms(&self, path: &Path) -> io::Result<i64> {
        dispatch!(self, real::modified_ms(path), disk => disk.modified_ms(path))
    }
}

impl DiskFile {
    /// The same file for [`Self::append_to_tail`]. All reads include the tail, and [`Self::sync`] writes it. Dropping the last handle
    /// does not. Files with different paths in `disk` are written side by side.
    #[must_use = "only this handle has the tail"]
    pub fn with_tail(self, pool: TailPool, disk: &Path) -> Self {
        Self::Tailed(Tail::new(self, pool, disk.into()))
    }

    /// Whether an append of so many bytes, to the tail or to the file, would have to wait for a write of the tail.
    pub fn would_wait(&self, length: usize, is_to_tail: bool) -> bool {
        matches!(self, Self::Tailed(tail) if tail.would_wait(length, is_to_tail))
    }

    /// How many bytes at the beginning of a range are not in the file's tail. That never becomes less.
    pub fn below_tail(&self, position: u64, length: usize) -> usize {
        if let Self::Tailed(tail) = self { tail.in_file(position, length) } else { length }
    }

    /// Whether writes to reserved blocks never fail for lack of space. A file system that copies on write cannot promise that.
    fn keeps_reservations(&self) -> bool {
        !matches!(self, Self::Real(file) if !file.keeps_reservations())
    }

    /// Appends at the end of the file, which is at `position`. The bytes stay in memory for a while if the file has a tail with room for
    /// them; until a sync, they may then end with the process.
    ///
    /// # Errors
    /// As [`Self::append`].
    pub fn append_to_tail(&self, slices: &mut [IoSlice<'_>], position: u64) -> io::Result<()> {
        match self {
            Self::Tailed(tail) if tail.keep(slices, position) => Ok(()),
            _ => self.append(slices, position),
        }
    }

    /// The bytes of a range, if all are in the file's tail.
    pub fn tail_pieces(&self, position: u64, length: usize) -> Option<Vec<Bytes>> {
        if let Self::Tailed(tail) = self { tail.pieces(position, length) } else { None }
    }

    /// Fills the buffer from `position`, if all bytes are in the file's tail. Else the content of the buffer must not be used.
    pub fn read_tail(&self, buffer: &mut [u8], position: u64) -> bool {
        matches!(self, Self::Tailed(tail) if tail.copy(buffer, position) == (0, buffer.len()))
    }

    /// Another handle, with [`OpenMode::Direct`]. The file may have been renamed or removed.
    fn reopen_direct(&self) -> io::Result<Self> {
        match self {
            Self::Real(file) => file.reopen_direct().map(Self::Real),
            Self::Simulated(file) => file.reopen_direct().map(Self::Simulated),
            Self::Tailed(tail) => tail.file.reopen_direct(),
        }
    }

    /// Writes all slices one after the other at `position`, with one system call if possible. On failure an unknown
    /// prefix may have been written; the caller truncates the file.
    ///
    /// # Errors
    /// As the file system reports them: no space, input/output.
    pub fn append(&self, slices: &mut [IoSlice<'_>], position: u64) -> io::Result<()> {
        match self {
            Self::Real(file) => file.append(slices, position),
            Self::Simulated(file) => file.append(slices, position),
            Self::Tailed(tail) => tail.append(slices, position),
        }
    }

    /// Reads up to `buffer.len()` bytes from `position`; fewer only at the end of the file.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn read_at(&self, buffer: &mut [u8], position: u64) -> io::Result<usize> {
        match self {
            Self::Real(file) => file.read_at(buffer, position),
            Self::Simulated(file) => file.read_at(buffer, position),
            Self::Tailed(tail) => {
                let (below, copied) = tail.copy(buffer, position);
                let read = if below == 0 { 0 } else { tail.file.read_at(&mut buffer[..below], position)? };
                Ok(if read < below { read } else { below + copied })
            }
        }
    }

    /// Fills the buffer from `position`.
    ///
    /// # Errors
    /// `UnexpectedEof` if the file ends first, else as the file system reports them.
    pub fn read_exact_at(&self, buffer: &mut [u8], position: u64) -> io::Result<()> {
        if self.read_at(buffer, position)? < buffer.len() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(())
    }

    /// Fills the buffer from `position` if this does not need to wait for the disk. `false`: it does, or the file ends
    /// before; then the content of the buffer must not be used.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn read_held(&self, buffer: &mut [u8], position: u64) -> io::Result<bool> {
        match self {
            Self::Real(file) => file.read_held(buffer, position),
            Self::Simulated(file) => file.read_held(buffer, position),
            Self::Tailed(tail) => match tail.copy(buffer, position) {
                (below, copied) if below + copied < buffer.len() => Ok(false),
                (0, _) => Ok(true),
                (below, _) => tail.file.read_held(&mut buffer[..below], position),
            },
        }
    }

    /// Whether a range is in memory, so that reading or sending it does not wait for the disk. A system or file system
    /// that cannot report this returns true.
    pub fn holds(&self, position: u64, length: usize) -> bool {
        match self {
            Self::Real(file) => file.holds(position, length),
            Self::Simulated(file) => file.holds(),
            Self::Tailed(tail) => match tail.in_file(position, length) {
                0 => true,
                in_file => tail.file.holds(position, in_file),
            },
        }
    }

    /// Loads a range into memory and waits until it is there, as far as the file goes.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn fill(&self, position: u64, length: usize) -> io::Result<()> {
        match self {
            Self::Real(file) => file.fill(position, length),
            Self::Simulated(file) => file.fill(),
            Self::Tailed(tail) => tail.file.fill(position, tail.in_file(position, length)),
        }
    }

    /// Whether this open file has other handles: then dropping this one does not close it.
    pub fn is_shared(&self) -> bool {
        match self {
            Self::Real(file) => file.is_shared(),
            Self::Simulated(file) => file.is_shared(),
            Self::Tailed(tail) => Arc::strong_count(tail) > 1,
        }
    }

    /// The file's length in bytes.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn len(&self) -> io::Result<u64> {
        match self {
            Self::Real(file) => file.len(),
            Self::Simulated(file) => file.len(),
            Self::Tailed(tail) => tail.len(),
        }
    }

    /// Whether the file is empty.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn is_empty(&self) -> io::Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Truncates the file to `length` or extends it with zeros.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn set_len(&self, length: u64) -> io::Result<()> {
        match self {
            Self::Real(file) => file.set_len(length),
            Self::Simulated(file) => file.set_len(length),
            Self::Tailed(tail) => tail.set_len(length),
        }
    }

    /// Takes blocks for these positions without changing the length, so that appends up to there find room on a full disk. Only Linux does.
    ///
    /// # Errors
    /// As the file system reports them; not all can do it.
    pub fn reserve(&self, positions: Range<u64>) -> io::Result<()> {
        match self {
            Self::Real(file) => file.reserve(positions),
            Self::Simulated(file) => file.reserve(positions.end),
            Self::Tailed(tail) => tail.file.reserve(positions),
        }
    }

    /// Starts the writes that a sync would wait for. If many files do so before their syncs, these share one commit of the file system.
    pub fn begin_sync(&self) {
        match self {
            Self::Real(file) => file.begin_sync(),
            Self::Simulated(_) => {}
            Self::Tailed(tail) => tail.begin_sync(),
        }
    }

    /// Makes the content durable (`fdatasync`; `F_FULLFSYNC` on macOS). After an error it is unknown which data is durable, and a second call
    /// proves nothing: the directory has failed.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn sync(&self) -> io::Result<()> {
        match self {
            Self::Real(file) => file.sync(),
            Self::Simulated(file) => file.sync(),
            Self::Tailed(tail) => tail.sync(),
        }
    }

    /// Sets the modification time of the file, in milliseconds since the Unix epoch.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn set_modified_ms(&self, at_ms: i64) -> io::Result<()> {
        match self {
            Self::Real(file) => file.set_modified_ms(at_ms),
            Self::Simulated(file) => file.set_modified_ms(at_ms),
            Self::Tailed(tail) => tail.file.set_modified_ms(at_ms),
        }
    }

    /// Takes the exclusive advisory lock that Kafka takes on `.lock`; `false` if another process has it. Held until the
    /// last clone of this handle is dropped.
    ///
    /// # Errors
    /// As the file system reports them.
    pub fn try_lock(&self) -> io::Result<bool> {
        match self {
            Self::Real(file) => file.try_lock(),
            Self::Simulated(file) => file.try_lock(),
            Self::Tailed(tail) => tail.file.try_lock(),
        }
    }

    /// Whether [`Self::send_to`] is supported at this position. It sends only bytes that are [`Self::below_tail`].
    pub fn sends_itself(&self, position: u64) -> bool {
        match self {
            Self::Real(_) => system::SENDS_FILES,
            Self::Simulated(_) => false,
            Self::Tailed(tail) => tail.in_file(position, 1) == 1 && tail.file.sends_itself(position),
        }
    }

    /// Sends bytes of this file to a socket without copying them through this process (`sendfile`). Returns the number
    /// of sent bytes; `WouldBlock` if the socket accepts none now.
    ///
    /// # Errors
    /// As the system reports them; `Unsupported` on a simulated file and on systems other than Linux, where its bytes are read and
    /// written instead.
    pub fn send_to(&self, socket: BorrowedFd<'_>, position: u64, length: usize) -> io::Result<usize> {
        match self {
            Self::Real(file) => file.send_to(socket, position, length),
            Self::Simulated(_) => Err(io::ErrorKind::Unsupported.into()),
            Self::Tailed(tail) => tail.file.send_to(socket, position, length),
        }
    }
}

/// A range of bytes of a file that is kept open, so that the bytes stay readable after the name is gone.
#[derive(Clone, Debug)]
pub struct FileRegion {
    /// The file; never truncated below the end of this region while the region is read.
    pub file: DiskFile,
    /// First byte of the region.
    pub position: u64,
    /// Bytes in the region.
    pub length: usize,
}

impl FileRegion {
    /// The region's bytes, copied.
    ///
    /// # Errors
    /// `UnexpectedEof` if the file was truncated, else as the file system reports them.
    pub fn read(&self) -> io::Result<Bytes> {
        let mut content = vec![0; self.length];
        self.file.read_exact_at(&mut content, self.position)?;
        Ok(content.into())
    }
}
