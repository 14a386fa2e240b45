//! Ports that a test has to know before something listens on them, or on which nothing may listen.

use std::net::SocketAddr;

/// An address that the kernel gives to nobody else until the tests end. It refuses connections while no node listens on it.
pub(crate) fn reserve() -> SocketAddr {
    let (socket, address) = net::reserve_port(0).expect("a port is free");
    Box::leak(Box::new(socket));
    address
}
