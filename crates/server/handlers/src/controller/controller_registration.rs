//! ControllerRegistration (key 70), version 0: where a controller listens and what it supports (KIP-919).
//!
//! Controller listeners. Needs CLUSTER_ACTION on the cluster. Errors: UNSUPPORTED_VERSION (the metadata version knows no
//! controllers), INVALID_REQUEST (no security protocol has the number), NOT_CONTROLLER, CLUSTER_AUTHORIZATION_FAILED.

use controller_node::{ControllerHandle, NewController};
use metadata::{Endpoint, SecurityProtocol, VersionRange};
use net::Request;
use protocol::messages::controller_registration_request::{ControllerRegistrationRequest, Listener};
use protocol::messages::controller_registration_response::ControllerRegistrationResponse;
use types::{ErrorCode, NodeId};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// Answers when the registration is committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: ControllerRegistrationRequest = exchange::decode(request)?;
    let registered = async {
        controlled::check_cluster(authorizer, request, Operation::ClusterAction)?;
        controller.register_controller(new_controller(body)?).await.map_err(controlled::refusal)
    };
    let response = match registered.await {
        Ok(()) => ControllerRegistrationResponse::default(),
        Err((error, message)) => ControllerRegistrationResponse {
            error_code: error.code(),
            error_message: Some(message),
            ..Default::default()
        },
    };
    exchange::answer(&request.header, &response)
}

fn new_controller(body: ControllerRegistrationRequest) -> Result<NewController, Refusal> {
    let listeners = body.listeners.into_iter().map(endpoint).collect::<Result<_, _>>()?;
    let features = body.features.into_iter().map(|feature| {
        let range = VersionRange { min: feature.min_supported_version, max: feature.max_supported_version };
        (feature.name, range)
    });
    Ok(NewController {
        id: NodeId(body.controller_id),
        incarnation_id: body.incarnation_id,
        listeners,
        features: features.collect(),
    })
}

fn endpoint(listener: Listener) -> Result<(String, Endpoint), Refusal> {
    let Listener { name, host, port, security_protocol, .. } = listener;
    let security_protocol = SecurityProtocol::from_id(security_protocol).ok_or_else(|| {
        let reason = format!("listener {name}: no security protocol has the number {security_protocol}");
        (ErrorCode::InvalidRequest, reason)
    })?;
    Ok((name, Endpoint { host, port, security_protocol }))
}
