//! The effects of the state machine, which are requests to send, and the events with their results.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use protocol::messages::fetch_request::FetchRequest;
use protocol::messages::fetch_response::FetchResponse;
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use protocol::messages::heartbeat_request::HeartbeatRequest;
use protocol::messages::heartbeat_response::HeartbeatResponse;
use protocol::messages::join_group_request::JoinGroupRequest;
use protocol::messages::join_group_response::JoinGroupResponse;
use protocol::messages::leave_group_request::LeaveGroupRequest;
use protocol::messages::list_offsets_request::ListOffsetsRequest;
use protocol::messages::list_offsets_response::ListOffsetsResponse;
use protocol::messages::offset_commit_request::OffsetCommitRequest;
use protocol::messages::offset_commit_response::OffsetCommitResponse;
use protocol::messages::offset_fetch_request::OffsetFetchRequest;
use protocol::messages::offset_fetch_response::OffsetFetchResponse;
use protocol::messages::offset_for_leader_epoch_request::OffsetForLeaderEpochRequest;
use protocol::messages::offset_for_leader_epoch_response::OffsetForLeaderEpochResponse;
use protocol::messages::sync_group_request::SyncGroupRequest;
use protocol::messages::sync_group_response::SyncGroupResponse;
use types::{ErrorCode, NodeId, TopicName, TopicPartition, Uuid};

use crate::consumer::assignor::Offered;
use crate::error::ClientError;

/// The partitions of a request, with the token of their state. The response is ignored for a partition whose
/// token has changed.
pub(crate) type Asked = BTreeMap<TopicPartition, u64>;

/// The topics of a metadata request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MetadataWanted {
    All,
    Topics(Vec<TopicName>),
    /// Topics whose names are unknown, by their ids.
    Ids(Vec<Uuid>),
}

/// The result of a metadata request. The metadata itself is in the cache of the client.
#[derive(Clone, Debug, Default)]
pub(crate) struct MetadataAnswer {
    /// The names of all topics, if all were requested.
    pub(crate) all: Option<Vec<TopicName>>,
    pub(crate) errors: Vec<(TopicName, ErrorCode)>,
}

/// A request to send. Requests to the group coordinator must be sent in order.
#[derive(Debug)]
pub(crate) enum Effect {
    Metadata(MetadataWanted),
    FindCoordinator(FindCoordinatorRequest),
    /// A request to the group coordinator at this address.
    Coordinator {
        address: String,
        call: CoordinatorCall,
    },
    /// Requests the partitions of a group's topics, which the group leader assigns.
    GroupTopics {
        attempt: u64,
        topics: Vec<TopicName>,
    },
    Offsets {
        node: NodeId,
        asked: Asked,
        request: ListOffsetsRequest,
    },
    Epochs {
        node: NodeId,
        asked: Asked,
        request: OffsetForLeaderEpochRequest,
    },
    Fetch {
        node: NodeId,
        round: u64,
        asked: Asked,
        names: BTreeMap<Uuid, TopicName>,
        request: FetchRequest,
        newest: i16,
    },
}

/// A request to the group coordinator.
#[derive(Debug)]
pub(crate) enum CoordinatorCall {
    Join {
        attempt: u64,
        request: JoinGroupRequest,
        time_limit: Duration,
    },
    Sync {
        attempt: u64,
        request: SyncGroupRequest,
        time_limit: Duration,
    },
    Heartbeat {
        attempt: u64,
        request: HeartbeatRequest,
    },
    Leave(LeaveGroupRequest),
    ConsumerHeartbeat {
        attempt: u64,
        request: ConsumerGroupHeartbeatRequest,
    },
    /// The last heartbeat of a member, which leaves the group.
    ConsumerLeave(ConsumerGroupHeartbeatRequest),
    Commit {
        id: u64,
        request: OffsetCommitRequest,
    },
    /// Requests committed offsets. With an id, they are for a call of the application, otherwise for
    /// partitions without a position.
    CommittedOffsets {
        id: Option<u64>,
        asked: Asked,
        request: OffsetFetchRequest,
    },
}

/// The result of an effect.
#[derive(Debug)]
pub(crate) enum Event {
    Metadata(Result<MetadataAnswer, ClientError>),
    Coordinator(Result<FindCoordinatorResponse, ClientError>),
    Joined {
        attempt: u64,
        answer: Result<JoinGroupResponse, ClientError>,
    },
    GroupTopics {
        attempt: u64,
        answer: Result<Offered, ClientError>,
    },
    Synced {
        attempt: u64,
        answer: Result<SyncGroupResponse, ClientError>,
    },
    Heartbeat {
        attempt: u64,
        answer: Result<HeartbeatResponse, ClientError>,
    },
    ConsumerHeartbeat {
        attempt: u64,
        answer: Result<ConsumerGroupHeartbeatResponse, ClientError>,
    },
    /// The coordinator has confirmed that the member left, or could not be reached.
    Left,
    Committed {
        id: u64,
        answer: Result<OffsetCommitResponse, ClientError>,
    },
    CommittedOffsets {
        id: Option<u64>,
        asked: Asked,
        answer: Result<OffsetFetchResponse, ClientError>,
    },
    Offsets {
        asked: Asked,
        answer: Result<ListOffsetsResponse, ClientError>,
    },
    Epochs {
        asked: Asked,
        answer: Result<OffsetForLeaderEpochResponse, ClientError>,
    },
    Fetched {
        node: NodeId,
        round: u64,
        asked: Asked,
        names: BTreeMap<Uuid, TopicName>,
        answer: Result<FetchResponse, ClientError>,
    },
}
