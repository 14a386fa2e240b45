//! RestoreReplicas (key 22009), version 0: the replicas of a closed topic on this broker begin where remote storage ends, or get
//! the batches of a local topic.
//!
//! Milena's own. The listener for brokers; needs CLUSTER_ACTION. The answer waits until this broker has applied the sender's metadata.
//! Errors: CLUSTER_AUTHORIZATION_FAILED, UNKNOWN_SERVER_ERROR with the reason.

use backup_service::restore_replicas;
use net::Request;
use protocol::private_messages::restore_replicas_request::RestoreReplicasRequest;
use protocol::private_messages::restore_replicas_response::RestoreReplicasResponse;
use types::ErrorCode;

use super::Handlers;
use super::common::shard_replies;
use crate::exchange::{self, Handled};

pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: RestoreReplicasRequest = exchange::decode(request)?;
    let response = |error: ErrorCode, error_message| RestoreReplicasResponse {
        error_code: error.code(),
        error_message,
        ..Default::default()
    };
    if !handlers.is_from_broker(request) {
        return exchange::answer(&request.header, &response(ErrorCode::ClusterAuthorizationFailed, None));
    }
    let broker = handlers.broker.clone();
    shard_replies::answer_later(&request.header, async move {
        match restore_replicas(broker.partitions(), body).await {
            Ok(()) => response(ErrorCode::None, None),
            Err(reason) => response(ErrorCode::UnknownServerError, Some(reason)),
        }
    })
}
