//! The partitions that are read and their offsets, with or without a group.

use std::collections::BTreeMap;

use client::admin::{Admin, OffsetSpec};
use client::consumer::IsolationLevel;
use client::{ClientError, NetworkClient};
use operations::arguments::patterns;
use operations::missing;
use terminal::failure::Failure;
use terminal::log_output;
use types::{Offset, PartitionIndex, TopicPartition};

use super::ConsumeArguments;

pub(super) type Offsets = BTreeMap<TopicPartition, Offset>;

/// The requested partitions; all partitions of each topic by default.
pub(super) async fn partitions(
    arguments: &ConsumeArguments,
    client: &NetworkClient,
) -> Result<Vec<TopicPartition>, Failure> {
    let mut partitions = Vec::new();
    let admin = Admin::new(client.clone());
    for name in &patterns::resolve(&admin, arguments.topics.iter().chain(&arguments.named_topics)).await? {
        let topic = missing::expect_topic(client, name).await?;
        let indexes: Vec<PartitionIndex> = match arguments.partitions.as_slice() {
            [] => topic.partitions.iter().map(|known| known.index).collect(),
            named => named.iter().copied().map(PartitionIndex).collect(),
        };
        let of_topic = |partition| TopicPartition { topic: topic.name.clone(), partition };
        partitions.extend(indexes.into_iter().map(of_topic));
    }
    Ok(partitions)
}

/// The offset of each partition for `spec`. A partition whose records are all older than a requested time is omitted.
pub(super) async fn offsets(
    client: &NetworkClient,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
    level: IsolationLevel,
) -> Result<Offsets, ClientError> {
    let specs = partitions.iter().map(|partition| (partition.clone(), spec));
    let mut offsets = Offsets::new();
    for (partition, listed) in Admin::new(client.clone()).list_offsets(&specs.collect(), level).await? {
        if let Some(offset) = listed?.offset {
            offsets.insert(partition, offset);
        }
    }
    Ok(offsets)
}

/// The first offsets at or after a time in milliseconds. Without a time or such a record, the high watermarks.
pub(super) async fn at_time(
    client: &NetworkClient,
    partitions: &[TopicPartition],
    ms: Option<i64>,
) -> Result<Offsets, ClientError> {
    let level = IsolationLevel::ReadUncommitted;
    let mut positions = offsets(client, partitions, OffsetSpec::Latest, level).await?;
    if let Some(ms) = ms {
        positions.extend(offsets(client, partitions, OffsetSpec::Timestamp(ms), level).await?);
    }
    Ok(positions)
}

/// Where reading stops: at `until_ms`, or at the current end. Reports each partition in which an open transaction comes first.
pub(super) async fn ends(
    client: &NetworkClient,
    partitions: &[TopicPartition],
    until_ms: Option<i64>,
    level: IsolationLevel,
) -> Result<Offsets, ClientError> {
    let mut ends = at_time(client, partitions, until_ms).await?;
    if level == IsolationLevel::ReadCommitted {
        // These offsets are requested last, so only a transaction can make them the lower ones.
        for (partition, stable) in offsets(client, partitions, OffsetSpec::Latest, level).await? {
            if let Some(end) = ends.get_mut(&partition).filter(|end| stable < **end) {
                log_output::print(format_args!(
                    "warning: {partition} is read only up to offset {stable} of {end}, where a transaction is still open"
                ));
                *end = stable;
            }
        }
    }
    Ok(ends)
}
