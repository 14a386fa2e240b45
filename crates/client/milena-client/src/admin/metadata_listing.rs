//! Metadata: the answer of one broker as it is, for programs that show it.

use protocol::Request;
use protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use protocol::messages::metadata_response::MetadataResponseTopic;
use types::{ErrorCode, NodeId, PartitionIndex, TopicName};

use crate::admin::{Admin, NodeDescription, whole};
use crate::error::{ClientError, error_code};
use crate::first_connection;
use crate::network_client::AutoCreate;

/// What one broker knows of brokers and topics. All lists are in the order of its answer.
///
/// Example: [`Admin::list_metadata`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MetadataListing {
    /// The bootstrap server that has answered.
    pub origin: String,
    /// The broker that accepts requests for the controller.
    pub controller: Option<NodeId>,
    /// The brokers in service.
    pub brokers: Vec<NodeDescription>,
    /// The topics, also those with errors.
    pub topics: Vec<ListedTopic>,
}

/// A topic in a [`MetadataListing`].
///
/// Example: [`Admin::list_metadata`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedTopic {
    /// Its name.
    pub name: TopicName,
    /// Why the broker cannot describe it.
    pub error: Option<ErrorCode>,
    /// Its partitions.
    pub partitions: Vec<ListedPartition>,
}

/// A partition in a [`MetadataListing`].
///
/// Example: [`Admin::list_metadata`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedPartition {
    /// Its index, from 0.
    pub index: PartitionIndex,
    /// What is wrong with it, such as LEADER_NOT_AVAILABLE.
    pub error: Option<ErrorCode>,
    /// The leader; `None` if there is none.
    pub leader: Option<NodeId>,
    /// The replicas, the preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The in-sync replicas.
    pub in_sync_replicas: Vec<NodeId>,
}

impl Admin {
    /// Asks the first bootstrap server that accepts a connection for these topics, or with `None` for all.
    /// Unlike other calls, it is not retried.
    ///
    /// ```
    /// use milena_client::AutoCreate;
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let listing = Admin::builder(servers).build()?.list_metadata(None, AutoCreate::Forbidden).await?;
    ///     println!("{} knows {} topics", listing.origin, listing.topics.len());
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no bootstrap server answers.
    #[io::boxed]
    pub async fn list_metadata(
        &self,
        topics: Option<&[TopicName]>,
        auto_create: AutoCreate,
    ) -> Result<MetadataListing, ClientError> {
        let named =
            |name: &TopicName| MetadataRequestTopic { name: Some(name.to_string()), ..Default::default() };
        let request = MetadataRequest {
            topics: topics.map(|topics| topics.iter().map(named).collect()),
            allow_auto_topic_creation: auto_create == AutoCreate::Allowed,
            ..MetadataRequest::default()
        };
        let open = |address: String| async move { Ok((self.client.connection(&address).await?, address)) };
        let mut addresses = self.client.config().bootstrap_servers.clone();
        let (connection, origin) = first_connection::of(&mut addresses, open).await?;
        let answer = connection.call(&request, MetadataRequest::MAX_VERSION).await?;
        whole(MetadataRequest::API, answer.error_code)?;
        let brokers = answer.brokers.into_iter().map(|broker| NodeDescription {
            id: NodeId(broker.node_id),
            host: broker.host,
            port: broker.port,
            rack: broker.rack,
            is_fenced: false,
        });
        Ok(MetadataListing {
            origin,
            controller: node(answer.controller_id),
            brokers: brokers.collect(),
            topics: answer.topics.into_iter().map(listed).collect(),
        })
    }
}

fn listed(topic: MetadataResponseTopic) -> ListedTopic {
    let error = |code| (code != 0).then(|| error_code(code));
    let partitions = topic.partitions.iter().map(|partition| ListedPartition {
        index: PartitionIndex(partition.partition_index),
        error: error(partition.error_code),
        leader: node(partition.leader_id),
        replicas: partition.replica_nodes.iter().copied().map(NodeId).collect(),
        in_sync_replicas: partition.isr_nodes.iter().copied().map(NodeId).collect(),
    });
    let partitions = partitions.collect();
    ListedTopic { name: topic.name.unwrap_or_default().into(), error: error(topic.error_code), partitions }
}

fn node(id: i32) -> Option<NodeId> {
    (id >= 0).then_some(NodeId(id))
}
