//! DeleteShareGroupState (key 86), version 0: the coordinator of a share group deletes the state of partitions (KIP-932).
//!
//! Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::delete_share_group_state_request::{DeleteShareGroupStateRequest, PartitionData};
use protocol::messages::delete_share_group_state_response::{
    DeleteShareGroupStateResponse, DeleteStateResult, PartitionResult,
};
use share_coordinator::DeleteState;

use crate::authorizer::Authorizer;
use crate::broker::common::share_state::{self, ByTopic, Outcome};
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: DeleteShareGroupStateRequest = exchange::decode(request)?;
    let topics =
        body.topics.iter().map(|topic| (topic.topic_id, topic.partitions.iter().map(asked).collect()));
    share_state::answer((coordinator, authorizer, request), &body.group_id, topics.collect(), to_response)
}

fn asked(data: &PartitionData) -> (i32, DeleteState) {
    (data.partition, DeleteState)
}

fn to_response(topics: ByTopic<Outcome<()>>) -> DeleteShareGroupStateResponse {
    let results = topics.into_iter().map(|(topic_id, partitions)| DeleteStateResult {
        topic_id,
        partitions: partitions.into_iter().map(to_result).collect(),
        ..Default::default()
    });
    DeleteShareGroupStateResponse { results: results.collect(), ..Default::default() }
}

fn to_result((partition, outcome): (i32, Outcome<()>)) -> PartitionResult {
    PartitionResult {
        partition,
        error_code: outcome.error_code,
        error_message: outcome.error_message,
        ..Default::default()
    }
}
