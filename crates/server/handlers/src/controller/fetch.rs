//! Fetch (key 1) on a controller's listener, versions 4–18: the metadata log, for nodes that follow it (KIP-595).
//!
//! v12 diverging epochs, the current leader, snapshot ids; v13 (KIP-516) the topic's id; v15 (KIP-903) replica state; v16
//! (KIP-951) the endpoint of the leader; v17 (KIP-853) the replica's directory; v18 (KIP-1166) its high watermark. Needs
//! CLUSTER_ACTION on the cluster. Exactly one partition can be requested: that of `__cluster_metadata`.
//!
//! Errors of the whole answer: CLUSTER_AUTHORIZATION_FAILED, INCONSISTENT_CLUSTER_ID, INVALID_REQUEST. Of the partition:
//! INVALID_REQUEST, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, BROKER_NOT_AVAILABLE,
//! KAFKA_STORAGE_ERROR.

use std::time::Duration;

use controller_node::ControllerHandle;
use io::FileRegion;
use net::{Answer, Request, RequestHeader, Response};
use protocol::Records;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use protocol::messages::fetch_response::{
    EpochEndOffset, FetchResponse, FetchableTopicResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionData,
    SnapshotId,
};
use quorum::{
    FollowerAnswer, FollowerFetch, FollowerRefusal, FollowerService, OffsetAndEpoch, QuorumInfo, ReplicaKey,
};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, Uuid};

use super::common::metadata_log::{self, METADATA_TOPIC};
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::exchange::{self, Handled};

/// First version that names the topic by its id.
const TOPIC_ID_SINCE: i16 = 13;
/// First version with the endpoint of the leader.
const ENDPOINTS_SINCE: i16 = 16;
/// First version with the high watermark of the replica.
const HIGH_WATERMARK_SINCE: i16 = 18;
/// `controller.quorum.fetch.max.bytes`.
const BYTES_MAX: usize = 1024 * 1024;

/// Answers immediately if there are new records, else waits.
pub(crate) fn handle(controller: &ControllerHandle, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: FetchRequest = exchange::decode(request)?;
    let followers = controller.followers();
    let refuse = |error: ErrorCode| {
        exchange::answer(&request.header, &FetchResponse { error_code: error.code(), ..Default::default() })
    };
    if !authorizer.allows(request, Operation::ClusterAction, Resource::Cluster) {
        return exchange::answer(&request.header, &denied(&body, request.header.api_version));
    } else if body.cluster_id.as_deref().is_some_and(|id| id != followers.cluster_id()) {
        return refuse(ErrorCode::InconsistentClusterId);
    }
    let version = request.header.api_version;
    let Some(partition) = asked_partition(&body.topics, version) else {
        return refuse(ErrorCode::InvalidRequest);
    };
    let (header, listener) = (request.header.clone(), request.connection.listener.clone());
    let Some(fetch) = read(&body, partition, version) else {
        let refused = PartitionData { error_code: ErrorCode::InvalidRequest.code(), ..Default::default() };
        return Ok(Answer::Now(respond(followers, &followers.quorum(), &header, &listener, refused, None)));
    };
    let max_wait = Duration::from_millis(u64::try_from(body.max_wait_ms).unwrap_or(0));
    if !followers.may_commit(&fetch) {
        let answer = followers.fetch(&fetch);
        if max_wait.is_zero() || followers.is_news(&fetch, &answer) {
            return Ok(Answer::Now(to_response(followers, &header, &listener, fetch.epoch, answer)));
        }
    }
    let followers = followers.clone();
    let epoch = fetch.epoch;
    Ok(Answer::Later(Box::pin(async move {
        let answer = followers.clone().fetch_later(fetch, max_wait).await;
        to_response(&followers, &header, &listener, epoch, answer)
    })))
}

/// The answer to a client that may not follow the metadata log: with the error for each requested partition, unless topics have ids.
fn denied(body: &FetchRequest, version: i16) -> FetchResponse {
    let error_code = ErrorCode::ClusterAuthorizationFailed.code();
    let partition = |asked: &FetchPartition| PartitionData {
        partition_index: asked.partition,
        error_code,
        high_watermark: -1,
        records: Some(Records::default()),
        ..Default::default()
    };
    let topics = body.topics.iter().filter(|_| version < TOPIC_ID_SINCE);
    let responses = topics.map(|asked| FetchableTopicResponse {
        topic: asked.topic.clone(),
        partitions: asked.partitions.iter().map(partition).collect(),
        ..Default::default()
    });
    FetchResponse { error_code, responses: responses.collect(), ..Default::default() }
}

fn asked_partition(topics: &[FetchTopic], version: i16) -> Option<&FetchPartition> {
    let [topic] = topics else { return None };
    let [partition] = topic.partitions.as_slice() else { return None };
    let is_metadata = match version {
        TOPIC_ID_SINCE.. => topic.topic_id == Uuid::METADATA_TOPIC,
        _ => topic.topic == METADATA_TOPIC,
    };
    (is_metadata && partition.partition == 0).then_some(partition)
}

