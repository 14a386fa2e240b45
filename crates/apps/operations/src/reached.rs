//! What answers at the addresses of the brokers. The metadata of the cluster is out of date without a controller, and until the
//! session of a lost broker ends; and it does not tell that another cluster has taken over an address.

use std::collections::BTreeMap;
use std::time::Duration;

use client::admin::{Admin, ClusterDescription, FencedBrokers, NodeDescription};
use client::{ClientConfig, ClientError, NetworkClient};
use io::TaskSet;
use types::NodeId;

/// A running broker accepts a connection sooner.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A process that hangs accepts connections, and answers nothing.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// What answers at the address of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reached {
    /// A broker of this cluster.
    Answers,
    /// Nothing that a client could use, for this reason.
    Silent(String),
    /// A broker of the cluster with this id.
    OtherCluster(String),
}

/// What answers at the addresses of the brokers. All are asked at the same time.
pub async fn brokers(admin: &Admin, cluster: &ClusterDescription) -> BTreeMap<NodeId, Reached> {
    let mut asked = TaskSet::new();
    for node in &cluster.nodes {
        let (id, address, expected) = (node.id, node.address(), cluster.cluster_id.clone());
        let at_address = only_at(admin.client().config(), address);
        asked.spawn(async move {
            let found = match at_address.describe_cluster(FencedBrokers::Excluded).await {
                Ok(found) if found.cluster_id != expected => Reached::OtherCluster(found.cluster_id),
                Err(error) if keeps_out(&error) => Reached::Silent(reason(error)),
                // One that refuses to describe the cluster answers, too.
                _ => Reached::Answers,
            };
            (id, found)
        });
    }
    asked.join_all().await.into_iter().collect()
}

/// What answers at these addresses of controllers. Their listeners may have another protocol than those for clients; whatever it
/// is, a controller that runs answers to a request without a login, or closes the connection.
pub(super) async fn controllers(addresses: &BTreeMap<NodeId, String>) -> BTreeMap<NodeId, Reached> {
    let mut asked = TaskSet::new();
    for (id, address) in addresses {
        let id = *id;
        let admin = only_at(&ClientConfig::new(Vec::new(), "milena"), address.clone());
        asked.spawn(async move {
            let found = match admin.describe_cluster(FencedBrokers::Excluded).await {
                Err(error @ (ClientError::Unreachable { .. } | ClientError::Timeout { .. })) => {
                    Reached::Silent(reason(error))
                }
                _ => Reached::Answers,
            };
            (id, found)
        });
    }
    asked.join_all().await.into_iter().collect()
}

/// The state of a broker in a word.
pub fn state(node: &NodeDescription, reached: &BTreeMap<NodeId, Reached>) -> &'static str {
    match (reached.get(&node.id), node.is_fenced) {
        (Some(Reached::OtherCluster(_)), _) => "other cluster",
        (_, true) => "fenced",
        (Some(Reached::Silent(_)), false) => "not reached",
        (_, false) => "in service",
    }
}

/// A client that asks this address alone, and once.
fn only_at(config: &ClientConfig, address: String) -> Admin {
    let mut config = config.clone();
    config.bootstrap_servers = vec![address];
    config.metadata_timeout = Duration::ZERO;
    config.connection_setup_timeout = config.connection_setup_timeout.min(CONNECT_TIMEOUT);
    config.request_timeout = config.request_timeout.min(ANSWER_TIMEOUT);
    Admin::new(NetworkClient::new(config))
}

/// Whether a client gets no answer to any request.
fn keeps_out(error: &ClientError) -> bool {
    error.is_about_connection() || error.is_login_refused() || error.is_tls_failure()
}

/// Without the address, which is shown beside it.
fn reason(error: ClientError) -> String {
    match error {
        ClientError::Unreachable { reason, .. } if error.is_tls_failure() => format!("TLS fails: {reason}"),
        ClientError::Unreachable { reason, .. } if error.is_login_refused() => {
            format!("it refuses the login: {reason}")
        }
        ClientError::Unreachable { reason, .. } | ClientError::Disconnected { reason, .. } => reason,
        ClientError::Timeout { after, .. } => {
            format!("it accepts connections, but does not respond within {} s", after.as_secs())
        }
        error => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Virtual time passes as soon as nothing happens, which is so for ever at a listener that answers nothing.
    #[tokio::test(start_paused = true)]
    async fn a_broker_that_accepts_connections_and_answers_nothing_is_not_reached() {
        let hangs = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
        let closed = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
        let node = |id, listener: &tokio::net::TcpListener, is_fenced| NodeDescription {
            id: NodeId(id),
            host: "127.0.0.1".to_owned(),
            port: listener.local_addr().expect("it is bound").port().into(),
            rack: None,
            is_fenced,
        };
        let nodes = vec![node(1, &hangs, false), node(2, &closed, false), node(3, &closed, true)];
        drop(closed);
        let cluster = ClusterDescription { cluster_id: "c".to_owned(), controller: None, nodes };
        let admin = Admin::new(NetworkClient::new(ClientConfig::new(Vec::new(), "test")));
        let reached = brokers(&admin, &cluster).await;
        let states: Vec<_> = cluster.nodes.iter().map(|node| state(node, &reached)).collect();
        assert_eq!(states, ["not reached", "not reached", "fenced"]);
    }

    #[test]
    fn another_cluster_at_the_address_of_a_broker_is_named_before_all() {
        let host = "h".to_owned();
        let node = NodeDescription { id: NodeId(1), host, port: 1, rack: None, is_fenced: true };
        let other = BTreeMap::from([(NodeId(1), Reached::OtherCluster("d".to_owned()))]);
        assert_eq!(state(&node, &other), "other cluster");
        assert_eq!(state(&node, &BTreeMap::from([(NodeId(1), Reached::Answers)])), "fenced");
    }
}
