//! Keeps brokers that join at the same time on one machine from choosing the same id.
//!
//! The cluster learns of an id only when its broker starts, and Kafka's protocol cannot reserve one. So a broker binds a socket that is
//! named after the id. The name is abstract: it leaves no file, and is free again however the process ends. Between machines, the
//! controller decides, and one broker calls [`take_another_id`](super::take_another_id).

use std::io::ErrorKind;
use std::os::unix::net::UnixDatagram;

use types::NodeId;

use super::cluster_facts::ClusterFacts;

/// Claims the id until this process ends. Returns false only if it is claimed already.
pub(super) fn claim(facts: &ClusterFacts, id: NodeId) -> bool {
    // The port tells a cluster from a copy with the same id.
    let port = facts.controllers.iter().flat_map(|it| &it.listeners).map(|it| it.port).min().unwrap_or(0);
    let name = format!("milena-join/{}/{port}/{id}", facts.cluster_id);
    let address = io::sockets::abstract_address(name.as_bytes());
    let bound = address.and_then(|address| UnixDatagram::bind_addr(&address)).map(std::mem::forget);
    !bound.is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
}
