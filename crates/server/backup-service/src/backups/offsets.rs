//! The offsets in a catalog. They come from Kafka's requests, so the other brokers may be Apache Kafka.

use broker::leaders::{checked, only};
use broker::tiered_storage::Failed;
use metadata::MetadataImage;
use protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use protocol::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequestGroup,
};
use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::messages::offset_fetch_request::{OffsetFetchRequest, OffsetFetchRequestGroup};
use protocol::private_messages::catalog::{CatalogGroup, CatalogOffset, CatalogTopic};
use types::{ErrorCode, NodeId};

use super::Backups;

const OFFSETS_TOPIC: &str = "__consumer_offsets";
const EARLIEST: i64 = -2;
const LATEST: i64 = -1;

impl Backups {
    /// Adds the log starts and ends to `topics`, which are sorted by name. A partition without a leader keeps −1.
    pub(super) async fn add_log_offsets(
        &self,
        image: &MetadataImage,
        topics: &mut [CatalogTopic],
    ) -> Result<(), Failed> {
        for node in brokers(image) {
            for timestamp in [EARLIEST, LATEST] {
                let request = list_offsets(image, topics, node, timestamp);
                for listed in self.tier.ask(node, &request).await?.topics {
                    let Ok(index) = topics.binary_search_by(|it| it.name.cmp(&listed.name)) else { continue };
                    for found in listed.partitions {
                        if found.error_code == ErrorCode::TopicAuthorizationFailed.code() {
                            return Err(format!(
                                "the brokers' user may not DESCRIBE the topic {}",
                                listed.name
                            )
                            .into());
                        }
                        match topics[index]
                            .partitions
                            .get_mut(found.partition_index as usize)
                            .filter(|_| found.error_code == 0)
                        {
                            Some(partition) if timestamp == EARLIEST => partition.start_offset = found.offset,
                            Some(partition) => partition.end_offset = found.offset,
                            None => {}
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// All groups that have offsets.
    pub(super) async fn group_offsets(&self, image: &MetadataImage) -> Result<Vec<CatalogGroup>, Failed> {
        let mut groups = Vec::new();
        for node in brokers(image) {
            let listed = self.tier.ask(node, &ListGroupsRequest::default()).await?;
            checked(listed.error_code).map_err(|error| format!("the groups of node {node}: {error}"))?;
            for group in listed.groups {
                let (is_share, group_id) = (group.group_type.eq_ignore_ascii_case("share"), group.group_id);
                let offsets = match is_share {
                    true => self.share_offsets(node, group_id.clone()).await,
                    false => self.committed_offsets(image, node, group_id.clone()).await,
                };
                let mut offsets =
                    offsets.map_err(|Failed(reason)| format!("the group {group_id}: {reason}"))?;
                offsets.retain(|it| it.offset >= 0);
                if !offsets.is_empty() {
                    groups.push(CatalogGroup { group_id, is_share, offsets, ..Default::default() });
                }
            }
        }
        // No broker lists the groups of a shard that is between two leaders.
        let coordinators = |image: &MetadataImage| -> Option<Vec<_>> {
            let shards =
                image.topics.by_name(OFFSETS_TOPIC).into_iter().flat_map(|topic| topic.partitions.values());
            shards.map(|shard| shard.leader.map(|_| shard.leader_epoch)).collect()
        };
        match coordinators(image) {
            before @ Some(_) if before == coordinators(&self.tier.partitions.metadata().image()) => {
                Ok(groups)
            }
            _ => Err(format!("a partition of {OFFSETS_TOPIC} has no leader, or a new one").into()),
        }
    }

    /// Fails if ListGroups may leave out groups, which it does without an error.
    #[io::boxed]
    pub(super) async fn check_groups_are_listed(&self, image: &MetadataImage) -> Result<(), Failed> {
        let Some(topic) = image.topics.by_name(OFFSETS_TOPIC) else { return Ok(()) };
        // This request needs the same right as a complete list, and says if it is missing.
        let request = DescribeLogDirsRequest { topics: Some(Vec::new()), ..Default::default() };
        for node in brokers(image) {
            if self.tier.ask(node, &request).await?.error_code == ErrorCode::ClusterAuthorizationFailed.code()
            {
                return Err("the brokers' user may not DESCRIBE the cluster".into());
            }
        }
        let leaders: Vec<_> = topic.partitions.values().map(|shard| shard.leader).collect();
        // Only a request about a group tells whether its shard is loaded.
        // The hash of a group id of one character is its code, so these ids reach each shard once.
        for id in ('A'..='\u{d7ff}').take(leaders.len()) {
            let index = id as usize % leaders.len();
            let node = leaders[index].ok_or_else(|| format!("{OFFSETS_TOPIC}-{index} has no leader"))?;
            self.committed_offsets(image, node, id.to_string())
                .await
                .map_err(|Failed(reason)| format!("{OFFSETS_TOPIC}-{index}: {reason}"))?;
        }
        Ok(())
    }

    async fn committed_offsets(
        &self,
        image: &MetadataImage,
        node: NodeId,
        group_id: String,
    ) -> Result<Vec<CatalogOffset>, Failed> {
        let groups = vec![OffsetFetchRequestGroup { group_id, topics: None, ..Default::default() }];
        let group =
            only(self.tier.ask(node, &OffsetFetchRequest { groups, ..Default::default() }).await?.groups)?;
        checked(group.error_code)?;
        let mut offsets = Vec::new();
        for topic in group.topics {
            let topic_id = image.topics.id_of(&topic.name).unwrap_or(topic.topic_id);
            for it in topic.partitions {
                checked(it.error_code)?;
                let (partition, offset, metadata) =
                    (it.partition_index, it.committed_offset, it.metadata.unwrap_or_default());
                offsets.push(CatalogOffset { topic_id, partition, offset, metadata, ..Default::default() });
            }
        }
        Ok(offsets)
    }

    async fn share_offsets(&self, node: NodeId, group_id: String) -> Result<Vec<CatalogOffset>, Failed> {
        let groups =
            vec![DescribeShareGroupOffsetsRequestGroup { group_id, topics: None, ..Default::default() }];
        let group = only(
            self.tier
                .ask(node, &DescribeShareGroupOffsetsRequest { groups, ..Default::default() })
                .await?
                .groups,
        )?;
        checked(group.error_code)?;
        let mut offsets = Vec::new();
        for topic in group.topics {
            for it in topic.partitions {
                checked(it.error_code)?;
                offsets.push(CatalogOffset {
                    topic_id: topic.topic_id,
                    partition: it.partition_index,
                    offset: it.start_offset,
                    ..Default::default()
                });
            }
        }
        Ok(offsets)
    }
}

pub(super) fn brokers(image: &MetadataImage) -> Vec<NodeId> {
    image.cluster.unfenced_brokers().map(|broker| broker.id).collect()
}

/// The request for the partitions that `node` leads.
fn list_offsets(
    image: &MetadataImage,
    topics: &[CatalogTopic],
    node: NodeId,
    timestamp: i64,
) -> ListOffsetsRequest {
    let topics = topics.iter().filter_map(|it| image.topics.by_id(it.topic_id)).map(|topic| {
        let led = topic.partitions.iter().filter(|(_, partition)| partition.leader == Some(node));
        let partitions = led.map(|(index, _)| ListOffsetsPartition {
            partition_index: index.0,
            timestamp,
            ..Default::default()
        });
        ListOffsetsTopic {
            name: topic.name.to_string(),
            partitions: partitions.collect(),
            ..Default::default()
        }
    });
    ListOffsetsRequest {
        replica_id: NodeId::NONE.0,
        topics: topics.filter(|it| !it.partitions.is_empty()).collect(),
        ..Default::default()
    }
}
