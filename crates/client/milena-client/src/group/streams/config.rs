//! What a member of a streams group says about itself, and what it learns about the group.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use types::{Offset, TopicPartition};

use crate::admin::{StreamsAssignment, StreamsTask, Subtopology, TopologyDescription};
use crate::error::ClientError;

/// The identity and the topology of a member.
#[derive(Clone, Debug, Default)]
pub struct MemberConfig {
    /// `application.id`.
    pub group_id: String,
    /// The member id, which no other member of the group may have.
    pub member_id: String,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// The id that the members of one process share.
    pub process_id: String,
    /// `client.rack`.
    pub rack: Option<String>,
    /// `application.server`: the host and the port for interactive queries.
    pub endpoint: Option<(String, u16)>,
    /// The settings `client.tag.*`.
    pub client_tags: BTreeMap<String, String>,
    /// `max.poll.interval.ms`: the time for closing tasks, and the longest time between two polls.
    pub max_poll_interval: Duration,
    /// The parts of the topology, each with the sets of its input topics that need equal partition counts.
    pub subtopologies: Vec<(Subtopology, Vec<Vec<String>>)>,
    /// The nodes of the topology, for people who describe the group (KIP-1331).
    pub description: Option<TopologyDescription>,
}

/// For each task with local state: the sum of its positions in its changelogs, and the sum of their ends if it
/// is known.
pub type TaskOffsets = BTreeMap<StreamsTask, (Offset, Option<Offset>)>;

/// What the coordinator has told a member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupView {
    /// Whether the coordinator has accepted the member.
    pub has_joined: bool,
    /// The tasks that the member has to run.
    pub target: StreamsAssignment,
    /// The conditions of the group, each with the coordinator's text.
    pub statuses: Vec<(Status, String)>,
    /// The members that answer interactive queries.
    pub endpoints: Arc<[EndpointPartitions]>,
    /// Why the membership is over. Other members may already run its tasks.
    pub end: Option<MembershipEnd>,
}

/// A condition of a streams group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// No tasks are assigned until the user creates source topics.
    MissingSourceTopics,
    /// No tasks are assigned, because the partition counts of topics conflict.
    IncorrectlyPartitionedTopics,
    /// No tasks are assigned until the coordinator has created internal topics.
    MissingInternalTopics,
    /// A member has asked all members to stop.
    ShutdownApplication,
    /// The next assignment is not computed yet.
    AssignmentDelayed,
    /// A condition that is only of interest to people.
    Other,
}

/// The endpoint of a member, and the input partitions of its tasks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndpointPartitions {
    /// The host and the port.
    pub endpoint: (String, u16),
    /// The partitions of active tasks.
    pub active: Vec<TopicPartition>,
    /// The partitions of standby and warm-up tasks.
    pub standby: Vec<TopicPartition>,
}

/// Why a membership is over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MembershipEnd {
    /// The coordinator has removed the member. It can join again after it has dropped its tasks.
    Fenced,
    /// The member has left, because it was not polled within `max.poll.interval.ms`. It can join again.
    TooSlow,
    /// Joining again would fail in the same way.
    Failed(ClientError),
}
