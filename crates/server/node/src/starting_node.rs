//! The first part of a node's start, before its broker is registered.

use std::sync::Arc;
use std::time::Duration;

use backup_service::BackupService;
use broker::lifecycle::{self, LifecycleError, Registration};
use broker::{
    Broker, BrokerIdentity, BrokerParts, BrokerSettings, controller_registration_driver, progress_marks,
    registration_renewal,
};
use config::{NodeConfig, ReplicaDurability};
use controller_channel::{ChannelError, ControllerChannel};
use controller_node::ControllerHandle;
use handlers::Handlers;
use io::TaskSet;
use metadata::{MetadataImage, NO_REMOTE_STORAGE, SCHEMA_VALIDATION, VersionRange, supported_features};
use quorum::{QuorumActivity, ReplicaKey};
use remote_storage::RemoteSegments;
use storage::log_dirs::LogDirs;
use types::{BrokerEpoch, ErrorCode, NodeId, TopicPartition};

use crate::balance_driver::BalanceDriver;
use crate::broker_options::{
    broker_settings, controller_calls, endpoint, link_surroundings, log_settings, millis, peers,
    remote_segments, replica_durability,
};
use crate::directories::{self, Directories};
use crate::metadata_source::MetadataSource;
use crate::quorum_growth_driver::{AwaitedVote, QuorumGrowthDriver};
use crate::security::Security;
use crate::{BoundListener, Environment, Node, NodeError, active_controller, pending_voters};

/// A node whose replica of the metadata log runs. If it is one of several controllers, they need each other to elect a leader: its
/// controller must be reachable before [`Self::register`] can complete.
pub struct StartingNode {
    config: NodeConfig,
    environment: Environment,
    security: Security,
    remote_segments: Option<RemoteSegments>,
    prepared: Directories,
    metadata: MetadataSource,
    channel: ControllerChannel,
    /// They may be dropped at any point.
    tasks: TaskSet<()>,
}

impl StartingNode {
    /// As [`Self::secured`], with the security of the settings.
    ///
    /// # Errors
    /// See [`NodeError`].
    #[io::boxed]
    pub async fn start(config: NodeConfig, environment: Environment) -> Result<Self, NodeError> {
        let security = Security::new(&config, &environment)?;
        Self::secured(config, environment, security).await
    }

    /// Locks the data directories, and begins to follow the metadata or to take part in its quorum.
    ///
    /// # Errors
    /// See [`NodeError`].
    pub(crate) async fn secured(
        config: NodeConfig,
        environment: Environment,
        security: Security,
    ) -> Result<Self, NodeError> {
        let remote_segments = remote_segments(&config, &environment)?;
        let prepared = directories::prepare(&config, &environment)?;
        let metadata = MetadataSource::start(&config, &environment, &security.controllers, &prepared).await?;
        security.apply(&metadata.images().borrow());
        let mut tasks = TaskSet::new();
        tasks.spawn(security.clone().follow(metadata.images()));
        let local = metadata.controller();
        let channel = active_controller::channel(&config, &environment, &security, metadata.quorum(), local);
        if let Some(own) = metadata.registration() {
            tasks.spawn(controller_registration_driver::run(channel.clone(), own, metadata.images()));
        }
        if let Some(controller) = local {
            tasks.spawn(BalanceDriver::new(controller, &config, &environment, &security).run());
        }
        Ok(Self { config, environment, security, remote_segments, prepared, metadata, channel, tasks })
    }

    /// The controller of this process; `None` if the controllers are on other nodes.
    pub fn controller(&self) -> Option<&ControllerHandle> {
        self.metadata.controller()
    }

