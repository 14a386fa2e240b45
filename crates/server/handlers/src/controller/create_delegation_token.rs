//! CreateDelegationToken (key 38), versions 1–3: a token that logs in as its owner (KIP-48).
//!
//! v2 flexible; v3 (KIP-373) for another owner, which needs CREATE_TOKENS on that user. Broker and controller listeners; the controller
//! decides. Errors: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, DELEGATION_TOKEN_AUTHORIZATION_FAILED, INVALID_PRINCIPAL_TYPE (a renewer),
//! DELEGATION_TOKEN_AUTH_DISABLED, UNSUPPORTED_VERSION, INVALID_REQUEST (a name is too long).

use controller_node::{ControllerHandle, NewToken};
use net::{CloseReason, Request};
use protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use protocol::messages::create_delegation_token_response::CreateDelegationTokenResponse;
use security::{Identity, Principal, TokenSecret};
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::common::token_requests::{self, REQUESTER_SINCE};
use crate::exchange::{self, Handled};
use crate::routes::Side;

/// Answers when the token is committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let new = read(request)?;
    if let Err(error) = check(authorizer, request, &new, Side::Controller) {
        return refuse(request, error);
    }
    let named = with_names(request, &new.owner);
    let owner = new.owner.to_string();
    let token = match controller.create_token(new).await {
        Ok(token) => token,
        Err(error) => {
            authorizer.record_token(request, "", &owner, Some(error.code()));
            return refuse(request, error.code());
        }
    };
    authorizer.record_token(request, &token.token_id, &owner, None);
    let secret = controller.settings().properties.token_secret().expect("no token is created without it");
    let response = CreateDelegationTokenResponse {
        issue_timestamp_ms: token.issue_timestamp,
        expiry_timestamp_ms: token.expiration_timestamp,
        max_timestamp_ms: token.max_timestamp,
        hmac: TokenSecret::new(secret).hmac(&token.token_id).into(),
        token_id: token.token_id,
        ..named
    };
    exchange::answer(&request.header, &response)
}

/// The token that a request asks for.
pub(crate) fn read(request: &Request) -> Result<NewToken, CloseReason> {
    let body: CreateDelegationTokenRequest = exchange::decode(request)?;
    let requester = Identity::clone(&request.connection.identity());
    let owner = match body.owner_principal_name.filter(|name| !name.is_empty()) {
        Some(name) => Principal::new(body.owner_principal_type.unwrap_or_default(), name),
        None => requester.principal.clone(),
    };
    let renewers = body.renewers.into_iter().map(|it| Principal::new(it.principal_type, it.principal_name));
    Ok(NewToken { owner, requester, renewers: renewers.collect(), lifetime_ms_max: body.max_lifetime_ms })
}

/// Refuses a client that may not have this token.
pub(crate) fn check(
    authorizer: &Authorizer,
    request: &Request,
    new: &NewToken,
    side: Side,
) -> Result<(), ErrorCode> {
    let owner = new.owner.to_string();
    token_requests::check(authorizer, request, side)?;
    let is_own = new.owner == new.requester.principal;
    if !is_own && !authorizer.allows(request, Operation::CreateTokens, Resource::User(&owner)) {
        return Err(ErrorCode::DelegationTokenAuthorizationFailed);
    }
    // A controller first checks whether it has tokens at all.
    if side == Side::Broker && !new.has_valid_renewers() {
        return Err(ErrorCode::InvalidPrincipalType);
    }
    Ok(())
}

/// The answer that refuses it.
pub(super) fn refuse(request: &Request, error: ErrorCode) -> Handled {
    let time = token_requests::refused_time(error);
    let response = CreateDelegationTokenResponse {
        error_code: error.code(),
        issue_timestamp_ms: time,
        expiry_timestamp_ms: time,
        max_timestamp_ms: time,
        ..with_names(request, &read(request)?.owner)
    };
    exchange::answer(&request.header, &response)
}

fn with_names(request: &Request, owner: &Principal) -> CreateDelegationTokenResponse {
    let requester = (request.header.api_version >= REQUESTER_SINCE).then(|| request.connection.principal());
    CreateDelegationTokenResponse {
        principal_type: owner.kind().to_owned(),
        principal_name: owner.name().to_owned(),
        token_requester_principal_type: requester.map_or("", Principal::kind).to_owned(),
        token_requester_principal_name: requester.map_or("", Principal::name).to_owned(),
        ..Default::default()
    }
}
