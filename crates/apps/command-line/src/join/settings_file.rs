//! `server.properties` in the data directory of a broker that has joined, for every later start.

use std::net::IpAddr;
use std::path::Path;

use client::admin::NodeDescription;
use config::{HostPort, NodeConfig, Properties};
use terminal::properties_file;
use types::NodeId;

use super::cluster_facts::ClusterFacts;
use super::controller_role::is_loopback;
use super::peer_settings;
use crate::joined_directory::{FIRST_LINE, SETTINGS_FILE};

/// A broker that joins.
pub(super) struct NewBroker<'a> {
    pub(super) node_id: NodeId,
    pub(super) directory: &'a Path,
    pub(super) listener: NewListener,
    /// The port of the command line.
    pub(super) port: Option<u16>,
    pub(super) facts: &'a ClusterFacts,
    /// The settings of the command line and of its file.
    pub(super) overrides: &'a Properties,
}

/// The address of its listener, and the advertised one.
pub(super) struct NewListener {
    bound: String,
    advertised: String,
}

/// A listener at `port`. If the whole cluster is on this machine, the listener accepts connections from this machine only.
pub(super) fn listener(own_address: IpAddr, port: u16) -> NewListener {
    let host = if own_address.is_loopback() { "localhost" } else { "" };
    let advertised = HostPort { host: own_address.to_string(), port };
    NewListener {
        bound: format!("PLAINTEXT://{host}:{port}"),
        advertised: format!("PLAINTEXT://{advertised}"),
    }
}

/// The port that the settings give the listener PLAINTEXT.
pub(super) fn plaintext_port(settings: &Properties) -> Option<u16> {
    let address =
        settings.get("listeners")?.split(',').find_map(|it| it.trim().strip_prefix("PLAINTEXT://"))?;
    address.rsplit_once(':')?.1.parse().ok()
}

/// Writes the file atomically. It may have passwords and private keys.
pub(super) fn write(directory: &Path, properties: &Properties) -> std::io::Result<()> {
    properties_file::replace(&directory.join(SETTINGS_FILE), &text(properties))
}

/// Another broker that is registered with an address that the new broker advertises. It need not be fenced: a broker that has just died
/// counts as in service until the controller notices.
pub(super) fn predecessor<'a>(broker: &NewBroker<'a>) -> Option<&'a NodeDescription> {
    let (config, _) = NodeConfig::from_properties(properties(broker), "localhost").ok()?;
    let has_same_address = |old: &&NodeDescription| {
        let mut same_port = config.advertised_listeners.iter().filter(|new| i32::from(new.port) == old.port);
        same_port.any(|new| {
            new.host.eq_ignore_ascii_case(&old.host) || (is_loopback(&new.host) && is_loopback(&old.host))
        })
    };
    broker.facts.brokers.iter().filter(|old| old.id != broker.node_id).find(has_same_address)
}

fn text(properties: &Properties) -> String {
    properties_file::text(FIRST_LINE.trim_start_matches("# "), properties)
}

/// The settings of the node as a broker only.
pub(super) fn properties(broker: &NewBroker<'_>) -> Properties {
    let (facts, directory) = (broker.facts, broker.directory.to_string_lossy());
    let quorum = match facts.is_quorum_static() {
        true => "controller.quorum.voters",
        false => "controller.quorum.bootstrap.servers",
    };
    let controllers = facts.controllers.iter().filter_map(|controller| {
        let listener = controller.listeners.first()?;
        let address = HostPort { host: listener.host.clone(), port: listener.port };
        Some(match facts.is_quorum_static() {
            true => format!("{}@{address}", controller.id),
            false => address.to_string(),
        })
    });
    let controllers = controllers.collect::<Vec<_>>().join(",");
    let name = facts.controllers.iter().flat_map(|controller| controller.listeners.first()).next();
    let name = name.map_or("CONTROLLER", |listener| listener.name.as_str());
    let mut properties = Properties::default();
    for (key, value) in [
        ("process.roles", "broker"),
        ("node.id", &broker.node_id.to_string()),
        (quorum, &controllers),
        ("controller.listener.names", name),
        ("listeners", &broker.listener.bound),
        ("log.dirs", &directory),
    ] {
        properties.set(key, value);
    }
    // With another listener between brokers, the default is Kafka's: the addresses in `listeners`.
    if peer_settings::listener(|key| broker.overrides.get(key)) == "PLAINTEXT" {
        properties.set("advertised.listeners", broker.listener.advertised.as_str());
    }
    properties.overlay(broker.overrides.clone());
    if let Some(port) = broker.port.filter(|_| broker.overrides.get("listeners").is_some()) {
        listen_at(port, &mut properties);
    }
    properties
}

