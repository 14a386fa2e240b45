//! Relay (key 22005), version 0: a follower that acts for the leader of a diskless partition passes on a client's request.
//!
//! Milena's own. The listener for brokers; needs CLUSTER_ACTION. The request inside is served and authorized as if its client had sent it
//! here. Errors: those of Envelope.

use net::{Answer, Request};
use protocol::private_messages::relay_request::RelayRequest;
use protocol::private_messages::relay_response::RelayResponse;
use types::ErrorCode;

use super::Handlers;
use super::common::stand_in;
use crate::common::enveloped;
use crate::exchange::{self, Handled};

#[io::boxed]
pub(crate) async fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: RelayRequest = exchange::decode(request)?;
    let served = async {
        handlers.diskless_for_broker(request)?;
        let principal = enveloped::read_principal(body.request_principal)?;
        let inside =
            enveloped::unpack(request, body.request_data, &body.client_host_address, principal, |api| {
                stand_in::is_relayed(api.key)
            })?;
        let response = match super::route(handlers, &inside).await {
            Ok(Answer::Now(response)) => response,
            Ok(Answer::Later(response)) => response.await,
            _ => return Err(ErrorCode::InvalidRequest),
        };
        response.into_bytes().ok_or(ErrorCode::UnknownServerError)
    };
    let response = match served.await {
        Ok(response_data) => RelayResponse { response_data, ..Default::default() },
        Err(error) => RelayResponse { error_code: error.code(), ..Default::default() },
    };
    exchange::answer(&request.header, &response)
}
