//! A node without sockets: broker and controller on the ports of their environment. A simulation runs it unchanged;
//! [`crate::ServedNode`] adds listeners.

use std::sync::Arc;

use broker::directory_watch_driver::DirectoriesLost;
use broker::metadata_applier::BeginReport;
use broker::{
    Broker, alter_partition_driver, directory_assignments_driver, directory_moves, directory_watch_driver,
    handover_driver, lifecycle, load_meter, log_cleaner, log_maintenance, log_sync_driver, metadata_applier,
    replica_fetcher, tiered_storage, txn_markers,
};
use config::{HostPort, NodeConfig};
use controller_node::ControllerHandle;
use handlers::Handlers;
use io::{Task, TaskSet};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinError};

use crate::broker_options::maintenance_settings;
use crate::metadata_source::MetadataSource;
use crate::starting_node::StartingNode;
use crate::{Environment, NodeError};

/// The advertised endpoint of a bound listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BoundListener {
    /// Its name, such as `PLAINTEXT`.
    pub name: String,
    /// The advertised host.
    pub host: String,
    /// The advertised port.
    pub port: u16,
}

impl BoundListener {
    /// host:port for clients: an IPv6 address is in brackets.
    pub fn address(&self) -> String {
        HostPort { host: self.host.clone(), port: self.port }.to_string()
    }
}

/// A running node.
#[derive(Debug)]
pub struct Node {
    handlers: Handlers,
    metadata: MetadataSource,
    /// Tasks that may be dropped at any point.
    tasks: TaskSet<()>,
    /// Tasks that end by themselves when `stop` is set.
    workers: TaskSet<()>,
    /// Ends if the data directories are lost; `None` before the node is open.
    directory_watch: Option<Task<DirectoriesLost>>,
    /// The task that sends heartbeats; `None` before the node is open.
    heartbeats: Option<AbortHandle>,
    stop: watch::Sender<bool>,
    config: NodeConfig,
}

/// The progress of a start.
pub trait Progress: Send + Sync + 'static {
    /// How many of all logs are open.
    fn logs_opened(&self, opened: usize, total: usize);
}

/// Reports no progress.
#[derive(Clone, Copy, Debug)]
pub struct Silent;

impl Progress for Silent {
    fn logs_opened(&self, _opened: usize, _total: usize) {}
}

impl Progress for Box<dyn Progress> {
    fn logs_opened(&self, opened: usize, total: usize) {
        (**self).logs_opened(opened, total);
    }
}

impl Node {
    /// Starts a node with the advertised `listeners`. When this returns, the broker is registered and fenced, and
    /// requests may be passed to [`Node::handlers`]; [`Node::open`] completes the start. A node that is one of several
    /// controllers has to be reachable for the others before: see [`StartingNode`].
    ///
    /// # Errors
    /// See [`NodeError`].
    #[io::boxed]
    pub async fn start(
        config: NodeConfig,
        environment: Environment,
        listeners: &[BoundListener],
    ) -> Result<Self, NodeError> {
        StartingNode::start(config, environment).await?.register(listeners).await
    }

    /// A node whose broker is registered.
    pub(crate) fn new(
        config: NodeConfig,
        handlers: Handlers,
        metadata: MetadataSource,
        tasks: TaskSet<()>,
    ) -> Self {
        Self {
            handlers,
            metadata,
            tasks,
            workers: TaskSet::new(),
            directory_watch: None,
            heartbeats: None,
            stop: watch::Sender::new(false),
            config,
        }
    }

