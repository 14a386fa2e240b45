//! WriteShareGroupState (key 85), versions 0–1: a partition's leader writes how deliveries have ended (KIP-932).
//!
//! v1 (KIP-1226) the number of complete records. Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::write_share_group_state_request::{PartitionData, WriteShareGroupStateRequest};
use protocol::messages::write_share_group_state_response::PartitionResult;
use share_coordinator::{ShareState, WriteState, state_batches};
use types::{LeaderEpoch, Offset};

use crate::authorizer::Authorizer;
use crate::broker::common::share_state;
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: WriteShareGroupStateRequest = exchange::decode(request)?;
    share_state::answer((coordinator, authorizer, request), body, to_change, |()| PartitionResult::default())
}

fn to_change(data: &PartitionData) -> WriteState {
    WriteState(ShareState {
        state_epoch: data.state_epoch,
        leader_epoch: LeaderEpoch(data.leader_epoch),
        start_offset: Offset(data.start_offset),
        delivery_complete_count: data.delivery_complete_count,
        batches: state_batches!(data.state_batches),
    })
}
