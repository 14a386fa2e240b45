//! The sockets of a node: bound first, because what is advertised may depend on the port, served once there is a node.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::{IpAddr, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

use config::{ConnectionConfig, Endpoint, NodeConfig};
use io::Blocking;
use net::Service;
use net::server::{
    BindError, ConnectionLimits, FirstRequestLimits, Listener, ListenerSettings, Server, ServerSettings,
};
use tokio::sync::watch;

use crate::broker_options::client_quota_windows;
use crate::directories::KnownPort;
pub(super) use crate::listener_shares::Side;
use crate::security::Security;
use crate::{BoundListener, Descriptors, NodeError, binding, controller_listener};

/// Listeners that are bound but do not accept requests yet.
pub(super) struct Bound {
    pub(super) clients: Vec<Listener>,
    pub(super) controllers: Vec<Listener>,
}

/// Binds every listener; one may have several addresses, each with a socket of its own. `known_port`: where the controller of
/// this node was last reached.
pub(super) async fn bind(
    config: &NodeConfig,
    security: &Security,
    known_port: Option<KnownPort>,
) -> Result<Bound, NodeError> {
    let (mut clients, mut controllers) = (Vec::new(), Vec::new());
    let is_controllers = |name: &String| config.controller_listener_names.contains(name);
    for listener in &config.listeners {
        let bound =
            binding::bind(&settings(config, security, &listener.name, &listener.host, listener.port)).await;
        match is_controllers(&listener.name) {
            true => controllers.extend(bound.map_err(NodeError::of_controller_port)?),
            false => clients.extend(bound?),
        }
    }
    let is_named = config.listeners.iter().any(|listener| is_controllers(&listener.name));
    if config.roles.controller && !is_named {
        controllers = bind_unnamed(config, security, known_port).await?;
    }
    Ok(Bound { clients, controllers })
}

/// The controllers' listener of a node whose settings name none: beside its first listener for clients, at a port of its own. Once
/// other nodes look for the controller there, it has to stay. Before, it stays if it can, and a node without one starts all the same.
async fn bind_unnamed(
    config: &NodeConfig,
    security: &Security,
    known_port: Option<KnownPort>,
) -> Result<Vec<Listener>, NodeError> {
    let (name, client) = (controller_listener(config), config.client_listener());
    let bind = async |port| binding::bind(&settings(config, security, name, &client.host, port)).await;
    if let Some(known) = known_port.filter(|known| known.is_needed) {
        return bind(known.port).await.map_err(NodeError::of_controller_port);
    }
    let known = known_port.map(|known| known.port).filter(|port| *port != client.port);
    for port in known.into_iter().chain(controller_ports(client.port)) {
        match bind(port).await {
            Ok(bound) => return Ok(bound),
            Err(BindError::Taken { .. }) if port != 0 => {}
            Err(error) => {
                tracing::warn!(%error, "brokers on other nodes cannot reach the controller: it does not listen");
                break;
            }
        }
    }
    Ok(Vec::new())
}

/// Ports for a new controller, the first of which is the same at each start: far from those that people choose, and below those that
/// the system assigns, which may be in use at the next start.
pub fn controller_ports(client_port: u16) -> impl Iterator<Item = u16> {
    const FIRST: u32 = 20_000;
    const COUNT: u32 = 12_000;
    const TRIED: u32 = 8;
    // A prime number distributes adjacent values.
    let nth = move |n: u32| u16::try_from(FIRST + (u32::from(client_port) + n) * 7919 % COUNT).unwrap_or(0);
    let tried = if client_port == 0 { 0 } else { TRIED };
    (0..tried).map(nth).filter(move |port| *port != client_port).chain([0])
}

fn settings(
    config: &NodeConfig,
    security: &Security,
    name: &str,
    host: &Option<String>,
    port: u16,
) -> ListenerSettings {
    ListenerSettings {
        tls: security.tls.get(name).cloned(),
        authentication: config.protocol(name).uses_sasl().then(FirstRequestLimits::default),
        backlog: config.connections.socket_listen_backlog_size,
        send_buffer_bytes: usize::try_from(config.connections.socket_send_buffer_bytes).ok(),
        receive_buffer_bytes: usize::try_from(config.connections.socket_receive_buffer_bytes).ok(),
        ..ListenerSettings::new(name.to_owned(), host.clone(), port)
    }
}

/// Sets the advertised controllers' listeners in the settings, for the quorum's voter set: with the port that was bound
/// and, if nothing else is advertised, with the host that clients use.
pub(super) fn advertise_controllers(config: &mut NodeConfig, bound: &[Listener]) {
    let client = config.client_listener().name.clone();
    let host = config.advertised_listeners.iter().find(|endpoint| endpoint.listener == client);
    let host = host.map_or_else(|| "localhost".to_owned(), |endpoint| endpoint.host.clone());
    for listener in bound {
        let port = listener.local_address().port();
        let known = config.advertised_listeners.iter_mut().find(|it| it.listener == listener.name());
        match known {
            Some(endpoint) if endpoint.port == 0 => endpoint.port = port,
            Some(_) => {}
            None => {
                let (listener, host) = (listener.name().to_owned(), host.clone());
                config.advertised_listeners.push(Endpoint { listener, host, port });
            }
        }
    }
}

