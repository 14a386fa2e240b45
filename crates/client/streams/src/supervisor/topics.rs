//! Follows the topics in the cluster. For a classic group, it also derives the tasks and creates the internal topics.
//!
//! Each instance does that, and not only the group leader. A conflict or a missing right then fails `start`, and no
//! rebalance waits for the creation of a topic.

use std::sync::Arc;

use client::admin::{Effect, NewTopic};
use tokio::time::{Instant, timeout};
use topology::{InternalTopic, Topology};
use types::{ErrorCode, TopicName};

use super::member_config;
use crate::error::{Fault, StreamsError};
use crate::rules::layout::lay_out;
use crate::rules::patience::Patience;
use crate::rules::topics::{KnownTopics, named_sources};
use crate::shared::{Shared, TICK};

/// Runs until the topics no longer fit.
pub(super) async fn follow(shared: &Shared) -> StreamsError {
    let (first, mut changes) = (shared.topics.current(), shared.topics.known.subscribe());
    let mut creation = Patience::default();
    loop {
        // Keys can be located once the repartition topics are known, which the coordinator of a streams group creates.
        let known = shared.topics.current();
        let mut sources = shared.topology.describe().subtopologies.iter().flat_map(|part| &part.sources);
        let lacks_one =
            sources.any(|source| source.repartition.is_some() && !known.contains_key(&source.name));
        let age = shared.settings.clients.admin.metadata_max_age.max(TICK);
        let pause = creation.failed(Instant::now(), age).filter(|_| lacks_one).unwrap_or(age);
        let _ = timeout(pause, changes.changed()).await;
        if let Err(error) = settle(shared, &first).await {
            return error;
        }
    }
}

/// Waits until all topics exist. `first` are the topics at the start.
#[io::boxed]
pub(super) async fn settle(shared: &Shared, first: &KnownTopics) -> Result<(), StreamsError> {
    let mut patience = Patience::default();
    loop {
        let pause = match look(shared, first).await {
            Ok(missing) if missing.is_empty() => return Ok(()),
            Ok(missing) => {
                let pause = patience.failed(Instant::now(), shared.settings.missing_topics_timeout());
                pause.ok_or_else(|| missing_topics(missing))?
            }
            // Workers have their own limit for a cluster that does not answer, and the next look repeats this one.
            Err(Fault::Transient(problem)) => {
                tracing::debug!(problem, "the topics are not known");
                return Ok(());
            }
            Err(Fault::Fatal(error)) => return Err(error),
        };
        tokio::time::sleep(pause).await;
    }
}

/// Returns the topics that are missing.
async fn look(shared: &Shared, first: &KnownTopics) -> Result<Vec<TopicName>, Fault> {
    let (known, description) = (shared.topics.refresh().await?, shared.topology.describe());
    let mut missing = irreplaceable(shared);
    let is_replaced =
        |name: &&TopicName| first.get(*name).zip(known.get(*name)).is_some_and(|(old, new)| old.id != new.id);
    if let Some(name) = missing.iter().find(is_replaced) {
        return Err(StreamsError::Topics(format!("{name} was deleted and recreated; start again")).into());
    }
    missing.extend(source_topics(&shared.topology));
    missing.retain(|name| !known.contains_key(name));
    if !missing.is_empty() || shared.settings.classic.is_none() {
        return Ok(missing);
    }
    let layout = lay_out(&description.subtopologies, &known).map_err(StreamsError::Topics)?;
    if layout.missing.is_empty() {
        *shared.topics.tasks.lock() = Arc::new(layout.tasks);
    } else {
        create(shared, &layout.missing).await?;
    }
    Ok(layout.missing.into_iter().map(|(topic, _)| topic.name).collect())
}

/// The topics that the topology reads by name, except for repartition topics.
pub(super) fn source_topics(topology: &Topology) -> Vec<TopicName> {
    let sources = topology.describe().subtopologies.iter().flat_map(named_sources);
    let global = topology.describe().global_stores.iter().map(|store| &store.topic);
    sources.filter(|it| it.repartition.is_none()).map(|it| &it.name).chain(global).cloned().collect()
}

pub(super) fn missing_topics(mut names: Vec<TopicName>) -> StreamsError {
    names.sort();
    names.dedup();
    StreamsError::Topics(format!("create the missing topics {}", names.join(", ")))
}

/// The topics of global stores and of a bounded run, whose offsets are read only at the start.
fn irreplaceable(shared: &Shared) -> Vec<TopicName> {
    let global = shared.topology.describe().global_stores.iter().map(|store| &store.topic);
    global.chain(shared.outer_ends.iter().flatten().map(|(partition, _)| &partition.topic)).cloned().collect()
}

async fn create(shared: &Shared, topics: &[(InternalTopic, i32)]) -> Result<(), Fault> {
    let topics = Vec::from_iter(topics.iter().map(|(topic, partitions)| {
        let topic = member_config::internal_topic(topic, &shared.settings);
        NewTopic {
            name: topic.name,
            partitions: Some(*partitions),
            replication_factor: topic.replication_factor,
            configs: topic.configs.into_iter().collect(),
            ..NewTopic::default()
        }
    }));
    for (topic, created) in shared.admin.create_topics(&topics, Effect::Apply).await? {
        match created {
            Ok(_) => tracing::info!(topic, "the internal topic is created"),
            Err(error) if error.code() == Some(ErrorCode::TopicAlreadyExists) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
