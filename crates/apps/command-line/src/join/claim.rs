//! Keeps brokers that join at the same time on one machine from choosing the same id.
//!
//! The cluster learns of an id only when its broker starts, and Kafka's protocol cannot reserve one. So a broker binds a socket that is
//! named after the id. The name is abstract: it leaves no file, and is free again however the process ends. Between machines, the
//! controller decides, and one broker calls [`take_another_id`](super::take_another_id).

use std::io::{self, ErrorKind};
use std::os::unix::net::UnixDatagram;

use types::NodeId;

use super::cluster_facts::ClusterFacts;

/// Claims the id until this process ends. Returns false only if it is claimed already.
pub(super) fn claim(facts: &ClusterFacts, id: NodeId) -> bool {
    // The port tells a cluster from a copy with the same id.
    let port = facts.controllers.iter().flat_map(|it| &it.listeners).map(|it| it.port).min().unwrap_or(0);
    let bound = bind(&format!("milena-join/{}/{port}/{id}", facts.cluster_id)).map(std::mem::forget);
    !bound.is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
}

#[cfg(target_os = "linux")]
fn bind(name: &str) -> io::Result<UnixDatagram> {
    use std::os::linux::net::SocketAddrExt;
    UnixDatagram::bind_addr(&std::os::unix::net::SocketAddr::from_abstract_name(name)?)
}

#[cfg(not(target_os = "linux"))]
fn bind(_name: &str) -> io::Result<UnixDatagram> {
    Err(ErrorKind::Unsupported.into())
}