/// The advertised listeners: a port of 0 is replaced by the one that was bound.
pub(super) fn advertised(config: &NodeConfig, bound: &[Listener]) -> Vec<BoundListener> {
    let told = config.listeners.iter().filter_map(|config::Listener { name, .. }| {
        let endpoint = config.advertised_listeners.iter().find(|endpoint| endpoint.listener == *name)?;
        // All sockets of a listener have one port.
        let bound = bound.iter().find(|bound| bound.name() == name)?;
        let port = if endpoint.port == 0 { bound.local_address().port() } else { endpoint.port };
        Some(BoundListener { name: name.clone(), host: endpoint.host.clone(), port })
    });
    told.collect()
}

/// Logs advertised names that this machine cannot resolve: other machines may resolve them, so this is not an error.
#[io::boxed]
pub async fn warn_of_unknown_names(told: Vec<BoundListener>) {
    for BoundListener { name, host, port } in told {
        if let Err(error) = tokio::net::lookup_host((host.as_str(), port)).await {
            tracing::warn!(
                listener = name,
                host,
                %error,
                "clients get a host name that this machine cannot resolve; advertised.listeners can set another one"
            );
        }
    }
}

/// A server without listeners.
pub(super) fn server(
    config: &NodeConfig,
    side: Side,
    descriptors: Descriptors,
    blocking: Blocking,
) -> Server {
    let memory_bytes = match blocking {
        Blocking::Threads => io::memory_max(),
        Blocking::Inline => None,
    };
    let memory_bytes = memory_bytes.map(|all| side.memory_bytes(config.roles, all));
    Server::new(ServerSettings { blocking, memory_bytes, ..server_settings(config, side, descriptors) })
}

/// Starts to accept requests on the listeners; clients that connected in the meantime are served now.
pub(super) fn serve(server: &Server, bound: Vec<Listener>, service: Arc<dyn Service>) {
    for listener in bound {
        server.serve(listener, service.clone());
    }
}

