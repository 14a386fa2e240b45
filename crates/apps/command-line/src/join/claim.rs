//! Keeps brokers that join at the same time on one machine from choosing the same id or port.
//!
//! The cluster learns of an id only when its broker starts, Kafka's protocol cannot reserve one, and the port is bound only then, too. So a
//! broker binds sockets that are named after both. The names are abstract: they leave no file, and are free again however the process
//! ends. Between machines, the controller decides, and one broker [takes another id](super::Newcomer::take_another_id).

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, TcpListener};
use std::ops::Range;
use std::os::unix::net::UnixDatagram;

use types::NodeId;

use super::cluster_facts::ClusterFacts;

/// The ports for brokers. Every second one is left for controllers that are configured by hand.
const PORTS: Range<u16> = 9092..9292;

/// Claims the id until this process ends. Returns false only if it is claimed already.
pub(super) fn id(facts: &ClusterFacts, id: NodeId) -> bool {
    // The port tells a cluster from a copy with the same id.
    let port = facts.controllers.iter().flat_map(|it| &it.listeners).map(|it| it.port).min().unwrap_or(0);
    claim(&format!("{}/{port}/{id}", facts.cluster_id))
}

/// Claims the first free port until this process ends. Without one, returns 9092, and the start says that it is in use.
pub(super) fn free_port(own_address: IpAddr) -> u16 {
    let bound = if own_address.is_loopback() { own_address } else { Ipv4Addr::UNSPECIFIED.into() };
    PORTS.step_by(2).find(|port| claim_port(bound, *port)).unwrap_or(PORTS.start)
}

/// Claims a port for the controller of a broker that listens at `host` and `broker_port`, as the first node of a cluster chooses it.
pub(super) fn controller_port(host: &str, broker_port: u16) -> Option<u16> {
    let unnamed = if host == "localhost" { Ipv4Addr::LOCALHOST } else { Ipv4Addr::UNSPECIFIED };
    let bound = host.parse().unwrap_or(unnamed.into());
    // Voters look for each other at fixed ports, even if their brokers take any free one.
    let seed = match broker_port {
        0 => u16::try_from(std::process::id() % 60_000).unwrap_or_default() + 1,
        port => port,
    };
    node::controller_ports(seed).find(|port| *port != 0 && claim_port(bound, *port))
}

fn claim_port(bound: IpAddr, port: u16) -> bool {
    // The claim is first: a probe of a claimed port could make its broker fail to bind it.
    claim(&format!("port/{port}")) && TcpListener::bind((bound, port)).is_ok()
}

fn claim(name: &str) -> bool {
    let address = io::sockets::abstract_address(format!("milena-join/{name}").as_bytes());
    let bound = address.and_then(|address| UnixDatagram::bind_addr(&address)).map(std::mem::forget);
    !bound.is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
}

#[test]
#[cfg(target_os = "linux")]
fn a_port_is_chosen_once_although_nobody_has_bound_it_yet() {
    let loopback = Ipv4Addr::LOCALHOST.into();
    assert_ne!(free_port(loopback), free_port(loopback));
}
