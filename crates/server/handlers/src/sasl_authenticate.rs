//! SaslAuthenticate (key 36), versions 0–2: a message of the mechanism that SaslHandshake has named (KIP-152).
//!
//! v1 (KIP-368) tells how long the client may stay until it has to authenticate again; v2 flexible. Broker and controller listeners. No
//! authorization. Errors: SASL_AUTHENTICATION_FAILED, after which the connection is closed; ILLEGAL_SASL_STATE on a listener without SASL
//! and without a SaslHandshake before. A refusal comes after `connection.failed.authentication.delay.ms`, and does not tell whether the
//! user exists. A Kerberos login that may succeed at the next attempt gets no answer, so that its client retries.
//!
//! After SaslHandshake v0, messages and answers have no header of Kafka's, and a refused client gets no answer.

use std::time::Duration;

use net::{Answer, Authentication, CloseReason, ConnectionContext, Request, Response};
use protocol::messages::sasl_authenticate_request::SaslAuthenticateRequest;
use protocol::messages::sasl_authenticate_response::SaslAuthenticateResponse;
use security::Proof;
use security::sasl::{Authenticated, Exchange, Mechanism, SaslError, Step, session_lifetime_ms};
use types::ErrorCode;

use crate::Authorizer;
use crate::exchange::{self, Handled};
use crate::sasl::{Listeners, Progress, SaslListener, SaslListeners};

/// Why a client is refused: in full for the log, and as it is told.
struct Refusal {
    reason: String,
    /// `None`: the connection is closed without an answer.
    told: Option<String>,
    claimed_user: Option<String>,
}

/// Takes the next message of an authentication.
pub(crate) async fn handle(sasl: &SaslListeners, authorizer: &Authorizer, request: &Request) -> Handled {
    match request.connection.authentication().is_some_and(Authentication::sends_bare_messages) {
        true => take_bare(sasl, authorizer, request).await,
        false => take(sasl, authorizer, request).await,
    }
}

async fn take_bare(sasl: &SaslListeners, authorizer: &Authorizer, request: &Request) -> Handled {
    let connection = &request.connection;
    let exchange = connection.authentication().and_then(exchange_under_way);
    let (Some(exchange), Some((listeners, listener))) = (exchange, sasl.of(connection)) else {
        return Err(CloseReason::refused("a message without header after no SaslHandshake"));
    };
    let is_gssapi = exchange.mechanism() == Mechanism::Gssapi;
    match advance(listeners, listener, authorizer, connection, exchange, &request.body) {
        // The last message of GSSAPI has no answer, not even an empty one.
        Ok(response) if is_gssapi && response.auth_bytes.is_empty() => Ok(Answer::Silent),
        Ok(response) => Ok(Answer::Now(Response::from(response.auth_bytes))),
        Err(Refusal { reason, .. }) => close(listener, reason).await,
    }
}

async fn close(listener: &SaslListener, reason: String) -> Handled {
    tokio::time::sleep(listener.refusal_delay).await;
    Err(CloseReason::NotAuthenticated { reason })
}

fn exchange_under_way(authentication: &Authentication) -> Option<Box<Exchange>> {
    match *authentication.take_exchange()?.downcast().ok()? {
        Progress::UnderWay(exchange) => Some(exchange),
        Progress::Over(_) => None,
    }
}

async fn take(sasl: &SaslListeners, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: SaslAuthenticateRequest = exchange::decode(request)?;
    let connection = &request.connection;
    let (Some(authentication), Some((listeners, listener))) =
        (connection.authentication(), sasl.of(connection))
    else {
        return illegal_state(request, "this listener asks for no authentication");
    };
    let Some(exchange) = exchange_under_way(authentication) else {
        let reason = "SaslAuthenticate without SaslHandshake";
        authorizer.record_login(connection, "", Err((None, reason)));
        authentication.failed(reason.to_owned());
        return illegal_state(request, "SaslHandshake comes first");
    };
    match advance(listeners, listener, authorizer, connection, exchange, &body.auth_bytes) {
        Ok(response) => exchange::answer(&request.header, &response),
        Err(Refusal { reason, told: None, .. }) => close(listener, reason).await,
        Err(Refusal { reason, told, .. }) => {
            authentication.failed(reason);
            let response = SaslAuthenticateResponse {
                error_code: ErrorCode::SaslAuthenticationFailed.code(),
                error_message: told,
                ..Default::default()
            };
            let response = exchange::respond(&request.header, &response, Vec::new())?;
            let delay = listener.refusal_delay;
            Ok(Answer::Later(Box::pin(async move {
                tokio::time::sleep(delay).await;
                response
            })))
        }
    }
}

