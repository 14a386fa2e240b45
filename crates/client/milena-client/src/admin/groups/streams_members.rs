//! The members of a streams group, and their tasks.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use protocol::messages::streams_group_describe_response as wire;
use types::{Offset, PartitionIndex};

/// A task: a subtopology, for one partition of each topic that it reads. It is shown as in Kafka Streams: `0_3`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StreamsTask {
    /// The id of the subtopology.
    pub subtopology: String,
    /// The partition.
    pub partition: PartitionIndex,
}

impl fmt::Display for StreamsTask {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}_{}", self.subtopology, self.partition.0)
    }
}

/// The tasks of a member, by role.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsAssignment {
    /// It processes their records.
    pub active: BTreeSet<StreamsTask>,
    /// It keeps a copy of their state.
    pub standby: BTreeSet<StreamsTask>,
    /// It restores their state, to take them over afterwards.
    pub warmup: BTreeSet<StreamsTask>,
}

/// A member of a streams group: a stream thread.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsMember {
    /// The member id.
    pub member_id: String,
    /// The member epoch; -2 for a static member that has left and may return.
    pub epoch: i32,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// `client.rack`.
    pub rack: Option<String>,
    /// `client.id`.
    pub client_id: String,
    /// The host that it connects from.
    pub host: String,
    /// The epoch of the topology that it runs.
    pub topology_epoch: i32,
    /// The same for all threads of an instance of the application.
    pub process_id: String,
    /// `application.server`: the host and the port for interactive queries.
    pub endpoint: Option<(String, u16)>,
    /// The settings `client.tag.*`.
    pub client_tags: BTreeMap<String, String>,
    /// How much state it has: for each task, the sum of its positions in the changelogs.
    pub task_offsets: BTreeMap<StreamsTask, Offset>,
    /// For each task, the sum of the ends of its changelogs.
    pub task_end_offsets: BTreeMap<StreamsTask, Offset>,
    /// The tasks that it has.
    pub assignment: StreamsAssignment,
    /// The tasks that it will have when the rebalance is complete.
    pub target_assignment: StreamsAssignment,
    /// Whether it uses the classic protocol.
    pub is_classic: bool,
}

pub(super) fn member(member: wire::Member) -> StreamsMember {
    StreamsMember {
        member_id: member.member_id,
        epoch: member.member_epoch,
        instance_id: member.instance_id,
        rack: member.rack_id,
        client_id: member.client_id,
        host: member.client_host,
        topology_epoch: member.topology_epoch,
        process_id: member.process_id,
        endpoint: member.user_endpoint.map(|it| (it.host, it.port)),
        client_tags: member.client_tags.into_iter().map(|it| (it.key, it.value)).collect(),
        task_offsets: offsets(&member.task_offsets),
        task_end_offsets: offsets(&member.task_end_offsets),
        assignment: assignment(&member.assignment),
        target_assignment: assignment(&member.target_assignment),
        is_classic: member.is_classic,
    }
}

fn offsets(offsets: &[wire::TaskOffset]) -> BTreeMap<StreamsTask, Offset> {
    offsets.iter().map(|it| (task(&it.subtopology_id, it.partition), Offset(it.offset))).collect()
}

fn assignment(assignment: &wire::Assignment) -> StreamsAssignment {
    let tasks = |ids: &[wire::TaskIds]| {
        ids.iter().flat_map(|it| it.partitions.iter().map(|index| task(&it.subtopology_id, *index))).collect()
    };
    StreamsAssignment {
        active: tasks(&assignment.active_tasks),
        standby: tasks(&assignment.standby_tasks),
        warmup: tasks(&assignment.warmup_tasks),
    }
}

fn task(subtopology: &str, partition: i32) -> StreamsTask {
    StreamsTask { subtopology: subtopology.to_owned(), partition: PartitionIndex(partition) }
}
