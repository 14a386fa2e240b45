//! The coordinators that a broker has, as a list: what concerns each of them walks it, and a new one is a line here.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use group_coordinator::GroupShard;
use metadata::MetadataImage;
use share_coordinator::ShareShard;
use transaction_coordinator::TransactionShard;
use types::PartitionIndex;
use waits::UnreadLog;

use super::Coordinator;
use crate::partition::Partition;
use crate::partitions::CoordinatorListener;

/// The coordinators of a broker.
#[derive(Debug)]
pub struct Coordinators {
    all: Vec<Arc<dyn ShardedTopic>>,
}

/// A coordinator as the partitions of its topic see it, whatever its shards keep.
pub(super) trait ShardedTopic: std::fmt::Debug + Send + Sync {
    /// The internal topic whose partitions are the shards.
    fn name(&self) -> &'static str;

    /// See [`Coordinators::partition_of`].
    fn partition_of(&self, image: &MetadataImage, key: &str) -> PartitionIndex;

    /// See [`CoordinatorListener::unread_log`].
    fn unread_log(&self, partition: PartitionIndex) -> Option<UnreadLog>;

    /// See [`Coordinators::follow`].
    fn follow(self: Arc<Self>, partition: &Arc<Partition>);

    /// See [`Coordinators::forget`].
    fn forget(self: Arc<Self>, partition: &Partition);

    /// See [`CoordinatorListener::high_watermark_moved`].
    fn high_watermark_moved(self: Arc<Self>, partition: &Partition);

    /// See [`Coordinators::unload_all`].
    fn unload_all(self: Arc<Self>);

    /// Lets the time of the shards pass.
    fn time(self: Arc<Self>) -> PassingTime;
}

/// Lets the time of a coordinator's shards pass until it is dropped.
pub type PassingTime = Pin<Box<dyn Future<Output = ()> + Send>>;

impl Coordinators {
    pub(crate) fn new(
        groups: &Arc<Coordinator<GroupShard>>,
        transactions: &Arc<Coordinator<TransactionShard>>,
        share: &Arc<Coordinator<ShareShard>>,
    ) -> Self {
        Self { all: vec![groups.clone(), transactions.clone(), share.clone()] }
    }

    /// The partition of a coordinator's topic that `key` belongs to; `None` if the topic has no coordinator.
    pub fn partition_of(&self, topic: &str, image: &MetadataImage, key: &str) -> Option<PartitionIndex> {
        Some(self.named(topic)?.partition_of(image, key))
    }

    /// Follows a change of a partition's leadership. The one task that applies metadata calls this, after the partition
    /// itself has followed.
    pub(crate) fn follow(&self, partition: &Arc<Partition>) {
        if let Some(coordinator) = self.of(partition) {
            coordinator.follow(partition);
        }
    }

    /// The partition is not hosted here any more.
    pub(crate) fn forget(&self, partition: &Partition) {
        if let Some(coordinator) = self.of(partition) {
            coordinator.forget(partition);
        }
    }

    /// Drops every shard, because the node stops. Waiting callers receive NOT_COORDINATOR.
    pub fn unload_all(&self) {
        self.all.iter().for_each(|coordinator| coordinator.clone().unload_all());
    }

    /// One task for each coordinator, without which no time passes for its shards.
    pub fn timers(&self) -> impl Iterator<Item = PassingTime> {
        self.all.iter().map(|coordinator| coordinator.clone().time())
    }

    /// The coordinator of the partition's topic, if it has one.
    fn of(&self, partition: &Partition) -> Option<Arc<dyn ShardedTopic>> {
        self.named(&partition.name().topic).cloned()
    }

    fn named(&self, topic: &str) -> Option<&Arc<dyn ShardedTopic>> {
        self.all.iter().find(|coordinator| coordinator.name() == topic)
    }
}

impl CoordinatorListener for Coordinators {
    fn high_watermark_moved(&self, partition: &Partition) {
        if let Some(coordinator) = self.of(partition) {
            coordinator.high_watermark_moved(partition);
        }
    }

    fn unread_log(&self, partition: &Partition) -> Option<UnreadLog> {
        self.of(partition)?.unread_log(partition.id().partition)
    }
}
