//! ReadObject (key 22002), version 0: another broker reads ranges of a shared object, which this broker holds for its zone.
//!
//! Milena's own. The listener for brokers; needs CLUSTER_ACTION. The ranges ascend, and the answer has them one after another. With `IsLost`,
//! the writer of the object puts it into the store again. Errors: INVALID_REQUEST, UNKNOWN_SERVER_ERROR (the store fails).

use net::Request;
use protocol::private_messages::read_object_request::ReadObjectRequest;
use protocol::private_messages::read_object_response::ReadObjectResponse;
use types::ErrorCode;

use super::Handlers;
use super::common::{errors, shard_replies};
use crate::exchange::{self, Handled};

/// The asking broker has given up by then, and later answers on the connection must not wait.
const WAIT_MAX: std::time::Duration = std::time::Duration::from_secs(5);

pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: ReadObjectRequest = exchange::decode(request)?;
    let asked =
        handlers.broker.tiered_storage().cloned().zip(broker::diskless::ObjectId::parse(&body.object_id));
    let asked = handlers.diskless_for_broker(request).and(asked.ok_or(ErrorCode::InvalidRequest));
    let read = async move {
        let (tier, id) = asked.map_err(|error| (error, None))?;
        let ranges: Vec<_> = body.ranges.iter().map(|range| range.start as u64..range.end as u64).collect();
        let read = tokio::time::timeout(WAIT_MAX, tier.shared.read_held(id, &ranges, body.is_lost)).await;
        read.map_err(|_| (ErrorCode::RequestTimedOut, None))?
            .map_err(|error| (errors::tier_error(&error), Some(error.to_string())))
    };
    shard_replies::answer_later(&request.header, async move {
        match read.await {
            Ok(pieces) => ReadObjectResponse { content: pieces.concat().into(), ..Default::default() },
            Err((error, error_message)) => {
                ReadObjectResponse { error_code: error.code(), error_message, ..Default::default() }
            }
        }
    })
}
