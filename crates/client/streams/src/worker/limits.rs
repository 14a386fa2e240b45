//! How far a task restores the tables whose changelogs are their source topics. Later records have yet to be processed.

use std::convert::Infallible;
use std::time::Duration;

use client::ClientError;
use client::consumer::Consumer;
use tokio::sync::watch;
use topology::runtime::TaskId;
use types::TopicPartition;

use crate::cluster;
use crate::restore::Restores;
use crate::rules::bounded::PartitionOffsets;
use crate::rules::lifecycle::Role;
use crate::shared::Shared;

/// How often a standby asks what the active task has committed.
const INTERVAL: Duration = Duration::from_secs(1);

/// The partitions of such tables.
pub(super) fn partitions(shared: &Shared, id: TaskId) -> Vec<TopicPartition> {
    let stores = shared.subtopology(id).stores.iter().filter(|store| store.source.is_some());
    stores
        .flat_map(|store| &store.changelog)
        .map(|it| TopicPartition::new(it.name.clone(), id.partition))
        .collect()
}

/// Runs a standby or a warm-up, whose limits are the committed offsets.
pub(super) async fn follow(
    shared: &Shared,
    consumer: &Consumer,
    restores: &Restores,
    id: TaskId,
    role: Role,
) -> Result<Infallible, ClientError> {
    let (timeout, mut existing) = (shared.settings.task_timeout, Vec::new());
    for partition in partitions(shared, id) {
        let topic = cluster::patiently(timeout, || cluster::topic(&shared.admin, &partition.topic)).await?;
        existing.extend(topic.partition(id.partition).map(|_| partition));
    }
    let ask = || cluster::patiently(timeout, || committed(consumer, &existing));
    let (limits, receiver) = watch::channel(ask().await?);
    let mut restore = std::pin::pin!(restores.restore(id, role, receiver));
    loop {
        let ended = tokio::time::timeout(INTERVAL, &mut restore).await.is_ok();
        assert!(!ended, "only the restore of an active task ends");
        limits.send_replace(ask().await?);
    }
}

async fn committed(
    consumer: &Consumer,
    partitions: &[TopicPartition],
) -> Result<PartitionOffsets, ClientError> {
    let (offsets, mut limits) = (consumer.committed(partitions).await?, PartitionOffsets::new());
    for partition in partitions {
        limits.insert(partition.clone(), offsets.get(partition).map(|it| it.offset).unwrap_or_default());
    }
    Ok(limits)
}
