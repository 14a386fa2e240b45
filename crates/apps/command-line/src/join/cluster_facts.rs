//! The facts about a cluster that a new broker needs. Any broker can provide them.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use client::admin::{
    Admin, ConfigEntry, ConfigResource, ConfigSource, ControllerDescription, FencedBrokers, NodeDescription,
    ResourceType, TopicDescription,
};
use client::{ClientConfig, NetworkClient};
use config::{GROUPS_CERTIFICATE_FIELD, GROUPS_CLAIM, Properties};
use connection::{broker_address, connect_tcp};
use quorum::format::Voters;
use quorum::{Endpoint, ReplicaKey};
use terminal::failure::Failure;
use types::{NodeId, Uuid};

use super::refusal::refused;
use super::{OWN_SETTINGS, peer_settings, replacement};

/// A running cluster answers sooner.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// The time limit for a connection to a controller.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// The facts about a cluster that a new broker needs.
#[derive(Clone, Debug)]
pub(super) struct ClusterFacts {
    pub(super) cluster_id: String,
    /// Every registered broker.
    pub(super) brokers: Vec<NodeDescription>,
    /// The voters, each with a listener.
    pub(super) controllers: Vec<ControllerDescription>,
    /// Ids of nodes that are not registered as brokers: controllers, and brokers that were unregistered while partitions had
    /// replicas on them. Such a broker may come back with its records.
    pub(super) other_ids: BTreeSet<NodeId>,
    /// The address of this machine in the network of the cluster.
    pub(super) own_address: IpAddr,
    /// What the file of a voter sets; empty if no voter is a broker. The values of secrets are hidden.
    pub(super) voter_settings: Properties,
}

/// Requests the facts from the broker at `address`, and checks the connection to the controllers. `replace` is the broker to
/// replace, and `own` the settings of the new one.
pub(super) async fn ask(
    address: &str,
    replace: Option<i32>,
    own: &Properties,
) -> Result<ClusterFacts, Failure> {
    let address =
        broker_address::parse(address).map_err(|message| Failure::usage("bootstrap-server", message))?;
    let settings = peer_settings::of_client(own);
    let settings = settings.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    let named = [("bootstrap.servers", address.as_str()), ("client.id", "milena-join")];
    let mut config = ClientConfig::from_settings(settings.chain(named))
        .map_err(|error| refused("join-settings", error, "correct it in the file of --config"))?;
    config.metadata_timeout = REQUEST_TIMEOUT;
    config.request_timeout = config.request_timeout.min(REQUEST_TIMEOUT);
    let admin = Admin::new(NetworkClient::new(config));
    let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
    let quorum = admin.describe_quorum().await?;
    let is_voter = |broker: &NodeDescription| quorum.voters.iter().any(|voter| voter.node == broker.id);
    let mut voter_settings = Properties::default();
    // The broker with the lowest ID has the settings that the others have copied.
    let in_service = cluster.nodes.iter().filter(|broker| !broker.is_fenced);
    if let Some(broker) = in_service.min_by_key(|broker| (!is_voter(broker), broker.id)) {
        let resource = ConfigResource::new(ResourceType::Broker, broker.id.to_string());
        let described = admin.describe_configs(&[resource]).await?;
        let entries: Vec<_> = described.into_values().filter_map(Result::ok).flatten().collect();
        expect_same_listener(&entries, own)?;
        warn_of_missing_logins(&entries, own);
        if is_voter(broker) {
            voter_settings = static_settings(&entries);
        }
    }
    let topics = topics(&admin).await?;
    if let Some(id) = replace {
        replacement::check(NodeId(id), &cluster.nodes, &topics)?;
    }
    let mut static_voters = quorum.voters.iter().filter(|voter| voter.directory_id.is_zero());
    if let Some(id) = replace.filter(|id| static_voters.any(|voter| voter.node.0 == *id)) {
        let help = format!(
            "start it with its old settings, an empty directory, and CLUSTER_ID={} in the environment",
            cluster.cluster_id
        );
        return Err(refused("join-replace", format!("node {id} is in controller.quorum.voters"), &help));
    }
    let mut controllers = admin.describe_controllers().await?;
    controllers.retain(|controller| !controller.listeners.is_empty());
    expect_reachable(&controllers).await?;
    Ok(ClusterFacts {
        cluster_id: cluster.cluster_id,
        brokers: cluster.nodes,
        controllers,
        other_ids: (quorum.voters.iter().chain(&quorum.observers).map(|replica| replica.node))
            .chain(replacement::replicas(&topics))
            .collect(),
        own_address: own_address(&address).await,
        voter_settings,
    })
}

/// The values in a broker's file, including those that a dynamic setting overrides.
fn static_settings(entries: &[ConfigEntry]) -> Properties {
    let mut properties = Properties::default();
    for entry in entries {
        let synonyms = entry.synonyms.iter().filter(|it| it.name == entry.name);
        let mut values = synonyms.map(|it| (it.source, &it.value)).chain([(entry.source, &entry.value)]);
        let written = values.find(|(source, _)| *source == ConfigSource::StaticBroker);
        let value = written.map(|(_, value)| value.as_deref().unwrap_or("hidden").trim());
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            properties.set(&entry.name, value);
        }
    }
    properties
}

