//! The controller of this process: the part of a node that decides on the cluster's metadata while it is the leader of the
//! quorum.

use std::sync::Arc;

use controller_node::{ControllerFailure, ControllerHandle, ControllerNode, NewController};
use io::Task;
use metadata::{ControllerRegistration, MetadataImage};
use quorum::QuorumInfo;
use tokio::sync::watch;

use crate::controller_options::controller_options;
use crate::directories::Directories;
use crate::security::PeerLink;
use crate::{Environment, NodeError};

/// A running controller.
#[derive(Debug)]
pub(crate) struct ControllerPart {
    handle: ControllerHandle,
    registration: Box<ControllerRegistration>,
    task: Task<Result<(), ControllerFailure>>,
}

impl ControllerPart {
    /// In a quorum of one, the metadata is committed and published when this returns. Other controllers must be running
    /// for that in a larger one.
    ///
    /// # Errors
    /// See [`NodeError`].
    pub(crate) async fn start(
        config: &config::NodeConfig,
        environment: &Environment,
        controllers: &PeerLink,
        prepared: &Directories,
    ) -> Result<Self, NodeError> {
        let options = controller_options(config, environment, controllers, prepared);
        let NewController { id, incarnation_id, listeners, features } = options.registration.clone();
        let registration = Box::new(ControllerRegistration {
            id,
            incarnation_id,
            zk_migration_ready: false,
            listeners,
            supported_features: features,
        });
        let ControllerNode { handle, task } = ControllerNode::start(options).await?;
        Ok(Self { handle, registration, task })
    }

    /// Its interface.
    pub(crate) fn handle(&self) -> &ControllerHandle {
        &self.handle
    }

    /// Its description for the cluster.
    pub(crate) fn registration(&self) -> &ControllerRegistration {
        &self.registration
    }

    /// The committed metadata; always the newest, some may be skipped.
    pub(crate) fn images(&self) -> watch::Receiver<Arc<MetadataImage>> {
        self.handle.images()
    }

    /// The quorum from this node's point of view.
    pub(crate) fn quorum(&self) -> watch::Receiver<QuorumInfo> {
        self.handle.quorum_changes()
    }

    /// Returns when it has ended, with the reason. May be dropped and called again.
    pub(crate) async fn failed(&mut self) -> NodeError {
        ended((&mut self.task).await)
    }

    /// Lets it commit all decisions, close the log and end.
    ///
    /// # Errors
    /// Why its end was not clean.
    pub(crate) async fn stop(self) -> Result<(), NodeError> {
        self.handle.stop().await;
        self.task.await.map_err(NodeError::Panicked)?.map_err(NodeError::from)
    }
}

/// Why a task ended unexpectedly.
pub(crate) fn ended<E: Into<NodeError>>(result: Result<Result<(), E>, tokio::task::JoinError>) -> NodeError {
    match result {
        Ok(Err(failure)) => failure.into(),
        Ok(Ok(())) => NodeError::NoMetadata,
        Err(panic) => NodeError::Panicked(panic),
    }
}
