//! OffsetForLeaderEpoch (key 23), versions 2–4: where a leader epoch ends, so that clients notice truncation.
//!
//! v3 (KIP-320) replica id; v4 flexible. Broker listeners. Needs DESCRIBE on the topic (replicas: CLUSTER_ACTION). Errors per
//! partition: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH,
//! TOPIC_AUTHORIZATION_FAILED. The end of an unknown epoch is −1.

use broker::{Partitions, TopicKey};
use net::Request;
use protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition,
};
use protocol::messages::offset_for_leader_epoch_response::{
    EpochEndOffset, OffsetForLeaderEpochResponse, OffsetForLeaderTopicResult,
};
use types::{ErrorCode, LeaderEpoch, PartitionIndex};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::errors;
use crate::exchange::{self, Handled};

/// Answers at once.
pub(crate) fn handle(partitions: &Partitions, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: OffsetForLeaderEpochRequest = exchange::decode(request)?;
    let may_all = authorizer.suffices(request, Operation::ClusterAction, Resource::Cluster);
    let mut response = OffsetForLeaderEpochResponse::default();
    for topic in body.topics {
        let is_allowed =
            may_all || authorizer.allows(request, Operation::Describe, Resource::Topic(&topic.topic));
        let key = TopicKey::Name(topic.topic.as_str().into());
        let answer_one = |asked: &OffsetForLeaderPartition| {
            let mut epoch_end = EpochEndOffset {
                partition: asked.partition,
                leader_epoch: -1,
                end_offset: -1,
                ..Default::default()
            };
            match find(partitions, &key, asked, is_allowed) {
                Ok(Some((epoch, end_offset))) => {
                    epoch_end.leader_epoch = epoch;
                    epoch_end.end_offset = end_offset;
                }
                Ok(None) => {}
                Err(error) => epoch_end.error_code = error.code(),
            }
            epoch_end
        };
        let partitions = topic.partitions.iter().map(answer_one).collect();
        response.topics.push(OffsetForLeaderTopicResult {
            topic: topic.topic.clone(),
            partitions,
            ..Default::default()
        });
    }
    exchange::answer(&request.header, &response)
}

fn find(
    partitions: &Partitions,
    topic: &TopicKey,
    asked: &OffsetForLeaderPartition,
    is_allowed: bool,
) -> Result<Option<(i32, i64)>, ErrorCode> {
    if !is_allowed {
        return Err(ErrorCode::TopicAuthorizationFailed);
    }
    let partition = partitions
        .find(topic, PartitionIndex(asked.partition))
        .map_err(|error| errors::lookup_error(&error))?;
    // Only −1 means that there is no epoch. Other negative epochs are older than every epoch.
    let known = (asked.current_leader_epoch != -1).then_some(LeaderEpoch(asked.current_leader_epoch));
    partition.check_epoch(known).map_err(|error| errors::leadership_error(&error))?;
    let end = partition.end_offset_for_epoch(LeaderEpoch(asked.leader_epoch));
    Ok(end.map(|(epoch, end_offset)| (epoch.0, end_offset.0)))
}
