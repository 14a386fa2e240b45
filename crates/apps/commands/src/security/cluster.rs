//! The nodes of a cluster that begins with several controllers. Its directory keeps their ids, so that further nodes fit in.

use std::collections::BTreeMap;

use config::{HostPort, Properties};

use super::settings::{CLIENT_PORT, LISTENER, is_loopback};

/// The keys of the file, beside `node.ID`.
const CLUSTER_ID: &str = "milena.cluster.id";
const VOTERS: &str = "controller.quorum.voters";
const NODE: &str = "node.";
/// The listener of controllers for each other and for brokers.
const CONTROLLER: &str = "CONTROLLER";
const CONTROLLER_PORT: u16 = 9093;
/// Where tools expect the metrics of Kafka.
const METRICS_PORT: u16 = 9404;
/// Where the service of the packages may write. The node that a package starts at its installation has the directory above it.
const DATA: &str = "/var/lib/milena/data";

/// The nodes of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Cluster {
    id: String,
    /// `controller.quorum.voters` of every node.
    voters: String,
    /// The name of each node, by its id.
    nodes: BTreeMap<u32, String>,
}

impl Cluster {
    /// A new cluster whose first nodes are controllers.
    pub(super) fn new(id: String, controllers: &[String]) -> Self {
        let nodes: BTreeMap<u32, String> = (1..).zip(controllers.iter().cloned()).collect();
        let voters = nodes.iter().map(|(id, host)| format!("{id}@{}", address(host, CONTROLLER_PORT)));
        Self { id, voters: voters.collect::<Vec<_>>().join(","), nodes }
    }

    /// The nodes in the text of [`Cluster::file`].
    pub(super) fn from_file(properties: &Properties) -> Option<Self> {
        let of = |key: &str| properties.get(key).map(str::to_owned);
        let nodes = properties.iter().filter_map(|(key, host)| {
            let id = key.strip_prefix(NODE)?;
            Some(id.parse().ok().map(|id| (id, host.to_owned())))
        });
        Some(Self { id: of(CLUSTER_ID)?, voters: of(VOTERS)?, nodes: nodes.collect::<Option<_>>()? })
    }

    /// What is kept for nodes that are added later.
    pub(super) fn file(&self) -> Properties {
        let mut properties = Properties::default();
        properties.set(CLUSTER_ID, &self.id);
        properties.set(VOTERS, &self.voters);
        self.nodes.iter().for_each(|(id, host)| properties.set(format!("{NODE}{id}"), host));
        properties
    }

    /// Gives a node the next id, unless it has one. No id is used twice.
    pub(super) fn add(&mut self, host: &str) {
        if self.id_of(host).is_none() {
            let last = self.nodes.last_key_value().map_or(0, |(id, _)| *id);
            self.nodes.insert(last + 1, host.to_owned());
        }
    }

    /// A node that some of the others cannot reach by its name; `None` if there is none, or if all are on one machine.
    pub(super) fn unreachable(&self) -> Option<&str> {
        let mut names = self.nodes.values().map(String::as_str);
        let is_spread = self.nodes.values().any(|name| !is_loopback(name));
        names.find(|name| is_spread && is_loopback(name))
    }

    /// What a node is, for a person.
    pub(super) fn describe(&self, host: &str) -> String {
        let roles = if self.is_controller(host) { "broker and controller" } else { "broker" };
        format!("settings of node {}, {roles}", self.id_of(host).unwrap_or_default())
    }

    /// The settings that make a secured node a whole one: `milena start --config FILE` needs nothing else.
    pub(super) fn settings_of(&self, host: &str) -> Properties {
        let is_controller = self.is_controller(host);
        let names = [(LISTENER, CLIENT_PORT), (CONTROLLER, CONTROLLER_PORT)];
        let names = || names.iter().take(if is_controller { 2 } else { 1 });
        let bound = if is_loopback(host) { host } else { "" };
        let at = |host: &str, port| if host.is_empty() { format!(":{port}") } else { address(host, port) };
        let listeners = |host: &str| {
            names().map(|(name, port)| format!("{name}://{}", at(host, *port))).collect::<Vec<_>>().join(",")
        };
        let mut properties = Properties::default();
        for (key, value) in [
            (CLUSTER_ID, self.id.clone()),
            (VOTERS, self.voters.clone()),
            ("process.roles", if is_controller { "broker,controller" } else { "broker" }.to_owned()),
            ("node.id", self.id_of(host).unwrap_or_default().to_string()),
            ("controller.listener.names", CONTROLLER.to_owned()),
            ("listeners", listeners(bound)),
            ("advertised.listeners", listeners(host)),
            ("log.dirs", DATA.to_owned()),
            // The loss of any node loses no acknowledged record, and stops no producer.
            ("default.replication.factor", "3".to_owned()),
            ("min.insync.replicas", "2".to_owned()),
            ("milena.http.listener", at(bound, METRICS_PORT)),
        ] {
            properties.set(key, value);
        }
        properties
    }

    fn id_of(&self, host: &str) -> Option<u32> {
        self.nodes.iter().find(|(_, name)| *name == host).map(|(id, _)| *id)
    }

    fn is_controller(&self, host: &str) -> bool {
        let own = self.id_of(host).map(|id| format!("{id}@"));
        own.is_some_and(|own| self.voters.split(',').any(|voter| voter.trim().starts_with(&own)))
    }
}

fn address(host: &str, port: u16) -> String {
    HostPort { host: host.to_owned(), port }.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn a_node_keeps_its_id_and_a_new_one_gets_the_next() {
        let mut cluster = Cluster::new("c".to_owned(), &names(&["a", "b", "::1"]));
        cluster.add("d");
        cluster.add("b");
        let read = Cluster::from_file(&cluster.file());
        assert_eq!(read.as_ref(), Some(&cluster));
        let ids = ["a", "b", "::1", "d"].map(|host| cluster.id_of(host));
        assert_eq!(ids, [1, 2, 3, 4].map(Some));
        assert_eq!(cluster.voters, "1@a:9093,2@b:9093,3@[::1]:9093");
        assert_eq!(cluster.describe("b"), "settings of node 2, broker and controller");
        assert_eq!(cluster.describe("d"), "settings of node 4, broker");
        assert_eq!(cluster.unreachable(), Some("::1"));
        let mut damaged = cluster.file();
        damaged.set("node.x", "e");
        assert_eq!(Cluster::from_file(&damaged), None);
    }

    #[test]
    fn a_node_listens_at_a_loopback_address_or_everywhere() {
        let mut cluster = Cluster::new("c".to_owned(), &names(&["a", "127.0.0.2", "c"]));
        cluster.add("d");
        let of = |host: &str| {
            let settings = cluster.settings_of(host);
            ["listeners", "advertised.listeners", "milena.http.listener"]
                .map(|key| settings.get(key).expect("set").to_owned())
        };
        assert_eq!(
            of("a"),
            ["SASL_SSL://:9092,CONTROLLER://:9093", "SASL_SSL://a:9092,CONTROLLER://a:9093", ":9404"]
        );
        let here = "SASL_SSL://127.0.0.2:9092,CONTROLLER://127.0.0.2:9093";
        assert_eq!(of("127.0.0.2"), [here, here, "127.0.0.2:9404"]);
        assert_eq!(of("d"), ["SASL_SSL://:9092", "SASL_SSL://d:9092", ":9404"]);
    }
}
