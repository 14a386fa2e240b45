//! Who may send requests about delegation tokens (KIP-48).

use net::ConnectionContext;
use security::Principal;
use types::ErrorCode;

use crate::routes::Side;

/// The first version of CreateDelegationToken and DescribeDelegationToken with a token's requester (KIP-373).
pub(crate) const REQUESTER_SINCE: i16 = 3;

/// Refuses anonymous clients, and those that have logged in with a token: they could prolong their access for ever.
pub(crate) fn check(client: &ConnectionContext, side: Side) -> Result<(), ErrorCode> {
    let has_logged_in = client.authentication().is_some() || client.principal() != Principal::ANONYMOUS;
    let is_checked_by_broker = side == Side::Controller && client.is_forwarded();
    match (has_logged_in || is_checked_by_broker) && !client.identity().is_by_token() {
        true => Ok(()),
        false => Err(ErrorCode::DelegationTokenRequestNotAllowed),
    }
}

/// The times in a refusal. Kafka has -1 for a client that may not ask, and 0 where the controller has decided.
pub(crate) fn refused_time(error: ErrorCode) -> i64 {
    match error {
        ErrorCode::DelegationTokenRequestNotAllowed
        | ErrorCode::DelegationTokenAuthorizationFailed
        | ErrorCode::InvalidPrincipalType => -1,
        _ => 0,
    }
}
