//! A cluster of several nodes, each of which can stop, crash and restart while the others run.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use broker::{Broker, OFFSETS_TOPIC};
use io::BoxFuture;
use milena_client::{ClientConfig, NetworkClient};
use node::NodeError;
use types::BrokerEpoch;

use crate::cluster_builder::{CONTROLLER, NodeSpec};
use crate::script::{Api, Rules, Script};
use crate::{EphemeralDisk, Milena, RebalanceError, StartError, host};

/// More than a test can use between two resets.
const PRODUCER_IDS_PER_RESET: i64 = 1 << 24;

/// A running cluster, created by [`crate::Builder::nodes`]. [`Cluster::stop`] ends it; so does dropping it, which also
/// waits for its threads.
#[derive(Debug)]
pub struct Cluster {
    members: Vec<ClusterNode>,
    bootstrap: String,
    cluster_id: String,
    rules: Rules,
    resets: i64,
}

/// A node, which may be running or stopped.
#[derive(Debug)]
struct ClusterNode {
    spec: NodeSpec,
    node: Option<Milena>,
    /// Where its virtual clock stood when it stopped.
    stopped_at_ms: Option<i64>,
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
    #[error("{key} is set by the cluster; remove it, and use the bootstrap address that the cluster reports")]
    Decided {
        /// As specified.
        key: &'static str,
    },
    /// Nodes detect failures with their clocks: one with a stopped clock would be treated as dead.
    #[error("only a cluster of one node can have a virtual clock")]
    VirtualTime,
    /// Only a virtual clock can be advanced.
    #[error("the cluster was not started with a virtual clock")]
    RealTime,
    /// A reset deletes only data that the cluster itself keeps in memory.
    #[error("a cluster with a data directory or a shared disk cannot be reset")]
    NotEphemeral,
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
        let members =
            specs.into_iter().map(|spec| ClusterNode { spec, node: None, stopped_at_ms: None }).collect();
        let mut cluster =
            Self { members, bootstrap, cluster_id: String::new(), rules: Rules::default(), resets: 0 };
        cluster.begin_all().map(|()| cluster)
    }

    fn begin_all(&mut self) -> Result<(), ClusterError> {
        self.begin(|id| id == CONTROLLER)?;
        self.cluster_id = self.nodes().map(Milena::cluster_id).collect();
        self.begin(|id| id != CONTROLLER)?;
        self.await_all_known();
        Ok(())
    }

    /// Starts nodes at the same time, and returns when each of them accepts requests or has failed.
    fn begin(&mut self, is_meant: impl Fn(i32) -> bool) -> Result<(), ClusterError> {
        let cluster_id = Some(self.cluster_id.clone()).filter(|id| !id.is_empty());
        let first_producer_id = self.resets * PRODUCER_IDS_PER_RESET;
        let starting: Vec<_> = (self.members.iter_mut().filter(|member| is_meant(member.spec.id)))
            .map(|member| {
                let mut builder = member.spec.builder.clone().of_cluster(
                    cluster_id.clone(),
                    first_producer_id,
                    self.rules.clone(),
                );
                if let Some(now_ms) = member.stopped_at_ms {
                    builder = builder.virtual_clock_at(now_ms);
                }
                (member, builder.plan().and_then(host::begin_on_own_thread))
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
        self.await_each(|broker| {
            let in_service = in_service.clone();
            Box::pin(async move { knows(&broker, &in_service).await })
        });
    }

    /// Runs a wait on the runtime of each running node.
    fn await_each(&self, wait: impl Fn(Arc<Broker>) -> BoxFuture<'static, ()>) {
        let (tell, told) = mpsc::channel();
        for node in self.nodes() {
            let (wait, tell) = (wait(node.running().handlers.broker.clone()), tell.clone());
            node.running().runtime.spawn(async move {
                wait.await;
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
        self.members.iter().filter_map(|member| member.node.as_ref()).filter(|node| !node.has_failed())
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

    /// Starts a node that was stopped or has failed, with its data and its port. Returns when it accepts requests and all other nodes
    /// know it.
    ///
    /// # Errors
    /// [`ClusterError::NoController`] while node 1 is stopped; [`ClusterError::Running`], [`ClusterError::NoSuchNode`],
    /// [`ClusterError::Start`].
    pub fn start_node(&mut self, node: i32) -> Result<(), ClusterError> {
        self.member(node)?;
        if self.node(node).is_some() {
            return Err(ClusterError::Running { node });
        }
        if node != CONTROLLER && self.node(CONTROLLER).is_none() {
            return Err(ClusterError::NoController { node });
        }
        drop(self.take(node));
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

    /// Replaces the cluster with an empty one at the same addresses, with all nodes running and without rules. It has a new id, and
    /// its producers get other ids, so that a producer from before the reset is never mistaken for a new one.
    ///
    /// # Errors
    /// [`ClusterError::NotEphemeral`], [`ClusterError::Start`].
    pub fn reset(&mut self) -> Result<(), ClusterError> {
        if self.members.iter().any(|member| member.spec.disk.is_none()) {
            return Err(ClusterError::NotEphemeral);
        }
        for ClusterNode { spec, node, stopped_at_ms } in self.members.iter_mut().rev() {
            node.take().into_iter().for_each(Milena::crash);
            spec.builder = spec.builder.clone().on(spec.disk.insert(EphemeralDisk::new()));
            *stopped_at_ms = None;
        }
        self.rules.lift_all();
        (self.cluster_id, self.rules, self.resets) = (String::new(), Rules::default(), self.resets + 1);
        self.begin_all()
    }

    /// Starts a rule for failures of such requests from clients to any node. Unlike [`Milena::on`], it outlasts a restart of a node,
    /// and never applies to requests between nodes.
    pub fn on(&self, api: Api) -> Script {
        Script::new(self.rules.clone(), api)
    }

    /// [`Milena::fence_producers`] for all nodes.
    pub fn fence_producers(&self, topic: &str) -> usize {
        self.rules.fences.raise_for(self.nodes().map(|node| node.running().handlers.broker.as_ref()), topic)
    }

    /// [`Milena::rebalance`] on the node that coordinates the group.
    ///
    /// # Errors
    /// See [`RebalanceError`].
    pub async fn rebalance(&self, group_id: &str) -> Result<(), RebalanceError> {
        for node in self.nodes() {
            match node.rebalance(group_id).await {
                Err(RebalanceError::NoCoordinator) => {}
                decided => return decided,
            }
        }
        let has_no_groups = |node: &Milena| {
            node.running().handlers.broker.metadata().image().topics.by_name(OFFSETS_TOPIC).is_none()
        };
        Err(if self.nodes().next().is_some_and(has_no_groups) {
            RebalanceError::NoMembers
        } else {
            RebalanceError::NoCoordinator
        })
    }

    /// [`Milena::advance`] for a cluster of one node.
    ///
    /// # Errors
    /// [`ClusterError::RealTime`], [`ClusterError::NotRunning`].
    pub async fn advance(&self, span: Duration) -> Result<(), ClusterError> {
        if !self.members[0].spec.builder.has_virtual_time() {
            return Err(ClusterError::RealTime);
        }
        self.node(CONTROLLER).ok_or(ClusterError::NotRunning { node: CONTROLLER })?.advance(span).await;
        Ok(())
    }

    /// Returns when every running node has applied all changes that one of them knows, such as a new topic.
    pub fn await_metadata(&self) {
        let known = self
            .nodes()
            .map(|node| node.running().handlers.broker.metadata().committed().borrow().provenance.offset);
        if let Some(offset) = known.max().filter(|_| self.node(CONTROLLER).is_some()) {
            self.await_each(|broker| Box::pin(async move { _ = broker.metadata().applied(offset).await }));
        }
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
        let member = self.member(node)?;
        let running = member.node.take().ok_or(ClusterError::NotRunning { node })?;
        member.stopped_at_ms = member.spec.builder.has_virtual_time().then(|| running.clock().now_ms());
        Ok(running)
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
