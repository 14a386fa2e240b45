//! DescribeQuorum (key 55), versions 0–2: the metadata quorum (KIP-595).
//!
//! v1 (KIP-836) when replicas fetched and had caught up; v2 (KIP-853) directories, the voters' endpoints, messages. Broker and
//! controller listeners; the controller answers. Needs DESCRIBE on the cluster, or CLUSTER_ACTION: who may copy the metadata log may
//! know where it ends. Exactly one partition can be requested: that of `__cluster_metadata`. Errors: CLUSTER_AUTHORIZATION_FAILED; of
//! the partition: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER. Observers are listed for five minutes after their last fetch.

use controller_node::ControllerHandle;
use net::Request;
use protocol::messages::describe_quorum_request::DescribeQuorumRequest;
use protocol::messages::describe_quorum_response::{
    DescribeQuorumResponse, Listener, Node, PartitionData, ReplicaState, TopicData,
};
use quorum::{FollowerService, ReplicaKey};
use types::ErrorCode;

use super::common::metadata_log::METADATA_TOPIC;
use crate::authorizer::{self, Authorizer, Operation, Resource};
use crate::common::controlled::Refusal;
use crate::exchange::{self, Handled};

/// Answers with the last published state of the quorum's leader.
pub(crate) fn handle(controller: &ControllerHandle, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: DescribeQuorumRequest = exchange::decode(request)?;
    if !authorizer.suffices(request, Operation::ClusterAction, Resource::Cluster)
        && !authorizer.allows(request, Operation::Describe, Resource::Cluster)
    {
        let denied = DescribeQuorumResponse {
            error_code: ErrorCode::ClusterAuthorizationFailed.code(),
            error_message: Some(authorizer::CLUSTER_DENIED.to_owned()),
            ..Default::default()
        };
        return exchange::answer(&request.header, &denied);
    }
    if !asks_for_metadata(&body) {
        return exchange::answer(&request.header, &unknown(body));
    }
    let followers = controller.followers();
    let response = match followers.is_leader() {
        true => described(followers, request.header.api_version),
        false => DescribeQuorumResponse {
            topics: vec![topic(METADATA_TOPIC.to_owned(), vec![refused(0, ErrorCode::NotLeaderOrFollower)])],
            ..Default::default()
        },
    };
    exchange::answer(&request.header, &response)
}

fn asks_for_metadata(body: &DescribeQuorumRequest) -> bool {
    let [topic] = body.topics.as_slice() else { return false };
    let [partition] = topic.partitions.as_slice() else { return false };
    topic.topic_name == METADATA_TOPIC && partition.partition_index == 0
}

fn unknown(body: DescribeQuorumRequest) -> DescribeQuorumResponse {
    let topics = body.topics.into_iter().map(|asked| {
        let partitions = asked.partitions.into_iter();
        let refused = partitions.map(|it| refused(it.partition_index, ErrorCode::UnknownTopicOrPartition));
        topic(asked.topic_name, refused.collect())
    });
    DescribeQuorumResponse { topics: topics.collect(), ..Default::default() }
}

fn described(followers: &FollowerService, version: i16) -> DescribeQuorumResponse {
    let (quorum, now_ms) = (followers.quorum(), followers.now_ms());
    let directory_id = |key: &ReplicaKey| match version {
        2.. => key.directory_id_or_zero(),
        _ => Default::default(),
    };
    let current_voters = quorum.voters.iter().map(|voter| {
        let is_leader = Some(voter.key.id) == quorum.leader_id;
        // The leader's own state is current; nothing is known about a voter that has not fetched from it.
        let known = followers.voter(&voter.key).filter(|_| !is_leader);
        let (log_end_offset, last_fetch_timestamp, last_caught_up_timestamp) = match known {
            _ if is_leader => (quorum.log_end.0, now_ms, now_ms),
            Some(state) => (state.log_end.0, state.last_fetch_ms, state.last_caught_up_ms),
            None => (-1, -1, -1),
        };
        ReplicaState {
            replica_id: voter.key.id.0,
            replica_directory_id: directory_id(&voter.key),
            log_end_offset,
            last_fetch_timestamp,
            last_caught_up_timestamp,
            ..Default::default()
        }
    });
    let observers = followers.observers().into_iter().map(|(key, state)| ReplicaState {
        replica_id: key.id.0,
        replica_directory_id: directory_id(&key),
        log_end_offset: state.log_end.0,
        last_fetch_timestamp: state.last_fetch_ms,
        last_caught_up_timestamp: state.last_caught_up_ms,
        ..Default::default()
    });
    let partition = PartitionData {
        leader_id: quorum.leader_id.map_or(-1, |leader| leader.0),
        leader_epoch: quorum.epoch.0,
        high_watermark: quorum.high_watermark.map_or(-1, |offset| offset.0),
        current_voters: current_voters.collect(),
        observers: observers.collect(),
        ..Default::default()
    };
    let nodes = quorum.voters.iter().map(|voter| {
        let listeners = voter.endpoints.iter().map(|(name, endpoint)| Listener {
            name: name.to_owned(),
            host: endpoint.host.clone(),
            port: endpoint.port,
            ..Default::default()
        });
        Node { node_id: voter.key.id.0, listeners: listeners.collect(), ..Default::default() }
    });
    DescribeQuorumResponse {
        topics: vec![topic(METADATA_TOPIC.to_owned(), vec![partition])],
        nodes: if version >= 2 { nodes.collect() } else { Vec::new() },
        ..Default::default()
    }
}

fn topic(topic_name: String, partitions: Vec<PartitionData>) -> TopicData {
    TopicData { topic_name, partitions, ..Default::default() }
}

fn refused(partition_index: i32, error: ErrorCode) -> PartitionData {
    let error_message = Some(error.name().to_owned());
    PartitionData { partition_index, error_code: error.code(), error_message, ..Default::default() }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, (error, message): Refusal) -> Handled {
    let response = DescribeQuorumResponse {
        error_code: error.code(),
        error_message: Some(message),
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}
