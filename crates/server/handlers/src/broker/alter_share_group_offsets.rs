//! AlterShareGroupOffsets (key 91), version 0: sets where a share group without members starts in partitions, and forgets what it has
//! done after that (KIP-932).
//!
//! Broker listeners. Needs READ on the group and on each topic. A group that does not exist is created.
//!
//! Errors of the whole: UNSUPPORTED_VERSION (where `share.version` is 0), INVALID_GROUP_ID, GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP,
//! NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED. Of each partition:
//! UNKNOWN_TOPIC_OR_PARTITION, FENCED_STATE_EPOCH, COORDINATOR_NOT_AVAILABLE, TOPIC_AUTHORIZATION_FAILED.

use std::collections::BTreeMap;
use std::sync::Arc;

use broker::share_groups::ShareGroups;
use group_coordinator::share::AlterShareOffsets;
use metadata::MetadataImage;
use net::Request;
use protocol::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequest;
use protocol::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponse, AlterShareGroupOffsetsResponsePartition as PartitionResult,
    AlterShareGroupOffsetsResponseTopic as TopicResult,
};
use types::{ErrorCode, Offset, PartitionIndex, TopicIdPartition, Uuid};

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
    let body: AlterShareGroupOffsetsRequest = exchange::decode(request)?;
    let may_read = |resource| authorizer.allows(request, Operation::Read, resource);
    let refuse = |error| exchange::answer(&request.header, &refused(error));
    if !share_groups.is_enabled() {
        return refuse(ErrorCode::UnsupportedVersion);
    }
    if !may_read(Resource::Group(&body.group_id)) {
        return refuse(ErrorCode::GroupAuthorizationFailed);
    }
    if body.group_id.is_empty() {
        return refuse(ErrorCode::InvalidGroupId);
    }
    let (mut start_offsets, mut topics) = (BTreeMap::new(), Vec::new());
    for topic in &body.topics {
        let is_allowed = may_read(Resource::Topic(&topic.topic_name));
        let topic_id = image.topics.id_of(&topic.topic_name).filter(|_| is_allowed).unwrap_or(Uuid::ZERO);
        let ids = topic
            .partitions
            .iter()
            .map(|it| TopicIdPartition { topic_id, partition: PartitionIndex(it.partition_index) });
        let asked = ids.clone().zip(topic.partitions.iter().map(|it| Offset(it.start_offset)));
        start_offsets
            .extend(asked.filter(|(id, _)| image.topics.partition(topic_id, id.partition).is_some()));
        let otherwise =
            if is_allowed { ErrorCode::UnknownTopicOrPartition } else { ErrorCode::TopicAuthorizationFailed };
        topics.push((topic.topic_name.clone(), topic_id, ids.collect::<Vec<_>>(), otherwise));
    }
    let altered =
        share_groups.alter_offsets(AlterShareOffsets { group_id: body.group_id.clone(), start_offsets });
    shard_replies::answer_later(&request.header, async move {
        let results = match altered.await {
            Ok(results) => results,
            Err(error) => return refused(errors::share_offsets_error(&error)),
        };
        let responses = topics.into_iter().map(|(topic_name, topic_id, ids, otherwise)| {
            let partitions = ids
                .iter()
                .map(|id| to_result(id.partition, results.get(id).copied().unwrap_or(Err(otherwise))));
            TopicResult { topic_name, topic_id, partitions: partitions.collect(), ..Default::default() }
        });
        AlterShareGroupOffsetsResponse { responses: responses.collect(), ..Default::default() }
    })
}

fn to_result(index: PartitionIndex, result: Result<(), ErrorCode>) -> PartitionResult {
    let (error_code, error_message) =
        result.err().map_or((0, None), |error| (error.code(), Some(error.to_string())));
    PartitionResult { partition_index: index.0, error_code, error_message, ..Default::default() }
}

fn refused(error: ErrorCode) -> AlterShareGroupOffsetsResponse {
    AlterShareGroupOffsetsResponse {
        error_code: error.code(),
        error_message: Some(error.to_string()),
        ..Default::default()
    }
}
