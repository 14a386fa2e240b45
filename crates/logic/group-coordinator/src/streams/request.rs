//! A heartbeat and its answer, as domain types.

use std::collections::BTreeMap;
use std::sync::Arc;

use types::TopicName;

use super::member::Endpoint;
use super::task::{TaskOffsets, Tasks};
use super::topology::{InternalTopic, Topology};
use crate::GroupError;

/// StreamsGroupHeartbeat. A field that is `None` has not changed since the member's last heartbeat.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsHeartbeat {
    /// The `application.id`.
    pub group_id: String,
    /// The member id, which the member chooses.
    pub member_id: String,
    /// The member epoch. A member sends 0 to join the group, and −1 to leave. A static member sends −2 to leave temporarily and keep its
    /// tasks.
    pub member_epoch: i32,
    /// The version of the endpoint list that the member has last received. The list tells members where to send interactive queries.
    pub endpoints_epoch: i32,
    /// The member's `group.instance.id`.
    pub instance_id: Option<String>,
    /// The member's `client.rack`.
    pub rack_id: Option<String>,
    /// The member's `client.id`.
    pub client_id: String,
    /// The member's address.
    pub client_host: String,
    /// How long the member may take to revoke tasks.
    pub rebalance_timeout_ms: Option<i32>,
    /// The topology, sent only when the member joins. The caller has validated the topology with [`Topology::mistake`].
    pub topology: Option<Arc<Topology>>,
    /// The tasks that the member runs.
    pub owned: Option<Tasks>,
    /// The id of the member's process.
    pub process_id: Option<String>,
    /// The member's `application.server`.
    pub endpoint: Option<Endpoint>,
    /// The member's `client.tag.*` settings.
    pub client_tags: Option<BTreeMap<String, String>>,
    /// For each task, the sum of the changelog offsets that the member's local state has reached.
    pub offsets: Option<Arc<TaskOffsets>>,
    /// For each task, the sum of the end offsets of the task's changelogs.
    pub end_offsets: Option<Arc<TaskOffsets>>,
    /// Whether the member asks all members to stop.
    pub shuts_down: bool,
    /// Whether the request has version 1 or later. Only those versions support topology descriptions and [`StatusCode::MissingClientTags`].
    pub knows_descriptions: bool,
}

/// The answer to a [`StreamsHeartbeat`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsHeartbeatAnswer {
    /// The member epoch for the next heartbeat.
    pub member_epoch: i32,
    /// The time until the next heartbeat.
    pub heartbeat_interval_ms: i32,
    /// How often the member reports its task offsets.
    pub task_offset_interval_ms: i32,
    /// The lag threshold for warm-up tasks, in records. When the lag of a warm-up task falls to this threshold, the member reports its task
    /// offsets at once. `None` for a member that has left.
    pub acceptable_recovery_lag: Option<i64>,
    /// The conditions of the group that the application should know about, such as missing source topics.
    pub statuses: Vec<Status>,
    /// The tasks that the member has to run; `None` if the member already knows these tasks.
    pub tasks: Option<Tasks>,
    /// Whether the member should send the description of the topology (KIP-1331).
    pub wants_description: bool,
    /// The current version of the group's endpoint list, which tells members where to send interactive queries.
    pub endpoints_epoch: i32,
    /// The members' endpoints for interactive queries, each with the partitions that can be queried there. `None` if the heartbeat's
    /// `endpoints_epoch` shows that the member already has the current list.
    pub endpoints: Option<Vec<EndpointPartitions>>,
    /// Missing internal topics. The caller creates these topics with the member's permissions, and reports failures with
    /// [`TopicsNotCreated`].
    pub create: Vec<InternalTopic>,
}

/// A member's endpoint for interactive queries, and the input partitions whose state can be queried there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndpointPartitions {
    /// The member's endpoint.
    pub endpoint: Endpoint,
    /// The input partitions of the member's active tasks.
    pub active: Vec<(TopicName, Vec<i32>)>,
    /// The input partitions of the member's standby and warm-up tasks.
    pub standby: Vec<(TopicName, Vec<i32>)>,
}

/// A condition of the group, such as missing source topics, that is reported in the answer to a successful heartbeat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The kind of condition, as a machine-readable code.
    pub code: StatusCode,
    /// A text for the log of the application.
    pub detail: String,
}

/// The kinds of [`Status`], with their numbers on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusCode {
    /// The group has a later topology than the member.
    StaleTopology = 0,
    /// No tasks are assigned until the user creates the missing source topics.
    MissingSourceTopics = 1,
    /// No tasks are assigned, because the partition counts of the topics conflict.
    IncorrectlyPartitionedTopics = 2,
    /// No tasks are assigned until internal topics are created.
    MissingInternalTopics = 3,
    /// A member has asked all members to stop.
    ShutdownApplication = 4,
    /// The next target assignment is not computed yet.
    AssignmentDelayed = 5,
    /// The member lacks a `client.tag.*` setting for a tag in `streams.rack.aware.assignment.tags`. Standby tasks are placed by these tags.
    MissingClientTags = 6,
}

/// The internal topics in [`StreamsHeartbeatAnswer::create`] that the caller could not create.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicsNotCreated {
    /// The group.
    pub group_id: String,
    /// For each topic, why the topic was not created.
    pub reasons: BTreeMap<TopicName, String>,
}

/// Why a request to a streams group is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The machine-readable error.
    pub error: GroupError,
    /// A text for the log of the application.
    pub reason: String,
}

impl Refusal {
    /// A refusal whose reason says more than the standard text of `error`.
    pub fn new(error: GroupError, reason: impl AsRef<str>) -> Self {
        Self { error, reason: bounded(reason.as_ref()) }
    }
}

/// Cuts a text to 8,000 characters. An error or status message may quote ids of any length, but has to fit into a string field of a
/// response.
pub(super) fn bounded(text: &str) -> String {
    text.chars().take(8_000).collect()
}

impl From<GroupError> for Refusal {
    fn from(error: GroupError) -> Self {
        Self::new(error, error.to_string())
    }
}
