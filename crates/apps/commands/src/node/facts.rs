//! What brokers report about themselves in their settings: the release, the cordon, and whether their controller asks for a vote.

use std::collections::BTreeMap;

use client::admin::{Admin, ConfigEntry, ConfigResource, ResourceType};
use config::CORDONED_LOG_DIRS;
use metadata::MetadataVersion;
use operations::connect::with_short_timeouts;
use operations::moves::cordon;
use types::NodeId;

/// The facts of one broker.
#[derive(Clone, Debug)]
pub(super) struct NodeFacts {
    /// Such as `0.3.0`, or `Kafka 4.4 compatible` for a broker that does not report its release.
    pub(super) version: Option<String>,
    /// Whether it accepts no new replicas at all.
    pub(super) is_cordoned: bool,
    /// Whether it has joined as a controller, which gets a vote whenever the quorum needs one.
    pub(super) asks_for_vote: bool,
}

/// Leaves out the brokers that do not respond, or whose settings the user may not read.
pub(super) async fn of(admin: &Admin, nodes: &[NodeId]) -> BTreeMap<NodeId, NodeFacts> {
    let admin = with_short_timeouts(admin);
    let resource = |node: &NodeId| ConfigResource::new(ResourceType::Broker, node.to_string());
    let resources: Vec<_> = nodes.iter().map(resource).collect();
    let mut described = admin.describe_configs(&resources).await.unwrap_or_default();
    let mut facts = BTreeMap::new();
    for node in nodes {
        let Some(Ok(entries)) = described.remove(&resource(node)) else { continue };
        let value = |name: &str| value(&entries, name);
        let version = match value("milena.version") {
            Some(version) => Some(version.to_owned()),
            None => kafka_release(&admin, *node).await,
        };
        let asks_for_vote = entries.iter().any(|entry| entry.name == "milena.joined.controller");
        let is_cordoned = value(CORDONED_LOG_DIRS) == Some(cordon::ALL);
        facts.insert(*node, NodeFacts { version, is_cordoned, asks_for_vote });
    }
    facts
}

fn value<'a>(entries: &'a [ConfigEntry], name: &str) -> Option<&'a str> {
    entries.iter().find(|entry| entry.name == name)?.value.as_deref().map(str::trim)
}

/// Apache Kafka does not report its release, but the newest `metadata.version` that it supports is named after one.
async fn kafka_release(admin: &Admin, node: NodeId) -> Option<String> {
    let features = admin.describe_versions(Some(node)).await.ok()?.features;
    let (_, newest) = features.get(MetadataVersion::FEATURE)?.supported?;
    let (release, _) = MetadataVersion::from_level(newest)?.name().split_once('-')?;
    Some(format!("Kafka {release} compatible"))
}
