//! OffsetDelete (key 47), version 0: deletes offsets of topics that a group does not read any more (KIP-496).
//!
//! Broker listeners. Needs DELETE on the group and READ on each topic. Errors of the whole: INVALID_GROUP_ID,
//! GROUP_ID_NOT_FOUND, NON_EMPTY_GROUP, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE,
//! GROUP_AUTHORIZATION_FAILED; of each partition: GROUP_SUBSCRIBED_TO_TOPIC, UNKNOWN_TOPIC_OR_PARTITION,
//! TOPIC_AUTHORIZATION_FAILED.

use std::sync::Arc;

use broker::AppliedMetadata;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::offsets::DeleteOffsets;
use net::Request;
use protocol::messages::offset_delete_request::OffsetDeleteRequest;
use protocol::messages::offset_delete_response::{
    OffsetDeleteResponse, OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use types::{ErrorCode, PartitionIndex, TopicPartition};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::doubled::Places;
use crate::broker::common::errors;
use crate::broker::common::group_replies::{self, group_reply};
use crate::exchange::{self, Handled};

/// Asks the group for what exists and may be read.
pub(crate) fn handle(
    metadata: &AppliedMetadata,
    groups: &Arc<GroupCoordinator>,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: OffsetDeleteRequest = exchange::decode(request)?;
    if !authorizer.allows(request, Operation::Delete, Resource::Group(&body.group_id)) {
        return exchange::answer(&request.header, &refused(ErrorCode::GroupAuthorizationFailed));
    }
    let image = metadata.image();
    let mut builder = ResponseBuilder::default();
    let mut partitions = Vec::new();
    for topic in body.topics {
        let found = image.topics.by_name(&topic.name);
        let may_read = authorizer.allows(request, Operation::Read, Resource::Topic(&topic.name));
        for partition in topic.partitions {
            let index = partition.partition_index;
            let is_there = found.is_some_and(|found| found.partition(PartitionIndex(index)).is_some());
            match (may_read, is_there) {
                (false, _) => builder.add(&topic.name, index, ErrorCode::TopicAuthorizationFailed),
                (true, false) => builder.add(&topic.name, index, ErrorCode::UnknownTopicOrPartition),
                (true, true) => partitions.push(TopicPartition::new(topic.name.as_str(), index)),
            }
        }
    }
    if body.group_id.is_empty() {
        return exchange::answer(&request.header, &refused(ErrorCode::InvalidGroupId));
    }
    let delete = DeleteOffsets { group_id: body.group_id.clone(), partitions };
    let called = groups.ask(&body.group_id, delete);
    group_replies::answer(&request.header, called, move |reply| match group_reply(reply) {
        Ok(deleted) => {
            for it in deleted {
                let error = it.error.map_or(ErrorCode::None, |error| errors::group_error(&error));
                builder.add(&it.partition.topic, it.partition.partition.0, error);
            }
            builder.response
        }
        Err(error) => refused(error),
    })
}

/// The answer as it grows, each topic once.
#[derive(Default)]
struct ResponseBuilder {
    response: OffsetDeleteResponse,
    /// Of the topics, by name.
    places: Places<String>,
}

impl ResponseBuilder {
    fn add(&mut self, name: &str, partition_index: i32, error: ErrorCode) {
        let topics = &mut self.response.topics;
        let place = self.places.of(name.to_owned(), topics.len());
        if place == topics.len() {
            topics.push(OffsetDeleteResponseTopic { name: name.to_owned(), ..Default::default() });
        }
        let result = OffsetDeleteResponsePartition { partition_index, error_code: error.code() };
        topics[place].partitions.push(result);
    }
}

fn refused(error: ErrorCode) -> OffsetDeleteResponse {
    OffsetDeleteResponse { error_code: error.code(), ..Default::default() }
}
