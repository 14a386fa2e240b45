//! The same with calls that macOS and other Unix systems have, too.

use std::fs::{self, File};
use std::io::{self, IoSlice};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, RawFd};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::os::unix::net::SocketAddr;
use std::path::Path;

use rustix::event::{Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, getppid};
use tokio::io::Interest;
use tokio::net::TcpStream;

use crate::disk::VolumeSpace;

/// Files are read and written instead: the systems' calls for this have little in common.
pub(crate) const SENDS_FILES: bool = false;

/// A file needs a name at first.
pub(crate) const UNNAMED_FILE_FLAG: Option<i32> = None;

/// All writes use the page cache.
pub(crate) const DIRECT_FLAG: i32 = 0;

/// The system decides whether reads are noted.
pub(crate) const NO_ACCESS_TIME_FLAG: i32 = 0;

/// The directory with one entry for each open descriptor of this process.
const DESCRIPTORS: &str = "/dev/fd";

/// How often the id of the parent is read.
const PARENT_INTERVAL: Timespec = Timespec { tv_sec: 0, tv_nsec: 100_000_000 };

#[allow(unsafe_code, reason = "a function of the C library that no library of ours wraps")]
pub(crate) fn fill_random(buffer: &mut [u8]) -> io::Result<()> {
    // SAFETY: it writes as many bytes as the buffer has.
    match unsafe { libc::getentropy(buffer.as_mut_ptr().cast(), buffer.len()) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

#[allow(unsafe_code, reason = "a function of the C library that no library of ours wraps")]
pub(crate) fn machine_memory() -> Option<u64> {
    // SAFETY: it takes no pointer.
    let pages = unsafe { libc::sysconf(libc::_SC_PHYS_PAGES) };
    u64::try_from(pages).ok().map(|pages| pages.saturating_mul(rustix::param::page_size() as u64))
}

/// Other systems give large pages only to those who ask for them.
pub(crate) fn use_small_pages() {}

/// Other systems do not tell which pages are unchanged.
pub(crate) fn release_program_pages() {}

/// Not every system can do that without changing the length.
pub(crate) fn reserve(_: &File, _: std::ops::Range<u64>) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Not every system takes this hint.
pub(crate) fn prefer_huge_pages(_: std::ptr::NonNull<u8>, _: usize) {}

/// Nothing is reserved.
pub(crate) fn keeps_reservations(_: &File) -> bool {
    false
}

/// The sync does it all.
pub(crate) fn begin_writeback(_: &File) {}

/// Not every system can write past the page cache.
pub(crate) fn reopen_direct(_: &File) -> io::Result<File> {
    Err(io::ErrorKind::Unsupported.into())
}

/// As [`sync_all`]: not every system has a call for less.
pub(crate) fn sync_data(file: &File) -> io::Result<()> {
    sync_all(file)
}

/// On macOS, `fsync` leaves data in the cache of the drive, where a power failure loses it. The standard library therefore uses
/// `F_FULLFSYNC`. Some volumes, such as those of a network, do not support it: there `fsync` is all there is.
pub(crate) fn sync_all(file: &File) -> io::Result<()> {
    unless_unsupported(file.sync_all(), || Ok(rustix::fs::fsync(file)?))
}

/// The result of a call, or that of `instead` if the system does not support the call for this file.
pub(super) fn unless_unsupported(
    result: io::Result<()>,
    instead: impl FnOnce() -> io::Result<()>,
) -> io::Result<()> {
    let unsupported = [Errno::NOTSUP, Errno::OPNOTSUPP, Errno::NOTTY, Errno::INVAL];
    match result {
        Err(error) if Errno::from_io_error(&error).is_some_and(|it| unsupported.contains(&it)) => instead(),
        result => result,
    }
}

/// Not `statvfs`, which counts blocks with 32 bits on macOS.
pub(crate) fn space(path: &Path) -> io::Result<VolumeSpace> {
    let volume = rustix::fs::statfs(path)?;
    let block_bytes = u64::try_from(volume.f_bsize).unwrap_or(0);
    let bytes = |blocks: u64| blocks.saturating_mul(block_bytes);
    Ok(VolumeSpace { total: bytes(volume.f_blocks), usable: bytes(volume.f_bavail) })
}

/// The system does not tell: then a range counts as held, as [`crate::DiskFile::holds`] says.
pub(crate) fn holds(_: &File, _: u64, _: usize) -> bool {
    true
}

/// Reads, and waits if it has to.
pub(crate) fn read_held(file: &File, buffer: &mut [u8], position: u64) -> io::Result<bool> {
    match file.read_exact_at(buffer, position) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(false),
        Err(error) => Err(error),
    }
}

pub(crate) fn load(_: &File, _: u64, _: usize) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Has no effect: other systems have `SO_RCVLOWAT`, too, but do not promise to wake a reader whose mark is lowered.
pub(crate) fn set_low_watermark(_: BorrowedFd<'_>, _: usize) -> io::Result<()> {
    Ok(())
}

pub(crate) fn send_file(_: BorrowedFd<'_>, _: &File, _: u64, _: usize) -> io::Result<usize> {
    Err(io::ErrorKind::Unsupported.into())
}

/// The system may send a packet that is not full.
pub(crate) fn write_before_file(socket: BorrowedFd<'_>, slices: &[IoSlice<'_>]) -> io::Result<usize> {
    Ok(rustix::io::writev(socket, slices)?)
}

