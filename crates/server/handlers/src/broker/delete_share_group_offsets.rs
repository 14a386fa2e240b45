//! DeleteShareGroupOffsets (key 92), version 0: a share group without members forgets topics (KIP-932).
//!
//! Broker listeners. Needs DELETE on the group and READ on each topic.
//!
//! Errors of the whole: UNSUPPORTED_VERSION (where `share.version` is 0), INVALID_GROUP_ID, GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP,
//! NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED. Of each topic:
//! UNKNOWN_TOPIC_OR_PARTITION (also if the group has no offsets of it), COORDINATOR_NOT_AVAILABLE, TOPIC_AUTHORIZATION_FAILED.

use std::sync::Arc;

use broker::share_groups::ShareGroups;
use group_coordinator::share::DeleteShareOffsets;
use metadata::MetadataImage;
use net::Request;
use protocol::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequest;
use protocol::messages::delete_share_group_offsets_response::{
    DeleteShareGroupOffsetsResponse, DeleteShareGroupOffsetsResponseTopic as TopicResult,
};
use types::{ErrorCode, Uuid};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::{errors, shard_replies};
use crate::exchange::{self, Handled};

/// Asks the group, and then the share coordinator.
pub(crate) fn handle(
    image: &MetadataImage,
    share_groups: &Arc<ShareGroups>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: DeleteShareGroupOffsetsRequest = exchange::decode(request)?;
    let refuse = |error| exchange::answer(&request.header, &refused(error));
    if !share_groups.is_enabled() {
        return refuse(ErrorCode::UnsupportedVersion);
    }
    if !authorizer.allows(request, Operation::Delete, Resource::Group(&body.group_id)) {
        return refuse(ErrorCode::GroupAuthorizationFailed);
    }
    if body.group_id.is_empty() {
        return refuse(ErrorCode::InvalidGroupId);
    }
    let find = |name: &str| match authorizer.allows(request, Operation::Read, Resource::Topic(name)) {
        true => image.topics.id_of(name).ok_or(ErrorCode::UnknownTopicOrPartition),
        false => Err(ErrorCode::TopicAuthorizationFailed),
    };
    let asked: Vec<_> =
        body.topics.into_iter().map(|topic| (find(&topic.topic_name), topic.topic_name)).collect();
    let topics = Some(asked.iter().filter_map(|(id, _)| id.ok()).collect());
    let deleted = share_groups.delete_offsets(DeleteShareOffsets { group_id: body.group_id, topics });
    shard_replies::answer_later(&request.header, async move {
        let results = match deleted.await {
            Ok(results) => results,
            Err(error) => return refused(errors::share_offsets_error(&error)),
        };
        let responses =
            asked.into_iter().map(|(id, topic_name)| match id.map(|id| (id, results.get(&id).copied())) {
                Ok((topic_id, Some(Ok(())))) => TopicResult { topic_name, topic_id, ..Default::default() },
                Ok((topic_id, Some(Err(error)))) => {
                    not_deleted(topic_name, topic_id, error, &error.to_string())
                }
                Ok((_, None)) => not_deleted(
                    topic_name,
                    Uuid::ZERO,
                    ErrorCode::UnknownTopicOrPartition,
                    "the group has no offsets of the topic",
                ),
                Err(error) => not_deleted(topic_name, Uuid::ZERO, error, &error.to_string()),
            });
        DeleteShareGroupOffsetsResponse { responses: responses.collect(), ..Default::default() }
    })
}

fn not_deleted(topic_name: String, topic_id: Uuid, error: ErrorCode, words: &str) -> TopicResult {
    TopicResult {
        topic_name,
        topic_id,
        error_code: error.code(),
        error_message: Some(words.to_owned()),
        ..Default::default()
    }
}

fn refused(error: ErrorCode) -> DeleteShareGroupOffsetsResponse {
    DeleteShareGroupOffsetsResponse {
        error_code: error.code(),
        error_message: Some(error.to_string()),
        ..Default::default()
    }
}
