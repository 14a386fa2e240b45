//! StreamsGroupDescribe (key 89), versions 0–1: state, topology, members and tasks of streams groups (KIP-1071).
//!
//! v1 has the assignor, and on request the description of the topology (KIP-1331). Broker listeners. Needs DESCRIBE on each group, and on
//! each topic of its topology. Errors of each group: UNSUPPORTED_VERSION (where the protocol is off), INVALID_GROUP_ID,
//! GROUP_ID_NOT_FOUND, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED,
//! TOPIC_AUTHORIZATION_FAILED.

use std::collections::BTreeSet;
use std::sync::Arc;

use broker::coordinators::Ask;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::streams::{
    DescribeStreamsGroup, InternalTopic, Role, StreamsGroupDescription, StreamsMemberDescription,
    TaskOffsets, Tasks, Topology, by_subtopology,
};
use group_coordinator::{GroupError, GroupShard};
use net::Request;
use protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use protocol::messages::streams_group_describe_response::{
    self as wire, DescribedGroup, StreamsGroupDescribeResponse,
};
use types::TopicName;

use crate::authorizer::Authorizer;
use crate::broker::common::group_descriptions::{self, Description, Wanted};
use crate::broker::common::topology_descriptions;
use crate::exchange::{self, Handled};

/// The only assignor of streams groups.
const ASSIGNOR: &str = "sticky";
/// Values of `TopologyDescriptionStatus`.
const NOT_STORED: i8 = 1;
const AVAILABLE: i8 = 3;

/// Asks each group.
pub(crate) fn handle(groups: &Arc<GroupCoordinator>, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: StreamsGroupDescribeRequest = exchange::decode(request)?;
    let wanted = Wanted {
        group_ids: body.group_ids,
        with_operations: body.include_authorized_operations,
        is_served: groups.serves_streams_groups(),
    };
    group_descriptions::answer(groups, authorizer, request, wanted, move |entries| {
        let groups = entries.into_iter().map(|entry| DescribedGroup {
            group_id: entry.group_id,
            error_code: entry.error_code,
            error_message: entry.error_message,
            authorized_operations: entry.authorized_operations,
            ..entry.description.map(|it| described(it, body.include_topology_description)).unwrap_or_default()
        });
        StreamsGroupDescribeResponse { groups: groups.collect(), ..Default::default() }
    })
}

impl Description for StreamsGroupDescription {
    const TYPE: &str = "streams";

    fn question(group_id: String) -> impl Ask<GroupShard, Answer = Result<Self, GroupError>> + 'static {
        DescribeStreamsGroup(group_id)
    }

    fn topics(&self) -> impl Iterator<Item = &TopicName> {
        self.topology.iter().flat_map(Topology::topics)
    }
}

fn described(group: StreamsGroupDescription, with_description: bool) -> DescribedGroup {
    let mut answer = DescribedGroup {
        group_state: group.state.to_owned(),
        group_epoch: group.group_epoch,
        assignment_epoch: group.assignment_epoch,
        assignor_name: Some(ASSIGNOR.to_owned()),
        topology: group.topology.map(to_topology).map(Box::new),
        members: group.members.into_iter().map(to_member).collect(),
        ..Default::default()
    };
    if with_description {
        answer.topology_description =
            group.topology_description.and_then(topology_descriptions::described).map(Box::new);
        answer.topology_description_status =
            if answer.topology_description.is_some() { AVAILABLE } else { NOT_STORED };
    }
    answer
}

/// Everything is sorted by name.
fn to_topology(mut topology: Topology) -> wire::Topology {
    let names = |names: Vec<TopicName>| BTreeSet::from_iter(names).iter().map(ToString::to_string).collect();
    let infos = |mut topics: Vec<InternalTopic>| {
        topics.sort_by_key(|it| it.name.clone());
        let infos = topics.into_iter().map(|it| wire::TopicInfo {
            name: it.name.to_string(),
            partitions: it.partitions,
            replication_factor: it.replication_factor,
            topic_configs: to_pairs(it.configs),
            ..Default::default()
        });
        infos.collect()
    };
    topology.subtopologies.sort_by_key(|it| it.id.clone());
    let subtopologies = topology.subtopologies.into_iter().map(|it| wire::Subtopology {
        subtopology_id: it.id.to_string(),
        source_topics: names(it.source_topics),
        repartition_sink_topics: names(it.repartition_sink_topics),
        state_changelog_topics: infos(it.changelog_topics),
        repartition_source_topics: infos(it.repartition_source_topics),
        ..Default::default()
    });
    wire::Topology {
        epoch: topology.epoch,
        subtopologies: Some(subtopologies.collect()),
        ..Default::default()
    }
}

fn to_member(described: StreamsMemberDescription) -> wire::Member {
    let member = Arc::unwrap_or_clone(described.member);
    wire::Member {
        member_id: described.member_id,
        member_epoch: described.member_epoch,
        instance_id: member.instance_id,
        rack_id: member.rack_id,
        client_id: member.client_id,
        client_host: member.client_host,
        topology_epoch: member.topology_epoch,
        process_id: member.process_id,
        user_endpoint: member
            .endpoint
            .map(|it| Box::new(wire::Endpoint { host: it.host, port: it.port, ..Default::default() })),
        client_tags: to_pairs(member.client_tags),
        task_offsets: to_offsets(&described.offsets),
        task_end_offsets: to_offsets(&described.end_offsets),
        assignment: to_assignment(&described.assignment),
        target_assignment: to_assignment(&described.target),
        ..Default::default()
    }
}

fn to_assignment(tasks: &Tasks) -> wire::Assignment {
    let ids =
        |(subtopology_id, partitions)| wire::TaskIds { subtopology_id, partitions, ..Default::default() };
    let [active_tasks, standby_tasks, warmup_tasks] =
        Role::ALL.map(|role| by_subtopology(tasks, role).map(ids).collect());
    wire::Assignment { active_tasks, standby_tasks, warmup_tasks, ..Default::default() }
}

fn to_offsets(offsets: &TaskOffsets) -> Vec<wire::TaskOffset> {
    let offsets = offsets.iter().map(|(task, offset)| wire::TaskOffset {
        subtopology_id: task.subtopology.to_string(),
        partition: task.partition,
        offset: *offset,
        ..Default::default()
    });
    offsets.collect()
}

fn to_pairs(pairs: impl IntoIterator<Item = (String, String)>) -> Vec<wire::KeyValue> {
    pairs.into_iter().map(|(key, value)| wire::KeyValue { key, value, ..Default::default() }).collect()
}
