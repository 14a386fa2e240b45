//! The cluster metadata of a client: brokers, topics, and the leaders of partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use protocol::messages::metadata_response::{MetadataResponse, MetadataResponseTopic};
use tokio::time::Instant;
use types::{ErrorCode, LeaderEpoch, NodeId, PartitionIndex, TopicName, TopicPartition, Uuid};

use crate::error::error_code;

/// A topic is removed from the metadata if brokers report it as unknown for this time.
const MISSING_FOR: Duration = Duration::from_secs(5);

/// The metadata of a cluster. It contains only topics that the client has requested.
///
/// Example: [`NetworkClient`](crate::NetworkClient).
#[derive(Clone, Debug, Default)]
pub struct ClusterMetadata {
    /// The cluster id; `None` before the first response.
    pub cluster_id: Option<String>,
    /// The addresses (`host:port`) of all brokers.
    pub nodes: BTreeMap<NodeId, String>,
    /// The requested topics that exist.
    pub topics: BTreeMap<TopicName, Arc<TopicMetadata>>,
    /// Topics that brokers report as unknown, and since when.
    pub(crate) missing: BTreeMap<TopicName, Instant>,
}

/// A topic and its partitions.
///
/// Example: [`NetworkClient`](crate::NetworkClient).
#[derive(Clone, Debug)]
pub struct TopicMetadata {
    /// Its name.
    pub name: TopicName,
    /// The topic id; zero if the broker is too old to return it.
    pub id: Uuid,
    /// The partitions, sorted by index. There is at least one.
    pub partitions: Vec<PartitionMetadata>,
    /// The racks with replicas of each partition, in the order of `partitions`; empty if no broker has a
    /// rack.
    pub racks: Vec<BTreeSet<String>>,
    /// When the client received this metadata.
    pub learnt_at: Instant,
}

/// The leader of a partition.
///
/// Example: [`NetworkClient`](crate::NetworkClient).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartitionMetadata {
    /// The index of the partition, from 0.
    pub index: PartitionIndex,
    /// The leader; `None` if there is none.
    pub leader: Option<NodeId>,
    /// The leader epoch; −1 if the broker is too old to return it.
    pub leader_epoch: LeaderEpoch,
}

impl TopicMetadata {
    /// The partition with this index; `None` if it does not exist.
    pub fn partition(&self, index: PartitionIndex) -> Option<&PartitionMetadata> {
        let at = self.partitions.binary_search_by_key(&index, |partition| partition.index).ok()?;
        self.partitions.get(at)
    }

    /// Keeps known leaders with a newer epoch, because the broker that answered may not know them yet. This
    /// does not apply to another topic with the same name, whose epochs start again, nor to topics without an
    /// id (brokers before Kafka 2.8).
    fn keep_newer(&mut self, known: &Self) {
        if self.id != known.id || self.id.is_zero() {
            return;
        }
        for (learnt, known) in self.partitions.iter_mut().zip(&known.partitions) {
            let is_older = learnt.leader_epoch.0 >= 0 && learnt.leader_epoch < known.leader_epoch;
            if is_older && learnt.index == known.index {
                *learnt = *known;
            }
        }
    }
}

impl ClusterMetadata {
    /// The leader of a partition and its epoch; `None` if either is unknown.
    pub(crate) fn leader(&self, partition: &TopicPartition) -> Option<(NodeId, LeaderEpoch)> {
        let known = self.topics.get(&partition.topic)?.partition(partition.partition)?;
        known.leader.map(|leader| (leader, known.leader_epoch))
    }

    /// Sets the leader of a partition. Returns false and changes nothing if `epoch` is not newer than the
    /// known one.
    pub(crate) fn learn_leader(
        &mut self,
        partition: &TopicPartition,
        leader: NodeId,
        epoch: LeaderEpoch,
    ) -> bool {
        let Some(topic) = self.topics.get_mut(&partition.topic) else { return false };
        let is_it = |known: &PartitionMetadata| known.index == partition.partition;
        let Some(at) = topic.partitions.iter().position(is_it) else { return false };
        let is_news = topic.partitions[at].leader_epoch < epoch;
        if is_news {
            let known = &mut Arc::make_mut(topic).partitions[at];
            (known.leader, known.leader_epoch) = (Some(leader), epoch);
        }
        is_news
    }

    /// Updates the metadata from a response. Returns the topics with errors.
    pub(crate) fn update(
        &mut self,
        response: MetadataResponse,
        learnt_at: Instant,
    ) -> Vec<(TopicName, ErrorCode)> {
        self.cluster_id = response.cluster_id.or(self.cluster_id.take());
        let racks: BTreeMap<i32, String> = response
            .brokers
            .iter()
            .filter_map(|broker| Some((broker.node_id, broker.rack.clone()?)))
            .collect();
        self.nodes = response
            .brokers
            .into_iter()
            .map(|broker| (NodeId(broker.node_id), address(&broker.host, broker.port)))
            .collect();
        let mut errors = Vec::new();
        for topic in response.topics {
            let name: TopicName = topic.name.clone().unwrap_or_default().into();
            match error_code(topic.error_code) {
                // A topic without partitions is still being created.
                ErrorCode::None if topic.partitions.is_empty() => {
                    errors.push((name, ErrorCode::LeaderNotAvailable));
                }
                ErrorCode::None => {
                    self.missing.remove(&name);
                    let mut learnt = topic_metadata(name.clone(), topic, &racks, learnt_at);
                    if let Some(known) = self.topics.get(&name) {
                        learnt.keep_newer(known);
                    }
                    self.topics.insert(name, Arc::new(learnt));
                }
                // The known metadata remains valid for a while, because a broker that has just started may
                // not know its topics yet.
                code => {
                    let is_unknown =
                        matches!(code, ErrorCode::UnknownTopicOrPartition | ErrorCode::UnknownTopicId);
                    // A topic that was requested by id has no name in the response.
                    if is_unknown && !name.is_empty() {
                        let since = *self.missing.entry(name.clone()).or_insert(learnt_at);
                        if learnt_at.duration_since(since) >= MISSING_FOR {
                            self.topics.remove(&name);
                        }
                    }
                    errors.push((name, code));
                }
            }
        }
        errors
    }
}

