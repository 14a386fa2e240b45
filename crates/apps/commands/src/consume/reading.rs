//! The partitions that are read, with or without a group.

use client::NetworkClient;
use client::admin::Admin;
use terminal::failure::Failure;
use types::{PartitionIndex, TopicPartition};

use super::ConsumeArguments;
use crate::{missing, patterns};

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
