//! Envelope (key 58), version 0: a client's request that a broker passes on (KIP-590).
//!
//! Controller listeners. Needs CLUSTER_ACTION on the cluster; the request inside is served as if its client had sent it
//! here. Errors: NOT_CONTROLLER, CLUSTER_AUTHORIZATION_FAILED, PRINCIPAL_DESERIALIZATION_FAILURE, INVALID_REQUEST (what is
//! inside is no request, or none that is passed on), UNSUPPORTED_VERSION.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use bytes::Bytes;
use net::{Answer, ConnectionContext, Request};
use protocol::Reader;
use protocol::api::Api;
use protocol::frame::decode_request_header;
use protocol::messages::envelope_request::EnvelopeRequest;
use protocol::messages::envelope_response::EnvelopeResponse;
use protocol::records::default_principal_data::DefaultPrincipalData;
use security::Principal;
use types::ErrorCode;

use super::common::request_quota;
use crate::ControllerHandlers;
use crate::authorizer::Operation;
use crate::common::controlled;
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
    let principal = read_principal(body.request_principal)?;
    let inside = unpack(request, body.request_data, &body.client_host_address, principal)?;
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

/// The client's principal, as the broker knows it.
fn read_principal(principal: Option<Bytes>) -> Result<Principal, ErrorCode> {
    let decode = |bytes| {
        let mut reader = Reader::new(bytes);
        let version = reader.i16()?;
        DefaultPrincipalData::decode(&mut reader, version)
    };
    match principal.map(decode) {
        Some(Ok(principal)) => Ok(Principal::new(principal.r#type, principal.name)),
        _ => Err(ErrorCode::PrincipalDeserializationFailure),
    }
}

/// The request inside, as it would have come from its client.
fn unpack(
    request: &Request,
    inside: Bytes,
    client: &[u8],
    principal: Principal,
) -> Result<Request, ErrorCode> {
    let address: IpAddr = match client.len() {
        4 => <[u8; 4]>::try_from(client).map(IpAddr::from).map_err(|_| ErrorCode::InvalidRequest)?,
        16 => <[u8; 16]>::try_from(client).map(IpAddr::from).map_err(|_| ErrorCode::InvalidRequest)?,
        _ => return Err(ErrorCode::InvalidRequest),
    };
    let mut reader = Reader::new(inside);
    let header = decode_request_header(&mut reader).map_err(|_| ErrorCode::InvalidRequest)?;
    let api = Api::by_key(header.api_key).filter(|api| api.forwarded).ok_or(ErrorCode::InvalidRequest)?;
    if !api.has_version(header.api_version) {
        return Err(ErrorCode::UnsupportedVersion);
    }
    let outside = &request.connection;
    let mut connection = ConnectionContext::new(
        outside.id,
        outside.listener.clone(),
        outside.local_address,
        Some(SocketAddr::new(address, 0)),
    );
    connection.decoded_bytes_max = outside.decoded_bytes_max;
    connection.set_forwarded();
    connection.set_principal(principal);
    Ok(Request {
        header,
        body: reader.rest(),
        connection: Arc::new(connection),
        received_at: request.received_at,
    })
}
