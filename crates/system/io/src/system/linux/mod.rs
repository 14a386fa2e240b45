//! The calls of Linux.

mod page_cache;
mod program_pages;

use std::fs::{self, File};
use std::io::{self, IoSlice};
use std::os::fd::{AsRawFd, BorrowedFd, OwnedFd};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::net::SocketAddr;
use std::path::Path;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::net::{SendAncillaryBuffer, SendFlags, sendmsg};
use rustix::process::{Pid, PidfdFlags, pidfd_open};
use rustix::rand::{GetRandomFlags, getrandom};
use tokio::io::Interest;
use tokio::net::TcpStream;

pub(crate) use self::program_pages::release_program_pages;
use crate::disk::VolumeSpace;

pub(crate) use page_cache::{holds, load, read_held};

/// Whether [`send_file`] is supported.
pub(crate) const SENDS_FILES: bool = true;

/// The flag with which the opening of a directory creates a file without a name in it.
pub(crate) const UNNAMED_FILE_FLAG: Option<i32> = Some(libc::O_TMPFILE);

/// The flag with which a file is written past the page cache.
pub(crate) const DIRECT_FLAG: i32 = libc::O_DIRECT;

/// The flag with which reads leave a file's time of access alone. Only the file's owner may use it.
pub(crate) const NO_ACCESS_TIME_FLAG: i32 = libc::O_NOATIME;

/// The directory with one entry for each open descriptor of this process.
const DESCRIPTORS: &str = "/proc/self/fd";

/// Fills a buffer of at most 256 bytes with randomness of the system, without a file.
pub(crate) fn fill_random(buffer: &mut [u8]) -> io::Result<()> {
    // Up to 256 bytes are returned at once; only the wait for the first randomness after a boot can be interrupted.
    let filled = rustix::io::retry_on_intr(|| getrandom(&mut *buffer, GetRandomFlags::empty()))?;
    if filled < buffer.len() { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(()) }
}

/// Bytes of memory of this machine.
pub(crate) fn machine_memory() -> Option<u64> {
    let machine = rustix::system::sysinfo();
    // Both have the width of a machine word, which differs between systems.
    #[allow(clippy::useless_conversion, reason = "not on every system")]
    Some(u64::from(machine.totalram) * u64::from(machine.mem_unit))
}

/// See [`crate::use_small_pages`].
#[allow(unsafe_code, reason = "a system call that no library of ours wraps")]
pub(crate) fn use_small_pages() {
    const SET: libc::c_ulong = 1;
    const UNUSED: libc::c_ulong = 0;
    /// `PR_THP_DISABLE_EXCEPT_ADVISED` of Linux 6.18.
    const EXCEPT_ADVISED: libc::c_ulong = 2;
    // SAFETY: it sets a flag of this process, and takes no pointer. A system without the flag refuses, which harms nobody.
    let disable =
        |mode: libc::c_ulong| unsafe { libc::prctl(libc::PR_SET_THP_DISABLE, SET, mode, UNUSED, UNUSED) };
    if disable(EXCEPT_ADVISED) != 0 {
        disable(UNUSED);
    }
}

/// A hint for a mapping, which the system may ignore.
#[allow(unsafe_code, reason = "a system call that no library of ours wraps")]
pub(crate) fn prefer_huge_pages(start: std::ptr::NonNull<u8>, length: usize) {
    // SAFETY: this advice changes no content, at whatever address.
    unsafe { libc::madvise(start.as_ptr().cast(), length, libc::MADV_HUGEPAGE) };
}

/// Takes the blocks for some positions of a file, and leaves its length.
pub(crate) fn reserve(file: &File, positions: std::ops::Range<u64>) -> io::Result<()> {
    let (flags, length) = (rustix::fs::FallocateFlags::KEEP_SIZE, positions.end - positions.start);
    Ok(rustix::fs::fallocate(file, flags, positions.start, length)?)
}

/// Whether the file system is known to write to the blocks of [`reserve`]. ZFS reserves nothing, and Btrfs may need other blocks.
pub(crate) fn keeps_reservations(file: &File) -> bool {
    const EXT4: u32 = 0xef53;
    const XFS: u32 = 0x5846_5342;
    const TMPFS: u32 = 0x0102_1994;
    rustix::fs::fstatfs(file).is_ok_and(|it| matches!(u32::try_from(it.f_type), Ok(EXT4 | XFS | TMPFS)))
}

