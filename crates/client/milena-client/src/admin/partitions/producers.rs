//! DescribeProducers (KIP-664).

use protocol::messages::describe_producers_request::{DescribeProducersRequest, TopicRequest};
use protocol::messages::describe_producers_response::DescribeProducersResponse;
use types::{NodeId, Offset, PartitionIndex, TopicPartition};

use super::ask_leaders::by_topic;
use crate::admin::ask::Target;
use crate::admin::{Admin, Outcomes, outcome};
use crate::error::ClientError;

/// The state that a partition keeps of an idempotent or transactional producer.
///
/// Example: [`Admin::describe_producers`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerDescription {
    /// The producer id.
    pub producer_id: i64,
    /// The producer epoch.
    pub epoch: i32,
    /// The epoch of the transaction coordinator that wrote the producer's last transaction marker in this
    /// partition; `None` if there is none.
    pub coordinator_epoch: Option<i32>,
    /// The sequence number of the last record; −1 if there is none.
    pub last_sequence: i32,
    /// The timestamp of the last write, in milliseconds since 1970.
    pub last_timestamp_ms: i64,
    /// The first offset of the open transaction; `None` if no transaction is open.
    pub transaction_start: Option<Offset>,
}

impl Admin {
    /// Returns the active producers of each of these partitions.
    ///
    /// ```
    /// use milena_client::TopicPartition;
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # node.client("setup").topic("orders", milena_client::AutoCreate::Allowed).await?;
    ///     let admin = Admin::builder(servers).build()?;
    ///     let orders = [TopicPartition::new("orders", 0)];
    ///     for (partition, producers) in admin.describe_producers(&orders).await? {
    ///         println!("{partition}: {:?}", producers?);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a partition: its leader did not answer, UNKNOWN_TOPIC_OR_PARTITION, and
    /// others.
    #[io::boxed]
    pub async fn describe_producers(
        &self,
        partitions: &[TopicPartition],
    ) -> Result<Outcomes<TopicPartition, Vec<ProducerDescription>>, ClientError> {
        self.ask_leaders(partitions.iter().cloned(), request, outcomes).await
    }

    /// Same as [`Admin::describe_producers`], for the replicas on this broker, which need not lead them.
    ///
    /// # Errors
    /// If the broker does not answer. For a partition: NOT_LEADER_OR_FOLLOWER if it has no replica there.
    #[io::boxed]
    pub async fn describe_producers_at(
        &self,
        node: NodeId,
        partitions: &[TopicPartition],
    ) -> Result<Outcomes<TopicPartition, Vec<ProducerDescription>>, ClientError> {
        let answer = self.ask(Target::Node(node), &request(partitions), |_| 0).await?;
        Ok(outcomes(answer).into_iter().collect())
    }
}

fn request(partitions: &[TopicPartition]) -> DescribeProducersRequest {
    let topics = by_topic(partitions).into_iter().map(|(name, indexes)| TopicRequest {
        name: name.to_owned(),
        partition_indexes: indexes,
        ..TopicRequest::default()
    });
    DescribeProducersRequest { topics: topics.collect(), ..DescribeProducersRequest::default() }
}

fn outcomes(
    answer: DescribeProducersResponse,
) -> Vec<(TopicPartition, Result<Vec<ProducerDescription>, ClientError>)> {
    let described = answer.topics.into_iter().flat_map(|topic| {
        topic.partitions.into_iter().map(move |described| {
            let partition =
                TopicPartition::new(topic.name.as_str(), PartitionIndex(described.partition_index));
            let producers = described.active_producers.iter().map(|producer| ProducerDescription {
                producer_id: producer.producer_id,
                epoch: producer.producer_epoch,
                coordinator_epoch: Some(producer.coordinator_epoch).filter(|epoch| *epoch >= 0),
                last_sequence: producer.last_sequence,
                last_timestamp_ms: producer.last_timestamp,
                transaction_start: Some(Offset(producer.current_txn_start_offset))
                    .filter(|start| start.0 >= 0),
            });
            let producers = producers.collect();
            let outcome =
                outcome(&partition.to_string(), described.error_code, described.error_message, "READ");
            (partition, outcome.map(|()| producers))
        })
    });
    described.collect()
}
