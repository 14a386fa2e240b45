//! ShareAcknowledge (key 79), versions 1–2: a member of a share group accepts, releases or rejects records, or closes its session
//! (KIP-932).
//!
//! v2 (KIP-1222) renews locks. Broker listeners. Needs READ on the group and on each topic. The answer waits until the share coordinator
//! has written the acknowledgements.
//!
//! Errors of the whole request: UNSUPPORTED_VERSION (where `share.version` is 0), INVALID_REQUEST, SHARE_SESSION_NOT_FOUND,
//! INVALID_SHARE_SESSION_EPOCH, GROUP_AUTHORIZATION_FAILED. Errors of each partition: INVALID_REQUEST, INVALID_RECORD_STATE,
//! UNKNOWN_TOPIC_ID, UNKNOWN_TOPIC_OR_PARTITION (also if this broker holds no locks in the partition), NOT_LEADER_OR_FOLLOWER,
//! COORDINATOR_NOT_AVAILABLE, TOPIC_AUTHORIZATION_FAILED.

use std::collections::BTreeMap;

use broker::AppliedMetadata;
use broker::diskless::ClientZone;
use protocol::messages::share_acknowledge_request::ShareAcknowledgeRequest;
use protocol::messages::share_acknowledge_response::{
    LeaderIdAndEpoch, NodeEndpoint, PartitionData, ShareAcknowledgeResponse, ShareAcknowledgeTopicResponse,
};
use types::{ErrorCode, PartitionIndex, TopicIdPartition, Uuid};

use crate::broker::common::node_endpoints::ShareLeaders;
use crate::broker::common::share_members::{Acknowledged, Batch, ShareCall, merge_results};
use crate::broker::common::{errors, shard_replies};
use crate::exchange::{self, Handled};

/// Applies the acknowledgements.
pub(crate) fn handle(call: ShareCall<'_>) -> Handled {
    let ShareCall { share_groups, request, .. } = call;
    let body: ShareAcknowledgeRequest = exchange::decode(request)?;
    let member = call.member(body.group_id, body.member_id).and_then(|member| {
        let session = share_groups.continue_acknowledging(&member, body.share_session_epoch);
        session.map(|()| member).map_err(|error| (errors::session_error(&error), Some(error.to_string())))
    });
    let member = match member {
        Ok(member) => member,
        Err((error, error_message)) => {
            let response =
                ShareAcknowledgeResponse { error_code: error.code(), error_message, ..Default::default() };
            return exchange::answer(&request.header, &response);
        }
    };
    let mut batches = BTreeMap::<_, Vec<Batch>>::new();
    for topic in body.topics {
        for partition in topic.partitions {
            let id = TopicIdPartition {
                topic_id: topic.topic_id,
                partition: PartitionIndex(partition.partition_index),
            };
            let of_partition = partition.acknowledgement_batches.into_iter();
            batches
                .entry(id)
                .or_default()
                .extend(of_partition.map(|it| (it.first_offset, it.last_offset, it.acknowledge_types)));
        }
    }
    let (acknowledge, refused) =
        call.admit_acknowledgements(member, body.share_session_epoch, batches, body.is_renew_ack);
    let results = share_groups.acknowledge(&acknowledge);
    let acquisition_lock_timeout_ms = share_groups.lock_duration_ms(&acknowledge.member.group_id);
    let metadata = call.partitions.metadata().clone();
    let listener = request.connection.listener.clone();
    shard_replies::answer_later(&request.header, async move {
        ShareAcknowledgeResponse {
            acquisition_lock_timeout_ms,
            ..to_response(
                merge_results(refused, results.await),
                &metadata,
                &listener,
                acknowledge.zone.as_ref(),
            )
        }
    })
}

fn to_response(
    results: Acknowledged,
    metadata: &AppliedMetadata,
    listener: &str,
    zone: Option<&ClientZone>,
) -> ShareAcknowledgeResponse {
    let mut topics = BTreeMap::<Uuid, Vec<_>>::new();
    let mut leaders = ShareLeaders::default();
    for (id, result) in results {
        let (error, error_message) = result.err().unwrap_or((ErrorCode::None, None));
        let (leader_id, leader_epoch) = leaders.after(error, id, metadata, listener, zone);
        topics.entry(id.topic_id).or_default().push(PartitionData {
            partition_index: id.partition.0,
            error_code: error.code(),
            error_message,
            current_leader: LeaderIdAndEpoch { leader_id, leader_epoch, ..Default::default() },
            ..Default::default()
        });
    }
    let topic =
        |(topic_id, partitions)| ShareAcknowledgeTopicResponse { topic_id, partitions, ..Default::default() };
    let endpoints = leaders.0.into_iter().map(|(node_id, it)| NodeEndpoint {
        node_id,
        host: it.host,
        port: it.port,
        rack: it.rack,
        ..Default::default()
    });
    ShareAcknowledgeResponse {
        responses: topics.into_iter().map(topic).collect(),
        node_endpoints: endpoints.collect(),
        ..Default::default()
    }
}
