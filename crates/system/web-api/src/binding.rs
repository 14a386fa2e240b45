//! The sockets for a host name.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, ToSocketAddrs, UdpSocket};

/// The addresses of a listener's host, which may have the brackets of IPv6. An empty host means every interface: the socket for IPv6 also
/// accepts IPv4, and a machine without IPv6 gets one for IPv4.
///
/// # Errors
/// The name is unknown.
pub fn look_up(host: &str, port: u16) -> io::Result<Vec<SocketAddr>> {
    Ok(match host.trim_matches(['[', ']']) {
        "" if UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok() => {
            vec![(Ipv6Addr::UNSPECIFIED, port).into()]
        }
        "" => vec![(Ipv4Addr::UNSPECIFIED, port).into()],
        host => Vec::from_iter((host, port).to_socket_addrs()?.collect::<BTreeSet<_>>()),
    })
}

/// Listens at each address of the host that belongs to this machine, with one port. For port 0 the system chooses it.
///
/// # Errors
/// The name is unknown, the port is taken at one of the addresses, or no address can be used.
pub fn bind_all(host: &str, port: u16) -> io::Result<Vec<TcpListener>> {
    bind_each(&look_up(host, port)?, port)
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

#[cfg(test)]
mod tests {
    use std::net::TcpStream;

    use super::*;

    #[test]
    fn an_empty_host_is_reached_over_each_family_that_the_machine_has() {
        let sockets = bind_all("", 0).unwrap();
        let port = sockets[0].local_addr().unwrap().port();
        for host in ["127.0.0.1", "::1"].into_iter().filter(|host| bind_all(host, 0).is_ok()) {
            TcpStream::connect((host, port)).expect(host);
        }
    }
}
