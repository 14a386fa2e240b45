//! AddRaftVoter and RemoveRaftVoter (KIP-853): change the voters of the metadata log.

use protocol::messages::add_raft_voter_request::{AddRaftVoterRequest, Listener};
use protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use types::{NodeId, Uuid};

use super::ask::Target;
use super::{Admin, ControllerDescription, outcome};
use crate::error::ClientError;

impl Admin {
    /// Makes a controller a voter. It must be running, and have caught up with the leader.
    ///
    /// # Errors
    /// If no broker answers; DUPLICATE_VOTER; REQUEST_TIMED_OUT if the controller does not catch up;
    /// UNSUPPORTED_VERSION if the voters are in the configuration.
    #[io::boxed]
    pub async fn add_voter(&self, controller: &ControllerDescription) -> Result<(), ClientError> {
        let listeners = controller.listeners.iter().map(|listener| Listener {
            name: listener.name.clone(),
            host: listener.host.clone(),
            port: listener.port,
            ..Listener::default()
        });
        let request = AddRaftVoterRequest {
            cluster_id: None,
            timeout_ms: self.timeout_ms(),
            voter_id: controller.id.0,
            voter_directory_id: controller.directory_id,
            listeners: listeners.collect(),
            ..AddRaftVoterRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        outcome(&format!("node {}", controller.id), answer.error_code, answer.error_message, "ALTER")
    }

    /// Removes a controller from the voters.
    ///
    /// # Errors
    /// If no broker answers; VOTER_NOT_FOUND; UNSUPPORTED_VERSION if the voters are in the configuration.
    #[io::boxed]
    pub async fn remove_voter(&self, node: NodeId, directory_id: Uuid) -> Result<(), ClientError> {
        let request = RemoveRaftVoterRequest {
            cluster_id: None,
            voter_id: node.0,
            voter_directory_id: directory_id,
            ..RemoveRaftVoterRequest::default()
        };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        outcome(&format!("node {node}"), answer.error_code, answer.error_message, "ALTER")
    }
}
