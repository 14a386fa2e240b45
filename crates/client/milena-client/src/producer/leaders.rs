//! Which broker a batch is sent to, and the search for the new leader of a partition whose leader has failed.

use std::collections::BTreeMap;

use tokio::time::Instant;
use types::{NodeId, TopicPartition};

use crate::error::ClientError;
use crate::network_client::NetworkClient;
use crate::producer::accumulator::RecordAccumulator;
use crate::producer::batch::ProducerBatch;

/// After this number of failed attempts, the new leader of a partition is no longer searched for between the
/// attempts.
const SEARCHED_ATTEMPTS_MAX: u32 = 4;

/// The leaders in the cached metadata, and those that have failed.
pub(super) struct Leaders {
    client: NetworkClient,
    /// Partitions whose leader has failed, with this leader, while their batches wait to be retried.
    deserted: BTreeMap<TopicPartition, NodeId>,
}

impl Leaders {
    pub(super) fn new(client: NetworkClient) -> Self {
        Self { client, deserted: BTreeMap::new() }
    }

    /// Groups partitions by their leader. Also returns the partitions whose metadata must be requested,
    /// because it is old or has no leader. Old metadata is still used until the refresh succeeds.
    pub(super) fn group(
        &self,
        partitions: Vec<TopicPartition>,
        now: Instant,
    ) -> (BTreeMap<NodeId, Vec<TopicPartition>>, Vec<TopicPartition>) {
        let mut by_leader: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
        let mut to_be_asked = Vec::new();
        let max_age = self.client.config().metadata_max_age;
        for partition in partitions {
            let topic = self.client.known_topic(&partition.topic);
            let leader = topic.as_ref().and_then(|topic| topic.partition(partition.partition)?.leader);
            if leader.is_none() || topic.is_some_and(|topic| now.duration_since(topic.learnt_at) > max_age) {
                to_be_asked.push(partition.clone());
            }
            if let Some(node) = leader {
                by_leader.entry(node).or_default().push(partition);
            }
        }
        (by_leader, to_be_asked)
    }

    /// Returns when to retry a batch that `node` has not written. If the leader has failed, [`Self::search`]
    /// may end this pause earlier.
    pub(super) fn retry_at(
        &mut self,
        batch: &ProducerBatch,
        node: NodeId,
        error: &ClientError,
        now: Instant,
    ) -> Instant {
        let backoff = self.client.config().backoff(batch.attempts);
        if has_moved(&self.client, &batch.partition, node) {
            // The pause is meant for the broker that failed.
            return now;
        }
        if error.is_about_leader() && batch.attempts <= SEARCHED_ATTEMPTS_MAX {
            self.deserted.insert(batch.partition.clone(), node);
        }
        now + backoff
    }

    /// Searches for the new leaders of partitions whose leader has failed. When a new leader is known, the
    /// batch is retried at once. Returns the other partitions: until their leaders are known, metadata is
    /// requested every `retry.backoff.ms`, because an election usually takes less time than the retry pause
    /// of the batch.
    pub(super) fn search(&mut self, accumulator: &RecordAccumulator, now: Instant) -> Vec<TopicPartition> {
        self.deserted.retain(|partition, node| {
            let has_moved = has_moved(&self.client, partition, *node);
            if has_moved {
                accumulator.end_backoff(partition, now);
            }
            !has_moved
        });
        self.deserted.keys().cloned().collect()
    }

    /// A batch of the partition is sent, so that its leader is no longer searched for.
    pub(super) fn end_search(&mut self, partition: &TopicPartition) {
        self.deserted.remove(partition);
    }
}

/// Whether another broker than `node` leads the partition.
fn has_moved(client: &NetworkClient, partition: &TopicPartition, node: NodeId) -> bool {
    client.snapshot().leader(partition).is_some_and(|(leader, _)| leader != node)
}
