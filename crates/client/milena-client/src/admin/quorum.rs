//! DescribeQuorum (KIP-595, KIP-836): the replicas of the metadata log and their progress.

use protocol::Request;
use protocol::messages::describe_quorum_request::{DescribeQuorumRequest, PartitionData, TopicData};
use protocol::messages::describe_quorum_response::{
    Listener, Node, PartitionData as AnsweredPartition, ReplicaState,
};
use types::{LeaderEpoch, NodeId, Offset, Uuid};

use super::ask::Target;
use super::{Admin, outcome, whole};
use crate::error::ClientError;

/// The topic of the metadata log.
const METADATA_TOPIC: &str = "__cluster_metadata";

/// The KRaft quorum, which replicates the metadata log.
///
/// Example: [`Admin::describe_quorum`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumDescription {
    /// The leader, which is the active controller.
    pub leader: NodeId,
    /// The epoch of the leader.
    pub leader_epoch: LeaderEpoch,
    /// The first offset that is not committed.
    pub high_watermark: Offset,
    /// The voters.
    pub voters: Vec<QuorumReplica>,
    /// The observers: replicas that fetch the log and do not vote, such as brokers.
    pub observers: Vec<QuorumReplica>,
}

/// A replica of the metadata log.
///
/// Example: [`Admin::describe_quorum`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuorumReplica {
    /// The id of the node.
    pub node: NodeId,
    /// The id of its metadata directory; zero if the broker does not report it (KIP-853).
    pub directory_id: Uuid,
    /// The end offset of its log, as the leader knows it; `None` if it has not fetched yet.
    pub log_end: Option<Offset>,
    /// When it last fetched, in milliseconds since 1970; `None` if that is unknown.
    pub last_fetch_ms: Option<i64>,
    /// When it last had all records of the leader, in milliseconds since 1970; `None` if that is unknown.
    pub last_caught_up_ms: Option<i64>,
}

/// A voter of the quorum and its endpoints (KIP-853).
///
/// Example: [`Admin::describe_controllers`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerDescription {
    /// The id of the node.
    pub id: NodeId,
    /// The id of its metadata directory; zero in a static quorum (`kraft.version` 0).
    pub directory_id: Uuid,
    /// Its listeners for brokers and other controllers, with the first one of `controller.listener.names`
    /// first.
    pub listeners: Vec<ControllerListener>,
}

/// An endpoint of a controller.
///
/// Example: [`Admin::describe_controllers`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerListener {
    /// The name of the listener, as in `controller.listener.names`.
    pub name: String,
    /// The host name or IP address.
    pub host: String,
    /// The port.
    pub port: u16,
}

impl Admin {
    /// Describes the quorum of the metadata log.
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
    ///     for voter in admin.describe_quorum().await?.voters {
    ///         println!("the log of node {} ends at {:?}", voter.node, voter.log_end);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers; CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn describe_quorum(&self) -> Result<QuorumDescription, ClientError> {
        let (partition, _) = self.ask_for_quorum().await?;
        Ok(QuorumDescription {
            leader: NodeId(partition.leader_id),
            leader_epoch: LeaderEpoch(partition.leader_epoch),
            high_watermark: Offset(partition.high_watermark),
            voters: partition.current_voters.iter().map(QuorumReplica::from).collect(),
            observers: partition.observers.iter().map(QuorumReplica::from).collect(),
        })
    }

    /// Returns the voters and their endpoints. The list is empty if the brokers do not support this (before
    /// KIP-853).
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
    ///     for controller in admin.describe_controllers().await? {
    ///         for listener in controller.listeners {
    ///             println!("controller {} at {}:{}", controller.id, listener.host, listener.port);
    ///         }
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers; CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn describe_controllers(&self) -> Result<Vec<ControllerDescription>, ClientError> {
        let (partition, nodes) = self.ask_for_quorum().await?;
        let directory_of = |id| {
            let voter = partition.current_voters.iter().find(|voter| voter.replica_id == id);
            voter.map_or(Uuid::ZERO, |voter| voter.replica_directory_id)
        };
        let listener = |it: Listener| ControllerListener { name: it.name, host: it.host, port: it.port };
        let described = nodes.into_iter().map(|node| ControllerDescription {
            id: NodeId(node.node_id),
            directory_id: directory_of(node.node_id),
            listeners: node.listeners.into_iter().map(listener).collect(),
        });
        Ok(described.collect())
    }

    async fn ask_for_quorum(&self) -> Result<(AnsweredPartition, Vec<Node>), ClientError> {
        let request = DescribeQuorumRequest {
            topics: vec![TopicData {
                topic_name: METADATA_TOPIC.to_owned(),
                partitions: vec![PartitionData { partition_index: 0, ..PartitionData::default() }],
                ..TopicData::default()
            }],
            ..DescribeQuorumRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(DescribeQuorumRequest::API, answer.error_code)?;
        let partition = answer.topics.into_iter().flat_map(|topic| topic.partitions).next();
        let partition = partition.ok_or_else(|| {
            ClientError::malformed(DescribeQuorumRequest::API, "no response for the metadata log".to_owned())
        })?;
        outcome(METADATA_TOPIC, partition.error_code, partition.error_message.clone(), "DESCRIBE")?;
        Ok((partition, answer.nodes))
    }
}

impl From<&ReplicaState> for QuorumReplica {
    fn from(replica: &ReplicaState) -> Self {
        let known = |number: i64| Some(number).filter(|number| *number >= 0);
        Self {
            node: NodeId(replica.replica_id),
            directory_id: replica.replica_directory_id,
            log_end: known(replica.log_end_offset).map(Offset),
            last_fetch_ms: known(replica.last_fetch_timestamp),
            last_caught_up_ms: known(replica.last_caught_up_timestamp),
        }
    }
}
