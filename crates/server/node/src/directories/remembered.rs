//! What the data directory of a stopped node tells about it: enough to start the same node of the same cluster if nobody has its
//! settings any more, and the address at which others look for its controller.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::path::Path;

use config::{HostPort, NodeConfig, Properties};
use io::Disk;
use metadata::{Endpoint, SecurityProtocol};
use quorum::KnownNodes;
use storage::checkpoint::MetaProperties;
use types::NodeId;

use crate::pending_voters::{GROWTH_KEY, has_asked};

/// The settings of the node to which this directory with a metadata log belongs; `None` if it belongs to none. The first node of a
/// cluster that has only grown by joins has its `node.id`, and otherwise the embedded defaults.
pub fn remembered(disk: &Disk, directory: &Path) -> Option<Properties> {
    let meta = MetaProperties::read(disk, directory).ok()??;
    let known = KnownNodes::read(disk, directory).unwrap_or_default();
    let mut settings = of_member(&known, meta.node_id).unwrap_or_default();
    settings.set("node.id", meta.node_id.to_string());
    Some(settings)
}

/// The settings of a node with others; `None` if there are none, or if the log does not tell their addresses.
fn of_member(known: &KnownNodes, id: NodeId) -> Option<Properties> {
    let is_voter = known.voter_ids.contains(&id);
    let broker = known.cluster().broker(id);
    // One without any broker is new: a voter that has never run may become one.
    let is_broker = broker.is_some() || !is_voter || known.cluster().brokers().next().is_none();
    let is_static = known.voters.is_none();
    let has_joined = |id: &NodeId| known.cluster().controller(*id).is_some_and(|it| has_asked(it));
    let is_first = known.voter_ids.iter().filter(|voter| **voter != id).all(has_joined) && !has_joined(&id);
    if is_voter && is_broker && is_first && !is_static {
        return None;
    }
    let controllers = known.voter_ids.iter().map(|voter| Some((*voter, known.controller(*voter)?)));
    let controllers: BTreeMap<NodeId, (String, Endpoint)> = controllers.collect::<Option<_>>()?;
    let (name, _) = controllers.values().next()?;
    let address = |endpoint: &Endpoint| HostPort { host: endpoint.host.clone(), port: endpoint.port };
    let quorum = controllers.iter().map(|(voter, (_, endpoint))| match is_static {
        true => format!("{voter}@{}", address(endpoint)),
        false => address(endpoint).to_string(),
    });
    let mut listeners = broker.map_or_else(BTreeMap::new, |broker| broker.listeners.clone());
    if is_broker && listeners.is_empty() {
        listeners.insert("PLAINTEXT".to_owned(), default_endpoint());
    }
    let between_brokers = listeners.keys().next().filter(|_| !listeners.contains_key("PLAINTEXT")).cloned();
    listeners.extend(controllers.get(&id).cloned());
    let bound = listeners.iter().map(|(name, it)| format!("{name}://{}:{}", interface(&it.host), it.port));
    let told = listeners.iter().map(|(name, endpoint)| format!("{name}://{}", address(endpoint)));
    let protocols = listeners.iter().chain(controllers.values().map(|(name, endpoint)| (name, endpoint)));
    let protocols: BTreeMap<&String, &str> =
        protocols.map(|(name, endpoint)| (name, endpoint.security_protocol.name())).collect();
    let roles = [("broker", is_broker), ("controller", is_voter)].into_iter().filter(|(_, is_one)| *is_one);
    let quorum_key =
        if is_static { "controller.quorum.voters" } else { "controller.quorum.bootstrap.servers" };
    let mut settings = Properties::default();
    for (key, values) in [
        ("process.roles", roles.map(|(role, _)| role.to_owned()).collect::<Vec<_>>()),
        (quorum_key, quorum.collect()),
        ("controller.listener.names", vec![name.clone()]),
        (
            "listener.security.protocol.map",
            protocols.iter().map(|(name, it)| format!("{name}:{it}")).collect(),
        ),
        ("listeners", bound.collect()),
        ("advertised.listeners", told.collect()),
        ("inter.broker.listener.name", between_brokers.into_iter().collect()),
    ] {
        if !values.is_empty() {
            settings.set(key, values.join(","));
        }
    }
    if is_voter && has_joined(&id) {
        settings.set(GROWTH_KEY, "true");
    }
    Some(settings)
}

/// That of a node without settings.
fn default_endpoint() -> Endpoint {
    Endpoint { host: "127.0.0.1".to_owned(), port: 9092, security_protocol: SecurityProtocol::Plaintext }
}

/// Who is reached at the loopback interface only, listens there; others do everywhere, since their address may not be this machine's.
fn interface(advertised: &str) -> &'static str {
    let is_loopback = advertised.parse().is_ok_and(|address: IpAddr| address.is_loopback());
    if is_loopback || advertised == "localhost" { "localhost" } else { "" }
}

/// The port at which the controller of this node was last reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct KnownPort {
    pub(crate) port: u16,
    /// Whether other nodes look for the controller there. Nodes that are not registered now may do so, too.
    pub(crate) is_needed: bool,
}

/// `None` if the controller has not run yet.
pub(crate) fn known_controller_port(config: &NodeConfig, disk: &Disk) -> Option<KnownPort> {
    let known = KnownNodes::read(disk, &config.metadata_log_dir).ok()?;
    let brokers = known.cluster().brokers().map(|broker| broker.id);
    let is_needed = brokers.chain(known.voter_ids.iter().copied()).any(|id| id != config.node_id);
    let (_, endpoint) = known.controller(config.node_id)?;
    Some(KnownPort { port: endpoint.port, is_needed })
}
