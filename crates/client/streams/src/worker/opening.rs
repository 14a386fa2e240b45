//! Prepares a task while the worker runs its other tasks: restores the state, and finds the offsets.

use std::sync::Arc;

use client::ClientError;
use client::admin::OffsetSpec;
use client::consumer::{Consumer, OffsetReset};
use topology::SourceTopic;
use topology::runtime::TaskId;
use types::{Offset, TopicPartition};

use crate::cluster;
use crate::error::Fault;
use crate::restore::{Restored, Restores};
use crate::rules::lifecycle::Role;
use crate::shared::Shared;

pub(super) struct Opened {
    /// `None` if the task has no stores.
    pub state: Option<Restored>,
    /// An entry for each input; `None` if its topic has too few partitions to have one for this task.
    pub starts: Vec<Option<Start>>,
}

pub(super) struct Start {
    pub offset: Offset,
    pub metadata: String,
    pub is_committed: bool,
}

/// For a standby or a warm-up, it never ends. Dropping it closes the task.
pub(super) async fn open(
    shared: Arc<Shared>,
    consumer: Arc<Consumer>,
    restores: Restores,
    id: TaskId,
    role: Role,
) -> Result<Opened, Fault> {
    let is_stateless = role == Role::Active && shared.subtopology(id).stores.is_empty();
    let state = if is_stateless { None } else { Some(restores.restore(id, role).await) };
    let starts = cluster::patiently(shared.settings.task_timeout, || starts(&shared, &consumer, id)).await?;
    Ok(Opened { state, starts })
}

async fn starts(shared: &Shared, consumer: &Consumer, id: TaskId) -> Result<Vec<Option<Start>>, ClientError> {
    let mut starts = Vec::new();
    let sources = &shared.subtopology(id).sources;
    for (index, source) in sources.iter().enumerate() {
        // One of the topics has the partition, even if the broker that answers does not know it yet.
        let must_exist = index + 1 == sources.len() && starts.iter().all(Option::is_none);
        let exists = must_exist
            || cluster::topic(&shared.admin, &source.name).await?.partition(id.partition).is_some();
        starts.push(if exists { Some(start(shared, consumer, source, id).await?) } else { None });
    }
    Ok(starts)
}

async fn start(
    shared: &Shared,
    consumer: &Consumer,
    source: &SourceTopic,
    id: TaskId,
) -> Result<Start, ClientError> {
    let partition = TopicPartition::new(source.name.clone(), id.partition);
    let only = std::slice::from_ref(&partition);
    // The coordinator answers only when no transaction has offsets pending for the partition (KIP-447).
    let committed = consumer.committed(only).await?.remove(&partition);
    let extent = cluster::extent(&shared.admin, &partition).await?;
    let (committed, metadata) = committed.map(|it| (Some(it.offset), it.metadata)).unwrap_or_default();
    if let Some(offset) = committed.filter(|offset| extent.contains(*offset)) {
        return Ok(Start { offset, metadata, is_committed: true });
    }
    let offset = match reset_of(shared, source) {
        OffsetReset::Earliest => Some(extent.start),
        OffsetReset::Latest => consumer.end_offsets(only).await?.remove(&partition),
        OffsetReset::ByDuration(age) => {
            let since_ms = io::Clock::System.now_ms() - age.as_millis().try_into().unwrap_or(i64::MAX);
            cluster::offset(&shared.admin, &partition, OffsetSpec::Timestamp(since_ms.max(0))).await?
        }
        OffsetReset::Fail => return Err(ClientError::NoOffset { partition: partition.to_string() }),
    };
    let offset = offset.unwrap_or(extent.end);
    if let Some(committed) = committed {
        tracing::warn!(%partition, %committed, %offset, "the committed offset does not exist, and is reset");
    }
    Ok(Start { offset, metadata, is_committed: false })
}

fn reset_of(shared: &Shared, source: &SourceTopic) -> OffsetReset {
    match source.offset_reset {
        None => shared.settings.clients.consumer.1.offset_reset,
        Some(topology::OffsetReset::Earliest) => OffsetReset::Earliest,
        Some(topology::OffsetReset::Latest) => OffsetReset::Latest,
        Some(topology::OffsetReset::ByDuration(age)) => OffsetReset::ByDuration(age),
        Some(_) => OffsetReset::Fail,
    }
}
