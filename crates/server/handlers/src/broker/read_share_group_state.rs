//! ReadShareGroupState (key 84), version 0: a partition's leader reads what a share group has got, and fences earlier leaders (KIP-932).
//!
//! Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: FENCED_LEADER_EPOCH, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::read_share_group_state_request::{PartitionData, ReadShareGroupStateRequest};
use protocol::messages::read_share_group_state_response::{
    PartitionResult, ReadShareGroupStateResponse, ReadStateResult, StateBatch,
};
use share_coordinator::{ReadState, ShareState, state_batches};
use types::LeaderEpoch;

use crate::authorizer::Authorizer;
use crate::broker::common::share_state::{self, ByTopic, Outcome};
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ReadShareGroupStateRequest = exchange::decode(request)?;
    let topics =
        body.topics.iter().map(|topic| (topic.topic_id, topic.partitions.iter().map(asked).collect()));
    share_state::answer((coordinator, authorizer, request), &body.group_id, topics.collect(), to_response)
}

fn asked(data: &PartitionData) -> (i32, ReadState) {
    (data.partition, ReadState(LeaderEpoch(data.leader_epoch)))
}

fn to_response(topics: ByTopic<Outcome<ShareState>>) -> ReadShareGroupStateResponse {
    let results = topics.into_iter().map(|(topic_id, partitions)| ReadStateResult {
        topic_id,
        partitions: partitions.into_iter().map(to_result).collect(),
        ..Default::default()
    });
    ReadShareGroupStateResponse { results: results.collect(), ..Default::default() }
}

fn to_result((partition, outcome): (i32, Outcome<ShareState>)) -> PartitionResult {
    let result = PartitionResult {
        partition,
        error_code: outcome.error_code,
        error_message: outcome.error_message,
        ..Default::default()
    };
    let Some(state) = outcome.answer else { return result };
    PartitionResult {
        state_epoch: state.state_epoch,
        start_offset: state.start_offset.0,
        state_batches: state_batches!(state.batches => StateBatch),
        ..result
    }
}
