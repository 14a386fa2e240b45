//! ExpireDelegationToken (key 40), versions 1–2: a token ends after a period, or at once (KIP-48).
//!
//! v2 flexible. Broker and controller listeners; the controller decides. No ACL: the owner and the renewers may. Errors:
//! DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, DELEGATION_TOKEN_AUTH_DISABLED, UNSUPPORTED_VERSION, DELEGATION_TOKEN_NOT_FOUND,
//! DELEGATION_TOKEN_EXPIRED, DELEGATION_TOKEN_OWNER_MISMATCH.

use controller_node::ControllerHandle;
use net::Request;
use protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use protocol::messages::expire_delegation_token_response::ExpireDelegationTokenResponse;
use security::Identity;
use types::ErrorCode;

use crate::Authorizer;
use crate::common::token_requests;
use crate::exchange::{self, Handled};
use crate::routes::Side;

/// Answers when the change is committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: ExpireDelegationTokenRequest = exchange::decode(request)?;
    if let Err(error) = token_requests::check(authorizer, request, Side::Controller) {
        return refuse(request, error);
    }
    let (id, owner) = token_requests::audited(controller, authorizer, &body.hmac).await.unwrap_or_default();
    let client = Identity::clone(&request.connection.identity());
    let decided = controller
        .expire_token(client, body.hmac, body.expiry_time_period_ms)
        .await
        .map_err(|error| error.code());
    authorizer.record_token(request, &id, &owner, decided.err());
    match decided {
        Ok(at_ms) => answer(request, ErrorCode::None, at_ms),
        Err(error) => refuse(request, error),
    }
}

/// The answer that refuses it.
pub(super) fn refuse(request: &Request, error: ErrorCode) -> Handled {
    answer(request, error, token_requests::refused_time(error))
}

fn answer(request: &Request, error: ErrorCode, expiry_timestamp_ms: i64) -> Handled {
    let response =
        ExpireDelegationTokenResponse { error_code: error.code(), expiry_timestamp_ms, ..Default::default() };
    exchange::answer(&request.header, &response)
}
