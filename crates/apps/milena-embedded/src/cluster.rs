//! A cluster of several nodes, each of which can stop, crash and restart while the others run.

use std::sync::mpsc;

use broker::Broker;
use milena_client::{ClientConfig, NetworkClient};
use node::NodeError;
use types::BrokerEpoch;

use crate::cluster_builder::{CONTROLLER, NodeSpec};
use crate::{EphemeralDisk, Milena, StartError, host};

/// A running cluster, created by [`crate::Builder::nodes`]. [`Cluster::stop`] ends it; so does dropping it, which also
/// waits for its threads.
#[derive(Debug)]
pub struct Cluster {
    members: Vec<ClusterNode>,
    bootstrap: String,
    cluster_id: String,
}

/// A node, which may be running or stopped.
#[derive(Debug)]
struct ClusterNode {
    spec: NodeSpec,
    node: Option<Milena>,
}

/// Why a cluster, or a node of it, cannot execute an operation.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ClusterError {
    /// A cluster has at least one node, and no more than there are ports.
    #[error("a cluster cannot have {count} nodes")]
    Count {
        /// As specified.
        count: usize,
    },
    /// A key whose value depends on the nodes.
    #[error("{key} is set by the cluster")]
    Decided {
        /// As specified.
        key: &'static str,
    },
    /// Nodes detect failures with their clocks: one with a stopped clock would be treated as dead.
    #[error("the time of a cluster cannot be virtual")]
    VirtualTime,
    /// The nodes have the ids from 1 to their number.
    #[error("the cluster has no node {node}")]
    NoSuchNode {
        /// As specified.
        node: i32,
    },
    /// It has been started already.
    #[error("node {node} is running")]
    Running {
        /// As specified.
        node: i32,
    },
    /// It has been stopped already.
    #[error("node {node} is not running")]
    NotRunning {
        /// As specified.
        node: i32,
    },
    /// A node that starts must register with the controller, which runs on node 1.
    #[error("node {node} cannot start while node 1 is stopped, which is the controller")]
    NoController {
        /// As specified.
        node: i32,
    },
    /// A node did not start.
    #[error("node {node}: {error}")]
    Start {
        /// Its id.
        node: i32,
        /// The cause.
        #[source]
        error: StartError,
    },
    /// A node had failed before it was stopped.
    #[error("node {node}: {error}")]
    Failed {
        /// Its id.
        node: i32,
        /// The cause.
        #[source]
        error: NodeError,
    },
    /// No port is free.
    #[error("the operating system reports an error: {0}")]
    System(#[from] std::io::Error),
}

impl Cluster {
    pub(crate) fn start(specs: Vec<NodeSpec>) -> Result<Self, ClusterError> {
        let bootstrap = specs.iter().map(|spec| spec.address.to_string()).collect::<Vec<_>>().join(",");
        let members = specs.into_iter().map(|spec| ClusterNode { spec, node: None }).collect();
        let mut cluster = Self { members, bootstrap, cluster_id: String::new() };
        cluster.begin(|id| id == CONTROLLER)?;
        cluster.cluster_id = cluster.nodes().map(Milena::cluster_id).collect();
        cluster.begin(|id| id != CONTROLLER)?;
        cluster.await_all_known();
        Ok(cluster)
    }

    /// Starts nodes at the same time, and returns when each of them accepts requests or has failed.
    fn begin(&mut self, is_meant: impl Fn(i32) -> bool) -> Result<(), ClusterError> {
        let cluster_id = Some(self.cluster_id.clone()).filter(|id| !id.is_empty());
        let starting: Vec<_> = (self.members.iter_mut().filter(|member| is_meant(member.spec.id)))
            .map(|member| {
                let plan = member.spec.builder.clone().of_cluster(cluster_id.clone()).plan();
                (member, plan.and_then(host::begin_on_own_thread))
            })
            .collect();
        let mut outcome = Ok(());
        for (member, starting) in starting {
            match starting.and_then(host::Starting::served) {
                Ok(node) => member.node = Some(node),
                Err(error) => {
                    outcome = outcome.and(Err(ClusterError::Start { node: member.spec.id, error }));
                }
            }
        }
        outcome
    }

    /// Returns when every running node knows that the others are running.
    fn await_all_known(&self) {
        let brokers = || self.nodes().map(|node| &node.running().handlers.broker);
        let in_service: Vec<_> =
            brokers().map(|broker| (broker.identity().node_id, broker.identity().epoch)).collect();
        let (tell, told) = mpsc::channel();
        for node in self.nodes() {
            let (broker, in_service, tell) =
                (node.running().handlers.broker.clone(), in_service.clone(), tell.clone());
            node.running().runtime.spawn(async move {
                knows(&broker, &in_service).await;
                let _ = tell.send(());
            });
        }
        drop(tell);
        // Also ends if a node ends in the meantime.
        while told.recv().is_ok() {}
    }

    /// host:port of every node, for `bootstrap.servers`. It stays the same while nodes stop and start.
    pub fn bootstrap(&self) -> &str {
        &self.bootstrap
    }

