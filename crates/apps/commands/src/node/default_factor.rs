//! The topics whose number of replicas follows that of the brokers, as the controller judges them when the cluster grows.

use std::collections::BTreeSet;

use balance::chosen::has_chosen_factor;
use client::ClientError;
use client::admin::{Admin, ConfigResource, ConfigSource, ResourceType, TopicListing};
use config::SET_BY_CONTROLLER;
use operations::moves::look::Look;

/// Their names. There are none in a cluster of Apache Kafka, or if the controller's file has `default.replication.factor`.
pub(super) async fn topics(admin: &Admin, look: &Look) -> Result<BTreeSet<String>, ClientError> {
    // Clients cannot see the settings of a controller that is not a broker.
    let leader = admin.describe_quorum().await.ok().map(|quorum| quorum.leader);
    let node = leader.filter(|id| look.reports.contains_key(id)).or(look.reports.keys().next().copied());
    let Some(node) = node else { return Ok(BTreeSet::new()) };
    let described =
        admin.describe_configs(&[ConfigResource::new(ResourceType::Broker, node.to_string())]).await?;
    let entries = described.into_values().next().transpose()?.unwrap_or_default();
    let entry = |name: &str| entries.iter().find(|entry| entry.name == name);
    let value = |name: &str| entry(name)?.value.as_deref();
    let is_written = entry(SET_BY_CONTROLLER).is_some_and(|it| it.source == ConfigSource::StaticBroker);
    // Only Milena has this setting.
    let Some(covers_internal) = value("milena.replicate.on.growth").filter(|_| !is_written) else {
        return Ok(BTreeSet::new());
    };
    let of_brokers =
        [Some(types::REMOTE_LOG_METADATA_TOPIC), Some(types::USAGE_TOPIC), value("milena.audit.topic")];
    let follows = |topic: &TopicListing| match topic.is_internal || of_brokers.contains(&Some(&topic.name)) {
        true => covers_internal.trim().eq_ignore_ascii_case("true"),
        false => !has_chosen_factor(topic.id),
    };
    Ok(admin.list_topics().await?.into_iter().filter(follows).map(|topic| topic.name).collect())
}
