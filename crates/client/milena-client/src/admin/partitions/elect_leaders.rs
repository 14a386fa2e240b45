//! ElectLeaders (KIP-183, KIP-460).

use std::collections::BTreeMap;

use protocol::Request;
use protocol::messages::elect_leaders_request::{ElectLeadersRequest, TopicPartitions};
use types::{PartitionIndex, TopicPartition};

use crate::admin::ask::Target;
use crate::admin::{Admin, Outcomes, outcome, whole};
use crate::error::ClientError;

/// Which replica is to become the leader.
///
/// Example: [`Admin::elect_leaders`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ElectionType {
    /// The preferred leader: the first replica in the list, if it is in sync.
    Preferred,
    /// Any replica, if no replica is in sync. Records may be lost.
    Unclean,
}

impl Admin {
    /// Elects leaders for these partitions; `None` means all partitions of the cluster.
    ///
    /// ```
    /// use milena_client::admin::{Admin, ElectionType};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (partition, elected) in admin.elect_leaders(ElectionType::Preferred, None).await? {
    ///         println!("{partition}: {elected:?}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a partition: ELECTION_NOT_NEEDED, PREFERRED_LEADER_NOT_AVAILABLE, and
    /// others.
    #[io::boxed]
    pub async fn elect_leaders(
        &self,
        election_type: ElectionType,
        partitions: Option<&[TopicPartition]>,
    ) -> Result<Outcomes<TopicPartition, ()>, ClientError> {
        let topics = partitions.map(|partitions| {
            let mut topics: BTreeMap<&str, Vec<i32>> = BTreeMap::new();
            for partition in partitions {
                topics.entry(&partition.topic).or_default().push(partition.partition.0);
            }
            topics
                .into_iter()
                .map(|(topic, partitions)| TopicPartitions {
                    topic: topic.to_owned(),
                    partitions,
                    ..TopicPartitions::default()
                })
                .collect()
        });
        let request = ElectLeadersRequest {
            election_type: match election_type {
                ElectionType::Preferred => 0,
                ElectionType::Unclean => 1,
            },
            topic_partitions: topics,
            timeout_ms: self.timeout_ms(),
            ..ElectLeadersRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(ElectLeadersRequest::API, answer.error_code)?;
        let mut elected = Outcomes::new();
        for topic in answer.replica_election_results {
            for result in topic.partition_result {
                let partition =
                    TopicPartition::new(topic.topic.as_str(), PartitionIndex(result.partition_id));
                let outcome =
                    outcome(&partition.to_string(), result.error_code, result.error_message, "ALTER");
                elected.insert(partition, outcome);
            }
        }
        Ok(elected)
    }
}
