//! What `net` needs of sockets that is not the same on every system.

use std::io::{self, IoSlice};
use std::os::fd::BorrowedFd;
use std::os::unix::net::SocketAddr;

use tokio::net::TcpStream;

use crate::system;

/// Writes slices to a socket, with one system call, if a file follows immediately: the system may delay the bytes to fill a packet.
/// Returns the number of written bytes.
///
/// # Errors
/// As the system reports them; `WouldBlock` if the socket accepts none now.
pub fn write_before_file(socket: BorrowedFd<'_>, slices: &[IoSlice<'_>]) -> io::Result<usize> {
    system::write_before_file(socket, slices)
}

/// Asks the system to report a socket as readable only when it has this many unread bytes, is full, or is closed. The default is 1.
///
/// # Errors
/// As the system reports them.
pub fn set_low_watermark(socket: BorrowedFd<'_>, bytes: usize) -> io::Result<()> {
    system::set_low_watermark(socket, bytes)
}

/// Whether a socket has received bytes that are not read yet.
pub fn has_unread(socket: BorrowedFd<'_>) -> bool {
    rustix::io::ioctl_fionread(socket).is_ok_and(|bytes| bytes > 0)
}

/// Returns when the peer has closed its side of the connection, or it is broken, even if there are unread bytes. Nobody may read from
/// this handle.
pub async fn closed_by_peer(stream: &TcpStream) {
    system::closed_by_peer(stream).await;
}

/// The address of a Unix socket with a name in Linux's abstract namespace.
///
/// # Errors
/// If the name is too long, and `Unsupported` on systems without this namespace.
pub fn abstract_address(name: &[u8]) -> io::Result<SocketAddr> {
    system::abstract_address(name)
}
