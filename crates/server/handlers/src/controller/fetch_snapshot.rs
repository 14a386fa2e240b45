//! FetchSnapshot (key 59), versions 0–1: a snapshot of the metadata in parts, for nodes whose log ends before the leader's
//! begins (KIP-630).
//!
//! v1 (KIP-853) the replica's directory, and where the leader is. Controller listeners. Needs CLUSTER_ACTION on the cluster.
//!
//! Errors of the whole answer: CLUSTER_AUTHORIZATION_FAILED, INCONSISTENT_CLUSTER_ID, INVALID_REQUEST. Of the partition:
//! UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, SNAPSHOT_NOT_FOUND,
//! POSITION_OUT_OF_RANGE, KAFKA_STORAGE_ERROR.

use controller_node::ControllerHandle;
use net::{Answer, Request};
use protocol::Records;
use protocol::messages::fetch_snapshot_request::{self, FetchSnapshotRequest};
use protocol::messages::fetch_snapshot_response::{
    FetchSnapshotResponse, LeaderIdAndEpoch, NodeEndpoint, PartitionSnapshot, SnapshotId, TopicSnapshot,
};
use quorum::{FollowerRefusal, FollowerService, OffsetAndEpoch, ReplicaKey, SnapshotPart};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset};

use super::common::metadata_log::{self, METADATA_TOPIC};
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::exchange::{self, Handled};

/// First version with the endpoint of the leader.
const ENDPOINTS_SINCE: i16 = 1;
/// `controller.quorum.fetch.snapshot.max.bytes`.
const BYTES_MAX: usize = 1024 * 1024;

/// Answers with the requested part.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: FetchSnapshotRequest = exchange::decode(request)?;
    let followers = controller.followers();
    let refuse = |error: ErrorCode| {
        let refused = FetchSnapshotResponse { error_code: error.code(), ..Default::default() };
        exchange::answer(&request.header, &refused)
    };
    if !authorizer.allows(request, Operation::ClusterAction, Resource::Cluster) {
        return refuse(ErrorCode::ClusterAuthorizationFailed);
    } else if body.cluster_id.as_deref().is_some_and(|id| id != followers.cluster_id()) {
        return refuse(ErrorCode::InconsistentClusterId);
    }
    let [topic] = body.topics.as_slice() else { return refuse(ErrorCode::InvalidRequest) };
    let [partition] = topic.partitions.as_slice() else { return refuse(ErrorCode::InvalidRequest) };
    let (mut partition_snapshot, region) = if topic.name != METADATA_TOPIC || partition.partition != 0 {
        (refused(partition, ErrorCode::UnknownTopicOrPartition), None)
    } else {
        let epoch = LeaderEpoch(partition.current_leader_epoch);
        let replica = ReplicaKey::new(NodeId(body.replica_id), partition.replica_directory_id);
        let noted = followers.note_snapshot_fetch((body.replica_id >= 0).then_some(replica), epoch).await;
        match noted.and_then(|()| part(followers, partition, body.max_bytes)) {
            Ok(SnapshotPart { region, size }) => {
                let length = u32::try_from(region.length).unwrap_or(u32::MAX);
                let part = PartitionSnapshot {
                    size: i64::try_from(size).unwrap_or(i64::MAX),
                    position: partition.position,
                    unaligned_records: Records::External { length, id: 0 },
                    ..refused(partition, ErrorCode::None)
                };
                (part, Some(region))
            }
            Err(refusal) => (refused(partition, metadata_log::error_code(&refusal)), None),
        }
    };
    let quorum = followers.quorum();
    partition_snapshot.current_leader = LeaderIdAndEpoch {
        leader_id: quorum.leader_id.map_or(-1, |leader| leader.0),
        leader_epoch: quorum.epoch.0,
        ..Default::default()
    };
    let endpoint = metadata_log::leader_endpoint(&quorum, &request.connection.listener)
        .filter(|_| request.header.api_version >= ENDPOINTS_SINCE);
    let node_endpoints = endpoint.map(|(leader, endpoint)| NodeEndpoint {
        node_id: leader.0,
        host: endpoint.host.clone(),
        port: endpoint.port,
        ..Default::default()
    });
    let response = FetchSnapshotResponse {
        topics: vec![TopicSnapshot {
            name: topic.name.clone(),
            partitions: vec![partition_snapshot],
            ..Default::default()
        }],
        node_endpoints: node_endpoints.into_iter().collect(),
        ..Default::default()
    };
    Ok(Answer::Now(exchange::respond(&request.header, &response, region.into_iter().collect())?))
}

fn part(
    followers: &FollowerService,
    partition: &fetch_snapshot_request::PartitionSnapshot,
    max_bytes: i32,
) -> Result<SnapshotPart, FollowerRefusal> {
    let id = &partition.snapshot_id;
    let id = OffsetAndEpoch::new(Offset(id.end_offset), LeaderEpoch(id.epoch));
    let bytes_max = usize::try_from(max_bytes).unwrap_or(0).min(BYTES_MAX);
    followers.fetch_snapshot(LeaderEpoch(partition.current_leader_epoch), id, partition.position, bytes_max)
}

fn refused(partition: &fetch_snapshot_request::PartitionSnapshot, error: ErrorCode) -> PartitionSnapshot {
    PartitionSnapshot {
        index: partition.partition,
        error_code: error.code(),
        snapshot_id: SnapshotId {
            end_offset: partition.snapshot_id.end_offset,
            epoch: partition.snapshot_id.epoch,
            ..Default::default()
        },
        ..Default::default()
    }
}
