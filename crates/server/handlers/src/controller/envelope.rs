//! Envelope (key 58), version 0: a client's request that a broker passes on (KIP-590).
//!
//! Controller listeners. Needs CLUSTER_ACTION on the cluster; the request inside is served as if its client had sent it
//! here. Errors: NOT_CONTROLLER, CLUSTER_AUTHORIZATION_FAILED, PRINCIPAL_DESERIALIZATION_FAILURE, INVALID_REQUEST (what is
//! inside is no request, or none that is passed on), UNSUPPORTED_VERSION.

use bytes::Bytes;
use net::{Answer, Request};
use protocol::messages::envelope_request::EnvelopeRequest;
use protocol::messages::envelope_response::EnvelopeResponse;
use types::ErrorCode;

use super::common::request_quota;
use crate::ControllerHandlers;
use crate::authorizer::Operation;
use crate::common::controlled;
use crate::common::enveloped;
use crate::exchange::{self, Handled};

/// Answers with the answer to the request inside.
pub(crate) async fn handle(handlers: &ControllerHandlers, request: &Request) -> Handled {
    let body: EnvelopeRequest = exchange::decode(request)?;
    let response = match open(handlers, request, body).await {
        Ok(answer) => EnvelopeResponse { response_data: Some(answer), ..Default::default() },
        Err(error) => EnvelopeResponse { error_code: error.code(), ..Default::default() },
    };
    exchange::answer(&request.header, &response)
}

async fn open(
    handlers: &ControllerHandlers,
    request: &Request,
    body: EnvelopeRequest,
) -> Result<Bytes, ErrorCode> {
    let ControllerHandlers { controller, authorizer, .. } = handlers;
    controlled::check_cluster(authorizer, request, Operation::ClusterAction).map_err(|(error, _)| error)?;
    let principal = enveloped::read_principal(body.request_principal)?;
    let inside =
        enveloped::unpack(request, body.request_data, &body.client_host_address, principal, |api| {
            api.forwarded
        })?;
    if !controller.is_active() {
        return Err(ErrorCode::NotController);
    }
    let answer = match request_quota::dispatch(handlers, inside).await {
        Answer::Now(response) => response,
        Answer::Later(response) => response.await,
        Answer::Silent | Answer::Close(_) => return Err(ErrorCode::InvalidRequest),
    };
    // What it could not decide on, the next controller will. A leader that removes itself from the voters resigns afterwards.
    match controller.is_active() || answer.errors.failures().is_empty() {
        true => answer.into_bytes().ok_or(ErrorCode::UnknownServerError),
        false => Err(ErrorCode::NotController),
    }
}
