//! CreatePartitions (key 37), versions 0–3: gives topics more partitions.
//!
//! v2 flexible; v3 (KIP-599) throttling by quota. Broker and controller listeners; the controller decides. Needs ALTER
//! on the topic. Errors: UNKNOWN_TOPIC_OR_PARTITION, INVALID_PARTITIONS (fewer or as many), INVALID_REPLICA_ASSIGNMENT,
//! INVALID_REPLICATION_FACTOR, INVALID_REQUEST (named twice), TOPIC_AUTHORIZATION_FAILED, THROTTLING_QUOTA_EXCEEDED. A broker
//! that passes the request on answers when it serves the new partitions.

use controller_node::{ControllerHandle, PartitionsToAdd};
use net::Request;
use protocol::messages::create_partitions_request::{CreatePartitionsRequest, CreatePartitionsTopic};
use protocol::messages::create_partitions_response::{CreatePartitionsResponse, CreatePartitionsTopicResult};
use types::{ErrorCode, NodeId};

use super::common::mutation_quota;
use crate::authorizer::{Authorizer, Operation, Resource, audit_details};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// First version that refuses partitions above the client's quota.
const QUOTA_STRICT_SINCE: i16 = 3;

/// Answers after the partitions have been created.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: CreatePartitionsRequest = exchange::decode(request)?;
    let validate_only = body.validate_only;
    let detail = || audit_details::joined(validate_only, Vec::new());
    let may_alter =
        |name: &str| authorizer.allows_change(request, Operation::Alter, Resource::Topic(name), &detail);
    let names: Vec<String> = body.topics.iter().map(|topic| topic.name.clone()).collect();
    let (allowed, mut denied): (Vec<_>, Vec<_>) =
        body.topics.into_iter().partition(|topic| may_alter(&topic.name));
    let topics = allowed.into_iter().map(partitions_to_add).collect();
    let mut response = CreatePartitionsResponse::default();
    let controller = mutation_quota::paid_by_client(controller, request, QUOTA_STRICT_SINCE);
    let decision = controller.create_partitions(topics, body.validate_only);
    match decision.await.map_err(controlled::refusal) {
        Ok(outcomes) => response.results.extend(outcomes.into_iter().map(|(name, outcome)| {
            match controlled::verdict(&outcome) {
                // Apache Kafka sends no message with this code.
                (error @ ErrorCode::UnknownTopicOrPartition, _) => result(name, error, None),
                (error, message) => result(name, error, message),
            }
        })),
        Err(refusal) => {
            // As in Apache Kafka, every topic gets this error.
            denied.clear();
            refuse_all(&mut response, names, refusal);
        }
    }
    let refused =
        denied.into_iter().map(|topic| result(topic.name, ErrorCode::TopicAuthorizationFailed, None));
    response.results.extend(refused);
    response.throttle_time_ms = mutation_quota::throttle_time_ms(&controller, request);
    exchange::answer(&request.header, &response)
}

fn partitions_to_add(topic: CreatePartitionsTopic) -> PartitionsToAdd {
    let replicas = |ids: Vec<i32>| ids.into_iter().map(NodeId).collect();
    let assignments = topic.assignments.map(|assignments| {
        assignments.into_iter().map(|assignment| replicas(assignment.broker_ids)).collect()
    });
    PartitionsToAdd { topic: topic.name, count: topic.count, assignments }
}

fn result(name: String, error: ErrorCode, error_message: Option<String>) -> CreatePartitionsTopicResult {
    CreatePartitionsTopicResult { name, error_code: error.code(), error_message, ..Default::default() }
}

fn refuse_all(
    response: &mut CreatePartitionsResponse,
    names: impl IntoIterator<Item = String>,
    (error, message): Refusal,
) {
    response.results.extend(names.into_iter().map(|name| result(name, error, Some(message.clone()))));
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, refusal: Refusal) -> Handled {
    let body: CreatePartitionsRequest = exchange::decode(request)?;
    let mut response = CreatePartitionsResponse::default();
    refuse_all(&mut response, body.topics.into_iter().map(|topic| topic.name), refusal);
    exchange::answer(&request.header, &response)
}
