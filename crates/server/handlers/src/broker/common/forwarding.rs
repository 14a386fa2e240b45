//! What the controller decides is passed on to it (KIP-590): the client need not know which node that is.

use std::time::Duration;

use broker::AppliedMetadata;
use controller_channel::{ChannelError, ControllerChannel};
use net::{Answer, CloseReason, Request, Response};
use protocol::frame::{decode_response_header, encode_response_header};
use protocol::{Message, Reader, Writer, api};
use types::ErrorCode;

use crate::Authorizer;
use crate::common::controlled::Refusal;
use crate::common::token_requests;
use crate::controller::common::refuse;
use crate::controller::create_delegation_token;
use crate::exchange::Handled;
use crate::routes::Side;

/// How long a controller is looked for: no longer than clients wait for an answer (`request.timeout.ms`).
const FORWARD_TIMEOUT: Duration = Duration::from_secs(25);

/// Returns the controller's answer, after this broker has applied the decision, so that the next request of the client finds the
/// result.
pub(crate) async fn pass_on(
    controller: &ControllerChannel,
    metadata: &AppliedMetadata,
    request: &Request,
) -> Handled {
    match forward(controller, metadata, copy(request)).await? {
        Ok(response) => Ok(Answer::Now(throttled(request, response))),
        Err(refusal) => refuse::all(request, refusal),
    }
}

/// As [`pass_on`], for a request about a delegation token: only the broker knows how its client has connected.
pub(crate) async fn pass_on_for_token(
    controller: &ControllerChannel,
    metadata: &AppliedMetadata,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let checked = if request.header.api_key == api::CREATE_DELEGATION_TOKEN {
        let new = create_delegation_token::read(request)?;
        create_delegation_token::check(authorizer, request, &new, Side::Broker)
    } else {
        token_requests::check(authorizer, request, Side::Broker)
    };
    match checked {
        Ok(()) => pass_on(controller, metadata, request).await,
        Err(error) => refuse::all(request, (error, String::new())),
    }
}

/// The controller's response. If it tells the client to wait, because of its quota on partitions (KIP-599), its next request waits in
/// any case.
fn throttled(request: &Request, mut response: Response) -> Response {
    let (key, version) = (request.header.api_key, request.header.api_version);
    if matches!(key, api::CREATE_TOPICS | api::DELETE_TOPICS | api::CREATE_PARTITIONS) {
        // It is the first field of these responses. One from another node is only known as bytes.
        let mut header = Writer::new();
        encode_response_header(&mut header, key, version, 0);
        response.throttle_time_at = Some(header.into_bytes().len());
        let wait = response.throttle_time();
        if !wait.is_zero() {
            request.connection.pause(wait);
        }
    }
    response
}

/// The controller's answer to `message`, which is sent on behalf of the client and with the version of its request.
///
/// # Errors
/// Where the connection has to end. The inner error: no controller answers, or not to this.
pub(crate) async fn ask<Q: Message, A: Message>(
    controller: &ControllerChannel,
    metadata: &AppliedMetadata,
    request: &Request,
    message: &Q,
) -> Result<Result<A, Refusal>, CloseReason> {
    let version = request.header.api_version;
    let mut body = Writer::new();
    message.encode(&mut body, version).map_err(|error| CloseReason::refused(error.to_string()))?;
    let response =
        forward(controller, metadata, Request { body: body.into_bytes(), ..copy(request) }).await?;
    let answer = response.and_then(|response| {
        let mut reader = Reader::new(response.into_bytes().unwrap_or_default());
        let answer = decode_response_header(&mut reader, request.header.api_key, version)
            .and_then(|_| A::decode(&mut reader, version));
        answer.map_err(|error| (ErrorCode::UnknownServerError, format!("the controller's answer: {error}")))
    });
    Ok(answer)
}

fn copy(request: &Request) -> Request {
    Request {
        header: request.header.clone(),
        body: request.body.clone(),
        connection: request.connection.clone(),
        received_at: request.received_at,
    }
}

async fn forward(
    controller: &ControllerChannel,
    metadata: &AppliedMetadata,
    request: Request,
) -> Result<Result<Response, Refusal>, CloseReason> {
    let only_reads =
        matches!(request.header.api_key, api::DESCRIBE_QUORUM | api::LIST_PARTITION_REASSIGNMENTS);
    // A controller in this process gets the client's own connection.
    request.connection.set_forwarded();
    let error = match controller.forward(request, FORWARD_TIMEOUT).await {
        Ok(response) => {
            if !only_reads {
                metadata.applied_acknowledged(controller).await;
            }
            return Ok(Ok(response));
        }
        Err(error) => error,
    };
    let code = match &error {
        ChannelError::Refused { reason } => return Err(CloseReason::refused(reason.clone())),
        ChannelError::NoController { .. } => ErrorCode::RequestTimedOut,
        ChannelError::Ended => ErrorCode::NotController,
        ChannelError::Call(_) => ErrorCode::UnknownServerError,
    };
    tracing::warn!(%error, "a client's request cannot be passed on to the controller");
    Ok(Err((code, error.to_string())))
}
