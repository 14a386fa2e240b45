//! Delays clients that exceed their quotas on bytes and on time (KIP-13, KIP-124).

use std::time::Duration;

use net::{Answer, Request};
use protocol::api;

use crate::Handlers;
use crate::common::{delayed, thread_time};

/// Handles a request, and delays its client if necessary.
pub(crate) async fn dispatch(handlers: &Handlers, request: Request) -> Answer {
    let quotas = handlers.broker.client_quotas();
    // Fetch measures itself, because only it knows whether a consumer asks, and brokers that write markers, the state of share partitions or
    // diskless topics are not limited.
    let is_exempt = matches!(
        request.header.api_key,
        api::FETCH | api::WRITE_TXN_MARKERS | api::WRITE_SHARE_GROUP_STATE | api::private::SEQUENCE
            ..=api::private::SHARE_LOCKS
    );
    if is_exempt || !quotas.is_limited() {
        return crate::broker::dispatch(handlers, request).await;
    }
    let produced = (request.header.api_key == api::PRODUCE).then_some(request.body.len());
    let (connection, client_id) = (request.connection.clone(), request.header.client_id.clone());
    let (answer, occupied) = thread_time::measured(crate::broker::dispatch(handlers, request)).await;
    let client = delayed::client(&connection, client_id.as_deref());
    let wait = produced.map_or(Duration::ZERO, |bytes| quotas.record_produced(client, bytes));
    let wait = wait.max(quotas.record_request(client, occupied));
    delayed::answer(connection, answer, wait)
}