fn advance(
    listeners: &Listeners,
    listener: &SaslListener,
    authorizer: &Authorizer,
    connection: &ConnectionContext,
    mut exchange: Box<Exchange>,
    message: &[u8],
) -> Result<SaslAuthenticateResponse, Refusal> {
    let authentication = connection.authentication().expect("the caller has found it");
    let (mechanism, now_ms) = (exchange.mechanism(), listeners.clock.now_ms());
    let recorded = |refusal: Refusal| {
        let user = refusal.claimed_user.as_deref();
        // Milena's HTTP services try one mechanism after the other, because a password does not say for which it is.
        let is_search = connection.client_id().is_some_and(|id| id.starts_with("milena-"))
            && refusal.reason == SaslError::Credentials.to_string()
            && user.is_some_and(|user| listener.is_other_mechanism(user, mechanism));
        if !is_search {
            authorizer.record_login(connection, mechanism.name(), Err((user, refusal.reason.as_str())));
        }
        Refusal { reason: format!("{mechanism}: {}", refusal.reason), ..refusal }
    };
    let refusal = |error: SaslError, exchange: &Exchange| Refusal {
        reason: error.to_string(),
        told: match error {
            SaslError::Kerberos { is_transient: true, .. } => None,
            _ => Some(error.for_client(mechanism)),
        },
        claimed_user: exchange.claimed_user().map(str::to_owned),
    };
    let step = exchange.step(message, now_ms).map_err(|error| refusal(error, &exchange));
    match step.map_err(recorded)? {
        Step::Challenge(bytes) => {
            authentication.keep_exchange(Box::new(Progress::UnderWay(exchange)));
            Ok(SaslAuthenticateResponse { auth_bytes: bytes.into(), ..Default::default() })
        }
        Step::Done(bytes, authenticated) => {
            check_same(connection, &authenticated).map_err(recorded)?;
            // The password may have changed during the exchange. It is stored before this check, so that no later change is missed.
            authentication.set_password(exchange.take_password());
            if authentication.is_password_revoked() {
                return Err(recorded(refusal(SaslError::Credentials, &exchange)));
            }
            let reauth_ms_max = listener.mechanism(mechanism).map_or(0, |mechanism| mechanism.reauth_ms_max);
            let lifetime_ms = session_lifetime_ms(&authenticated, reauth_ms_max, now_ms);
            let lifetime = lifetime_ms.map(|ms| Duration::from_millis(u64::try_from(ms).unwrap_or(0)));
            connection.set_identity(authenticated.into_identity());
            authentication.succeeded(lifetime.map(|lifetime| tokio::time::Instant::now() + lifetime));
            authentication.keep_exchange(Box::new(Progress::Over(mechanism)));
            authorizer.record_login(connection, mechanism.name(), Ok(()));
            Ok(SaslAuthenticateResponse {
                auth_bytes: bytes.into(),
                session_lifetime_ms: lifetime_ms.unwrap_or(0),
                ..Default::default()
            })
        }
    }
}

/// A client that authenticates again has to be the same one, and to use a delegation token exactly if it did before.
fn check_same(connection: &ConnectionContext, authenticated: &Authenticated) -> Result<(), Refusal> {
    let is_known = connection.authentication().is_some_and(net::Authentication::is_authenticated);
    let (before, now) = (connection.principal(), &authenticated.principal);
    let refusal = |reason, told: &str| Refusal {
        reason,
        told: Some(told.to_owned()),
        claimed_user: Some(now.name().to_owned()),
    };
    if is_known && connection.identity().is_by_token() != (authenticated.proof != Proof::Own) {
        let told = "a connection cannot change between a delegation token and other credentials";
        return Err(refusal(format!("{before}: {told}"), told));
    }
    match is_known && before != now {
        false => Ok(()),
        true => Err(refusal(
            format!("{before} authenticated again as {now}"),
            "a connection cannot change its user",
        )),
    }
}

fn illegal_state(request: &Request, reason: &str) -> Handled {
    let response = SaslAuthenticateResponse {
        error_code: ErrorCode::IllegalSaslState.code(),
        error_message: Some(reason.to_owned()),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}