async fn topics(admin: &Admin) -> Result<Vec<TopicDescription>, Failure> {
    let names: Vec<String> = admin.list_topics().await?.into_iter().map(|topic| topic.name).collect();
    let described = admin.describe_topics(&names).await?;
    // A topic that was deleted at the same time has no records.
    Ok(described.into_values().filter_map(Result::ok).collect())
}

/// Brokers reach each other by a listener that has the same name on all of them.
fn expect_same_listener(entries: &[ConfigEntry], own: &Properties) -> Result<(), Failure> {
    let of_cluster = |key: &str| entries.iter().find(|entry| entry.name == key)?.value.as_deref();
    let (theirs, ours) = (peer_settings::listener(of_cluster), peer_settings::listener(|key| own.get(key)));
    if theirs == ours {
        return Ok(());
    }
    let message = format!(
        "the brokers of this cluster reach each other at a listener {theirs} (inter.broker.listener.name), and this one \
         has {ours}"
    );
    Err(refused("join-settings", message, "set it in a file, with the settings that it needs: --config FILE"))
}

/// A join copies no settings for logins. It goes on without them, because the environment may still have them.
fn warn_of_missing_logins(entries: &[ConfigEntry], own: &Properties) {
    let is_set =
        |it: &&ConfigEntry| it.source == ConfigSource::StaticBroker && it.value.as_deref() != Some("");
    for ConfigEntry { name, .. } in entries.iter().filter(is_set).filter(|it| own.get(&it.name).is_none()) {
        let effect = if name == "delegation.token.secret.key" {
            "rejects delegation tokens"
        } else if name.ends_with(GROUPS_CLAIM) || name.ends_with(GROUPS_CERTIFICATE_FIELD) {
            "gives users no group's permissions, and every group's denials"
        } else {
            continue;
        };
        tracing::warn!(
            "the cluster has {name}, which --join does not copy. Without it, this broker {effect}: set it in --config FILE"
        );
    }
}

/// A connection to one controller is enough: it knows the others.
async fn expect_reachable(controllers: &[ControllerDescription]) -> Result<(), Failure> {
    let mut tried = Vec::new();
    for listener in controllers.iter().flat_map(|controller| controller.listeners.first()) {
        let address = format!("{}:{}", listener.host, listener.port);
        match connect_tcp(&address, CONNECT_TIMEOUT).await {
            Ok(_) => return Ok(()),
            Err(error) if error.kind() == ErrorKind::TimedOut => {
                tried.push(format!("{address}: no response"))
            }
            Err(error) => tried.push(format!("{address}: {error}")),
        }
    }
    Err(match tried.is_empty() {
        true => {
            let message =
                "the cluster does not report the addresses of its controllers; this needs Kafka 3.9";
            refused("join-controllers", message, OWN_SETTINGS)
        }
        false => refused(
            "join-controllers",
            format!("this machine cannot reach any controller of the cluster: {}", tried.join("; ")),
            "let the controllers listen on an address that this machine can reach: milena explain join-controllers",
        ),
    })
}

/// The local address of the connection to the cluster. The other nodes can reach this machine there.
async fn own_address(address: &str) -> IpAddr {
    let local = connect_tcp(address, CONNECT_TIMEOUT).await.and_then(|stream| stream.local_addr());
    local.map_or(IpAddr::V4(Ipv4Addr::LOCALHOST), |local| local.ip())
}

impl ClusterFacts {
    /// The id of the new broker: the id of the replaced broker, the requested one, or the lowest free one.
    pub(super) fn id_for(&self, asked: Option<&str>, replace: Option<i32>) -> Result<NodeId, Failure> {
        let is_taken =
            |id: NodeId| self.other_ids.contains(&id) || self.brokers.iter().any(|broker| broker.id == id);
        match (replace, asked) {
            (Some(id), _) => Ok(NodeId(id)),
            (None, Some(asked)) => match asked.trim().parse().map(NodeId) {
                Ok(id) if id.0 >= 0 && !is_taken(id) => Ok(id),
                Ok(id) if id.0 >= 0 => {
                    let help = format!("remove node.id, or replace that node: --replace {id}");
                    Err(refused("join-settings", format!("node.id={id} is taken"), &help))
                }
                _ => {
                    let message = format!("node.id={asked}: expected a number from 0");
                    Err(refused("join-settings", message, "remove node.id: the node gets the lowest free id"))
                }
            },
            (None, None) => {
                let free = (1..).map(NodeId).find(|id| !is_taken(*id));
                Ok(free.expect("a cluster has fewer nodes than there are numbers"))
            }
        }
    }

    /// The voters, without the lost disk of the node that is replaced.
    pub(super) fn voters_without(&self, id: NodeId) -> Voters {
        let voter = |controller: &ControllerDescription| {
            let listeners = controller.listeners.iter().cloned();
            let endpoints = listeners.map(|it| (it.name, Endpoint { host: it.host, port: it.port }));
            (ReplicaKey::new(controller.id, controller.directory_id), endpoints.collect())
        };
        self.controllers.iter().filter(|controller| controller.id != id).map(voter).collect()
    }

    pub(super) fn is_voter(&self, id: NodeId) -> bool {
        self.controllers.iter().any(|controller| controller.id == id)
    }

    /// Whether the settings of all nodes name the voters (`kraft.version` 0).
    pub(super) fn is_quorum_static(&self) -> bool {
        self.controllers.iter().all(|controller| controller.directory_id == Uuid::ZERO)
    }
}
