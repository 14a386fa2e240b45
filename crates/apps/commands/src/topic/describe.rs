//! `milena topic describe`.

use std::collections::BTreeMap;

use clap::Args;
use client::admin::teams::TopicUsage;
use client::admin::{
    Admin, ConfigEntry, ConfigResource, ConfigSource, PartitionDescription, ResourceType, TopicDescription,
};
use operations::arguments::{AskArguments, patterns, value};
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::extent::{self, Extent};
use operations::replicas::{self, TopicReplicas, Trouble};
use operations::{completion, missing, teams};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use types::{PartitionIndex, TopicPartition};

const FACTS: &[Column] = &[
    column("topic", "name"),
    column("id", "id"),
    column("internal", "internal"),
    column("replication factor", "replication_factor"),
    column("records", "records"),
    column("size", "stored_bytes"),
    column("team", "team"),
    column("configs", "configs"),
];

const PARTITIONS: &[Column] = &[
    column("PARTITION", "partition"),
    column("LEADER", "leader"),
    column("EPOCH", "leader_epoch"),
    column("REPLICAS", "replicas"),
    column("IN-SYNC", "in_sync_replicas"),
    column("OFFLINE", "offline_replicas"),
    column("RECORDS", "records"),
    column("STATE", "state"),
    wide("ELIGIBLE", "eligible_leader_replicas"),
];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// The topics; * matches any characters, and ? matches one.
    #[arg(required = true, value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (items, failures) = caller.ask(&arguments.ask, async |admin| {
        let names = patterns::resolve(admin, &arguments.topics).await?;
        let described = admin.describe_topics(&names).await?;
        let (found, mut failures) = missing::settle(admin, described).await;
        let partitions = found.iter().flat_map(|(name, topic)| {
            let indexes = topic.partitions.iter().map(|partition| partition.index);
            indexes.map(|index| TopicPartition::new(name.as_str(), index))
        });
        let extents = extent::of_partitions(&with_short_timeouts(admin), partitions).await?;
        let is_any_behind = replicas::is_any_behind(found.iter().map(|(_, topic)| topic));
        let adding = replicas::adding(admin, is_any_behind).await;
        let (mut items, sizes) = (Vec::new(), teams::sizes(admin).await);
        for (name, topic) in found {
            let extent = |index| extents.get(&TopicPartition::new(name.as_str(), index)).copied();
            let usage = teams::of_topic(&sizes, &name);
            match keys(admin, &name).await {
                Ok(keys) => items.push(item((topic, usage), keys, extent, &adding)),
                // A page can show the partitions to somebody who may not see the settings.
                Err(failure) if failure.is_denied() && matches!(caller, Caller::Program(_)) => {
                    items.push(item((topic, usage), Vec::new(), extent, &adding));
                    failures.push(failure);
                }
                Err(failure) => failures.push(failure),
            }
        }
        Ok((items, failures))
    })?;
    let view = View::Pages { facts: FACTS, tables: &[("partitions", PARTITIONS)] };
    caller.show(&arguments.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

/// The keys of this topic.
async fn keys(admin: &Admin, topic: &str) -> Result<Vec<ConfigEntry>, Failure> {
    let resource = ConfigResource::new(ResourceType::Topic, topic);
    let described = admin.describe_configs(&[resource]).await?;
    let mut keys = Vec::new();
    for entries in described.into_values() {
        keys.extend(entries?);
    }
    Ok(keys)
}

/// `extent` has the offsets of each partition that is available.
fn item(
    (topic, usage): (TopicDescription, Option<&TopicUsage>),
    keys: Vec<ConfigEntry>,
    extent: impl Fn(PartitionIndex) -> Option<Extent>,
    adding: &BTreeMap<TopicPartition, usize>,
) -> Value {
    let min_in_sync = keys.iter().find(|entry| entry.name == replicas::MIN_IN_SYNC);
    let min_in_sync = min_in_sync.and_then(|entry| entry.value.as_ref()?.parse().ok()).unwrap_or(1);
    let topic = TopicReplicas::new(topic, min_in_sync, adding);
    let states = topic.topic.partitions.iter().map(|partition| topic.trouble(partition));
    let states = states.map(|trouble| trouble.map_or("in sync", Trouble::name)).collect::<Vec<_>>();
    let topic = topic.topic;
    // Only keys that are set for this topic.
    let configs = keys.into_iter().filter(|entry| entry.source == ConfigSource::DynamicTopic);
    let replicas = topic.partitions.first().map_or(0, |first| first.replicas.len());
    let configs = configs.map(|entry| {
        let value = value::of_key(&entry.name, entry.value);
        (entry.name, value)
    });
    Value::object([
        ("name", topic.name.into()),
        ("id", topic.id.to_string().into()),
        ("internal", topic.is_internal.into()),
        ("replication_factor", replicas.into()),
        (
            "records",
            topic
                .partitions
                .iter()
                .map(|it| extent(it.index).map(Extent::records))
                .sum::<Option<i64>>()
                .into(),
        ),
        ("stored_bytes", usage.and_then(teams::stored_bytes).map(Value::bytes).into()),
        ("team", usage.map(|it| &*it.team).filter(|team| !team.is_empty()).into()),
        ("configs", Value::Object(configs.collect())),
        (
            "partitions",
            Value::List(
                (topic.partitions.into_iter().zip(states))
                    .map(|(it, state)| partition(extent(it.index), state, it))
                    .collect(),
            ),
        ),
    ])
}

fn partition(extent: Option<Extent>, state: &str, partition: PartitionDescription) -> Value {
    Value::object([
        ("partition", partition.index.0.into()),
        ("leader", partition.leader.into()),
        ("leader_epoch", partition.leader_epoch.0.into()),
        ("replicas", Value::list(partition.replicas)),
        ("in_sync_replicas", Value::list(partition.in_sync_replicas)),
        ("offline_replicas", Value::list(partition.offline_replicas)),
        ("records", extent.map(Extent::records).into()),
        ("earliest", extent.map(|it| it.begin.0).into()),
        ("end", extent.map(|it| it.end.0).into()),
        ("eligible_leader_replicas", partition.eligible_leader_replicas.map(Value::list).into()),
        ("state", state.into()),
    ])
}
