//! ReadShareGroupStateSummary (key 87), versions 0–1: the coordinator of a share group asks where partitions start (KIP-932).
//!
//! v1 (KIP-1226) the number of complete records. Broker listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of each partition: INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_COORDINATOR,
//! COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CLUSTER_AUTHORIZATION_FAILED.

use broker::coordinators::share::ShareCoordinator;
use net::Request;
use protocol::messages::read_share_group_state_summary_request::{
    PartitionData, ReadShareGroupStateSummaryRequest,
};
use protocol::messages::read_share_group_state_summary_response::{
    PartitionResult, ReadShareGroupStateSummaryResponse, ReadStateSummaryResult,
};
use share_coordinator::{ReadSummary, ShareState};

use crate::authorizer::Authorizer;
use crate::broker::common::share_state::{self, ByTopic, Outcome};
use crate::exchange::{self, Handled};

/// Asks the shard of each partition.
pub(crate) fn handle(coordinator: &ShareCoordinator, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ReadShareGroupStateSummaryRequest = exchange::decode(request)?;
    let topics =
        body.topics.iter().map(|topic| (topic.topic_id, topic.partitions.iter().map(asked).collect()));
    share_state::answer((coordinator, authorizer, request), &body.group_id, topics.collect(), to_response)
}

fn asked(data: &PartitionData) -> (i32, ReadSummary) {
    (data.partition, ReadSummary)
}

fn to_response(topics: ByTopic<Outcome<ShareState>>) -> ReadShareGroupStateSummaryResponse {
    let results = topics.into_iter().map(|(topic_id, partitions)| ReadStateSummaryResult {
        topic_id,
        partitions: partitions.into_iter().map(to_result).collect(),
        ..Default::default()
    });
    ReadShareGroupStateSummaryResponse { results: results.collect(), ..Default::default() }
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
        leader_epoch: state.leader_epoch.0,
        start_offset: state.start_offset.0,
        delivery_complete_count: state.delivery_complete_count,
        ..result
    }
}