pub(crate) async fn closed_by_peer(stream: &TcpStream) {
    // An error is the end, too.
    while let Ok(ready) = stream.ready(Interest::READABLE).await
        && !ready.is_read_closed()
    {
        // The bytes stay unread. As if there were none, this waits for the next ones, or for the end.
        let _ = stream.try_io(Interest::READABLE, || io::Result::<()>::Err(io::ErrorKind::WouldBlock.into()));
    }
}

pub(crate) fn abstract_address(_: &[u8]) -> io::Result<SocketAddr> {
    let words = "only Linux has sockets with abstract names";
    Err(io::Error::new(io::ErrorKind::Unsupported, words))
}

pub(crate) fn open_descriptors() -> io::Result<usize> {
    Ok(fs::read_dir(DESCRIPTORS)?.count())
}

pub(crate) fn has_open(path: &Path) -> io::Result<bool> {
    let Ok(wanted) = fs::metadata(path) else { return Ok(false) };
    let names = fs::read_dir(DESCRIPTORS)?.flatten().map(|entry| entry.file_name());
    let mut descriptors = names.filter_map(|name| name.to_str()?.parse().ok());
    Ok(descriptors.any(|descriptor| identity(descriptor) == Some((wanted.dev(), wanted.ino()))))
}

/// The device and the inode of an open file; `None` if it was closed in the meantime.
#[allow(unsafe_code, reason = "the descriptor has no owner here")]
fn identity(descriptor: RawFd) -> Option<(u64, u64)> {
    let mut facts = MaybeUninit::<libc::stat>::uninit();
    // SAFETY: it writes to memory of its layout, and refuses a descriptor that is not open.
    if unsafe { libc::fstat(descriptor, facts.as_mut_ptr()) } != 0 {
        return None;
    }
    // SAFETY: the call has succeeded, so the facts are written.
    let facts = unsafe { facts.assume_init() };
    #[allow(clippy::unnecessary_cast, reason = "the types differ between systems")]
    Some((facts.st_dev as u64, facts.st_ino as u64))
}

/// The id of the process that started this one. At its end, the system gives this process another parent.
#[derive(Debug)]
pub(crate) struct ParentHandle(Pid);

impl ParentHandle {
    pub(crate) fn open(parent: Pid) -> io::Result<Self> {
        Ok(Self(parent))
    }

    pub(crate) fn wait(&self) {
        while getppid() == Some(self.0) {
            // If a signal interrupts the pause, the id is read earlier.
            let _ = poll(&mut [], Some(&PARENT_INTERVAL));
        }
    }
}
