//! StreamsGroupHeartbeat (key 88), versions 0–1: a thread of Kafka Streams joins with its topology, receives its tasks, and leaves
//! (KIP-1071).
//!
//! v1 has the acceptable lag as a long, a status for missing tags, and asks for the description of the topology (KIP-1331). Broker
//! listeners. Needs READ on the group, and DESCRIBE on each topic of a topology; internal topics are created only with CREATE on the
//! cluster or on all of them. Errors: UNSUPPORTED_VERSION (where the protocol is off), INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY,
//! UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED,
//! NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED;
//! UNKNOWN_SERVER_ERROR for more than the log can take.

mod internal_topics;
mod question;

use std::sync::Arc;

use broker::TopicCreation;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::streams::{
    EndpointPartitions, Role, StreamsHeartbeatAnswer, Topology, by_subtopology,
};
use net::Request;
use protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;
use protocol::messages::streams_group_heartbeat_response::{
    Endpoint, EndpointToPartitions, Status, StreamsGroupHeartbeatResponse, TaskIds, TopicPartition,
};
use types::{ErrorCode, TopicName};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::errors;
use crate::broker::common::group_replies::{self, streams_reply};
use crate::exchange::{self, Handled};
use internal_topics::InternalTopics;

/// Asks the group, and begins to create the topics that it lacks.
pub(crate) fn handle(
    groups: &Arc<GroupCoordinator>,
    creation: &TopicCreation,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: StreamsGroupHeartbeatRequest = exchange::decode(request)?;
    let refuse = |error, words| exchange::answer(&request.header, &refused(error, words));
    let may = |operation, resource| authorizer.allows(request, operation, resource);
    if !groups.serves_streams_groups() {
        return refuse(ErrorCode::UnsupportedVersion, None);
    }
    if !may(Operation::Read, Resource::Group(&body.group_id)) {
        return refuse(ErrorCode::GroupAuthorizationFailed, None);
    }
    let topology = body.topology.as_deref().map(question::topology);
    if let Some(words) = topology.iter().flat_map(Topology::topics).find_map(question::unusable_topic) {
        return refuse(ErrorCode::StreamsInvalidTopology, Some(words));
    }
    if !topology
        .iter()
        .flat_map(Topology::topics)
        .all(|topic| may(Operation::Describe, Resource::Topic(topic)))
    {
        return refuse(ErrorCode::TopicAuthorizationFailed, None);
    }
    let (group_id, member_id) = (body.group_id.clone(), body.member_id.clone());
    let asked = match question::heartbeat(body, topology, request) {
        Ok(heartbeat) => groups.ask(&group_id, Box::new(heartbeat)),
        Err(refusal) => return refuse(errors::group_error(&refusal.error), Some(refusal.reason)),
    };
    let internal_topics = InternalTopics::new(groups, creation, authorizer, request);
    group_replies::answer(&request.header, asked, move |reply| match streams_reply(reply) {
        Ok(mut answer) => {
            internal_topics.create(group_id, std::mem::take(&mut answer.create));
            response(member_id, answer)
        }
        Err((error, words)) => refused(error, words),
    })
}

fn response(member_id: String, answer: StreamsHeartbeatAnswer) -> StreamsGroupHeartbeatResponse {
    let ids = |(subtopology_id, partitions)| TaskIds { subtopology_id, partitions, ..Default::default() };
    let tasks = |role| answer.tasks.as_ref().map(|tasks| by_subtopology(tasks, role).map(ids).collect());
    let statuses = answer.statuses.into_iter().map(|it| Status {
        status_code: it.code as i8,
        status_detail: it.detail,
        ..Default::default()
    });
    StreamsGroupHeartbeatResponse {
        member_id,
        member_epoch: answer.member_epoch,
        heartbeat_interval_ms: answer.heartbeat_interval_ms,
        task_offset_interval_ms: answer.task_offset_interval_ms,
        acceptable_recovery_lag: answer.acceptable_recovery_lag.unwrap_or(-1),
        status: Some(statuses.collect()),
        active_tasks: tasks(Role::Active),
        standby_tasks: tasks(Role::Standby),
        warmup_tasks: tasks(Role::Warmup),
        topology_description_required: answer.wants_description,
        endpoint_information_epoch: answer.endpoints_epoch,
        partitions_by_user_endpoint: answer.endpoints.map(|all| all.into_iter().map(to_endpoint).collect()),
        ..Default::default()
    }
}

fn to_endpoint(EndpointPartitions { endpoint, active, standby }: EndpointPartitions) -> EndpointToPartitions {
    let topic = |(topic, partitions): (TopicName, _)| TopicPartition {
        topic: topic.to_string(),
        partitions,
        ..Default::default()
    };
    EndpointToPartitions {
        user_endpoint: Endpoint { host: endpoint.host, port: endpoint.port, ..Default::default() },
        active_partitions: active.into_iter().map(topic).collect(),
        standby_partitions: standby.into_iter().map(topic).collect(),
        ..Default::default()
    }
}

fn refused(error: ErrorCode, words: Option<String>) -> StreamsGroupHeartbeatResponse {
    StreamsGroupHeartbeatResponse { error_code: error.code(), error_message: words, ..Default::default() }
}
