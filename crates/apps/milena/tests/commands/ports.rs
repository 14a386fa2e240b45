//! Ports that a test has to know before something listens on them, or on which nothing may listen.

use std::net::{Ipv4Addr, SocketAddr};

use tokio::net::TcpSocket;

/// An address that the kernel gives to nobody else until the tests end. It refuses connections while no node listens on it.
pub(crate) fn reserve() -> SocketAddr {
    let socket = TcpSocket::new_v4().expect("a socket");
    // Listeners may share the port with this socket, which never listens.
    socket.set_reuseaddr(true).expect("an option of every socket");
    socket.bind((Ipv4Addr::LOCALHOST, 0).into()).expect("a port is free");
    Box::leak(Box::new(socket)).local_addr().expect("it is bound")
}
