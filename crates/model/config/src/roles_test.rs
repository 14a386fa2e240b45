//! Which roles, listeners and quorums go together, against Apache Kafka 4.4.0 (`conformance/golden/config/NodeRoles.java`).

use types::NodeId;

use crate::{ConfigError, HostPort, NodeConfig, Properties, Roles};

const ROLES: &str = include_str!("../testdata/node-roles.tsv");

const BROKER: &str = "\
process.roles=broker
node.id=4
listeners=PLAINTEXT://:9092
controller.listener.names=CONTROLLER
";

fn start(text: &str) -> Result<NodeConfig, ConfigError> {
    let properties = Properties::parse(text.as_bytes())?;
    NodeConfig::from_properties(properties, "this.machine").map(|(config, _)| config)
}

fn check_refusal(text: &str, expected: &str) {
    assert_eq!(start(text).expect_err("refused").to_string(), expected);
}

/// Whether docs/differences.md has this difference from Kafka.
fn is_meant(settings: &str, started: &Result<NodeConfig, ConfigError>) -> bool {
    // It serves its own broker alone, and needs no address and no listener.
    started.as_ref().is_ok_and(|config| config.roles.is_combined() && !settings.contains("quorum."))
}

#[test]
fn roles_listeners_and_quorum_go_together_as_with_kafka() {
    let mut breaches = Vec::new();
    for line in ROLES.lines() {
        let (verdict, settings) = line.split_once('\t').expect("a verdict and settings");
        let started = start(&settings.replace('\t', "\n"));
        if started.is_ok() != (verdict == "1") && !is_meant(settings, &started) {
            let here = started.map(|_| "taken").map_err(|error| error.to_string());
            breaches.push(format!("{settings}: {verdict} in Kafka, here {here:?}"));
        }
    }
    assert!(breaches.is_empty(), "{} differ:\n{}", breaches.len(), breaches.join("\n"));
}

#[test]
fn a_broker_names_its_controllers_either_way() {
    let config = start(&format!("{BROKER}controller.quorum.bootstrap.servers=a:1,[::1]:2")).expect("taken");
    assert_eq!(config.roles, Roles { broker: true, controller: false });
    let servers = [("a", 1), ("::1", 2)].map(|(host, port)| HostPort { host: host.to_owned(), port });
    assert_eq!(config.quorum_bootstrap_servers, servers);
    let config = start(&format!("{BROKER}controller.quorum.voters=1@a:1,2@b:1,3@c:1")).expect("taken");
    assert_eq!(config.quorum_voters.iter().map(|voter| voter.id.0).collect::<Vec<_>>(), [1, 2, 3]);
}

#[test]
fn a_broker_that_could_reach_no_controller_is_refused() {
    check_refusal(
        BROKER,
        "controller.quorum.bootstrap.servers is not set: set it to host:port of the cluster's controllers, such as \
         localhost:9093",
    );
    check_refusal(
        &format!("{BROKER}controller.quorum.voters=4@a:1,5@b:1"),
        "controller.quorum.voters=4@a:1: must not name this node, whose node.id is 4: process.roles is broker",
    );
    check_refusal(
        "process.roles=broker\nnode.id=4\nlisteners=PLAINTEXT://:1,CONTROLLER://:2\ncontroller.listener.names=CONTROLLER\n\
         controller.quorum.bootstrap.servers=a:1",
        "controller.listener.names=CONTROLLER: must not be in listeners: process.roles is broker, and a broker only \
         connects to controllers",
    );
    check_refusal(
        &format!("{BROKER}controller.quorum.bootstrap.servers=a:1\ncontroller.quorum.auto.join.enable=true"),
        "controller.quorum.auto.join.enable=true: is for controllers: process.roles is broker",
    );
}

#[test]
fn a_controller_alone_serves_no_clients() {
    let controller = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
                      controller.quorum.voters=1@a:2\n";
    let config = start(&format!("{controller}listeners=CONTROLLER://:2")).expect("taken");
    assert_eq!((config.roles, config.node_id), (Roles { broker: false, controller: true }, NodeId(1)));
    let map = "listener.security.protocol.map=EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT\n";
    start(&format!("{controller}{map}listeners=CONTROLLER://:2")).expect("it needs no listener PLAINTEXT");
    assert_eq!(config.client_listeners().count(), 0);
    check_refusal(
        &format!("{controller}listeners=CONTROLLER://:2,PLAINTEXT://:1"),
        "listeners=PLAINTEXT: must be in controller.listener.names: process.roles is controller, which serves no clients",
    );
}
