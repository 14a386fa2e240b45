//! The settings of topics and brokers that limit the speed of moves (KIP-73).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::iter::once;

use balance::{BROKER_RATES, DIRECTORY_RATE, THROTTLED_RATES, THROTTLED_REPLICAS, ThrottleLists};
use client::admin::{
    Admin, ConfigChange, ConfigOperation, ConfigResource, Effect, FencedBrokers, Reassignment, ResourceType,
};
use types::{NodeId, TopicPartition};

use super::plan::{Plan, Replicas};
use crate::exception::{Outcome, all};
use crate::print::{joined, plural};
use crate::say;

/// Sets keys of a resource, or removes them if they have no value.
async fn change(
    admin: &Admin,
    resource_type: ResourceType,
    name: impl Display,
    keys: &[&str],
    values: &[String],
) -> Outcome {
    let operations =
        values.iter().cloned().map(ConfigOperation::Set).chain(std::iter::repeat(ConfigOperation::Delete));
    let changes = keys
        .iter()
        .zip(operations)
        .map(|(key, operation)| ConfigChange { name: (*key).to_owned(), operation });
    let changes = once((ConfigResource::new(resource_type, name.to_string()), changes.collect())).collect();
    all(admin.incremental_alter_configs(&changes, Effect::Apply).await?).map(drop)
}

/// Limits the moves that are under way, and the proposed ones, to `rate` bytes per second.
pub(super) async fn between_brokers(
    admin: &Admin,
    rate: i64,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
    current: &Replicas,
    proposed: &Replicas,
) -> Outcome {
    let without = |all: &[NodeId], some: &[NodeId]| {
        all.iter().filter(|id| !some.contains(id)).copied().collect::<Vec<_>>()
    };
    // The sources and the destinations of each partition.
    let mut moves: BTreeMap<&TopicPartition, [Vec<NodeId>; 2]> = under_way
        .iter()
        .map(|(partition, it)| (partition, [without(&it.replicas, &it.adding), it.adding.clone()]))
        .collect();
    for (partition, replicas) in proposed {
        let [sources, destinations] =
            moves.entry(partition).or_insert_with(|| [current[partition].clone(), Vec::new()]);
        *destinations = without(replicas, sources);
    }
    let mut topics = ThrottleLists::default();
    for (partition, [sources, destinations]) in &moves {
        topics.add(partition, sources, destinations);
    }
    for (topic, lists) in topics.0 {
        // Kafka's command sorts the entries as texts.
        let values = lists.map(|list| joined(list.into_iter().collect::<BTreeSet<_>>(), ","));
        change(admin, ResourceType::Topic, topic, &THROTTLED_REPLICAS, &values).await?;
    }
    for broker in moves.values().flatten().flatten().collect::<BTreeSet<_>>() {
        change(admin, ResourceType::Broker, broker, &THROTTLED_RATES, &[rate.to_string(), rate.to_string()])
            .await?;
    }
    say!("The inter-broker throttle limit was set to {rate} B/s");
    Ok(())
}

/// Limits the brokers whose directories the plan names to `rate` bytes per second.
pub(super) async fn between_directories(admin: &Admin, rate: i64, plan: &Plan) -> Outcome {
    for broker in plan.directories.keys().map(|(_, broker)| broker).collect::<BTreeSet<_>>() {
        change(admin, ResourceType::Broker, broker, &[DIRECTORY_RATE], &[rate.to_string()]).await?;
    }
    say!("The replica-alter-dir throttle limit was set to {rate} B/s");
    Ok(())
}

/// Removes the throttles of all brokers, and of the plan's topics.
pub(super) async fn clear(admin: &Admin, plan: &Plan) -> Outcome {
    let running =
        admin.describe_cluster(FencedBrokers::Excluded).await?.nodes.into_iter().map(|node| node.id);
    let brokers: BTreeSet<NodeId> =
        running.chain(plan.partitions.iter().flat_map(|(_, replicas)| replicas).copied()).collect();
    say!("Clearing broker-level throttles on broker{} {}", plural(brokers.len()), joined(&brokers, ","));
    for broker in brokers {
        change(admin, ResourceType::Broker, broker, &BROKER_RATES, &[]).await?;
    }
    let topics = plan.topics();
    say!("Clearing topic-level throttles on topic{} {}", plural(topics.len()), topics.join(","));
    for topic in topics {
        change(admin, ResourceType::Topic, topic, &THROTTLED_REPLICAS, &[]).await?;
    }
    Ok(())
}
