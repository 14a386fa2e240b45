//! InitializeShareGroupState (key 83), version 0: the coordinator of a share group sets where partitions start (KIP-932).
//!
//! Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: FENCED_STATE_EPOCH, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::initialize_share_group_state_request::{
    InitializeShareGroupStateRequest, PartitionData,
};
use protocol::messages::initialize_share_group_state_response::{
    InitializeShareGroupStateResponse, InitializeStateResult, PartitionResult,
};
use share_coordinator::InitializeState;
use types::Offset;

use crate::authorizer::Authorizer;
use crate::broker::common::share_state::{self, ByTopic, Outcome};
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: InitializeShareGroupStateRequest = exchange::decode(request)?;
    let topics =
        body.topics.iter().map(|topic| (topic.topic_id, topic.partitions.iter().map(asked).collect()));
    share_state::answer((coordinator, authorizer, request), &body.group_id, topics.collect(), to_response)
}

fn asked(data: &PartitionData) -> (i32, InitializeState) {
    (
        data.partition,
        InitializeState { state_epoch: data.state_epoch, start_offset: Offset(data.start_offset) },
    )
}

fn to_response(topics: ByTopic<Outcome<()>>) -> InitializeShareGroupStateResponse {
    let results = topics.into_iter().map(|(topic_id, partitions)| InitializeStateResult {
        topic_id,
        partitions: partitions.into_iter().map(to_result).collect(),
        ..Default::default()
    });
    InitializeShareGroupStateResponse { results: results.collect(), ..Default::default() }
}

fn to_result((partition, outcome): (i32, Outcome<()>)) -> PartitionResult {
    PartitionResult {
        partition,
        error_code: outcome.error_code,
        error_message: outcome.error_message,
        ..Default::default()
    }
}
