//! WriteShareGroupState (key 85), versions 0–1: a partition's leader writes how deliveries have ended (KIP-932).
//!
//! v1 (KIP-1226) the number of complete records. Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::write_share_group_state_request::{PartitionData, WriteShareGroupStateRequest};
use protocol::messages::write_share_group_state_response::{
    PartitionResult, WriteShareGroupStateResponse, WriteStateResult,
};
use share_coordinator::{ShareState, WriteState, state_batches};
use types::{LeaderEpoch, Offset};

use crate::authorizer::Authorizer;
use crate::broker::common::share_state::{self, ByTopic, Outcome};
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: WriteShareGroupStateRequest = exchange::decode(request)?;
    let topics =
        body.topics.iter().map(|topic| (topic.topic_id, topic.partitions.iter().map(asked).collect()));
    share_state::answer((coordinator, authorizer, request), &body.group_id, topics.collect(), to_response)
}

fn asked(data: &PartitionData) -> (i32, WriteState) {
    let change = ShareState {
        state_epoch: data.state_epoch,
        leader_epoch: LeaderEpoch(data.leader_epoch),
        start_offset: Offset(data.start_offset),
        delivery_complete_count: data.delivery_complete_count,
        batches: state_batches!(data.state_batches),
    };
    (data.partition, WriteState(change))
}

fn to_response(topics: ByTopic<Outcome<()>>) -> WriteShareGroupStateResponse {
    let results = topics.into_iter().map(|(topic_id, partitions)| WriteStateResult {
        topic_id,
        partitions: partitions.into_iter().map(to_result).collect(),
        ..Default::default()
    });
    WriteShareGroupStateResponse { results: results.collect(), ..Default::default() }
}

fn to_result((partition, outcome): (i32, Outcome<()>)) -> PartitionResult {
    PartitionResult {
        partition,
        error_code: outcome.error_code,
        error_message: outcome.error_message,
        ..Default::default()
    }
}
