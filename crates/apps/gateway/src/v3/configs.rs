//! The settings of topics and of brokers, and the defaults of all brokers. The path tells whose settings are meant.

use std::collections::BTreeMap;

use client::admin::{
    ConfigChange, ConfigEntry, ConfigOperation, ConfigResource, ConfigSource, Effect, ResourceType,
};
use serde::Deserialize;
use types::NodeId;
use web_api::StatusCode;

use super::cluster::wanted_brokers;
use super::resource::{Place, is_wanted, item_or_list, list};
use crate::call::{Answer, Call, no_content};
use crate::error::{ApiError, Code, Result, only, visible};
use crate::json::{Json, object};
use crate::lookup;

const OF_TOPIC: &str = "KafkaTopicConfig";
const OF_BROKER: &str = "KafkaBrokerConfig";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Batch<T> {
    data: Vec<T>,
    #[serde(default, deserialize_with = "crate::fields::quotable")]
    validate_only: Option<bool>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Change {
    name: String,
    #[serde(deserialize_with = "crate::fields::scalar")]
    value: Option<String>,
    operation: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TopicChanges {
    topic_name: String,
    configs: Vec<Change>,
}

impl Change {
    fn checked(self) -> Result<ConfigChange> {
        let operation = match (self.operation.as_deref(), self.value) {
            _ if self.name.is_empty() => return Err(Code::BadRequest.because("a setting has no name")),
            (None | Some("SET"), Some(value)) => ConfigOperation::Set(value),
            (Some("DELETE"), _) => ConfigOperation::Delete,
            _ => return Err(Code::BadRequest.because("expected a value to SET, or DELETE").about(self.name)),
        };
        Ok(ConfigChange { name: self.name, operation })
    }
}

pub(super) fn effect(validate_only: Option<bool>) -> Effect {
    if validate_only == Some(true) { Effect::ValidateOnly } else { Effect::Apply }
}

pub(crate) async fn get(call: Call) -> Answer {
    let owner = [owner(&call).await?];
    let entries = only(call.admin().describe_configs(&owner).await?)?;
    let (kind, data) = resources(&call, &owner[0], &entries);
    item_or_list(&call, "name", kind, data)
}

pub(crate) async fn of_all_topics(call: Call) -> Answer {
    let names = lookup::topic_names(&call).await?;
    let owners: Vec<_> =
        names.into_iter().map(|name| ConfigResource::new(ResourceType::Topic, name)).collect();
    let described = visible(call.admin().describe_configs(&owners).await?)?;
    list(&call, OF_TOPIC, described.iter().flat_map(|(owner, all)| resources(&call, owner, all).1).collect())
}

pub(crate) async fn of_all_brokers(call: Call) -> Answer {
    let mut data = Vec::new();
    for broker in wanted_brokers(&call).await? {
        let owner = [ConfigResource::new(ResourceType::Broker, broker.id.to_string())];
        data.extend(resources(&call, &owner[0], &only(call.admin().describe_configs(&owner).await?)?).1);
    }
    list(&call, OF_BROKER, data)
}

pub(crate) async fn set(mut call: Call) -> Answer {
    let change = Change { name: call.path.text("name").to_owned(), ..call.body().await? };
    apply(&call, vec![change.checked()?], Effect::Apply).await
}

pub(crate) async fn reset(call: Call) -> Answer {
    let change = ConfigChange { name: call.path.text("name").to_owned(), operation: ConfigOperation::Delete };
    apply(&call, vec![change], Effect::Apply).await
}

pub(crate) async fn alter(mut call: Call) -> Answer {
    let batch: Batch<Change> = call.body().await?;
    let changes = batch.data.into_iter().map(Change::checked).collect::<Result<_>>()?;
    apply(&call, changes, effect(batch.validate_only)).await
}

pub(crate) async fn alter_topics(mut call: Call) -> Answer {
    let batch: Batch<TopicChanges> = call.body().await?;
    let mut changes = BTreeMap::<_, Vec<_>>::new();
    for topic in batch.data {
        let own = changes.entry(ConfigResource::new(ResourceType::Topic, topic.topic_name)).or_default();
        own.extend(topic.configs.into_iter().map(Change::checked).collect::<Result<Vec<_>>>()?);
    }
    let outcomes = call.admin().incremental_alter_configs(&changes, effect(batch.validate_only)).await?;
    let failures = outcomes.into_iter().filter_map(|(topic, outcome)| {
        Some(ApiError::from(outcome.err()?).in_v3().json().with("topic_name", &topic.name))
    });
    match failures.collect::<Vec<_>>() {
        failures if failures.is_empty() => no_content(),
        failures => Ok(call.respond(StatusCode::MULTI_STATUS, &object! { "failures": failures })),
    }
}

#[io::boxed]
async fn apply(call: &Call, changes: Vec<ConfigChange>, effect: Effect) -> Answer {
    let changes = BTreeMap::from([(owner(call).await?, changes)]);
    only(call.admin().incremental_alter_configs(&changes, effect).await?)?;
    no_content()
}

async fn owner(call: &Call) -> Result<ConfigResource> {
    if call.path.get("broker").is_some() {
        // The client would wait for an unknown broker until its time limit.
        wanted_brokers(call).await?;
    }
    Ok(match call.path.get("topic") {
        Some(topic) => ConfigResource::new(ResourceType::Topic, topic),
        None => ConfigResource::new(ResourceType::Broker, call.path.text("broker")),
    })
}

/// The kind of the owner's settings, and those that the path asks for.
fn resources(call: &Call, owner: &ConfigResource, entries: &[ConfigEntry]) -> (&'static str, Vec<Json>) {
    let cluster = Place::of(call);
    let (kind, place, noun, ids) = match (owner.resource_type, owner.name.parse()) {
        (ResourceType::Topic, _) => (OF_TOPIC, cluster.topic(&owner.name), "config", object! {}),
        (_, Ok(id)) => (OF_BROKER, cluster.broker(NodeId(id)), "config", object! {}),
        _ => ("KafkaClusterConfig", cluster, "broker-config", object! { "config_type": "BROKER" }),
    };
    let data = entries.iter().filter(|entry| is_wanted(call, "name", &entry.name)).map(|entry| {
        let synonyms = entry
            .synonyms
            .iter()
            .map(|it| object! { "name": it.name, "value": it.value, "source": source(it.source) });
        let fields = object! {
            "name": entry.name,
            "value": entry.value,
            "is_default": entry.source == ConfigSource::Default,
            "is_read_only": entry.is_read_only,
            "is_sensitive": entry.is_sensitive,
            "source": source(entry.source),
            "synonyms": synonyms.collect::<Vec<_>>(),
        };
        place.item(noun, &entry.name, &ids).resource(kind, &fields)
    });
    (kind, data.collect())
}

/// The sources that v3 knows.
fn source(source: ConfigSource) -> &'static str {
    match source {
        ConfigSource::DynamicTopic => "DYNAMIC_TOPIC_CONFIG",
        ConfigSource::DynamicBroker => "DYNAMIC_BROKER_CONFIG",
        ConfigSource::DynamicDefaultBroker => "DYNAMIC_DEFAULT_BROKER_CONFIG",
        ConfigSource::StaticBroker => "STATIC_BROKER_CONFIG",
        ConfigSource::Default => "DEFAULT_CONFIG",
        _ => "UNKNOWN",
    }
}
