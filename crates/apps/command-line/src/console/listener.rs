//! The sockets of a console.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, ToSocketAddrs};

use config::{ConsoleListener, ConsoleUrl};
use terminal::failure::{Failure, with_help};
use types::ColdCollect;

const DEFAULT_PORT: u16 = 9080;

/// Listens where `listener` says; without one, on the loopback interface. Warns if logins would cross a network unencrypted.
///
/// # Errors
/// If the address is taken, or is not one of this machine.
pub(super) fn bind(
    listener: Option<&ConsoleListener>,
    url: Option<&ConsoleUrl>,
) -> Result<Vec<TcpListener>, Failure> {
    let first_of = |addresses: [SocketAddr; 2]| TcpListener::bind(&addresses[..]).map(|socket| vec![socket]);
    let (named, bound) = match listener {
        // A proxy could not follow to another port.
        None => {
            let ports = [DEFAULT_PORT, if url.is_some() { DEFAULT_PORT } else { 0 }];
            (
                format!("127.0.0.1:{DEFAULT_PORT}"),
                first_of(ports.map(|port| (Ipv4Addr::LOCALHOST, port).into())),
            )
        }
        Some(ConsoleListener { host: Some(host), port }) => (format!("{host}:{port}"), bind_all(host, *port)),
        Some(ConsoleListener { host: None, port }) => (
            format!(":{port}"),
            first_of([(Ipv6Addr::UNSPECIFIED, *port).into(), (Ipv4Addr::UNSPECIFIED, *port).into()]),
        ),
    };
    let sockets = bound.map_err(|error| {
        let code = if error.kind() == ErrorKind::AddrInUse { "port-taken" } else { "listen-address" };
        let help = "name another address with milena.console.listener, or with --listener of milena console";
        Failure::runtime(
            code,
            with_help(code, &format!("the console cannot listen at {named}: {error}"), help),
        )
    })?;
    let is_local = |socket: &TcpListener| socket.local_addr().is_ok_and(|address| address.ip().is_loopback());
    if !sockets.iter().all(is_local) && !url.is_some_and(|url| url.uses_tls) {
        tracing::warn!(
            listener = named,
            "the console has no TLS, so the network can read its logins and pages: put a proxy with TLS before it"
        );
    }
    Ok(sockets)
}

/// Listens at each address of the host that belongs to this machine, with one port.
fn bind_all(host: &str, mut port: u16) -> io::Result<Vec<TcpListener>> {
    let (mut sockets, mut last) = (Vec::new(), io::Error::from(ErrorKind::AddrNotAvailable));
    for address in (host, 0).to_socket_addrs()?.cold_collect::<BTreeSet<_>>() {
        match TcpListener::bind((address.ip(), port)) {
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
