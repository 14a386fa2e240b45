//! The way to the active controller, in this process or on another node, and the registration there.

use config::NodeConfig;
use controller_channel::{ControllerChannel, LocalController};
use controller_node::ControllerHandle;
use handlers::{Authorizer, ControllerHandlers};
use quorum::QuorumInfo;
use tokio::sync::watch;

use crate::broker_options::controller_calls;
use crate::security::Security;
use crate::{Environment, directories};

/// A channel that follows `quorum` to its leader. `local` is the controller of this process, if it has one.
pub(crate) fn channel(
    config: &NodeConfig,
    environment: &Environment,
    security: &Security,
    quorum: watch::Receiver<QuorumInfo>,
    local: Option<&ControllerHandle>,
) -> ControllerChannel {
    let calls = controller_calls(config, environment, &security.controllers);
    let channel = ControllerChannel::new(config.node_id, calls, quorum);
    if let Some(controller) = local {
        // The broker sets the log's levels itself.
        let service = |authorizer| ControllerHandlers {
            controller: controller.clone(),
            authorizer,
            sasl: security.sasl.clone(),
            loggers: None,
        };
        let (own, clients) = (service(Authorizer::AllowAll), service(security.controller_authorizer.clone()));
        channel.connect_local(LocalController::new(own, clients, directories::controller_listener(config)));
    }
    channel
}
