//! Describes topics and their partitions with DescribeTopicPartitions, page by page. Older brokers are asked
//! with Metadata, which has no eligible leader replicas (KIP-966).

use std::collections::BTreeMap;

use protocol::messages::describe_topic_partitions_request::{
    Cursor, DescribeTopicPartitionsRequest, TopicRequest,
};
use protocol::messages::describe_topic_partitions_response::DescribeTopicPartitionsResponsePartition;
use protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use protocol::messages::metadata_response::MetadataResponsePartition;
use types::{LeaderEpoch, NodeId, PartitionIndex, TopicPartition, Uuid};

use crate::admin::ask::Target;
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;

/// The most partitions in one response. Brokers may return fewer (`max.request.partition.size.limit`).
const PAGE: i32 = 2000;

/// Topics, with all that brokers tell of them.
///
/// Example: [`Admin::describe_topic_partitions`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DescribedTopics {
    /// The topics, by name.
    pub topics: Outcomes<String, TopicDescription>,
    /// Replicas that were eligible leaders before they stopped uncleanly (KIP-966); no entry if the brokers do not
    /// return them.
    pub last_known_eligible: BTreeMap<TopicPartition, Vec<NodeId>>,
}

/// A topic and its partitions.
///
/// Example: [`Admin::describe_topics`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicDescription {
    /// Its name.
    pub name: String,
    /// The topic id; zero if the brokers are too old to return it.
    pub id: Uuid,
    /// Whether it is an internal topic, such as `__consumer_offsets`.
    pub is_internal: bool,
    /// The partitions, sorted by index.
    pub partitions: Vec<PartitionDescription>,
}

/// A partition, its leader and its replicas.
///
/// Example: [`Admin::describe_topics`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionDescription {
    /// The index of the partition, from 0.
    pub index: PartitionIndex,
    /// The broker that leads the partition; `None` if there is no leader.
    pub leader: Option<NodeId>,
    /// The leader epoch, which increases with each change of leader; −1 if the brokers are too old to return
    /// it.
    pub leader_epoch: LeaderEpoch,
    /// The brokers with a replica, the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The replicas that are in sync.
    pub in_sync_replicas: Vec<NodeId>,
    /// The replicas whose broker or data directory is offline.
    pub offline_replicas: Vec<NodeId>,
    /// Replicas that are not in sync but can become leader without loss of committed records (KIP-966);
    /// `None` if the brokers do not return them.
    pub eligible_leader_replicas: Option<Vec<NodeId>>,
}

impl Admin {
    /// Describes these topics.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (topic, described) in admin.describe_topics(&["orders".to_owned()]).await? {
    ///         for partition in described?.partitions {
    ///             println!("{topic}-{}: {:?} are in sync", partition.index, partition.in_sync_replicas);
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a topic: UNKNOWN_TOPIC_OR_PARTITION if it does not exist.
    #[io::boxed]
    pub async fn describe_topics(
        &self,
        names: &[String],
    ) -> Result<Outcomes<String, TopicDescription>, ClientError> {
        Ok(self.describe_topic_partitions(names, PAGE).await?.topics)
    }

    /// Same as [`Admin::describe_topics`], with all that brokers tell, and at most `page` partitions in one response.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     let described = admin.describe_topic_partitions(&["orders".to_owned()], 100).await?;
    ///     println!("{:?}", described.last_known_eligible);
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// As there.
    #[io::boxed]
    pub async fn describe_topic_partitions(
        &self,
        names: &[String],
        page: i32,
    ) -> Result<DescribedTopics, ClientError> {
        match self.describe_by_pages(names, page).await {
            Err(ClientError::UnsupportedApi { .. }) => {
                let topics = self.describe_by_metadata(names).await?;
                Ok(DescribedTopics { topics, last_known_eligible: BTreeMap::new() })
            }
            described => described,
        }
    }

    async fn describe_by_pages(&self, names: &[String], page: i32) -> Result<DescribedTopics, ClientError> {
        let mut names = names.to_vec();
        names.sort();
        names.dedup();
        let mut described = DescribedTopics::default();
        // The request for each page repeats its names, so all names in one request would cost their number squared.
        let mut batches = names.chunks(PAGE as usize);
        // A request without names describes all topics.
        let first = batches.next().unwrap_or_default();
        for batch in std::iter::once(first).chain(batches) {
            self.describe_batch(batch, page, &mut described).await?;
        }
        Ok(described)
    }

