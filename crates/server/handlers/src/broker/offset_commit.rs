//! OffsetCommit (key 8), versions 2–10: how far a group has read.
//!
//! v2–4 a retention of its own; v3 throttle time; v6 (KIP-320) leader epochs; v7 (KIP-345) group instance id; v8
//! flexible; v9 (KIP-848) a member epoch in place of the generation, with GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH; v10
//! (KIP-848) topic ids. Broker listeners. Needs READ on the group and on each topic.
//!
//! Errors of each partition: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, TOPIC_AUTHORIZATION_FAILED, OFFSET_METADATA_TOO_LARGE,
//! and those of the whole request, repeated for each partition: UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, FENCED_INSTANCE_ID,
//! REBALANCE_IN_PROGRESS, GROUP_ID_NOT_FOUND, STALE_MEMBER_EPOCH, GROUP_AUTHORIZATION_FAILED, COORDINATOR_LOAD_IN_PROGRESS,
//! NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, UNKNOWN_SERVER_ERROR (larger than the topic takes).

use std::sync::Arc;

use broker::AppliedMetadata;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::offsets::CommitOffsets;
use net::Request;
use protocol::messages::offset_commit_request::{OffsetCommitRequest, OffsetCommitRequestPartition};
use protocol::messages::offset_commit_response::{
    OffsetCommitResponse, OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::commits::{self, AskedOffset, AskedTopic, CommitResults, TopicResults};
use crate::broker::common::group_replies::{self, group_reply};
use crate::exchange::{self, Handled};

/// First version with an error for groups that do not exist.
const GROUP_ID_NOT_FOUND_SINCE: i16 = 9;
/// First version that names topics by id.
const TOPIC_IDS_SINCE: i16 = 10;

/// Asks the group for what exists and may be read.
pub(crate) fn handle(
    metadata: &AppliedMetadata,
    groups: &Arc<GroupCoordinator>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: OffsetCommitRequest = exchange::decode(request)?;
    let image = metadata.image();
    let version = request.header.api_version;
    let may_read = |resource: Resource<'_>| authorizer.allows(request, Operation::Read, resource);
    let is_allowed = may_read(Resource::Group(&body.group_id));
    let (mut results, mut offsets) = (CommitResults::new(version >= TOPIC_IDS_SINCE), Vec::new());
    for topic in body.topics {
        let named = AskedTopic { id: topic.topic_id, name: &topic.name };
        let asked = topic.partitions.into_iter().map(asked_offset);
        match is_allowed {
            true => results.sort(&image, |name| may_read(Resource::Topic(name)), named, asked, &mut offsets),
            false => results.refuse(named, asked.map(|it| it.partition), ErrorCode::GroupAuthorizationFailed),
        }
    }
    if offsets.is_empty() {
        return exchange::answer(&request.header, &response(results.finish(|_| ErrorCode::None)));
    }
    if body.generation_id_or_member_epoch < 0 {
        authorizer.record_reset(request, &body.group_id, &offsets);
    }
    let called = groups.ask(
        &body.group_id,
        CommitOffsets {
            group_id: body.group_id.clone(),
            member_id: body.member_id,
            group_instance_id: body.group_instance_id,
            generation_or_member_epoch: body.generation_id_or_member_epoch,
            knows_member_epochs: version >= GROUP_ID_NOT_FOUND_SINCE,
            retention_ms: Some(body.retention_time_ms).filter(|retention_ms| *retention_ms != -1),
            offsets,
        },
    );
    group_replies::answer(&request.header, called, move |reply| {
        let reply = group_reply(reply).map_err(|error| match error {
            // Older clients know no group that is not there, only a generation that is not.
            ErrorCode::GroupIdNotFound if version < GROUP_ID_NOT_FOUND_SINCE => ErrorCode::IllegalGeneration,
            error => error,
        });
        response(results.finish(|at| commits::result_at(&reply, at)))
    })
}

fn asked_offset(partition: OffsetCommitRequestPartition) -> AskedOffset {
    AskedOffset {
        partition: partition.partition_index,
        offset: partition.committed_offset,
        leader_epoch: partition.committed_leader_epoch,
        metadata: partition.committed_metadata,
    }
}

fn response(topics: Vec<TopicResults>) -> OffsetCommitResponse {
    let partition = |(partition_index, error): (i32, ErrorCode)| OffsetCommitResponsePartition {
        partition_index,
        error_code: error.code(),
        ..Default::default()
    };
    let topics = topics.into_iter().map(|topic| OffsetCommitResponseTopic {
        name: topic.name,
        topic_id: topic.id,
        partitions: topic.partitions.into_iter().map(partition).collect(),
        ..Default::default()
    });
    OffsetCommitResponse { topics: topics.collect(), ..Default::default() }
}