    /// Its id, which is new for new data.
    pub fn cluster_id(&self) -> &str {
        &self.cluster_id
    }

    /// A client of it, for a producer, a consumer or an admin of crate [`client`]. Must be called within a runtime.
    pub fn client(&self, client_id: &str) -> NetworkClient {
        let servers = self.members.iter().map(|member| member.spec.address.to_string()).collect();
        NetworkClient::new(ClientConfig::new(servers, client_id))
    }

    /// The running nodes, by id.
    pub fn nodes(&self) -> impl Iterator<Item = &Milena> {
        self.members.iter().filter_map(|member| member.node.as_ref())
    }

    /// The node with this id, if it is running.
    pub fn node(&self, node: i32) -> Option<&Milena> {
        self.nodes().find(|running| running.node_id() == node)
    }

    /// The disk in memory of this node alone, to simulate failures. `None` if the data is in files, or on a disk that
    /// the nodes share.
    pub fn disk(&self, node: i32) -> Option<&EphemeralDisk> {
        self.members.iter().find(|member| member.spec.id == node)?.spec.disk.as_ref()
    }

    /// Starts a node that was stopped, with its data and its port. Returns when it accepts requests and all other nodes
    /// know it.
    ///
    /// # Errors
    /// [`ClusterError::NoController`] while node 1 is stopped; [`ClusterError::Running`], [`ClusterError::NoSuchNode`],
    /// [`ClusterError::Start`].
    pub fn start_node(&mut self, node: i32) -> Result<(), ClusterError> {
        if self.member(node)?.node.is_some() {
            return Err(ClusterError::Running { node });
        }
        if node != CONTROLLER && self.node(CONTROLLER).is_none() {
            return Err(ClusterError::NoController { node });
        }
        self.begin(|id| id == node)?;
        self.await_all_known();
        Ok(())
    }

    /// Stops a node cleanly, as SIGTERM stops the binary: the others become leaders of its partitions. While node 1 is
    /// stopped, which is the controller, no leader changes.
    ///
    /// # Errors
    /// [`ClusterError::Failed`] if it had failed before; [`ClusterError::NotRunning`], [`ClusterError::NoSuchNode`].
    pub async fn stop_node(&mut self, node: i32) -> Result<(), ClusterError> {
        let stopped = self.take(node)?.stop().await;
        stopped.map_err(|error| ClusterError::Failed { node, error })
    }

    /// Ends a node as a crash does: connections break, nothing is closed or handed over. The controller notices at once that
    /// its port refuses connections, and the others become leaders of its partitions. Its written data still exists at its
    /// next start, as after `kill -9`.
    ///
    /// # Errors
    /// [`ClusterError::NotRunning`], [`ClusterError::NoSuchNode`].
    pub fn kill_node(&mut self, node: i32) -> Result<(), ClusterError> {
        self.take(node)?.crash();
        Ok(())
    }

    /// Stops all nodes cleanly. At the next start, each partition has the same leader as now.
    ///
    /// # Errors
    /// [`ClusterError::Failed`] with the first node that had failed before; the others are stopped anyway.
    pub async fn stop(mut self) -> Result<(), ClusterError> {
        self.begin_stop();
        let mut outcome = Ok(());
        for member in self.members.iter_mut() {
            let (node, running) = (member.spec.id, member.node.take());
            if let Some(running) = running {
                let stopped = running.stop().await;
                outcome = outcome.and(stopped.map_err(|error| ClusterError::Failed { node, error }));
            }
        }
        outcome
    }

    /// Stops all nodes at the same time.
    fn begin_stop(&mut self) {
        self.members
            .iter_mut()
            .filter_map(|member| member.node.as_mut())
            .for_each(Milena::begin_stop_together);
    }

    fn member(&mut self, node: i32) -> Result<&mut ClusterNode, ClusterError> {
        let mut members = self.members.iter_mut();
        members.find(|member| member.spec.id == node).ok_or(ClusterError::NoSuchNode { node })
    }

    fn take(&mut self, node: i32) -> Result<Milena, ClusterError> {
        self.member(node)?.node.take().ok_or(ClusterError::NotRunning { node })
    }
}

impl Drop for Cluster {
    /// Stops all nodes cleanly. They have ended when this returns.
    fn drop(&mut self) {
        self.begin_stop();
        for member in self.members.iter_mut() {
            drop(member.node.take());
        }
    }
}

/// Waits until, according to a broker's metadata, all of these are running.
async fn knows(broker: &Broker, in_service: &[(types::NodeId, BrokerEpoch)]) {
    let mut images = broker.metadata().committed();
    let known = images.wait_for(|image| {
        in_service.iter().all(|(id, epoch)| {
            image.cluster.broker(*id).is_some_and(|broker| broker.epoch == *epoch && !broker.fenced)
        })
    });
    let offset = known.await.ok().map(|image| image.provenance.offset);
    if let Some(offset) = offset {
        broker.metadata().applied(offset).await;
    }
}
