//! Which shard holds what: Kafka's clients and brokers agree on it, and what either wrote has to be found by the other.

use std::sync::Arc;

use coordinator::{Shard, Unavailable};
use metadata::MetadataImage;
use types::PartitionIndex;
use types::java_order::hash_of_text;

use super::{Coordinator, ShardCall};
use crate::AppliedMetadata;

impl<S: Shard> Coordinator<S> {
    /// The partition of the coordinator's topic that `key`, a group or a transactional id, belongs to.
    pub(crate) fn partition_of(&self, image: &MetadataImage, key: &str) -> PartitionIndex {
        let existing = image.topics.by_name(self.topic).map(|topic| topic.partitions.len());
        let partitions = existing.and_then(|count| i32::try_from(count).ok()).unwrap_or(self.partitions);
        PartitionIndex(hash_of_text(key).checked_abs().unwrap_or(0) % partitions.max(1))
    }
}

impl<S> Coordinator<S>
where
    S: Shard + Send + 'static,
    S::Request: Send,
    S::Reply: Send,
{
    /// Calls the shard that `key` belongs to.
    pub(super) fn call_by_key(
        self: &Arc<Self>,
        metadata: &AppliedMetadata,
        key: &str,
        request: S::Request,
    ) -> ShardCall<S> {
        let image = metadata.image();
        let partition = self.partition_of(&image, key);
        match self.call(partition, request) {
            // Between the election of this broker and the opening of the log, there is no shard.
            ShardCall::Replied(Err(Unavailable::NotCoordinator))
                if !self.has_shard(partition) && metadata.is_led_here(&image, self.topic, partition) =>
            {
                ShardCall::Replied(Err(Unavailable::Loading))
            }
            called => called,
        }
    }
}