    /// Takes over leaderships, opens the logs, each available as soon as it is open, and starts the background tasks.
    /// When this returns every partition of this broker is available.
    ///
    /// # Errors
    /// See [`NodeError`].
    pub async fn open(&mut self, progress: impl Progress) -> Result<BeginReport, NodeError> {
        let broker = &self.handlers.broker;
        self.tasks.spawn(broker.produce_task());
        self.tasks.spawn(broker.fetch().deadlines());
        for time in broker.coordinators().timers() {
            self.tasks.spawn(time);
        }
        self.tasks.spawn(broker.share_coordinator().clone().run());
        self.tasks.spawn(broker.share_groups().clone().run());
        if let Some(diskless) = broker.diskless() {
            self.tasks.spawn(broker::diskless::run(diskless.clone(), Arc::new(self.handlers.clone())));
        }
        self.tasks.spawn(txn_markers::run(broker.transaction_markers().clone()));
        self.tasks.spawn(txn_markers::run_hanging(broker.transaction_markers().clone()));
        let found = metadata_applier::adopt(broker, broker.metadata().committed().borrow().clone())?;
        let applier =
            metadata_applier::run(broker.clone(), broker.metadata().committed(), self.stop.subscribe());
        self.workers.spawn(applier);
        self.workers.spawn(replica_fetcher::run(broker.replica_fetchers().clone(), self.stop.subscribe()));
        self.workers.spawn(log_sync_driver::run(broker.replica_fetchers().clone(), self.stop.subscribe()));
        let (partitions, controller) = (broker.partitions(), broker.controller());
        if let Some(tails) = partitions.log_dirs().open_files().tails() {
            self.tasks.spawn(tails.clone().run(partitions.blocking()));
        }
        let lag_max = broker.settings().replica_lag_max;
        self.tasks.spawn(alter_partition_driver::run(
            partitions.clone(),
            controller.clone(),
            broker.identity(),
            lag_max,
        ));
        self.tasks.spawn(handover_driver::run(partitions.clone(), controller.clone(), lag_max));
        // The session must not end while logs are opened.
        self.heartbeats = Some(self.tasks.spawn(lifecycle::run(broker.lifecycle().clone())));
        self.tasks.spawn(broker::teams::run(broker.team_limits().clone(), broker.identity()));
        let own_id = broker.identity().node_id;
        let is_alone = broker.metadata().image().cluster.brokers().all(|other| other.id == own_id);
        if is_alone {
            lifecycle::unfence(broker.lifecycle()).await?;
        }
        // Before the last log is open others are written to.
        let maintenance = maintenance_settings(&self.config);
        self.workers.spawn(log_maintenance::run(partitions.clone(), maintenance, self.stop.subscribe()));
        let on_progress = Arc::new(move |opened, total| progress.logs_opened(opened, total));
        let report = metadata_applier::begin(broker, found, on_progress).await;
        if !is_alone {
            // Until here others lead, who answer clients already.
            lifecycle::unfence(broker.lifecycle()).await?;
        }
        if !is_alone || self.metadata.controller().is_none() {
            // While the controller of another node is away, new producers are still served.
            broker.transactions().producer_ids().request_first_block().await;
        }
        let cleaner = log_cleaner::run(partitions.clone(), broker.config().clone(), self.stop.subscribe());
        self.workers.spawn(cleaner);
        self.tasks.spawn(directory_assignments_driver::run(
            broker.directory_assignments().clone(),
            controller.clone(),
            broker.identity(),
        ));
        self.workers.spawn(directory_moves::run(broker.directory_moves().clone(), self.stop.subscribe()));
        self.tasks.spawn(load_meter::run(broker.load_meter().clone(), partitions.clone()));
        if let Some((tier, backup)) = broker.tiered_storage().zip(self.handlers.backup.clone()) {
            self.tasks.spawn(tiered_storage::run(tier.clone(), broker.topic_creation().clone()));
            self.tasks.spawn(tiered_storage::run_reads(tier.cold.clone()));
            self.tasks.spawn(backup_service::run(backup, broker.topic_creation().clone()));
            tier.resumption.await_held_logs().await;
        }
        self.tasks.spawn(broker::usage::run(broker.usage().clone()));
        self.tasks.spawn(links::run(self.handlers.links.clone()));
        self.directory_watch = Some(io::spawn(directory_watch_driver::run(broker.clone())));
        Ok(report)
    }

    /// The handlers of requests.
    pub fn handlers(&self) -> &Handlers {
        &self.handlers
    }

    /// The broker.
    pub fn broker(&self) -> &Arc<Broker> {
        &self.handlers.broker
    }

    /// The controller of this process; `None` if the controllers are on other nodes.
    pub fn controller(&self) -> Option<&ControllerHandle> {
        self.metadata.controller()
    }

    /// Returns when the node cannot continue: its controller has failed, its data directories are lost, or one of its tasks has
    /// panicked. May be dropped and called again.
    pub async fn failed(&mut self) -> NodeError {
        tokio::select! {
            biased;
            failure = self.metadata.failed() => failure,
            panic = panicked(&mut self.tasks) => NodeError::Panicked(panic),
            panic = panicked(&mut self.workers) => NodeError::Panicked(panic),
            lost = directories_lost(&mut self.directory_watch) => lost,
        }
    }

    /// Makes the stop keep leaderships: the other brokers stop as well, so none could take them over.
    pub fn keep_leaderships(&mut self) {
        self.config.lifecycle.controlled_shutdown_enable = false;
    }

