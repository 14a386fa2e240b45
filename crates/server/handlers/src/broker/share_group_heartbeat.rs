//! ShareGroupHeartbeat (key 76), version 1: a member of a share group joins, sends its subscription, receives its partitions, and leaves
//! (KIP-932).
//!
//! Broker listeners. Needs READ on the group and DESCRIBE on each topic that is named. Errors: UNSUPPORTED_VERSION (where `share.version`
//! is 0), INVALID_REQUEST, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED, NOT_COORDINATOR,
//! COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS, GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED; UNKNOWN_SERVER_ERROR
//! for more than the log can take.

use std::sync::Arc;

use broker::share_groups::ShareGroups;
use group_coordinator::consumer::LEAVE_EPOCH;
use group_coordinator::share::{Partitions, ShareHeartbeat, by_topic};
use net::Request;
use protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use protocol::messages::share_group_heartbeat_response::{
    Assignment, ShareGroupHeartbeatResponse, TopicPartitions,
};
use types::{ErrorCode, TopicName};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::peer::{self, is_blank};
use crate::broker::common::share_members::MEMBER_ID_MAX;
use crate::broker::common::{errors, shard_replies};
use crate::exchange::{self, Handled};

/// Asks the group.
pub(crate) fn handle(share_groups: &Arc<ShareGroups>, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: ShareGroupHeartbeatRequest = exchange::decode(request)?;
    let refuse = |error, words| exchange::answer(&request.header, &refused(error, words));
    let may = |operation, resource| authorizer.allows(request, operation, resource);
    if !share_groups.is_enabled() {
        return refuse(ErrorCode::UnsupportedVersion, None);
    }
    if !may(Operation::Read, Resource::Group(&body.group_id)) {
        return refuse(ErrorCode::GroupAuthorizationFailed, None);
    }
    if !body
        .subscribed_topic_names
        .iter()
        .flatten()
        .all(|topic| may(Operation::Describe, Resource::Topic(topic)))
    {
        return refuse(ErrorCode::TopicAuthorizationFailed, None);
    }
    if let Some(words) = mistake(&body) {
        return refuse(ErrorCode::InvalidRequest, Some(words.to_owned()));
    }
    let member_id = Some(body.member_id.clone());
    let asked = share_groups.heartbeat(ShareHeartbeat {
        group_id: body.group_id,
        member_id: body.member_id,
        member_epoch: body.member_epoch,
        rack_id: body.rack_id,
        subscribed_topics: body
            .subscribed_topic_names
            .map(|names| names.into_iter().map(TopicName::from).collect()),
        client_id: request.header.client_id.clone().unwrap_or_default(),
        client_host: peer::client_host(&request.connection),
    });
    shard_replies::answer(&request.header, asked, move |reply| match reply {
        Ok(Ok(answer)) => ShareGroupHeartbeatResponse {
            member_id,
            member_epoch: answer.member_epoch,
            heartbeat_interval_ms: answer.heartbeat_interval_ms,
            assignment: answer.assignment.as_ref().map(to_assignment).map(Box::new),
            ..Default::default()
        },
        Ok(Err(error)) => refused(errors::group_error(&error), Some(error.to_string())),
        Err(error) => refused(errors::unavailable(&error), None),
    })
}

/// What can be judged without the group.
fn mistake(body: &ShareGroupHeartbeatRequest) -> Option<&'static str> {
    if is_blank(&body.member_id) || body.member_id.chars().count() > MEMBER_ID_MAX {
        Some("a member id has 1 to 36 characters")
    } else if is_blank(&body.group_id) {
        Some("the group id is empty")
    } else if body.rack_id.as_deref().is_some_and(is_blank) {
        Some("the rack id is empty")
    } else if body.member_epoch == 0 && body.subscribed_topic_names.as_ref().is_none_or(Vec::is_empty) {
        Some("a member that joins has to say which topics it reads")
    } else {
        (body.member_epoch < LEAVE_EPOCH).then_some("the member epoch is not valid")
    }
}

fn to_assignment(partitions: &Partitions) -> Assignment {
    let topics = by_topic(partitions).into_iter().map(|(topic_id, indexes)| TopicPartitions {
        topic_id,
        partitions: indexes.into_iter().map(|index| index.0).collect(),
        ..Default::default()
    });
    Assignment { topic_partitions: topics.collect(), ..Default::default() }
}

fn refused(error: ErrorCode, words: Option<String>) -> ShareGroupHeartbeatResponse {
    ShareGroupHeartbeatResponse { error_code: error.code(), error_message: words, ..Default::default() }
}
