//! New leaders in Produce and Fetch responses (KIP-951). A broker that no longer leads a partition names its
//! new leader, so that no metadata request is needed.

use protocol::messages::{fetch_response, produce_response};
use types::{LeaderEpoch, NodeId, TopicPartition};

use crate::metadata::{ClusterMetadata, address};

/// The new leaders in a response.
#[derive(Debug, Default)]
pub(crate) struct LeaderHints {
    leaders: Vec<(TopicPartition, NodeId, LeaderEpoch)>,
    /// The addresses (`host:port`) of the nodes that the response contains.
    nodes: Vec<(NodeId, String)>,
}

impl LeaderHints {
    /// Adds the leader of a partition. −1 means that the response has none.
    pub(crate) fn leads(&mut self, partition: &TopicPartition, leader: i32, epoch: i32) {
        if leader >= 0 && epoch >= 0 {
            self.leaders.push((partition.clone(), NodeId(leader), LeaderEpoch(epoch)));
        }
    }

    /// Adds the addresses of nodes in a Produce response.
    pub(crate) fn of_produce(&mut self, nodes: &[produce_response::NodeEndpoint]) {
        self.nodes.extend(nodes.iter().map(|it| (NodeId(it.node_id), address(&it.host, it.port))));
    }

    /// Adds the addresses of nodes in a Fetch response.
    pub(crate) fn of_fetch(&mut self, nodes: &[fetch_response::NodeEndpoint]) {
        self.nodes.extend(nodes.iter().map(|it| (NodeId(it.node_id), address(&it.host, it.port))));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.leaders.is_empty()
    }

    /// Updates the metadata with leaders of a newer epoch. Leaders without a known address are ignored.
    /// Returns whether anything has changed.
    pub(crate) fn tell(self, metadata: &mut ClusterMetadata) -> bool {
        let mut is_news = false;
        for (partition, leader, epoch) in self.leaders {
            let told = self.nodes.iter().find(|(node, _)| *node == leader);
            if told.is_none() && !metadata.nodes.contains_key(&leader) {
                continue;
            }
            if metadata.learn_leader(&partition, leader, epoch) {
                metadata.nodes.extend(told.cloned());
                is_news = true;
            }
        }
        is_news
    }
}

#[cfg(test)]
mod tests {
    use protocol::messages::metadata_response::{
        MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
    };
    use tokio::time::Instant;

    use super::*;

    #[tokio::test]
    async fn a_newer_leader_is_taken_in_where_it_can_be_reached() {
        let partition = MetadataResponsePartition {
            leader_id: 1,
            leader_epoch: 5,
            ..MetadataResponsePartition::default()
        };
        let topic = MetadataResponseTopic {
            name: Some("t".to_owned()),
            partitions: vec![partition],
            ..MetadataResponseTopic::default()
        };
        let broker =
            MetadataResponseBroker { node_id: 1, host: "h".to_owned(), port: 1, ..Default::default() };
        let told = MetadataResponse { topics: vec![topic], brokers: vec![broker], ..Default::default() };
        let mut metadata = ClusterMetadata::default();
        metadata.update(told, Instant::now());
        let partition = TopicPartition::new("t", 0);
        let mut hint = |leader, epoch, node: Option<i32>| {
            let mut hints = LeaderHints::default();
            hints.leads(&partition, leader, epoch);
            let node = node.map(|node_id| produce_response::NodeEndpoint {
                node_id,
                host: "::1".to_owned(),
                port: 2,
                ..Default::default()
            });
            hints.of_produce(node.as_slice());
            let is_news = hints.tell(&mut metadata);
            (is_news, metadata.leader(&partition).map(|(leader, epoch)| (leader.0, epoch.0)))
        };
        assert_eq!(hint(2, 6, None), (false, Some((1, 5))), "nobody knows where it is");
        assert_eq!(hint(2, 5, Some(2)), (false, Some((1, 5))), "it is no news");
        assert_eq!(hint(-1, 7, None), (false, Some((1, 5))), "there is none");
        assert_eq!(hint(2, 6, Some(2)), (true, Some((2, 6))));
        assert_eq!(metadata.nodes[&NodeId(2)], "[::1]:2");
    }
}