    /// Answers requests that wait for other group members or for records: must be called before the server stops, which
    /// waits for all requests that have begun.
    pub fn release_waits(&self) {
        let broker = &self.handlers.broker;
        broker.coordinators().unload_all();
        broker.fetch().delayed().expire_all();
        broker.team_limits().release();
    }

    /// Moves leaderships to other brokers while this one still serves clients, so that these learn the new leaders from its
    /// answers. If there is no other broker, only the last catalog is written before [`Node::stop`].
    #[io::boxed]
    pub async fn hand_over(&mut self) {
        if let Some(backup) = &self.handlers.backup {
            backup.backups.prepare_stop(self.handlers.broker.topic_creation()).await;
        }
        self.handlers.broker.usage().save_at_stop().await;
        let image = self.handlers.broker.metadata().image();
        let is_other = |id| id != self.config.node_id;
        if image.cluster.brokers().any(|broker| broker.is_active() && is_other(broker.id)) {
            self.shut_down_in_order().await;
        }
    }

    /// Once, if the settings want it. The cluster has an active controller all the time.
    async fn shut_down_in_order(&mut self) {
        self.metadata.hand_over().await;
        if !std::mem::take(&mut self.config.lifecycle.controlled_shutdown_enable) {
            return;
        }
        // Another heartbeat would say that this broker wants to serve.
        if let Some(heartbeats) = &self.heartbeats {
            heartbeats.abort();
        }
        if let Err(error) = lifecycle::shut_down(self.handlers.broker.lifecycle()).await {
            tracing::warn!(%error, "controlled shutdown not completed");
        }
    }

    /// Stops an opened node cleanly: leaderships are moved, logs are closed and marked, the controller is last. The
    /// server must have stopped before.
    ///
    /// # Errors
    /// Why the stop was not clean. The node has stopped anyway.
    #[io::boxed]
    pub async fn stop(mut self) -> Result<(), NodeError> {
        let broker = self.handlers.broker.clone();
        if let Some(diskless) = broker.diskless() {
            diskless.drain().await;
        }
        let unsaved = match &self.handlers.backup {
            Some(backup) => backup.backups.save_at_stop().await,
            None => Vec::new(),
        };
        broker.usage().save_at_stop().await;
        self.release_waits();
        self.shut_down_in_order().await;
        if let Some(watch) = &self.directory_watch {
            watch.abort();
        }
        self.tasks.shutdown().await;
        self.stop.send_replace(true);
        let mut stopped = Ok(());
        while let Some(ended) = self.workers.join_next().await {
            stopped = stopped.and(ended.map_err(NodeError::Panicked));
        }
        let (dirs, epoch) = (broker.partitions().log_dirs().clone(), broker.identity().epoch);
        let unclosed = broker.partitions().blocking().run(move || dirs.close(epoch)).await;
        if !unclosed.is_empty() {
            stopped = stopped.and(Err(NodeError::NotClosed { directories: unclosed }));
        }
        stopped.and(self.metadata.stop().await)?;
        unsaved.first().map_or(Ok(()), |first| {
            Err(NodeError::Unsaved { partitions: unsaved.len(), first: first.to_string() })
        })
    }
}

/// Waits until one of the tasks has panicked; tasks may end normally when they are done.
pub(crate) async fn panicked(tasks: &mut TaskSet<()>) -> JoinError {
    loop {
        match tasks.join_next().await {
            Some(Err(error)) if error.is_panic() => return error,
            Some(_) => {}
            None => std::future::pending().await,
        }
    }
}

async fn directories_lost(watch: &mut Option<Task<DirectoriesLost>>) -> NodeError {
    match watch {
        None => std::future::pending().await,
        Some(watch) => match watch.await {
            Ok(lost) => lost.into(),
            Err(panic) => NodeError::Panicked(panic),
        },
    }
}

#[cfg(test)]
mod tests {
    use io::disk::SimulatedDisk;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_task_that_panics_ends_the_node_and_is_told() {
        let mut node = crate::node_test::start(&SimulatedDisk::default()).await;
        node.open(Silent).await.expect("opened");
        node.workers.spawn(async { panic!("as the test wants it") });
        let failure = node.failed().await;
        assert_eq!(failure.code(), "node-failed");
        assert!(failure.to_string().contains("as the test wants it"), "{failure}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_stop_that_cannot_close_the_logs_says_so() {
        let disk = SimulatedDisk::default();
        let mut node = crate::node_test::start(&disk).await;
        node.open(Silent).await.expect("opened");
        disk.set_bytes_left(Some(0));
        let failure = node.stop().await.expect_err("the disk is full");
        assert!(failure.to_string().contains("/data"), "{failure}");
    }
}
