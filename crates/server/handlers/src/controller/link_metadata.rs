//! LinkMetadata (key 22014), version 0: a step for a link to another cluster, from a broker.
//!
//! Milena's own. Controller listeners. Needs CLUSTER_ACTION on the cluster. Errors: those of CreateTopics, INVALID_REQUEST, NOT_CONTROLLER,
//! CLUSTER_AUTHORIZATION_FAILED.

use controller_node::ControllerHandle;
use net::Request;
use protocol::Reader;
use protocol::private_messages::link_change::LinkChange;
use protocol::private_messages::link_metadata_request::LinkMetadataRequest;
use protocol::private_messages::link_metadata_response::LinkMetadataResponse;
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled;
use crate::exchange::{self, Handled};

/// Answers when the step is committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: LinkMetadataRequest = exchange::decode(request)?;
    let decided = async {
        controlled::check_cluster(authorizer, request, Operation::ClusterAction)?;
        let change = LinkChange::decode(&mut Reader::new(body.change), 0);
        let change = change.map_err(|error| (ErrorCode::InvalidRequest, error.to_string()))?;
        controller.link(change).await.map_err(controlled::refusal)
    };
    let mut response = LinkMetadataResponse::default();
    if let Err((error, message)) = decided.await {
        (response.error_code, response.error_message) = (error.code(), Some(message));
    }
    exchange::answer(&request.header, &response)
}
