//! A heartbeat and its answer, as domain types.

use std::collections::BTreeMap;
use std::sync::Arc;

use types::TopicName;

use super::member::Endpoint;
use super::task::{TaskOffsets, Tasks};
use super::topology::{InternalTopic, Topology};
use crate::GroupError;

/// StreamsGroupHeartbeat. What is `None` has not changed since the last one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsHeartbeat {
    /// The `application.id`.
    pub group_id: String,
    /// Chosen by the member.
    pub member_id: String,
    /// 0 joins, −1 leaves, and −2 leaves but keeps the tasks of a static member.
    pub member_epoch: i32,
    /// The version of the list of endpoints that the member has.
    pub endpoints_epoch: i32,
    /// Its `group.instance.id`.
    pub instance_id: Option<String>,
    /// Its `client.rack`.
    pub rack_id: Option<String>,
    /// Its `client.id`.
    pub client_id: String,
    /// Its address.
    pub client_host: String,
    /// How long it may take to revoke tasks.
    pub rebalance_timeout_ms: Option<i32>,
    /// Only when it joins, and without a [`Topology::mistake`].
    pub topology: Option<Arc<Topology>>,
    /// The tasks that it runs.
    pub owned: Option<Tasks>,
    /// Its process.
    pub process_id: Option<String>,
    /// Its `application.server`.
    pub endpoint: Option<Endpoint>,
    /// Its `client.tag.*`.
    pub client_tags: Option<BTreeMap<String, String>>,
    /// How far its copies of state have come.
    pub offsets: Option<Arc<TaskOffsets>>,
    /// Where their changelogs end.
    pub end_offsets: Option<Arc<TaskOffsets>>,
    /// Asks all members to stop.
    pub shuts_down: bool,
    /// Whether the version of the request knows topology descriptions and [`StatusCode::MissingClientTags`] (v1+).
    pub knows_descriptions: bool,
}

/// The answer to a [`StreamsHeartbeat`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsHeartbeatAnswer {
    /// The epoch for the next heartbeat.
    pub member_epoch: i32,
    /// When to send it.
    pub heartbeat_interval_ms: i32,
    /// How often to report offsets.
    pub task_offset_interval_ms: i32,
    /// The lag at which a warm-up task reports them at once, in records; `None` for a member that has left.
    pub acceptable_recovery_lag: Option<i64>,
    /// What the application should know.
    pub statuses: Vec<Status>,
    /// The tasks that the member has to run, unless it knows them.
    pub tasks: Option<Tasks>,
    /// Whether the member should send the description of the topology (KIP-1331).
    pub wants_description: bool,
    /// The version of the list of endpoints.
    pub endpoints_epoch: i32,
    /// That list, if the member has another version.
    pub endpoints: Option<Vec<EndpointPartitions>>,
    /// The caller creates these topics with the rights of the member, and reports failures by [`TopicsNotCreated`].
    pub create: Vec<InternalTopic>,
}

/// The input partitions whose state can be queried at a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndpointPartitions {
    /// The member's endpoint.
    pub endpoint: Endpoint,
    /// Of its active tasks.
    pub active: Vec<(TopicName, Vec<i32>)>,
    /// Of its other tasks.
    pub standby: Vec<(TopicName, Vec<i32>)>,
}

/// A condition of the group that is no error of the heartbeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// For programs.
    pub code: StatusCode,
    /// For the log of the application.
    pub detail: String,
}

/// The kinds of [`Status`], with their numbers on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusCode {
    /// The group has a later topology than the member.
    StaleTopology = 0,
    /// No tasks are assigned until the user creates topics.
    MissingSourceTopics = 1,
    /// No tasks are assigned, because numbers of partitions do not fit together.
    IncorrectlyPartitionedTopics = 2,
    /// No tasks are assigned until internal topics are created.
    MissingInternalTopics = 3,
    /// A member has asked all to stop.
    ShutdownApplication = 4,
    /// The next target assignment is not computed yet.
    AssignmentDelayed = 5,
    /// The member lacks tags by which standby tasks are placed.
    MissingClientTags = 6,
}

/// The internal topics of [`StreamsHeartbeatAnswer::create`] that were refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicsNotCreated {
    /// The group.
    pub group_id: String,
    /// The reason for each.
    pub reasons: BTreeMap<TopicName, String>,
}

/// Why a request to a streams group is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// For programs.
    pub error: GroupError,
    /// For the log of the application.
    pub reason: String,
}

impl Refusal {
    /// A refusal with more to say than its error.
    pub fn new(error: GroupError, reason: impl AsRef<str>) -> Self {
        Self { error, reason: bounded(reason.as_ref()) }
    }
}

/// A text may quote ids of any length, and has to fit into a string of a response.
pub(super) fn bounded(text: &str) -> String {
    text.chars().take(8_000).collect()
}

impl From<GroupError> for Refusal {
    fn from(error: GroupError) -> Self {
        Self::new(error, error.to_string())
    }
}