/// Opens a file again, to write past the page cache.
pub(crate) fn reopen_direct(file: &File) -> io::Result<File> {
    File::options().write(true).custom_flags(DIRECT_FLAG).open(format!("{DESCRIPTORS}/{}", file.as_raw_fd()))
}

/// Starts to write the changed pages of a file. It does not wait for them, so the next sync still reports their errors.
#[allow(unsafe_code, reason = "a system call that no library of ours wraps")]
pub(crate) fn begin_writeback(file: &File) {
    // SAFETY: it takes no pointer, and the descriptor is open while it is borrowed.
    unsafe { libc::sync_file_range(file.as_raw_fd(), 0, 0, libc::SYNC_FILE_RANGE_WRITE) };
}

/// Makes the content of a file durable.
pub(crate) fn sync_data(file: &File) -> io::Result<()> {
    file.sync_data()
}

/// Makes a file or directory durable with all that the system knows of it.
pub(crate) fn sync_all(file: &File) -> io::Result<()> {
    file.sync_all()
}

/// The space on the volume of a path.
pub(crate) fn space(path: &Path) -> io::Result<VolumeSpace> {
    let volume = rustix::fs::statvfs(path)?;
    let bytes = |blocks: u64| blocks.saturating_mul(volume.f_frsize);
    Ok(VolumeSpace { total: bytes(volume.f_blocks), usable: bytes(volume.f_bavail) })
}

/// Sends bytes of a file to a socket without copying them through this process.
pub(crate) fn send_file(
    socket: BorrowedFd<'_>,
    file: &File,
    position: u64,
    length: usize,
) -> io::Result<usize> {
    let mut offset = position;
    Ok(rustix::fs::sendfile(socket, file, Some(&mut offset), length)?)
}

/// Writes to a socket what a file follows immediately.
pub(crate) fn write_before_file(socket: BorrowedFd<'_>, slices: &[IoSlice<'_>]) -> io::Result<usize> {
    let flags = SendFlags::MORE | SendFlags::NOSIGNAL;
    Ok(sendmsg(socket, slices, &mut SendAncillaryBuffer::default(), flags)?)
}

/// Sets `SO_RCVLOWAT`. Linux ignores the mark when the receive buffer is full, and checks a new mark against the unread bytes at once.
#[allow(unsafe_code, reason = "an option that no library wraps")]
pub(crate) fn set_low_watermark(socket: BorrowedFd<'_>, bytes: usize) -> io::Result<()> {
    let bytes = libc::c_int::try_from(bytes).unwrap_or(libc::c_int::MAX);
    let value = (&raw const bytes).cast();
    let size = size_of_val(&bytes) as libc::socklen_t;
    // SAFETY: the option's value is an int, which lives until the call returns. The descriptor is open while it is borrowed.
    match unsafe { libc::setsockopt(socket.as_raw_fd(), libc::SOL_SOCKET, libc::SO_RCVLOWAT, value, size) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

/// Returns when the peer has closed its side of the connection.
pub(crate) async fn closed_by_peer(stream: &TcpStream) {
    // Ready for urgent data, which is never sent, and at the end, but not for unread bytes.
    let _ = stream.ready(Interest::PRIORITY).await;
}

/// The address of a Unix socket with a name in no file system.
pub(crate) fn abstract_address(name: &[u8]) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(name)
}

/// The number of open descriptors of this process.
pub(crate) fn open_descriptors() -> io::Result<usize> {
    Ok(fs::read_dir(DESCRIPTORS)?.count())
}

/// Whether this process has the file open.
pub(crate) fn has_open(path: &Path) -> io::Result<bool> {
    let Ok(path) = path.canonicalize() else { return Ok(false) };
    let mut open = fs::read_dir(DESCRIPTORS)?.flatten().filter_map(|it| it.path().read_link().ok());
    Ok(open.any(|file| file == path))
}

/// A handle of the process that started this one. Its id may belong to another process later, the handle does not.
#[derive(Debug)]
pub(crate) struct ParentHandle(OwnedFd);

impl ParentHandle {
    pub(crate) fn open(parent: Pid) -> io::Result<Self> {
        Ok(Self(pidfd_open(parent, PidfdFlags::empty())?))
    }

    /// Blocks until the process has ended.
    pub(crate) fn wait(&self) {
        while poll(&mut [PollFd::new(&self.0, PollFlags::IN)], None) == Err(Errno::INTR) {}
    }
}
