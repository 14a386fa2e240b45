//! Whether a joining broker is also a controller, and the settings that make it one.
//!
//! Any voter may become the active controller, and then decides by its own settings. So a joined controller copies the settings that
//! such decisions depend on, and stays a broker if it lacks one that cannot be copied.

use std::net::IpAddr;

use config::{HostPort, NodeConfig, Properties, SET_BY_CONTROLLER};
use node::GROWTH_KEY;
use types::NodeId;

use super::claim;
use super::cluster_facts::ClusterFacts;

/// A quorum grows until it has so many voters.
const VOTERS: usize = 3;
const AUTO_JOIN: &str = "controller.quorum.auto.join.enable";
const BOOTSTRAP_SERVERS: &str = "controller.quorum.bootstrap.servers";

/// The prefixes of the keys that are copied from a voter.
const COPIED: &[&str] = &[
    SET_BY_CONTROLLER,
    "auto.leader.rebalance.enable",
    "broker.session.timeout.ms",
    "delegation.token.expiry.",
    "delegation.token.max.",
    "delete.topic.enable",
    "leader.imbalance.",
    "log.cleanup.policy",
    "log.retention.",
    "milena.audit.topic",
    "milena.balance.",
    "milena.topic.storage.default",
    "min.insync.replicas",
    "num.partitions",
    "unclean.leader.election.",
];

/// The suffixes of the keys that are secret, or need others. Without them, a failover would turn off a protection or a feature.
const REQUIRED: &[&str] = &[
    "authorizer.class.name",
    "delegation.token.secret.key",
    "milena.audit.kinds",
    config::GROUPS_CLAIM,
    config::GROUPS_CERTIFICATE_FIELD,
    "remote.log.storage.system.enable",
    "super.users",
];

/// The key by which the node gets a vote; `None` if the quorum does not need it.
pub(super) fn voting_key(facts: &ClusterFacts, id: NodeId, own: &Properties) -> Option<&'static str> {
    let is_true = |value: &str| value.trim().eq_ignore_ascii_case("true");
    let grows =
        facts.voter_settings.get(GROWTH_KEY).is_some_and(is_true) && own.get(GROWTH_KEY).is_none_or(is_true);
    match (facts.is_voter(id), grows) {
        _ if facts.is_quorum_static() => None,
        (true, true) => Some(GROWTH_KEY),
        (true, false) => Some(AUTO_JOIN),
        (false, grows) => (grows && facts.controllers.len() < VOTERS).then_some(GROWTH_KEY),
    }
}

/// The settings of a broker, with a controller added.
///
/// # Errors
/// Why it cannot have one.
pub(super) fn added(
    broker: &Properties,
    facts: &ClusterFacts,
    voting_key: &str,
) -> Result<Properties, String> {
    let mut properties = inherited(broker, &facts.voter_settings)?;
    properties.set("process.roles", "broker,controller");
    properties.set(voting_key, "true");
    add_listener(&mut properties, facts)?;
    node::check_security(&parsed(properties.clone())?).map_err(|error| error.to_string())?;
    Ok(properties)
}

fn inherited(own: &Properties, of_voter: &Properties) -> Result<Properties, String> {
    let mut properties = Properties::default();
    for (key, value) in of_voter.iter().filter(|(key, _)| own.get(key).is_none()) {
        if REQUIRED.iter().any(|suffix| key.ends_with(suffix)) && !value.eq_ignore_ascii_case("false") {
            return Err(format!("the controllers have {key}, and this node does not"));
        }
        if COPIED.iter().any(|prefix| key.starts_with(prefix)) {
            properties.set(key, value);
        }
    }
    properties.overlay(own.clone());
    Ok(properties)
}

/// The controller listens where the other brokers reach this one, unless the settings have a listener for it.
fn add_listener(properties: &mut Properties, facts: &ClusterFacts) -> Result<(), String> {
    let mut alone = properties.clone();
    // Only a controller without the addresses of others may lack its listener.
    alone.remove(BOOTSTRAP_SERVERS);
    let config = parsed(alone)?;
    let (name, of_brokers) = (node::controller_listener(&config), &config.inter_broker_listener_name);
    let listener = |name: &str| config.listeners.iter().find(|it| it.name == name);
    if listener(name).is_some() {
        return Ok(());
    }
    let advertised = config.advertised_listeners.iter().find(|it| it.listener == *of_brokers);
    let (Some(bound), Some(advertised)) = (listener(of_brokers), advertised) else {
        return Err(format!("it has no listener {of_brokers}"));
    };
    let mut hosts = facts.controllers.iter().flat_map(|it| &it.listeners).map(|it| it.host.as_str());
    let (bound_host, advertised_host) = match bound.host.as_deref().unwrap_or_default() {
        host if is_loopback(host) => (host, advertised.host.as_str()),
        _ if hosts.all(is_loopback) => ("localhost", "localhost"),
        host if config.protocol(name) == config.protocol(of_brokers) => (host, advertised.host.as_str()),
        _ => {
            return Err(format!(
                "{name} has another security protocol than {of_brokers}: add it to listeners"
            ));
        }
    };
    let port = claim::controller_port(bound_host, bound.port).ok_or("no port is free for its controller")?;
    for (key, host) in [("listeners", bound_host), ("advertised.listeners", advertised_host)] {
        if let Some(others) = properties.get(key) {
            let address = HostPort { host: host.to_owned(), port };
            properties.set(key, format!("{others},{name}://{address}"));
        }
    }
    Ok(())
}

