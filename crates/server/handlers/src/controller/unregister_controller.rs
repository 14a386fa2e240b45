//! UnregisterController (key 94), version 0: forgets a controller that will not come back (KIP-1312).
//!
//! Broker and controller listeners; the controller decides. Needs ALTER on the cluster. Errors: CONTROLLER_ID_NOT_REGISTERED,
//! INVALID_REQUEST (the active controller), UNSUPPORTED_VERSION (before metadata.version 4.4-IV2), CLUSTER_AUTHORIZATION_FAILED.

use controller_node::ControllerHandle;
use net::Request;
use protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use protocol::messages::unregister_controller_response::UnregisterControllerResponse;
use types::NodeId;

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// Answers when the controller is forgotten.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: UnregisterControllerRequest = exchange::decode(request)?;
    let forgotten = async {
        controlled::check_cluster(authorizer, request, Operation::Alter)?;
        controller.unregister_controller(NodeId(body.controller_id)).await.map_err(controlled::refusal)
    };
    match forgotten.await {
        Ok(()) => exchange::answer(&request.header, &UnregisterControllerResponse::default()),
        Err(refusal) => refuse(request, refusal),
    }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, (error, message): Refusal) -> Handled {
    let response = UnregisterControllerResponse {
        error_code: error.code(),
        error_message: Some(message),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}
