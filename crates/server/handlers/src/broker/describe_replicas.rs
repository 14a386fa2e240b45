//! DescribeReplicas (key 22003), version 0: the collector asks which shared objects the replicas on this broker need, and whether they are
//! ready for another storage mode.
//!
//! Milena's own. The listener for brokers; needs CLUSTER_ACTION. The answer waits until this broker has applied the collector's metadata.

use net::Request;
use protocol::private_messages::describe_replicas_request::DescribeReplicasRequest;
use protocol::private_messages::describe_replicas_response::DescribeReplicasResponse;
use types::Offset;

use super::Handlers;
use super::common::shard_replies;
use crate::exchange::{self, Handled};

pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: DescribeReplicasRequest = exchange::decode(request)?;
    let diskless = handlers.diskless_for_broker(request).cloned();
    shard_replies::answer_later(&request.header, async move {
        match diskless {
            Ok(diskless) => DescribeReplicasResponse {
                replicas: diskless.describe_replicas(Offset(body.metadata_offset)).await,
                ..Default::default()
            },
            Err(error) => DescribeReplicasResponse { error_code: error.code(), ..Default::default() },
        }
    })
}
