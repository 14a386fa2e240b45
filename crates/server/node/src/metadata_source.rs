//! The source of a node's metadata: the controller of its own process, or controllers on other nodes.

use std::sync::Arc;

use config::{HostPort, NodeConfig};
use controller_node::ControllerHandle;
use metadata::{ControllerRegistration, MetadataImage};
use quorum::{Endpoints, Observer, QuorumActivity, QuorumInfo};
use tokio::sync::watch;

use crate::controller_options::quorum_options;
use crate::controller_part::{ControllerPart, ended};
use crate::directories::Directories;
use crate::security::PeerLink;
use crate::{Environment, NodeError};

/// The publisher of the committed metadata on this node.
#[derive(Debug)]
pub(crate) enum MetadataSource {
    /// The controller of this process: the leader of the quorum, or one that can become it.
    Controller(Box<ControllerPart>),
    /// A replica of the log of controllers on other nodes.
    Observer(Observer),
}

impl MetadataSource {
    /// Starts the source that the node's roles require. See [`Self::caught_up`] for when the metadata is known.
    ///
    /// # Errors
    /// See [`NodeError`].
    pub(crate) async fn start(
        config: &NodeConfig,
        environment: &Environment,
        controllers: &PeerLink,
        prepared: &Directories,
    ) -> Result<Self, NodeError> {
        if config.roles.controller {
            let part = ControllerPart::start(config, environment, controllers, prepared).await?;
            return Ok(Self::Controller(Box::new(part)));
        }
        let options = quorum_options(config, environment, controllers, prepared, Endpoints::default());
        Ok(Self::Observer(Observer::start(options, &config.metadata_log_dir).await?))
    }

    /// Waits until the committed metadata is known: this node leads the quorum, or has caught up with its leader. The only
    /// controller of a cluster knows it from the start; others depend on the majority of them.
    ///
    /// # Errors
    /// Why the source has ended.
    pub(crate) async fn caught_up(&mut self, config: &NodeConfig) -> Result<(), NodeError> {
        let mut images = self.images();
        if let Ok(false) = images.has_changed() {
            // The first node of a cluster has no such settings: it finds the others in its log.
            let controllers = Some(addresses(config)).filter(|addresses| !addresses.is_empty());
            tracing::info!(controllers, "waiting for the controllers");
        }
        match images.changed().await {
            Ok(()) => Ok(()),
            Err(_) => Err(self.failed().await),
        }
    }

    /// The committed metadata; always the newest, some may be skipped.
    pub(crate) fn images(&self) -> watch::Receiver<Arc<MetadataImage>> {
        match self {
            Self::Controller(controller) => controller.images(),
            Self::Observer(observer) => observer.images.clone(),
        }
    }

    /// The quorum from this node's point of view.
    pub(crate) fn quorum(&self) -> watch::Receiver<QuorumInfo> {
        match self {
            Self::Controller(controller) => controller.quorum(),
            Self::Observer(observer) => observer.quorum.clone(),
        }
    }

    /// What this node does in the quorum, in numbers.
    pub(crate) fn quorum_activity(&self) -> &Arc<QuorumActivity> {
        match self {
            Self::Controller(controller) => controller.handle().quorum_activity(),
            Self::Observer(observer) => &observer.activity,
        }
    }

    /// The controller of this process, which may not be the active one.
    pub(crate) fn controller(&self) -> Option<&ControllerHandle> {
        match self {
            Self::Controller(controller) => Some(controller.handle()),
            Self::Observer(_) => None,
        }
    }

    /// The registration of the controller of this process.
    pub(crate) fn registration(&self) -> Option<ControllerRegistration> {
        match self {
            Self::Controller(controller) => Some(controller.registration().clone()),
            Self::Observer(_) => None,
        }
    }

    /// Returns when it has ended, with the reason. May be dropped and called again.
    pub(crate) async fn failed(&mut self) -> NodeError {
        match self {
            Self::Controller(controller) => controller.failed().await,
            Self::Observer(observer) => ended((&mut observer.task).await),
        }
    }

    /// If the controller of this process is the active one, another one takes over.
    pub(crate) async fn hand_over(&self) {
        if let Self::Controller(controller) = self {
            controller.handle().hand_over().await;
        }
    }

    /// Lets it commit all decisions, close the log and end.
    ///
    /// # Errors
    /// Why its end was not clean.
    pub(crate) async fn stop(self) -> Result<(), NodeError> {
        match self {
            Self::Controller(controller) => controller.stop().await,
            Self::Observer(observer) => {
                observer.stop();
                observer.task.await.map_err(NodeError::Panicked)?.map_err(NodeError::from)
            }
        }
    }
}

/// Where the settings say that controllers are.
pub(crate) fn addresses(config: &NodeConfig) -> String {
    let voters = config.quorum_voters.iter().map(|voter| &voter.address);
    let all = config.quorum_bootstrap_servers.iter().chain(voters);
    all.map(HostPort::to_string).collect::<Vec<_>>().join(", ")
}
