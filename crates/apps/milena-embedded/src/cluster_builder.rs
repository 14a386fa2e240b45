//! The options of a cluster's nodes: settings, data directories, and ports that stay reserved while they are stopped.

use std::net::SocketAddr;
use std::path::Path;

use tokio::net::TcpSocket;

use crate::builder::Data;
use crate::{Builder, Cluster, ClusterError, EphemeralDisk};

/// The node with the controller.
pub(crate) const CONTROLLER: i32 = 1;

/// The default number of replicas of the coordinators' topics in Kafka.
const REPLICAS: usize = 3;

/// Keys whose values depend on the nodes.
const DECIDED: &[&str] = &[
    "process.roles",
    "node.id",
    "broker.id",
    "listeners",
    "advertised.listeners",
    "controller.listener.names",
    "controller.quorum.voters",
    "controller.quorum.bootstrap.servers",
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
];

/// The options of a new cluster, created by [`Builder::nodes`]. Its nodes have the ids from 1; the first one is the
/// controller as well.
///
/// With [`Builder::port`] the nodes listen at this port and the following ones. With [`Builder::seed`] each node has
/// its own seed.
#[derive(Clone, Debug)]
pub struct ClusterBuilder {
    base: Builder,
    count: usize,
    /// Settings of one node.
    own: Vec<(i32, String, String)>,
}

/// The options of one node, which are the same at each of its starts.
#[derive(Debug)]
pub(crate) struct NodeSpec {
    pub(crate) id: i32,
    pub(crate) builder: Builder,
    pub(crate) address: SocketAddr,
    /// Its own disk in memory, if it has one.
    pub(crate) disk: Option<EphemeralDisk>,
    /// Bound without listening, which reserves the port.
    _reserved: Vec<TcpSocket>,
}

impl ClusterBuilder {
    pub(crate) fn new(base: Builder, count: usize) -> Self {
        Self { base, count, own: Vec::new() }
    }

    /// Keeps the data in memory, as long as the cluster exists: the default.
    #[must_use]
    pub fn ephemeral(mut self) -> Self {
        self.base = self.base.ephemeral();
        self
    }

    /// Keeps the data of all nodes on a disk in memory that outlives them. When it fails, it fails all of them.
    #[must_use]
    pub fn on(mut self, disk: &EphemeralDisk) -> Self {
        self.base = self.base.on(disk);
        self
    }

    /// Keeps the data in this directory, that of node 1 in `node-1` and so on. It is kept after the cluster has
    /// stopped.
    #[must_use]
    pub fn data_dir(mut self, directory: impl AsRef<Path>) -> Self {
        self.base = self.base.data_dir(directory);
        self
    }

    /// Sets a key of Kafka's for every node, as [`Builder::set`] does.
    #[must_use]
    pub fn set(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        self.base = self.base.set(key, value);
        self
    }

    /// Sets a key of Kafka's for one node, such as `broker.rack`. It overrides what is set for all nodes.
    #[must_use]
    pub fn set_on(mut self, node: i32, key: impl Into<String>, value: impl ToString) -> Self {
        self.own.push((node, key.into(), value.to_string()));
        self
    }

    /// Starts the nodes, each on its own thread, and returns when they accept requests and know each other.
    ///
    /// # Errors
    /// See [`ClusterError`].
    pub fn start(self) -> Result<Cluster, ClusterError> {
        Cluster::start(self.specs()?)
    }

    fn specs(self) -> Result<Vec<NodeSpec>, ClusterError> {
        if self.base.has_virtual_time() && self.count > 1 {
            return Err(ClusterError::VirtualTime);
        }
        let count = i32::try_from(self.count).ok().filter(|count| *count > 0);
        let count = count.ok_or(ClusterError::Count { count: self.count })?;
        if let Some((node, ..)) = self.own.iter().find(|(node, ..)| !(1..=count).contains(node)) {
            return Err(ClusterError::NoSuchNode { node: *node });
        }
        let set_for_all = DECIDED.iter().find(|key| self.base.setting(key).is_some()).copied();
        let set_for_one = || DECIDED.iter().find(|key| self.own.iter().any(|(_, set, _)| set == **key));
        if let Some(key) = set_for_all.or_else(|| set_for_one().copied()) {
            return Err(ClusterError::Decided { key });
        }
        let (controller_port, controller) = net::reserve_port(0)?;
        let mut controller_port = Some(controller_port);
        (1..=count).map(|id| self.spec(id, controller, controller_port.take())).collect()
    }

    /// `controller_port` is reserved by the first node.
    fn spec(
        &self,
        id: i32,
        controller: SocketAddr,
        controller_port: Option<TcpSocket>,
    ) -> Result<NodeSpec, ClusterError> {
        let port = match self.base.fixed_port() {
            None => 0,
            Some(first) => u16::try_from(i32::from(first) + id - 1)
                .map_err(|_| ClusterError::Count { count: self.count })?,
        };
        let (reserved, address) = net::reserve_port(port)?;
        let mut builder = self.base.clone().port(address.port());
        let (own, mut disk) = (format!("node-{id}"), None);
        builder = match self.base.data() {
            Data::Directory(directory) => builder.data_dir(directory.join(own)),
            Data::Memory { disk, directory } => builder.on_directory(disk, directory.join(own)),
            // The cluster keeps it for the next start.
            Data::Fresh => builder.on(disk.insert(EphemeralDisk::new())),
        };
        if let Some(seed) = self.base.first_seed() {
            builder = builder.seed(seed.wrapping_add(id.unsigned_abs().into()));
        }
        let (roles, listeners) = match id {
            CONTROLLER => ("broker,controller", format!("PLAINTEXT://{address},CONTROLLER://{controller}")),
            _ => ("broker", format!("PLAINTEXT://{address}")),
        };
        let replicas = self.count.min(REPLICAS);
        // One replica may be missing.
        let in_sync = (replicas - 1).max(1);
        for (key, value) in [
            ("process.roles", roles.to_owned()),
            ("node.id", id.to_string()),
            ("listeners", listeners),
            ("controller.quorum.voters", format!("{CONTROLLER}@{controller}")),
            ("default.replication.factor", replicas.to_string()),
            ("min.insync.replicas", in_sync.to_string()),
            ("offsets.topic.replication.factor", replicas.to_string()),
            ("share.coordinator.state.topic.replication.factor", replicas.to_string()),
            ("share.coordinator.state.topic.min.isr", in_sync.to_string()),
            ("transaction.state.log.replication.factor", replicas.to_string()),
            ("transaction.state.log.min.isr", in_sync.to_string()),
        ] {
            if self.base.setting(key).is_none() {
                builder = builder.set(key, value);
            }
        }
        for (_, key, value) in self.own.iter().filter(|(node, ..)| *node == id) {
            builder = builder.set(key, value);
        }
        let reserved = controller_port.into_iter().chain([reserved]).collect();
        Ok(NodeSpec { id, builder, address, disk, _reserved: reserved })
    }
}
