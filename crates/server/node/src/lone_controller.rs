//! A node whose only role is controller: it serves brokers and administrators, and has no partitions.

use std::sync::Arc;
use std::time::Duration;

use broker::controller_registration_driver;
use broker::directory_watch_driver::DirectoriesLost;
use config::{BrokerLayers, NodeConfig};
use controller_node::ControllerHandle;
use io::{Blocking, Disk, TaskSet};
use metadata::{ConfigResource, MetadataImage};
use quorum::METADATA_LOG_DIRECTORY;
use storage::log_dirs::DataDirectory;
use tokio::sync::watch;
use tokio::time::{MissedTickBehavior, interval};

use crate::assembly::panicked;
use crate::balance_driver::BalanceDriver;
use crate::controller_part::ControllerPart;
use crate::security::Security;
use crate::{Environment, NodeError, active_controller, directories};

/// The current settings of a node; `None` until its metadata was read.
pub(crate) type NodeSettings = watch::Receiver<Option<Arc<NodeConfig>>>;

/// How often the existence of the metadata log is checked.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// A running controller without a broker.
#[derive(Debug)]
pub struct LoneController {
    controller: ControllerPart,
    settings: NodeSettings,
    /// Those that follow the metadata; they end with this node, as the next one does.
    pub(crate) followers: TaskSet<()>,
    /// One task, which ends where the directory of the metadata log is lost.
    directory_watch: TaskSet<DirectoriesLost>,
    /// Locked, the one with the metadata log first: no other process may use them.
    _directories: Arc<[DataDirectory]>,
}

impl LoneController {
    /// As [`Self::secured`], with the security of the settings.
    ///
    /// # Errors
    /// See [`NodeError`].
    #[io::boxed]
    pub async fn start(config: &NodeConfig, environment: &Environment) -> Result<Self, NodeError> {
        Self::secured(config, environment, Security::new(config, environment)?).await
    }

    /// When this returns, requests may be passed to the controller.
    ///
    /// # Errors
    /// See [`NodeError`].
    pub(crate) async fn secured(
        config: &NodeConfig,
        environment: &Environment,
        security: Security,
    ) -> Result<Self, NodeError> {
        let prepared = directories::prepare(config, environment)?;
        let controller = ControllerPart::start(config, environment, &security.controllers, &prepared).await?;
        let images = controller.images();
        let directories: Arc<[DataDirectory]> = prepared.hold(config, environment, &images.borrow()).into();
        let watched = watch_directory(environment.disk.clone(), environment.blocking, directories.clone());
        let (sender, settings) = watch::channel(None);
        let mut seen = images.clone();
        publish_settings(config, &seen.borrow_and_update(), &sender);
        security.apply(&images.borrow());
        let (mut followers, mut directory_watch) = (TaskSet::new(), TaskSet::new());
        let channel = active_controller::channel(
            config,
            environment,
            &security,
            controller.quorum(),
            Some(controller.handle()),
        );
        let own = controller.registration().clone();
        followers.spawn(controller_registration_driver::run(channel, own, images.clone()));
        followers.spawn(BalanceDriver::new(controller.handle(), config, environment, &security).run());
        followers.spawn(security.follow(images.clone()));
        followers.spawn(follow_settings(config.clone(), seen, sender));
        directory_watch.spawn(watched);
        Ok(Self { controller, settings, followers, directory_watch, _directories: directories })
    }

    /// The controller.
    pub fn controller(&self) -> &ControllerHandle {
        self.controller.handle()
    }

    /// Its current settings.
    pub(crate) fn settings(&self) -> NodeSettings {
        self.settings.clone()
    }

    /// Returns when the controller or a task beside it has failed, or its metadata log is lost. May be dropped and called again.
    pub async fn failed(&mut self) -> NodeError {
        tokio::select! {
            biased;
            failure = self.controller.failed() => failure,
            Some(lost) = self.directory_watch.join_next() => lost.map_or_else(NodeError::Panicked, NodeError::from),
            // Without them, it would go on with outdated settings, users and ACLs.
            panic = panicked(&mut self.followers) => NodeError::Panicked(panic),
        }
    }

    /// Commits all decisions, and closes the metadata log.
    ///
    /// # Errors
    /// Why the stop was not clean.
    #[io::boxed]
    pub async fn stop(self) -> Result<(), NodeError> {
        self.controller.stop().await
    }
}

/// Checks periodically, and returns when the directory of the metadata log, the first one, was replaced or removed:
/// then writes to its open files are lost.
async fn watch_directory(
    disk: Disk,
    blocking: Blocking,
    directories: Arc<[DataDirectory]>,
) -> DirectoriesLost {
    let mut ticks = interval(WATCH_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let (disk, directories) = (disk.clone(), directories.clone());
        let look = move || {
            let log = directories[0].path().join(METADATA_LOG_DIRECTORY);
            let reason = match directories[0].look() {
                Err(error) => error.to_string(),
                Ok(()) if disk.is_directory(&log) => return None,
                Ok(()) => format!("{} was removed", log.display()),
            };
            Some(DirectoriesLost::MetadataLog { path: directories[0].path().to_owned(), reason })
        };
        if let Some(lost) = blocking.run(look).await {
            return lost;
        }
    }
}

/// Publishes the node's settings each time the metadata changes.
async fn follow_settings(
    config: NodeConfig,
    mut images: watch::Receiver<Arc<MetadataImage>>,
    settings: watch::Sender<Option<Arc<NodeConfig>>>,
) {
    while images.changed().await.is_ok() {
        let image = images.borrow_and_update().clone();
        publish_settings(&config, &image, &settings);
    }
}

/// Publishes the node's settings: its properties file, overridden by the dynamic settings of this node and of all nodes
/// (KIP-226). If they contradict each other, which is only possible with metadata of other programs, this is logged and
/// nothing changes.
fn publish_settings(
    config: &NodeConfig,
    image: &MetadataImage,
    settings: &watch::Sender<Option<Arc<NodeConfig>>>,
) {
    let layers = BrokerLayers {
        properties: &config.properties,
        dynamic_default: image.configs.of(&ConfigResource::broker_defaults()),
        dynamic_broker: image.configs.of(&ConfigResource::broker(config.node_id)),
    };
    match NodeConfig::from_properties(layers.checked_together(), "localhost") {
        Ok((changed, _)) => {
            settings.send_if_modified(|known| {
                let is_new = known.as_deref() != Some(&changed);
                if is_new {
                    *known = Some(Arc::new(changed));
                }
                is_new
            });
        }
        Err(error) => {
            tracing::error!(code = "dynamic-settings", %error, "dynamic settings of this controller are not applied: they contradict each other");
        }
    }
}
