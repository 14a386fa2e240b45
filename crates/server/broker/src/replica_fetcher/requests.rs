//! The requests of fetchers, and how they read the responses.

use config::ReplicationConfig;
use protocol::messages::fetch_request::{
    FetchPartition, FetchRequest, FetchTopic, ForgottenTopic, ReplicaState,
};
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::messages::list_offsets_response::ListOffsetsResponse;
use replication::follower::FetchPlan;
use types::{BrokerEpoch, ErrorCode, LeaderEpoch, NodeId, Offset, TopicIdPartition, TopicPartition};

/// First version that names topics by id (KIP-516). Every broker of a cluster with a supported `metadata.version` speaks it.
pub(super) const FETCH_VERSION_MIN: i16 = 13;

/// The end of the log in ListOffsets. Replicas receive the log end offset, consumers the high watermark.
pub(super) const LATEST: i64 = -1;
/// Stands for the first offset that can be read.
pub(super) const EARLIEST: i64 = -2;

/// A fetch as a replica. `broker_epoch` is that of this broker's registration: the leader takes no replica into the ISR
/// that has been restarted since.
pub(super) fn fetch(
    plan: FetchPlan,
    node_id: NodeId,
    broker_epoch: BrokerEpoch,
    config: &ReplicationConfig,
) -> FetchRequest {
    let mut topics: Vec<FetchTopic> = Vec::new();
    for (id, position) in plan.partitions {
        let partition = FetchPartition {
            partition: id.partition.0,
            current_leader_epoch: position.leader_epoch.0,
            fetch_offset: position.fetch_offset.0,
            last_fetched_epoch: position.last_epoch.unwrap_or(LeaderEpoch::NONE).0,
            log_start_offset: position.log_start.0,
            partition_max_bytes: config.replica_fetch_max_bytes,
            ..Default::default()
        };
        match topics.last_mut().filter(|topic| topic.topic_id == id.topic_id) {
            Some(topic) => topic.partitions.push(partition),
            None => topics.push(FetchTopic {
                topic_id: id.topic_id,
                partitions: vec![partition],
                ..Default::default()
            }),
        }
    }
    let mut forgotten_topics_data: Vec<ForgottenTopic> = Vec::new();
    for id in plan.forgotten {
        match forgotten_topics_data.last_mut().filter(|topic| topic.topic_id == id.topic_id) {
            Some(topic) => topic.partitions.push(id.partition.0),
            None => forgotten_topics_data.push(ForgottenTopic {
                topic_id: id.topic_id,
                partitions: vec![id.partition.0],
                ..Default::default()
            }),
        }
    }
    FetchRequest {
        replica_state: ReplicaState {
            replica_id: node_id.0,
            replica_epoch: broker_epoch.0,
            ..Default::default()
        },
        max_wait_ms: plan.wait_max.map_or(config.replica_fetch_wait_max_ms, |max| {
            i32::try_from(max.as_millis()).unwrap_or(i32::MAX).min(config.replica_fetch_wait_max_ms)
        }),
        min_bytes: config.replica_fetch_min_bytes,
        max_bytes: config.replica_fetch_response_max_bytes,
        session_id: plan.session_id,
        session_epoch: plan.session_epoch,
        topics,
        forgotten_topics_data,
        ..Default::default()
    }
}

/// A partition in a request to its leader.
#[derive(Clone, Debug)]
pub(super) struct Asked {
    pub(super) id: TopicIdPartition,
    pub(super) name: TopicPartition,
    pub(super) leader_epoch: LeaderEpoch,
}

/// Asks as a replica where logs begin ([`EARLIEST`]) or end ([`LATEST`]).
pub(super) fn list_offsets(partitions: &[Asked], timestamp: i64, node_id: NodeId) -> ListOffsetsRequest {
    let mut topics: Vec<ListOffsetsTopic> = Vec::new();
    for Asked { name, leader_epoch, .. } in partitions {
        let partition = ListOffsetsPartition {
            partition_index: name.partition.0,
            current_leader_epoch: leader_epoch.0,
            timestamp,
            ..Default::default()
        };
        match topics.last_mut().filter(|topic| *topic.name == *name.topic) {
            Some(topic) => topic.partitions.push(partition),
            None => topics.push(ListOffsetsTopic {
                name: name.topic.to_string(),
                partitions: vec![partition],
                ..Default::default()
            }),
        }
    }
    ListOffsetsRequest { replica_id: node_id.0, topics, ..Default::default() }
}

/// The leader's response for one partition.
pub(super) fn listed_offset(
    response: &ListOffsetsResponse,
    name: &TopicPartition,
) -> Result<Offset, ErrorCode> {
    let topics = response.topics.iter().filter(|topic| *topic.name == *name.topic);
    let mut partitions = topics.flat_map(|topic| &topic.partitions);
    let listed = partitions.find(|partition| partition.partition_index == name.partition.0);
    let listed = listed.ok_or(ErrorCode::UnknownTopicOrPartition)?;
    match error_code(listed.error_code) {
        ErrorCode::None => Ok(Offset(listed.offset)),
        error => Err(error),
    }
}

pub(super) fn error_code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}
