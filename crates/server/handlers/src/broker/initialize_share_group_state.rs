//! InitializeShareGroupState (key 83), version 0: the coordinator of a share group sets where partitions start (KIP-932).
//!
//! Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: FENCED_STATE_EPOCH, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::initialize_share_group_state_request::InitializeShareGroupStateRequest;
use protocol::messages::initialize_share_group_state_response::PartitionResult;
use share_coordinator::InitializeState;
use types::Offset;

use crate::authorizer::Authorizer;
use crate::broker::common::share_state;
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: InitializeShareGroupStateRequest = exchange::decode(request)?;
    share_state::answer(
        (coordinator, authorizer, request),
        body,
        |data| InitializeState { state_epoch: data.state_epoch, start_offset: Offset(data.start_offset) },
        |()| PartitionResult::default(),
    )
}