/// Updates the server's limits of connections each time the settings change. Never returns.
pub(super) async fn follow(
    server: &Server,
    side: Side,
    descriptors: Descriptors,
    mut settings: watch::Receiver<Option<Arc<NodeConfig>>>,
) -> Infallible {
    loop {
        let config = settings.borrow_and_update().clone();
        if let Some(config) = config {
            let limits = if config.connections.max_connections_per_ip_overrides.is_empty() {
                connection_limits(&config, side, descriptors)
            } else {
                // Names of hosts are looked up.
                Blocking::Threads.run(move || connection_limits(&config, side, descriptors)).await
            };
            server.set_connection_limits(limits);
        }
        if settings.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

fn server_settings(config: &NodeConfig, side: Side, descriptors: Descriptors) -> ServerSettings {
    let connections: &ConnectionConfig = &config.connections;
    let defaults = ServerSettings::default();
    ServerSettings {
        request_bytes_max: usize::try_from(connections.socket_request_max_bytes).unwrap_or(0),
        connections_max_idle: u64::try_from(connections.connections_max_idle_ms)
            .ok()
            .map(Duration::from_millis),
        in_flight_bytes_max: in_flight_bytes_max(connections).unwrap_or(defaults.in_flight_bytes_max),
        connection_limits: connection_limits(config, side, descriptors),
        connection_rate_windows: client_quota_windows(config),
        ..defaults
    }
}

/// `queued.max.request.bytes`; unlike in Kafka, the default is a limit.
fn in_flight_bytes_max(connections: &ConnectionConfig) -> Option<usize> {
    connections.queued_max_request_bytes.and_then(|bytes| usize::try_from(bytes).ok())
}

/// The configured limits, but in total no more connections than there are descriptors for. The listener between
/// brokers, which `max.connections` does not limit, has no more either.
fn connection_limits(config: &NodeConfig, side: Side, descriptors: Descriptors) -> ConnectionLimits {
    let connections = &config.connections;
    let places = side.connections_max(config.roles, descriptors);
    let limit = |value: i32| match value {
        i32::MAX => usize::MAX,
        value => usize::try_from(value).unwrap_or(0),
    };
    let rate = |value: i32| if value == i32::MAX { f64::INFINITY } else { f64::from(value) };
    let overrides = connections.max_connections_per_ip_overrides.iter();
    ConnectionLimits {
        max_connections: limit(connections.max_connections).min(places),
        max_connections_per_ip: limit(connections.max_connections_per_ip),
        max_connections_per_ip_overrides: overrides
            .flat_map(|(host, value)| by_address(host, limit(*value)))
            .collect(),
        max_connections_per_listener: (config.listeners.iter())
            .map(|listener| (listener.name.clone(), limit(listener.max_connections).min(places)))
            .collect(),
        max_creation_rate: rate(connections.max_connection_creation_rate),
        max_creation_rate_per_listener: (config.listeners.iter())
            .map(|listener| (listener.name.clone(), rate(listener.max_connection_creation_rate)))
            .collect(),
        inter_broker_listener: Some(config.inter_broker_listener_name.clone()),
    }
}

/// The addresses of a host in `max.connections.per.ip.overrides`; one that cannot be resolved is logged and ignored.
fn by_address(host: &str, limit: usize) -> BTreeMap<IpAddr, usize> {
    match (host, 0).to_socket_addrs() {
        Ok(addresses) => addresses.map(|address| (address.ip(), limit)).collect(),
        Err(error) => {
            tracing::warn!(host, %error, "max.connections.per.ip.overrides names a host without address");
            BTreeMap::new()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(listeners: &str) -> NodeConfig {
        let mut properties = NodeConfig::embedded_defaults();
        properties.set("listeners", listeners);
        properties.remove("advertised.listeners");
        NodeConfig::from_properties(properties, "localhost").expect("the settings are valid").0
    }

    #[tokio::test]
    async fn a_controller_listens_where_no_setting_says_so() {
        let mut config = config("PLAINTEXT://127.0.0.1:0");
        let bound = bind(&config, &Security::of(&config), None).await.expect("ports are free");
        assert_eq!(bound.controllers.len(), 1);
        advertise_controllers(&mut config, &bound.controllers);
        let told = crate::controller_endpoints(&config);
        let port = bound.controllers[0].local_address().port();
        assert_eq!(told.on("CONTROLLER").map(ToString::to_string), Some(format!("127.0.0.1:{port}")));
    }

    #[test]
    fn other_nodes_are_told_every_listener_of_a_controller() {
        let mut properties = NodeConfig::embedded_defaults();
        properties.remove("advertised.listeners");
        for (key, value) in [
            ("listeners", "PLAINTEXT://a:1,OLD://a:2,NEW://a:3"),
            ("controller.listener.names", "NEW,OLD"),
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,OLD:PLAINTEXT,NEW:SASL_SSL"),
        ] {
            properties.set(key, value);
        }
        let (config, _) = NodeConfig::from_properties(properties, "localhost").expect("valid");
        let told = crate::controller_endpoints(&config);
        let told: Vec<_> = told.iter().map(|(name, endpoint)| format!("{name} {endpoint}")).collect();
        assert_eq!(told, ["NEW a:3", "OLD a:2"]);
    }

    #[tokio::test]
    async fn a_port_that_nobody_asked_for_stays_once_others_look_for_the_controller_there() {
        let mut config = config("PLAINTEXT://127.0.0.1:0");
        // Two nodes that would get the same controller port.
        config.set_client_port(19_392);
        let first = controller_ports(19_392).next().expect("there is one");
        let taken = std::net::TcpListener::bind(("127.0.0.1", first));
        let security = Security::of(&config);
        let bound = bind_unnamed(&config, &security, None).await.expect("nobody needs this port");
        assert_eq!(bound.len(), 1);
        let port = bound[0].local_address().port();
        assert_ne!(port, first);
        let known = |is_needed| Some(KnownPort { port, is_needed });
        let other = bind_unnamed(&config, &security, known(false)).await.expect("nobody needs this port");
        assert_ne!(other[0].local_address().port(), port, "it is taken");
        let refused = bind_unnamed(&config, &security, known(true)).await.map(|_| ());
        let refused = refused.expect_err("others would not find it elsewhere");
        assert_eq!(refused.code(), "port-taken");
        assert!(refused.to_string().contains(&format!("127.0.0.1:{port}")), "{refused}");
        drop((taken, bound));
        let back = bind_unnamed(&config, &security, known(false)).await.expect("a port is free");
        assert_eq!(
            back[0].local_address().port(),
            port,
            "nodes that are not registered now may look for it there"
        );
    }

    #[test]
    fn the_port_of_clients_is_not_that_of_the_controller() {
        for client_port in [9092, 22_000, 28_000] {
            let mut ports = controller_ports(client_port);
            assert!(ports.next().is_some_and(|port| (20_000..32_000).contains(&port) && port != client_port));
        }
        assert_eq!(controller_ports(0).collect::<Vec<_>>(), [0]);
    }

    #[tokio::test]
    async fn a_node_does_not_start_without_its_configured_controller_port() {
        let other = std::net::TcpListener::bind(("127.0.0.1", 0)).expect("a port is free");
        let port = other.local_addr().expect("it is bound").port();
        let config = config(&format!("PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:{port}"));
        let error = bind(&config, &Security::of(&config), None).await.map(drop).expect_err("it is taken");
        assert_eq!(error.code(), "port-taken");
        assert!(error.to_string().contains(&format!("127.0.0.1:{port}")), "{error}");
    }
}
