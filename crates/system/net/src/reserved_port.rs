//! Ports that have to be known before a node listens on them.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use tokio::net::TcpSocket;

/// Reserves a port of the loopback interface, or any free one if `port` is 0. The kernel gives the port to nobody else while the returned
/// socket exists. The address refuses connections until a node listens on it.
///
/// # Errors
/// If the port is in use, or the process has no file descriptor left.
pub fn reserve_port(port: u16) -> io::Result<(TcpSocket, SocketAddr)> {
    let socket = TcpSocket::new_v4()?;
    // Listeners may share the port with this socket, which never listens.
    socket.set_reuseaddr(true)?;
    socket.bind((Ipv4Addr::LOCALHOST, port).into())?;
    let address = socket.local_addr()?;
    Ok((socket, address))
}