/// Puts the port of the command line into listeners that the settings name. The start reports what is wrong with them.
fn listen_at(port: u16, properties: &mut Properties) {
    if let Ok((mut config, _)) = NodeConfig::from_properties(properties.clone(), "localhost") {
        config.set_client_port(port);
        for key in ["listeners", "advertised.listeners"] {
            if let Some(value) = config.properties.get(key) {
                properties.set(key, value);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::PathBuf;

    use client::admin::{ControllerDescription, ControllerListener};
    use config::Roles;
    use types::Uuid;

    use super::*;

    fn facts(directory_id: Uuid) -> ClusterFacts {
        let listener = ControllerListener { name: "CTRL".to_owned(), host: "::1".to_owned(), port: 9093 };
        let controllers = [100, 101].map(|id| ControllerDescription {
            id: NodeId(id),
            directory_id,
            listeners: vec![listener.clone()],
        });
        let broker =
            NodeDescription { id: NodeId(1), host: "h".to_owned(), port: 1, rack: None, is_fenced: true };
        ClusterFacts {
            cluster_id: "c".to_owned(),
            brokers: vec![broker],
            controllers: controllers.to_vec(),
            other_ids: BTreeSet::from([NodeId(2), NodeId(100), NodeId(101)]),
            own_address: "10.0.0.7".parse().expect("an address"),
            voter_settings: Properties::default(),
        }
    }

    fn config(directory_id: Uuid, overrides: &[(&str, &str)]) -> NodeConfig {
        let facts = facts(directory_id);
        let mut set = Properties::default();
        overrides.iter().for_each(|(key, value)| set.set(*key, *value));
        let broker = NewBroker {
            node_id: facts.id_for(None, None).expect("one is free"),
            directory: Path::new("/date\u{e9}\\d"),
            listener: listener(facts.own_address, 19092),
            port: Some(19092),
            facts: &facts,
            overrides: &set,
        };
        let properties = Properties::parse(text(&properties(&broker)).as_bytes()).expect("a properties file");
        NodeConfig::from_properties(properties, "this.machine").expect("settings that start").0
    }

    #[test]
    fn a_broker_at_the_address_of_another_one_finds_it_unless_it_replaces_it() {
        let found = |id, advertised: &str| {
            let facts = facts(Uuid::ZERO);
            let mut overrides = Properties::default();
            overrides.set("advertised.listeners", advertised);
            let broker = NewBroker {
                node_id: NodeId(id),
                directory: Path::new("/d"),
                listener: listener(facts.own_address, 19092),
                port: None,
                facts: &facts,
                overrides: &overrides,
            };
            predecessor(&broker).map(|old| old.id.0)
        };
        assert_eq!(found(3, "PLAINTEXT://h:1"), Some(1));
        assert_eq!(
            [found(1, "PLAINTEXT://h:1"), found(3, "PLAINTEXT://h:2"), found(3, "PLAINTEXT://i:1")],
            [None; 3]
        );
    }

    #[test]
    fn the_saved_settings_are_enough_for_the_next_start() {
        let config = config(Uuid::from_random([7; 16]).expect("an id"), &[("broker.rack", "a")]);
        assert_eq!(config.roles, Roles { broker: true, controller: false });
        assert_eq!((config.node_id, config.rack.as_deref()), (NodeId(3), Some("a")));
        assert_eq!(config.quorum_bootstrap_servers[0].to_string(), "[::1]:9093");
        assert_eq!(config.controller_listener_names, ["CTRL"]);
        assert_eq!(config.log_dirs, [PathBuf::from("/date\u{e9}\\d")]);
        assert_eq!((config.client_listener().host.as_deref(), config.client_listener().port), (None, 19092));
        assert_eq!(config.advertised_listeners[0].host, "10.0.0.7");
    }

    #[test]
    fn the_port_of_the_command_line_is_that_of_the_named_listener() {
        let listeners = [
            ("listeners", "SASL_SSL://:9092"),
            ("advertised.listeners", "SASL_SSL://b:9092"),
            ("listener.security.protocol.map", "SASL_SSL:SASL_SSL,CTRL:SASL_SSL"),
            ("inter.broker.listener.name", "SASL_SSL"),
        ];
        let config = config(Uuid::ZERO, &listeners);
        let endpoint = &config.advertised_listeners[0];
        assert_eq!(
            (config.client_listener().port, endpoint.host.as_str(), endpoint.port),
            (19092, "b", 19092)
        );
    }

    #[test]
    fn a_named_listener_is_advertised_with_its_own_host() {
        let listeners = [
            ("listeners", "CLIENTS://b:9092"),
            ("listener.security.protocol.map", "CLIENTS:SASL_SSL,CTRL:SASL_SSL"),
            ("inter.broker.listener.name", "CLIENTS"),
        ];
        let config = config(Uuid::ZERO, &listeners);
        let endpoint = &config.advertised_listeners[0];
        assert_eq!((endpoint.host.as_str(), endpoint.port), ("b", 19092));
    }

    #[test]
    fn the_voters_of_a_static_quorum_are_named_with_their_ids() {
        let voters = config(Uuid::ZERO, &[]).quorum_voters;
        assert_eq!(voters.iter().map(|voter| voter.id.0).collect::<Vec<_>>(), [100, 101]);
    }

    #[test]
    fn the_port_to_advertise_is_found_among_the_listeners() {
        let mut settings = Properties::default();
        assert_eq!(plaintext_port(&settings), None);
        settings.set("listeners", "SASL_PLAINTEXT://:9094, PLAINTEXT://[::1]:9192");
        assert_eq!(plaintext_port(&settings), Some(9192));
    }

    #[test]
    fn an_id_is_free_or_refused() {
        let facts = facts(Uuid::ZERO);
        let asked = |id| facts.id_for(Some(id), None).map_err(|message| message.to_string());
        assert_eq!(asked("7"), Ok(NodeId(7)));
        assert!(asked("1").is_err_and(|message| message.contains("--replace 1")));
        assert!(asked("x").is_err());
        assert_eq!(facts.id_for(None, Some(1)).ok(), Some(NodeId(1)));
    }
}