    /// Lets the controller of this process give joined nodes their votes. Returns its own vote, if it asks for one.
    pub(crate) fn grow_quorum(&mut self) -> Option<AwaitedVote> {
        let (controller, own) = (self.metadata.controller()?.clone(), self.metadata.registration()?);
        let calls = controller_calls(&self.config, &self.environment, &self.security.controllers);
        let listener = directories::controller_listener(&self.config).to_owned();
        self.tasks.spawn(QuorumGrowthDriver { controller: controller.clone(), calls, listener }.run());
        let key = ReplicaKey::new(own.id, self.prepared.metadata_directory_id);
        let vote = AwaitedVote { controller, key, incarnation_id: own.incarnation_id };
        pending_voters::has_asked(&own).then_some(vote)
    }

    /// What this node does in the metadata quorum, in numbers.
    pub(crate) fn quorum_activity(&self) -> &Arc<QuorumActivity> {
        self.metadata.quorum_activity()
    }

    /// Waits for the metadata, and registers the broker with the advertised `listeners`. When this returns, it is fenced, and
    /// requests may be passed to its handlers.
    ///
    /// # Errors
    /// See [`NodeError`].
    #[io::boxed]
    pub async fn register(self, listeners: &[BoundListener]) -> Result<Node, NodeError> {
        let Self {
            config,
            environment,
            security,
            remote_segments,
            prepared,
            mut metadata,
            channel,
            mut tasks,
        } = self;
        metadata.caught_up(&config).await?;
        let image = metadata.images().borrow().clone();
        let cluster_id = prepared.cluster_id.clone();
        let mut log_dirs =
            prepared.begin(&config, &environment, log_settings(&config, &environment), &image)?;
        let previous_epoch = previous_epoch(&image, config.node_id, &log_dirs);
        let new = registration(&config, &environment, &cluster_id, (&log_dirs, previous_epoch), listeners);
        let timeout = millis(config.lifecycle.initial_broker_registration_timeout_ms.into());
        let epoch = match lifecycle::register(&channel, &new, timeout, config.lifecycle.taken_id).await {
            Ok(epoch) => epoch,
            Err(error) => return Err(why_not_registered(error, &mut metadata).await),
        };
        // According to old metadata, this broker may be leader of partitions that others have taken over since.
        let registered =
            |image: &MetadataImage| image.cluster.broker(config.node_id).map(|broker| broker.epoch);
        let is_current = metadata
            .images()
            .wait_for(|image| registered(image) >= Some(epoch))
            .await
            .map(|image| registered(&image) == Some(epoch));
        match is_current {
            Ok(true) => {}
            // Another process has registered with the same id meanwhile.
            Ok(false) => {
                let error = LifecycleError::Refused { error: ErrorCode::StaleBrokerEpoch };
                return Err(why_not_registered(error, &mut metadata).await);
            }
            Err(_) => return Err(metadata.failed().await),
        }
        let replica_durability = replica_durability(&config, &environment);
        let is_synced = replica_durability == ReplicaDurability::Synced;
        if is_synced && let Err(error) = log_dirs.set_synced_epoch(epoch) {
            tracing::warn!(%error, "after an unclean end, the controller will assume that this broker has lost records");
        }
        let has_journals = if is_synced { config.replication.journal_enable } else { Some(false) };
        log_dirs.use_journals(has_journals, config.replication.journal_bytes.unsigned_abs());
        let broker = Arc::new(Broker::new(BrokerParts {
            identity: BrokerIdentity { node_id: config.node_id, epoch },
            cluster_id,
            settings: BrokerSettings { replica_durability, ..broker_settings(&config) },
            clock: environment.clock.clone(),
            entropy: environment.entropy.clone(),
            blocking: environment.blocking,
            log_dirs: Arc::new(log_dirs),
            controller: channel,
            peers: peers(&config, &environment, &security.brokers),
            remote_storage: remote_segments.zip(config.tiering),
            images: metadata.images(),
            secured: security.applied(),
        }));
        if is_synced {
            tasks.spawn(progress_marks::report_progress(broker.clone(), new.clone()));
        }
        tasks.spawn(registration_renewal::renew(broker.clone(), new));
        // The first clients must not be judged by older rules.
        security.apply(&metadata.images().borrow());
        let handlers = Handlers {
            backup: broker.tiered_storage().map(|storage| Arc::new(BackupService::new(storage))),
            links: Arc::new(links::Links::new(
                broker.clone(),
                link_surroundings(&config.properties, &environment),
            )),
            broker,
            authorizer: security.broker_authorizer.clone(),
            sasl: security.sasl.clone(),
            tls: security.tls.clone(),
            connections: Default::default(),
            services: Arc::default(),
        };
        Ok(Node::new(config, handlers, metadata, tasks))
    }
}