/// A listener on every interface keeps its empty host, which the start replaces with the name of the machine.
fn parsed(properties: Properties) -> Result<NodeConfig, String> {
    NodeConfig::from_properties(properties, "").map(|(config, _)| config).map_err(|error| error.to_string())
}

pub(super) fn is_loopback(host: &str) -> bool {
    host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use client::admin::{ControllerDescription, ControllerListener};
    use types::Uuid;

    use super::*;

    fn properties(text: &str) -> Properties {
        Properties::parse(text.replace(' ', "\n").as_bytes()).expect("valid")
    }

    fn facts(voters: i32, host: &str, settings: &str) -> ClusterFacts {
        let listener = ControllerListener { name: "CONTROLLER".to_owned(), host: host.to_owned(), port: 1 };
        let voter = |id| ControllerDescription {
            id: NodeId(id),
            directory_id: Uuid::from_halves(7, 7),
            listeners: vec![listener.clone()],
        };
        ClusterFacts {
            cluster_id: "c".to_owned(),
            brokers: Vec::new(),
            controllers: (1..=voters).map(voter).collect(),
            other_ids: BTreeSet::new(),
            own_address: [127, 0, 0, 1].into(),
            voter_settings: properties(settings),
        }
    }

    #[test]
    fn a_growing_cluster_takes_controllers_until_it_has_three_and_any_cluster_replaces_one() {
        let key = |voters, settings, id| {
            voting_key(&facts(voters, "a", settings), NodeId(id), &Properties::default())
        };
        let grows = "milena.replicate.on.growth=true";
        assert_eq!([1, 2, 3].map(|voters| key(voters, grows, 4)), [Some(GROWTH_KEY), Some(GROWTH_KEY), None]);
        assert_eq!(key(1, "", 2), None, "Apache Kafka, a dedicated controller, or a complete file");
        assert_eq!([key(3, grows, 2), key(3, "", 2)], [Some(GROWTH_KEY), Some(AUTO_JOIN)]);
        let mut fixed = facts(1, "a", grows);
        fixed.controllers[0].directory_id = Uuid::ZERO;
        assert_eq!(voting_key(&fixed, NodeId(2), &Properties::default()), None);
    }

    #[test]
    fn a_failover_changes_no_decision_and_ends_no_protection() {
        let of_voter = properties("num.partitions=6 delete.topic.enable=false broker.rack=a");
        let copied = inherited(&properties("num.partitions=2"), &of_voter);
        assert_eq!(copied, Ok(properties("num.partitions=2 delete.topic.enable=false")));
        let secured = properties("authorizer.class.name=x");
        assert!(inherited(&of_voter, &secured).is_err_and(|it| it.contains("authorizer.class.name")));
        assert!(inherited(&secured, &secured).is_ok());
    }

    #[test]
    fn the_controller_listener_is_no_more_exposed_than_those_that_exist() {
        let listeners = |controller_host, protocol: &str| {
            let mut own = properties(&format!(
                "process.roles=broker,controller node.id=2 controller.listener.names=CONTROLLER listeners=IN://:9092 \
                 advertised.listeners=IN://b:9092 inter.broker.listener.name=IN \
                 listener.security.protocol.map=IN:{protocol},CONTROLLER:PLAINTEXT"
            ));
            add_listener(&mut own, &facts(1, controller_host, ""))?;
            let without_port = |key| own.get(key)?.rsplit_once(':').map(|(rest, _)| rest.to_owned());
            Ok::<_, String>(["listeners", "advertised.listeners"].map(|key| without_port(key).expect("set")))
        };
        assert_eq!(
            listeners("a", "PLAINTEXT").unwrap(),
            ["IN://:9092,CONTROLLER://", "IN://b:9092,CONTROLLER://b"]
        );
        assert_eq!(listeners("127.0.0.1", "SSL").unwrap()[0], "IN://:9092,CONTROLLER://localhost");
        assert!(listeners("a", "SSL").is_err_and(|it| it.contains("another security protocol")));
    }
}
