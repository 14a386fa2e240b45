//! ReadShareGroupStateSummary (key 87), versions 0–1: the coordinator of a share group asks where partitions start (KIP-932).
//!
//! v1 (KIP-1226) the number of complete records. Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::read_share_group_state_summary_request::ReadShareGroupStateSummaryRequest;
use protocol::messages::read_share_group_state_summary_response::PartitionResult;
use share_coordinator::{ReadSummary, ShareState};

use crate::authorizer::Authorizer;
use crate::broker::common::share_state;
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ReadShareGroupStateSummaryRequest = exchange::decode(request)?;
    share_state::answer((coordinator, authorizer, request), body, |_| ReadSummary, to_result)
}

fn to_result(state: ShareState) -> PartitionResult {
    PartitionResult {
        state_epoch: state.state_epoch,
        leader_epoch: state.leader_epoch.0,
        start_offset: state.start_offset.0,
        delivery_complete_count: state.delivery_complete_count,
        ..Default::default()
    }
}