/// If the metadata source has ended, its own error is more precise.
async fn why_not_registered(error: LifecycleError, metadata: &mut MetadataSource) -> NodeError {
    if !matches!(error, LifecycleError::Channel(ChannelError::Ended)) {
        return error.into();
    }
    tokio::time::timeout(Duration::from_secs(5), metadata.failed()).await.unwrap_or_else(|_| error.into())
}

/// The last epoch of this broker, if it has all that it acknowledged in it; else −1 (KIP-966). That takes every directory that it had
/// registered, as it was at the end, and the log of each replica that may become a leader in place of another one.
fn previous_epoch(image: &MetadataImage, id: NodeId, log_dirs: &LogDirs) -> BrokerEpoch {
    let has_all = |epoch: &BrokerEpoch| {
        let (known, online) = (image.cluster.broker(id), log_dirs.online_ids());
        known.is_some_and(|it| it.epoch == *epoch && it.directories.iter().all(|id| online.contains(id)))
    };
    let known = log_dirs.clean_shutdown_epoch().or_else(|| log_dirs.synced_epoch());
    let Some(epoch) = known.filter(has_all) else { return BrokerEpoch(-1) };
    let is_from_backup =
        || image.cluster.broker(id).is_some_and(|it| progress_marks::is_from_backup(it, log_dirs));
    if log_dirs.clean_shutdown_epoch().is_none() && is_from_backup() {
        tracing::warn!(
            "a data directory is an earlier copy: the controller will prefer the other replicas of this broker's partitions"
        );
        return BrokerEpoch(-1);
    }
    let Some(partition) = lost_replica(image, id, log_dirs) else { return epoch };
    tracing::warn!(%partition, "the end of a log is missing: the controller will prefer the other replicas of this broker's partitions");
    BrokerEpoch(-1)
}

fn lost_replica(image: &MetadataImage, id: NodeId, log_dirs: &LogDirs) -> Option<TopicPartition> {
    image.topics.iter().find_map(|topic| {
        let eligible = topic.partitions.iter().filter(|(_, it)| {
            let candidates = [&it.isr, &it.eligible_leader_replicas, &it.last_known_eligible];
            it.replicas.len() > 1 && candidates.iter().any(|nodes| nodes.contains(&id))
        });
        let mut names =
            eligible.map(|(index, _)| TopicPartition { topic: topic.name.clone(), partition: *index });
        names.find(|name| log_dirs.has_lost_its_end(name))
    })
}

fn registration(
    config: &NodeConfig,
    environment: &Environment,
    cluster_id: &str,
    (log_dirs, previous_epoch): (&LogDirs, BrokerEpoch),
    listeners: &[BoundListener],
) -> Registration {
    let mut features = supported_features();
    features.insert(SCHEMA_VALIDATION.to_owned(), VersionRange { min: 0, max: 0 });
    features.extend(metadata::group_features(&config.properties.group_settings()));
    if config.tiering.is_none() {
        features.insert(NO_REMOTE_STORAGE.to_owned(), VersionRange { min: 0, max: 0 });
    }
    Registration {
        cluster_id: cluster_id.to_owned(),
        id: config.node_id,
        incarnation_id: environment.entropy.new_id(),
        listeners: (listeners.iter())
            .map(|listener| {
                (listener.name.clone(), endpoint(config, &listener.name, &listener.host, listener.port))
            })
            .collect(),
        features,
        rack: config.rack.clone(),
        directories: log_dirs.online_ids(),
        previous_epoch,
    }
}