/// The requested range; `None` if the numbers are invalid.
fn read(body: &FetchRequest, partition: &FetchPartition, version: i16) -> Option<FollowerFetch> {
    let FetchPartition { fetch_offset, last_fetched_epoch, current_leader_epoch, .. } = *partition;
    if fetch_offset < 0 || last_fetched_epoch < 0 || current_leader_epoch < 0 {
        return None;
    }
    let replica_id = if version >= 15 { body.replica_state.replica_id } else { body.replica_id };
    let replica = ReplicaKey::new(NodeId(replica_id), partition.replica_directory_id);
    let bytes_max = usize::try_from(body.max_bytes.min(partition.partition_max_bytes)).unwrap_or(0);
    Some(FollowerFetch {
        replica: (replica_id >= 0).then_some(replica),
        epoch: LeaderEpoch(current_leader_epoch),
        log_end: OffsetAndEpoch::new(Offset(fetch_offset), LeaderEpoch(last_fetched_epoch)),
        // Older replicas learn it with the next records.
        high_watermark: Offset(if version >= HIGH_WATERMARK_SINCE {
            partition.high_watermark
        } else {
            i64::MAX
        }),
        bytes_max: bytes_max.min(BYTES_MAX),
    })
}

fn to_response(
    followers: &FollowerService,
    header: &RequestHeader,
    listener: &str,
    epoch: LeaderEpoch,
    answer: Result<FollowerAnswer, FollowerRefusal>,
) -> Response {
    let (mut region, quorum) = (None, followers.quorum());
    let data = match answer {
        // Another replica leads by now. What it has committed says nothing about these records.
        Ok(_) if quorum.epoch != epoch => {
            PartitionData { error_code: ErrorCode::FencedLeaderEpoch.code(), ..Default::default() }
        }
        Ok(FollowerAnswer::Records(records)) => {
            region = records;
            PartitionData::default()
        }
        Ok(FollowerAnswer::Copied(records)) => {
            PartitionData { records: Some(Records::Bytes(records)), ..Default::default() }
        }
        Ok(FollowerAnswer::Diverging(end)) => PartitionData {
            diverging_epoch: EpochEndOffset {
                epoch: end.epoch.0,
                end_offset: end.offset.0,
                ..Default::default()
            },
            ..Default::default()
        },
        Ok(FollowerAnswer::Snapshot(id)) => PartitionData {
            snapshot_id: SnapshotId { end_offset: id.offset.0, epoch: id.epoch.0, ..Default::default() },
            ..Default::default()
        },
        Err(refusal) => {
            PartitionData { error_code: metadata_log::error_code(&refusal).code(), ..Default::default() }
        }
    };
    respond(followers, &quorum, header, listener, data, region)
}

fn respond(
    followers: &FollowerService,
    quorum: &QuorumInfo,
    header: &RequestHeader,
    listener: &str,
    data: PartitionData,
    region: Option<FileRegion>,
) -> Response {
    let records = region
        .as_ref()
        .map(|region| Records::External { length: u32::try_from(region.length).unwrap_or(u32::MAX), id: 0 });
    let partition = PartitionData {
        high_watermark: quorum.high_watermark.map_or(-1, |offset| offset.0),
        log_start_offset: followers.log_start().0,
        current_leader: LeaderIdAndEpoch {
            leader_id: quorum.leader_id.map_or(-1, |leader| leader.0),
            leader_epoch: quorum.epoch.0,
            ..Default::default()
        },
        records: records.or(data.records).or(Some(Records::default())),
        ..data
    };
    let by_id = header.api_version >= TOPIC_ID_SINCE;
    let topic = FetchableTopicResponse {
        topic: if by_id { String::new() } else { METADATA_TOPIC.to_owned() },
        topic_id: if by_id { Uuid::METADATA_TOPIC } else { Uuid::ZERO },
        partitions: vec![partition],
        ..Default::default()
    };
    let endpoint =
        metadata_log::leader_endpoint(quorum, listener).filter(|_| header.api_version >= ENDPOINTS_SINCE);
    let node_endpoints = endpoint.map(|(leader, endpoint)| NodeEndpoint {
        node_id: leader.0,
        host: endpoint.host.clone(),
        port: endpoint.port.into(),
        ..Default::default()
    });
    let response = FetchResponse {
        responses: vec![topic],
        node_endpoints: node_endpoints.into_iter().collect(),
        ..Default::default()
    };
    exchange::respond(header, &response, region.into_iter().collect()).unwrap_or_else(|error| {
        tracing::error!(code = "program-error", %error, "a Fetch response could not be encoded");
        Response::default()
    })
}
