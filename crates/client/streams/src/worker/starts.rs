//! Which partitions a task reads, and at which offsets it begins.

use client::ClientError;
use client::admin::OffsetSpec;
use client::consumer::{Consumer, OffsetAndMetadata, OffsetReset};
use topology::runtime::TaskId;
use types::{ErrorCode, Offset, TopicPartition, Uuid};

use crate::cluster;
use crate::rules::topics::{inputs_of, named_sources};
use crate::shared::Shared;

pub(super) struct Start {
    pub partition: TopicPartition,
    pub topic_id: Uuid,
    pub offset: Offset,
    pub metadata: String,
    /// The offset that has this metadata.
    pub committed: Option<Offset>,
}

impl Start {
    pub fn is_committed(&self) -> bool {
        self.committed == Some(self.offset)
    }
}

/// Fails with a transient error while a topic is missing, or none has the partition: only offsets fence a task.
pub(super) async fn find(
    shared: &Shared,
    consumer: &Consumer,
    id: TaskId,
) -> Result<Vec<Start>, ClientError> {
    let known = shared.topics.refresh().await?;
    let partitions = Vec::from_iter(
        inputs_of(&known, id).map(|(name, _)| TopicPartition::new(name.clone(), id.partition)),
    );
    let missing = named_sources(shared.subtopology(id)).find(|source| !known.contains_key(&source.name));
    if missing.is_some() || partitions.is_empty() {
        let subject =
            missing.map_or_else(|| format!("the inputs of the task {id}"), |it| it.name.to_string());
        return Err(ClientError::topic(subject, ErrorCode::UnknownTopicOrPartition, None));
    }
    // The coordinator answers only when no transaction has offsets pending for the partitions (KIP-447).
    let (mut offsets, mut starts) = (consumer.committed(&partitions).await?, Vec::new());
    for partition in partitions {
        let topic_id = known[&partition.topic].id;
        let committed = shared.topics.open(&partition, topic_id, offsets.remove(&partition));
        starts.push(start(shared, consumer, partition, topic_id, committed).await?);
    }
    Ok(starts)
}

async fn start(
    shared: &Shared,
    consumer: &Consumer,
    partition: TopicPartition,
    topic_id: Uuid,
    committed: Option<OffsetAndMetadata>,
) -> Result<Start, ClientError> {
    let extent = cluster::extent(&shared.admin, &partition).await?;
    let (committed, metadata) = committed.map(|it| (Some(it.offset), it.metadata)).unwrap_or_default();
    if let Some(offset) = committed.filter(|offset| extent.contains(*offset)) {
        return Ok(Start { partition, topic_id, offset, metadata, committed });
    }
    // A repartition topic may have been created again, and must not be purged up to an offset of the old one.
    shared.purgeable.lock().remove(&partition);
    let offset = match reset_of(shared, &partition.topic) {
        OffsetReset::Earliest => Some(extent.start),
        OffsetReset::Latest => {
            consumer.end_offsets(std::slice::from_ref(&partition)).await?.remove(&partition)
        }
        OffsetReset::ByDuration(age) => {
            let since_ms = io::Clock::System.now_ms() - age.as_millis().try_into().unwrap_or(i64::MAX);
            cluster::offset(&shared.admin, &partition, OffsetSpec::Timestamp(since_ms.max(0))).await?
        }
        OffsetReset::Fail => return Err(ClientError::no_offset(partition.to_string())),
    };
    let offset = offset.unwrap_or(extent.end);
    if let Some(committed) = committed {
        tracing::warn!(%partition, %committed, %offset, "the committed offset does not exist, and is reset");
    }
    Ok(Start { partition, topic_id, offset, metadata, committed })
}

fn reset_of(shared: &Shared, topic: &str) -> OffsetReset {
    match shared.topology.source_of(topic).and_then(|(_, source)| source.offset_reset) {
        None => shared.settings.clients.consumer.1.offset_reset,
        Some(topology::OffsetReset::Earliest) => OffsetReset::Earliest,
        Some(topology::OffsetReset::Latest) => OffsetReset::Latest,
        Some(topology::OffsetReset::ByDuration(age)) => OffsetReset::ByDuration(age),
        Some(_) => OffsetReset::Fail,
    }
}
