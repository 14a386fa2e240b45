//! The sockets for a host name.

use std::io::{self, ErrorKind};
use std::net::{SocketAddr, TcpListener, ToSocketAddrs};

use types::SortedSet;

/// Listens at each address of the host that belongs to this machine, with one port. For port 0 the system chooses it.
///
/// # Errors
/// The name is unknown, the port is taken at one of the addresses, or no address can be used.
pub fn bind_all(host: &str, port: u16) -> io::Result<Vec<TcpListener>> {
    bind_each(&Vec::from_iter((host, 0).to_socket_addrs()?.collect::<SortedSet<_>>()), port)
}

/// [`bind_all`], for a name that has been looked up already. The ports of the addresses do not count.
///
/// # Errors
/// The port is taken at one of the addresses, or no address can be used.
pub fn bind_each(addresses: &[SocketAddr], mut port: u16) -> io::Result<Vec<TcpListener>> {
    let (mut sockets, mut last) = (Vec::new(), io::Error::from(ErrorKind::AddrNotAvailable));
    for mut address in addresses.iter().copied() {
        address.set_port(port);
        match TcpListener::bind(address) {
            Ok(socket) => {
                port = socket.local_addr()?.port();
                sockets.push(socket);
            }
            Err(error) if error.kind() == ErrorKind::AddrInUse => return Err(error),
            Err(error) => last = error,
        }
    }
    if sockets.is_empty() { Err(last) } else { Ok(sockets) }
}
