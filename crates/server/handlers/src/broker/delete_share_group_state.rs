//! DeleteShareGroupState (key 86), version 0: the coordinator of a share group deletes the state of partitions (KIP-932).
//!
//! Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::delete_share_group_state_request::DeleteShareGroupStateRequest;
use protocol::messages::delete_share_group_state_response::PartitionResult;
use share_coordinator::DeleteState;

use crate::authorizer::Authorizer;
use crate::broker::common::share_state;
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: DeleteShareGroupStateRequest = exchange::decode(request)?;
    share_state::answer(
        (coordinator, authorizer, request),
        body,
        |_| DeleteState,
        |()| PartitionResult::default(),
    )
}
