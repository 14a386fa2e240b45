//! ReadShareGroupState (key 84), version 0: a partition's leader reads what a share group has got, and fences earlier leaders (KIP-932).
//!
//! Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: FENCED_LEADER_EPOCH, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::read_share_group_state_request::ReadShareGroupStateRequest;
use protocol::messages::read_share_group_state_response::{PartitionResult, StateBatch};
use share_coordinator::{ReadState, ShareState, state_batches};
use types::LeaderEpoch;

use crate::authorizer::Authorizer;
use crate::broker::common::share_state;
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ReadShareGroupStateRequest = exchange::decode(request)?;
    share_state::answer(
        (coordinator, authorizer, request),
        body,
        |data| ReadState(LeaderEpoch(data.leader_epoch)),
        to_result,
    )
}

fn to_result(state: ShareState) -> PartitionResult {
    PartitionResult {
        state_epoch: state.state_epoch,
        start_offset: state.start_offset.0,
        state_batches: state_batches!(state.batches => StateBatch),
        ..Default::default()
    }
}
