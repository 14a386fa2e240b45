//! DescribeCluster (KIP-700): the id and the brokers of a cluster.

use protocol::Request;
use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use types::NodeId;

use super::ask::Target;
use super::{Admin, whole};
use crate::error::ClientError;
use crate::metadata;
use crate::network_client::{OF_BROKERS, OF_CONTROLLERS};

/// A cluster and its brokers.
///
/// Example: [`Admin::describe_cluster`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterDescription {
    /// The cluster id.
    pub cluster_id: String,
    /// The node that accepts requests for the controller. For clients of brokers this is a broker, which
    /// forwards them.
    pub controller: Option<NodeId>,
    /// The brokers, sorted by id.
    pub nodes: Vec<NodeDescription>,
}

/// A broker and its address.
///
/// Example: [`Admin::describe_cluster`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeDescription {
    /// `node.id`.
    pub id: NodeId,
    /// The host name or IP address of the listener that this client uses.
    pub host: String,
    /// The port of this listener.
    pub port: i32,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// Whether the broker is fenced: registered but not in service (KIP-1073).
    pub is_fenced: bool,
}

impl NodeDescription {
    /// The address as in `bootstrap.servers`: `host:port`, with brackets around an IPv6 address.
    pub fn address(&self) -> String {
        metadata::address(&self.host, self.port)
    }
}

/// Whether fenced brokers are included in the description.
///
/// Example: [`Admin::describe_cluster`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FencedBrokers {
    /// Fenced brokers are included, if the cluster supports this (KIP-1073).
    Included,
    /// Only brokers in service are included.
    Excluded,
}

impl Admin {
    /// Describes the cluster. With `bootstrap.controllers`, its nodes are the controllers (KIP-919).
    ///
    /// ```
    /// use milena_client::admin::{Admin, FencedBrokers};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for broker in admin.describe_cluster(FencedBrokers::Excluded).await?.nodes {
    ///         println!("broker {} at {}", broker.id, broker.address());
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers; CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn describe_cluster(&self, fenced: FencedBrokers) -> Result<ClusterDescription, ClientError> {
        let request = |fenced| DescribeClusterRequest {
            endpoint_type: self.endpoint_type(),
            include_fenced_brokers: fenced == FencedBrokers::Included,
            ..DescribeClusterRequest::default()
        };
        let answer = match self.ask(Target::Any, &request(fenced), |answer| answer.error_code).await {
            // The API versions of older brokers do not have this field.
            Err(ClientError::Malformed { .. }) if fenced == FencedBrokers::Included => {
                self.ask(Target::Any, &request(FencedBrokers::Excluded), |answer| answer.error_code).await?
            }
            answer => answer?,
        };
        whole(DescribeClusterRequest::API, answer.error_code)?;
        let mut nodes: Vec<NodeDescription> = answer
            .brokers
            .into_iter()
            .map(|broker| NodeDescription {
                id: NodeId(broker.broker_id),
                host: broker.host,
                port: broker.port,
                rack: broker.rack,
                is_fenced: broker.is_fenced,
            })
            .collect();
        nodes.sort_by_key(|node| node.id);
        Ok(ClusterDescription {
            cluster_id: answer.cluster_id,
            controller: Some(NodeId(answer.controller_id)).filter(|node| node.0 >= 0),
            nodes,
        })
    }

    /// Returns the operations that this user may perform on the cluster (KIP-430), or `None` if the broker
    /// omits them. Bit `n` is set if the ACL operation with Kafka's code `n` is allowed. No bit is set for a
    /// user without the right DESCRIBE on the cluster.
    ///
    /// # Errors
    /// If no broker answers, or the brokers are too old for the request.
    #[io::boxed]
    pub async fn authorized_cluster_operations(&self) -> Result<Option<u32>, ClientError> {
        let request = DescribeClusterRequest {
            endpoint_type: self.endpoint_type(),
            include_cluster_authorized_operations: true,
            ..DescribeClusterRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(DescribeClusterRequest::API, answer.error_code)?;
        Ok(u32::try_from(answer.cluster_authorized_operations).ok())
    }

    fn endpoint_type(&self) -> i8 {
        if self.client.config().asks_controllers { OF_CONTROLLERS } else { OF_BROKERS }
    }
}

#[test]
fn an_address_of_ipv6_is_told_as_a_bootstrap_server_is_written() {
    for (host, address) in [("::1", "[::1]:9092"), ("127.0.0.1", "127.0.0.1:9092"), ("kafka", "kafka:9092")] {
        let node = NodeDescription {
            id: NodeId(1),
            host: host.to_owned(),
            port: 9092,
            rack: None,
            is_fenced: false,
        };
        assert_eq!(node.address(), address);
    }
}