fn topic_metadata(
    name: TopicName,
    mut topic: MetadataResponseTopic,
    racks: &BTreeMap<i32, String>,
    learnt_at: Instant,
) -> TopicMetadata {
    topic.partitions.sort_unstable_by_key(|partition| partition.partition_index);
    let partitions = topic.partitions.iter().map(|partition| PartitionMetadata {
        index: PartitionIndex(partition.partition_index),
        leader: Some(NodeId(partition.leader_id)).filter(|leader| leader.0 >= 0),
        leader_epoch: LeaderEpoch(partition.leader_epoch),
    });
    let of_replicas = topic.partitions.iter().map(|partition| {
        let replicas = partition.replica_nodes.iter();
        replicas.filter_map(|replica| racks.get(replica).cloned()).collect()
    });
    let partitions = partitions.collect();
    let racks = if racks.is_empty() { Vec::new() } else { of_replicas.collect() };
    TopicMetadata { name, id: topic.topic_id, partitions, racks, learnt_at }
}

pub(crate) fn address(host: &str, port: i32) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

#[cfg(test)]
mod tests {
    use protocol::messages::metadata_response::MetadataResponsePartition;

    use super::*;

    fn told(metadata: &mut ClusterMetadata, code: ErrorCode, at: Instant) -> Vec<(TopicName, ErrorCode)> {
        let topic = MetadataResponseTopic {
            name: Some("t".to_owned()),
            error_code: code.code(),
            partitions: vec![MetadataResponsePartition::default()],
            ..MetadataResponseTopic::default()
        };
        metadata.update(MetadataResponse { topics: vec![topic], ..MetadataResponse::default() }, at)
    }

    #[tokio::test]
    async fn a_topic_without_partitions_is_not_there_yet() {
        let topic = MetadataResponseTopic { name: Some("t".to_owned()), ..MetadataResponseTopic::default() };
        let mut metadata = ClusterMetadata::default();
        let answer = MetadataResponse { topics: vec![topic], ..MetadataResponse::default() };
        let errors = metadata.update(answer, Instant::now());
        assert_eq!(errors, [("t".into(), ErrorCode::LeaderNotAvailable)]);
        assert!(!metadata.topics.contains_key("t"));
    }

    #[tokio::test]
    async fn an_answer_that_is_behind_does_not_bring_a_former_leader_back() {
        let mut metadata = ClusterMetadata::default();
        let mut leader_after = |id, leader_id, leader_epoch| {
            let partition =
                MetadataResponsePartition { leader_id, leader_epoch, ..MetadataResponsePartition::default() };
            let topic = MetadataResponseTopic {
                name: Some("t".to_owned()),
                topic_id: Uuid::from_halves(0, id),
                partitions: vec![partition],
                ..MetadataResponseTopic::default()
            };
            metadata.update(MetadataResponse { topics: vec![topic], ..Default::default() }, Instant::now());
            metadata.leader(&TopicPartition::new("t", 0)).map(|(NodeId(id), LeaderEpoch(epoch))| (id, epoch))
        };
        assert_eq!(leader_after(7, 1, 4), Some((1, 4)));
        assert_eq!(leader_after(7, 2, 5), Some((2, 5)));
        assert_eq!(leader_after(7, 1, 4), Some((2, 5)), "it was overtaken");
        assert_eq!(leader_after(7, -1, 6), None);
        assert_eq!(leader_after(7, 2, 5), None);
        assert_eq!(leader_after(8, 1, 0), Some((1, 0)), "another topic of this name");
        assert_eq!(leader_after(0, 2, 3), Some((2, 3)));
        assert_eq!(leader_after(0, 1, 2), Some((1, 2)), "who knows no ids has epochs that go back");
    }

    #[tokio::test]
    async fn a_topic_is_forgotten_once_it_was_missing_for_a_while() {
        let (mut metadata, start) = (ClusterMetadata::default(), Instant::now());
        let after = |seconds| start + Duration::from_secs(seconds);
        let missing = ErrorCode::UnknownTopicOrPartition;
        assert_eq!(told(&mut metadata, ErrorCode::None, start), []);
        assert_eq!(told(&mut metadata, missing, after(1)), [("t".into(), missing)]);
        told(&mut metadata, ErrorCode::None, after(4));
        told(&mut metadata, missing, after(7));
        told(&mut metadata, missing, after(11));
        assert!(metadata.topics.contains_key("t"), "a broker may have been young");
        told(&mut metadata, missing, after(12));
        assert!(!metadata.topics.contains_key("t"));
        told(&mut metadata, ErrorCode::None, after(13));
        assert!(metadata.topics.contains_key("t"));
    }
}
