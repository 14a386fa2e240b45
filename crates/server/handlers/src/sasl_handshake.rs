//! SaslHandshake (key 17), versions 0–1: the client names the mechanism by which it will authenticate (KIP-43).
//!
//! v1 (KIP-152): its messages follow as SaslAuthenticate; after v0 they follow without a header of Kafka's. Broker and controller listeners.
//! No authorization. Errors: UNSUPPORTED_SASL_MECHANISM, after which the connection is closed; ILLEGAL_SASL_STATE on a listener without
//! SASL, or when an authenticated client wants to change its mechanism.

use net::Request;
use protocol::messages::sasl_handshake_request::SaslHandshakeRequest;
use protocol::messages::sasl_handshake_response::SaslHandshakeResponse;
use types::ErrorCode;

use crate::Authorizer;
use crate::exchange::{self, Handled};
use crate::sasl::{Progress, SaslListeners};

/// Begins an authentication.
pub(crate) async fn handle(sasl: &SaslListeners, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: SaslHandshakeRequest = exchange::decode(request)?;
    let mut response = SaslHandshakeResponse::default();
    let connection = &request.connection;
    let (Some(authentication), Some((listeners, listener))) =
        (connection.authentication(), sasl.of(connection))
    else {
        response.error_code = ErrorCode::IllegalSaslState.code();
        return exchange::answer(&request.header, &response);
    };
    response.mechanisms = listener.mechanisms.iter().map(|it| it.mechanism().name().to_owned()).collect();
    let earlier = authentication.take_exchange().and_then(|progress| progress.downcast().ok());
    let earlier = earlier.and_then(|progress| match *progress {
        Progress::Over(mechanism) => Some(mechanism),
        Progress::UnderWay(_) => None,
    });
    let wanted = body.mechanism.parse().ok().and_then(|mechanism| listener.mechanism(mechanism));
    let refusal = match wanted {
        None => Some((ErrorCode::UnsupportedSaslMechanism, format!("it wants to use {:?}", body.mechanism))),
        Some(wanted) if earlier.is_some_and(|earlier| earlier != wanted.mechanism()) => {
            Some((ErrorCode::IllegalSaslState, "it wants to authenticate again in another way".to_owned()))
        }
        Some(wanted) => {
            let exchange = listeners.begin(listener, wanted, connection).await;
            authentication.keep_exchange(Box::new(Progress::UnderWay(Box::new(exchange))));
            if request.header.api_version == 0 {
                authentication.expect_bare_messages();
            }
            None
        }
    };
    if let Some((error, reason)) = refusal {
        response.error_code = error.code();
        authorizer.record_login(connection, &body.mechanism, Err((None, reason.as_str())));
        authentication.failed(reason);
    }
    exchange::answer(&request.header, &response)
}
