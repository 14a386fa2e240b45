//! UnregisterBroker and UnregisterController: remove a node that will not return from the cluster's list.

use protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use types::NodeId;

use super::ask::Target;
use super::{Admin, outcome};
use crate::error::ClientError;

impl Admin {
    /// Removes the registration of a broker. Use it for brokers that will not return.
    ///
    /// # Errors
    /// If no broker answers; BROKER_ID_NOT_REGISTERED if the cluster has no broker with this id.
    #[io::boxed]
    pub async fn unregister_broker(&self, node: NodeId) -> Result<(), ClientError> {
        let request = UnregisterBrokerRequest { broker_id: node.0, ..UnregisterBrokerRequest::default() };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        outcome(&format!("node {node}"), answer.error_code, answer.error_message, "ALTER")
    }

    /// Removes the registration of a controller that will not return, so that the feature levels which it supported no
    /// longer limit those of the cluster (KIP-1312). It is not removed from the voters.
    ///
    /// # Errors
    /// If no broker answers, or the brokers are older than Kafka 4.4; CONTROLLER_ID_NOT_REGISTERED if the cluster has no
    /// controller with this id; INVALID_REQUEST for the active one; UNSUPPORTED_VERSION before metadata.version 4.4-IV2.
    #[io::boxed]
    pub async fn unregister_controller(&self, node: NodeId) -> Result<(), ClientError> {
        let request =
            UnregisterControllerRequest { controller_id: node.0, ..UnregisterControllerRequest::default() };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        outcome(&format!("node {node}"), answer.error_code, answer.error_message, "ALTER")
    }
}