    async fn describe_batch(
        &self,
        names: &[String],
        page: i32,
        DescribedTopics { topics: described, last_known_eligible }: &mut DescribedTopics,
    ) -> Result<(), ClientError> {
        let mut request = DescribeTopicPartitionsRequest {
            topics: names
                .iter()
                .map(|name| TopicRequest { name: name.clone(), ..TopicRequest::default() })
                .collect(),
            response_partition_limit: page,
            ..DescribeTopicPartitionsRequest::default()
        };
        loop {
            let answer = self.ask(Target::Any, &request, |_| 0).await?;
            for topic in answer.topics {
                let name = topic.name.unwrap_or_default();
                if let Err(error) = outcome(&name, topic.error_code, None, "DESCRIBE") {
                    described.insert(name, Err(error));
                    continue;
                }
                last_known_eligible.extend(topic.partitions.iter().filter_map(|partition| {
                    let replicas = nodes(partition.last_known_elr.clone()?);
                    Some((TopicPartition::new(name.as_str(), partition.partition_index), replicas))
                }));
                let partitions = topic.partitions.into_iter().map(PartitionDescription::from);
                match described.get_mut(&name) {
                    Some(Ok(begun)) => begun.partitions.extend(partitions),
                    _ => {
                        let (id, is_internal) = (topic.topic_id, topic.is_internal);
                        let partitions = partitions.collect();
                        let topic = TopicDescription { name: name.clone(), id, is_internal, partitions };
                        described.insert(name, Ok(topic));
                    }
                }
            }
            let Some(next) = answer.next_cursor else { break };
            // If the cursor did not advance, this loop would not end.
            let moved = request.cursor.as_ref().is_none_or(|last| {
                (&last.topic_name, last.partition_index) < (&next.topic_name, next.partition_index)
            });
            if !moved {
                return Err(ClientError::malformed(
                    "DescribeTopicPartitions",
                    "its pages do not advance".to_owned(),
                ));
            }
            request.cursor = Some(Box::new(Cursor {
                topic_name: next.topic_name,
                partition_index: next.partition_index,
                ..Cursor::default()
            }));
        }
        Ok(())
    }

    pub(super) async fn describe_by_metadata(
        &self,
        names: &[String],
    ) -> Result<Outcomes<String, TopicDescription>, ClientError> {
        let topics = names
            .iter()
            .map(|name| MetadataRequestTopic { name: Some(name.clone()), ..MetadataRequestTopic::default() });
        let request = MetadataRequest {
            topics: Some(topics.collect()),
            allow_auto_topic_creation: false,
            ..MetadataRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        let described = answer.topics.into_iter().map(|topic| {
            let name = topic.name.unwrap_or_default();
            let description = outcome(&name, topic.error_code, None, "DESCRIBE").map(|()| {
                let mut partitions: Vec<_> =
                    topic.partitions.into_iter().map(PartitionDescription::from).collect();
                partitions.sort_by_key(|partition: &PartitionDescription| partition.index);
                let (id, is_internal) = (topic.topic_id, topic.is_internal);
                TopicDescription { name: name.clone(), id, is_internal, partitions }
            });
            (name, description)
        });
        Ok(described.collect())
    }
}

impl From<DescribeTopicPartitionsResponsePartition> for PartitionDescription {
    fn from(partition: DescribeTopicPartitionsResponsePartition) -> Self {
        Self {
            index: PartitionIndex(partition.partition_index),
            leader: leader(partition.leader_id),
            leader_epoch: LeaderEpoch(partition.leader_epoch),
            replicas: nodes(partition.replica_nodes),
            in_sync_replicas: nodes(partition.isr_nodes),
            offline_replicas: nodes(partition.offline_replicas),
            eligible_leader_replicas: partition.eligible_leader_replicas.map(nodes),
        }
    }
}

impl From<MetadataResponsePartition> for PartitionDescription {
    fn from(partition: MetadataResponsePartition) -> Self {
        Self {
            index: PartitionIndex(partition.partition_index),
            leader: leader(partition.leader_id),
            leader_epoch: LeaderEpoch(partition.leader_epoch),
            replicas: nodes(partition.replica_nodes),
            in_sync_replicas: nodes(partition.isr_nodes),
            offline_replicas: nodes(partition.offline_replicas),
            eligible_leader_replicas: None,
        }
    }
}

fn leader(id: i32) -> Option<NodeId> {
    Some(NodeId(id)).filter(|leader| leader.0 >= 0)
}

fn nodes(ids: Vec<i32>) -> Vec<NodeId> {
    ids.into_iter().map(NodeId).collect()
}
