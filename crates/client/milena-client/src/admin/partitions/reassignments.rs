//! AlterPartitionReassignments and ListPartitionReassignments (KIP-455).

use std::collections::BTreeMap;

use protocol::Request;
use protocol::messages::alter_partition_reassignments_request::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use protocol::messages::list_partition_reassignments_request::{
    ListPartitionReassignmentsRequest, ListPartitionReassignmentsTopics,
};
use types::{NodeId, PartitionIndex, TopicPartition};

use super::ask_leaders::by_topic;
use crate::admin::ask::Target;
use crate::admin::{Admin, Outcomes, outcome, whole};
use crate::error::ClientError;

/// A partition whose replicas are being moved.
///
/// Example: [`Admin::list_reassignments`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reassignment {
    /// All current replicas, including those that are being added or removed.
    pub replicas: Vec<NodeId>,
    /// The replicas that are being added and still catching up.
    pub adding: Vec<NodeId>,
    /// The replicas that will be removed when the reassignment completes.
    pub removing: Vec<NodeId>,
}

impl Admin {
    /// Starts to move each partition to these replicas, the preferred leader first; `None` cancels a
    /// reassignment in progress.
    ///
    /// # Errors
    /// If no broker answers. For a partition: INVALID_REPLICA_ASSIGNMENT, NO_REASSIGNMENT_IN_PROGRESS, and
    /// others.
    #[io::boxed]
    pub async fn alter_reassignments(
        &self,
        moves: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        self.reassign(moves, AlterPartitionReassignmentsRequest::default()).await
    }

    /// Same as [`Admin::alter_reassignments`], but the number of replicas must not change (KIP-860).
    ///
    /// # Errors
    /// As there; also if the brokers are older than Kafka 4.1. For a partition: INVALID_REPLICATION_FACTOR.
    #[io::boxed]
    pub async fn alter_reassignments_keeping_factor(
        &self,
        moves: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        let rules = AlterPartitionReassignmentsRequest {
            allow_replication_factor_change: false,
            ..Default::default()
        };
        self.reassign(moves, rules).await
    }

    /// `rules` is the request without its partitions.
    async fn reassign(
        &self,
        moves: &BTreeMap<TopicPartition, Option<Vec<NodeId>>>,
        rules: AlterPartitionReassignmentsRequest,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        let mut topics: BTreeMap<&str, Vec<ReassignablePartition>> = BTreeMap::new();
        for (partition, replicas) in moves {
            topics.entry(&partition.topic).or_default().push(ReassignablePartition {
                partition_index: partition.partition.0,
                replicas: replicas.as_ref().map(|nodes| nodes.iter().map(|node| node.0).collect()),
                ..ReassignablePartition::default()
            });
        }
        let topics = topics.into_iter().map(|(name, partitions)| ReassignableTopic {
            name: name.to_owned(),
            partitions,
            ..ReassignableTopic::default()
        });
        let request = AlterPartitionReassignmentsRequest {
            timeout_ms: self.timeout_ms(),
            topics: topics.collect(),
            ..rules
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(AlterPartitionReassignmentsRequest::API, answer.error_code)?;
        let mut altered = Outcomes::new();
        for topic in answer.responses {
            for result in topic.partitions {
                let partition =
                    TopicPartition::new(topic.name.as_str(), PartitionIndex(result.partition_index));
                let outcome =
                    outcome(&partition.to_string(), result.error_code, result.error_message, "ALTER");
                altered.insert(partition, outcome);
            }
        }
        Ok(altered)
    }

    /// Returns the reassignments in progress, of these partitions or (`None`) of the whole cluster.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (partition, reassignment) in admin.list_reassignments(None).await? {
    ///         println!("{partition}: {:?} are being added", reassignment.adding);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers, or with CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn list_reassignments(
        &self,
        partitions: Option<&[TopicPartition]>,
    ) -> Result<BTreeMap<TopicPartition, Reassignment>, ClientError> {
        let topics = partitions.map(|partitions| {
            let topics = by_topic(partitions).into_iter();
            topics
                .map(|(name, partition_indexes)| ListPartitionReassignmentsTopics {
                    name: name.to_owned(),
                    partition_indexes,
                    ..ListPartitionReassignmentsTopics::default()
                })
                .collect()
        });
        let request = ListPartitionReassignmentsRequest {
            timeout_ms: self.timeout_ms(),
            topics,
            ..ListPartitionReassignmentsRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(ListPartitionReassignmentsRequest::API, answer.error_code)?;
        let nodes = |ids: Vec<i32>| ids.into_iter().map(NodeId).collect();
        let mut under_way = BTreeMap::new();
        for topic in answer.topics {
            for moving in topic.partitions {
                under_way.insert(
                    TopicPartition::new(topic.name.as_str(), PartitionIndex(moving.partition_index)),
                    Reassignment {
                        replicas: nodes(moving.replicas),
                        adding: nodes(moving.adding_replicas),
                        removing: nodes(moving.removing_replicas),
                    },
                );
            }
        }
        Ok(under_way)
    }
}
