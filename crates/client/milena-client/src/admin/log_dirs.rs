//! DescribeLogDirs (KIP-113): the data directories of brokers and the replicas in them.

use std::collections::BTreeMap;

use protocol::messages::describe_log_dirs_request::{DescribableLogDirTopic, DescribeLogDirsRequest};
use protocol::messages::describe_log_dirs_response::DescribeLogDirsResponse;
use protocol::{Request, load_tags};
use types::load::BrokerLoad;
use types::{ErrorCode, NodeId, PartitionIndex, TopicPartition};

use super::ask::{RESTART_TIME, Target};
use super::{Admin, Outcomes, whole};
use crate::error::{ClientError, error_code};

/// A data directory of a broker.
///
/// Example: [`Admin::describe_log_dirs_by_broker`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDirDescription {
    /// The absolute path on the broker.
    pub path: String,
    /// Why the directory cannot be used, such as KAFKA_STORAGE_ERROR; `None` if it is in use.
    pub error: Option<ErrorCode>,
    /// The size of its volume in bytes; `None` if the broker does not report it (KIP-827).
    pub total_bytes: Option<i64>,
    /// The free space of its volume in bytes; `None` if the broker does not report it (KIP-827).
    pub usable_bytes: Option<i64>,
    /// The replicas in this directory.
    pub partitions: Vec<(TopicPartition, ReplicaDescription)>,
}

/// A replica in a data directory.
///
/// Example: [`Admin::describe_log_dirs_by_broker`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaDescription {
    /// The size of its log in bytes.
    pub bytes: i64,
    /// How far the replica is behind, as the broker reports it: a number of offsets.
    pub offset_lag: i64,
    /// Whether it is being moved to this directory and will replace the current replica.
    pub is_future: bool,
}

/// Which replicas [`Admin::describe_log_dirs`] describes.
///
/// Example: [`Admin::describe_log_dirs_by_broker`].
#[derive(Clone, Copy, Debug)]
pub enum ReplicaFilter<'a> {
    /// The replicas of all partitions.
    All,
    /// The replicas of these partitions.
    Of(&'a [TopicPartition]),
}

impl Admin {
    /// Describes the data directories of one broker.
    ///
    /// # Errors
    /// If the broker does not answer; CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn describe_log_dirs(
        &self,
        node: NodeId,
        filter: ReplicaFilter<'_>,
    ) -> Result<Vec<LogDirDescription>, ClientError> {
        let request = request(filter);
        let answer = self.ask(Target::Node(node), &request, |answer| answer.error_code).await?;
        whole(DescribeLogDirsRequest::API, answer.error_code)?;
        Ok(described(answer))
    }

    /// Describes the data directories of all brokers. They are asked at the same time.
    ///
    /// ```
    /// use milena_client::admin::{Admin, ReplicaFilter};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (broker, directories) in admin.describe_log_dirs_by_broker(ReplicaFilter::All).await? {
    ///         for directory in directories? {
    ///             println!("broker {broker}: {} has {} replicas", directory.path, directory.partitions.len());
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a broker: it did not answer, or CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn describe_log_dirs_by_broker(
        &self,
        filter: ReplicaFilter<'_>,
    ) -> Result<Outcomes<NodeId, Vec<LogDirDescription>>, ClientError> {
        let answers =
            self.ask_every_broker(&request(filter), RESTART_TIME, |answer| answer.error_code).await?;
        Ok(answers.into_iter().map(|(node, answer)| (node, answer.map(described))).collect())
    }

    /// Returns what each broker stores, and which of its directories are cordoned. Brokers of Milena add the recent rates of their
    /// replicas, and their CPU time.
    ///
    /// # Errors
    /// As [`Admin::describe_log_dirs_by_broker`].
    #[io::boxed]
    pub async fn describe_loads_by_broker(&self) -> Result<Outcomes<NodeId, BrokerLoad>, ClientError> {
        let answers =
            self.ask_every_broker(&load_tags::question(), RESTART_TIME, |answer| answer.error_code).await?;
        Ok(answers.into_iter().map(|(node, answer)| (node, answer.map(load_tags::answered))).collect())
    }
}

fn request(filter: ReplicaFilter<'_>) -> DescribeLogDirsRequest {
    let topics = match filter {
        ReplicaFilter::All => None,
        ReplicaFilter::Of(partitions) => {
            let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
            for partition in partitions {
                topics.entry(&partition.topic).or_default().push(partition.partition.0);
            }
            let topics = topics.into_iter().map(|(topic, partitions)| DescribableLogDirTopic {
                topic: topic.to_owned(),
                partitions,
                ..DescribableLogDirTopic::default()
            });
            Some(topics.collect())
        }
    };
    DescribeLogDirsRequest { topics, ..DescribeLogDirsRequest::default() }
}

fn described(answer: DescribeLogDirsResponse) -> Vec<LogDirDescription> {
    let known = |bytes: i64| Some(bytes).filter(|bytes| *bytes >= 0);
    let directories = answer.results.into_iter().map(|directory| {
        let replicas = directory.topics.into_iter().flat_map(|topic| {
            topic.partitions.into_iter().map(move |replica| {
                let index = PartitionIndex(replica.partition_index);
                let description = ReplicaDescription {
                    bytes: replica.partition_size,
                    offset_lag: replica.offset_lag,
                    is_future: replica.is_future_key,
                };
                (TopicPartition::new(topic.name.as_str(), index), description)
            })
        });
        LogDirDescription {
            path: directory.log_dir,
            error: Some(error_code(directory.error_code)).filter(|code| !code.is_none()),
            total_bytes: known(directory.total_bytes),
            usable_bytes: known(directory.usable_bytes),
            partitions: replicas.collect(),
        }
    });
    directories.collect()
}
