//! The share coordinator (KIP-932): the durable state of share partitions, and the pruning of its log.

use std::sync::Arc;
use std::time::Duration;

use share_coordinator::{Maintain, Maintained, OfPartition, SharePartitionKey, ShareShard, ShareState};
use types::{NodeId, PartitionIndex, TopicIdPartition};

use super::{Ask, Asked, Coordinator, CoordinatorParts};
use crate::delayed::{DelayedFetches, DelayedProduces};
use crate::partitions::Partitions;
use crate::ports::Ports;
use crate::{SHARE_STATE_TOPIC, ShareCoordinatorSettings};

/// Keeps the share partitions whose partitions of `__share_group_state` this broker leads.
#[derive(Debug)]
pub struct ShareCoordinator {
    shards: Arc<Coordinator<ShareShard>>,
    partitions: Arc<Partitions>,
    prune_interval: Duration,
}

/// The shards of `__share_group_state`. They are created before the partitions of the broker, which notify them.
pub(crate) fn new_shards(
    settings: ShareCoordinatorSettings,
    (delayed_produces, delayed_fetches): (&DelayedProduces, &DelayedFetches),
    ports: &Ports,
) -> Arc<Coordinator<ShareShard>> {
    Arc::new(Coordinator::new(CoordinatorParts {
        topic: SHARE_STATE_TOPIC,
        partitions: settings.partitions,
        settings: settings.runtime,
        new_shard: move || ShareShard::new(settings.shard),
        ports: ports.clone(),
        delayed_produces: delayed_produces.clone(),
        delayed_fetches: delayed_fetches.clone(),
    }))
}

impl ShareCoordinator {
    pub(crate) fn new(
        shards: Arc<Coordinator<ShareShard>>,
        partitions: Arc<Partitions>,
        prune_interval: Duration,
    ) -> Self {
        Self { shards, partitions, prune_interval }
    }

    /// Asks the shard that a share partition belongs to.
    pub fn ask<R>(
        &self,
        key: &SharePartitionKey,
        request: R,
    ) -> Asked<<OfPartition<R> as Ask<ShareShard>>::Answer>
    where
        OfPartition<R>: Ask<ShareShard> + 'static,
    {
        let metadata = self.partitions.metadata();
        let exists =
            metadata.image().topics.partition(key.partition.topic_id, key.partition.partition).is_some();
        let request = OfPartition { key: key.clone(), exists, request }.request();
        self.shards.call_by_key(metadata, &key.to_string(), request).typed::<OfPartition<R>>()
    }

    /// The broker that coordinates a share partition; `None` if there is none now.
    pub(crate) fn node_of(&self, key: &SharePartitionKey) -> Option<NodeId> {
        let image = self.partitions.metadata().image();
        image
            .topics
            .by_name(SHARE_STATE_TOPIC)?
            .partition(self.shards.partition_of(&image, &key.to_string()))?
            .leader
    }

    /// How far the groups are in the share partitions of all loaded shards.
    pub(crate) fn progress(&self) -> Vec<(SharePartitionKey, ShareState)> {
        let of_shard = |index| self.shards.view(index, |shard, _| shard.progress()).ok();
        self.shards.active().into_iter().filter_map(of_shard).flat_map(|view| view.seen).collect()
    }

    /// Prunes the logs of the shards, until it is dropped.
    #[io::boxed]
    pub async fn run(self: Arc<Self>) {
        loop {
            tokio::time::sleep(self.prune_interval).await;
            for index in self.shards.active() {
                if self.prune(index).await.is_none() {
                    tracing::debug!(%index, "the log of a share coordinator is pruned next time");
                }
            }
        }
    }

    /// `None` if the shard has moved, or cannot write now.
    async fn prune(&self, index: PartitionIndex) -> Option<()> {
        // The topics first: each of them has been in the metadata that is read afterwards.
        let mut deleted_topics = self.shards.view(index, |shard, _| shard.topics()).ok()?.seen;
        let image = self.partitions.metadata().image();
        deleted_topics.retain(|topic| image.topics.by_id(*topic).is_none());
        let needed_from = loop {
            let request = Maintain { deleted_topics: deleted_topics.clone() }.request();
            match self.shards.call(index, request).typed::<Maintain>().answer().await.ok()? {
                Maintained::Partly => tokio::task::yield_now().await,
                Maintained::NeededFrom(offset) => break offset,
            }
        };
        let partition = self
            .partitions
            .get(&TopicIdPartition { topic_id: image.topics.id_of(SHARE_STATE_TOPIC)?, partition: index })?;
        if needed_from > partition.log().log_start_offset() {
            self.partitions.delete_records(&partition, Some(needed_from)).await.ok()?;
        }
        Some(())
    }
}
