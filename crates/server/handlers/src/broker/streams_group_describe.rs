//! StreamsGroupDescribe (key 89), versions 0–1: state, topology, members and tasks of streams groups (KIP-1071).
//!
//! v1 has the assignor, and on request the description of the topology (KIP-1331). Broker listeners. Needs DESCRIBE on each group, and on
//! each topic of its topology. Errors of each group: UNSUPPORTED_VERSION (where the protocol is off), INVALID_GROUP_ID,
//! GROUP_ID_NOT_FOUND, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED,
//! TOPIC_AUTHORIZATION_FAILED, INVALID_REQUEST (for a repeated group, once the repetitions have used the memory that a request may take).

use std::collections::BTreeSet;
use std::sync::Arc;

use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::streams::{
    DescribeStreamsGroup, InternalTopic, Role, StreamsGroupDescription, StreamsMemberDescription,
    TaskOffsets, Tasks, Topology, by_subtopology,
};
use net::Request;
use protocol::Writer;
use protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use protocol::messages::streams_group_describe_response::{
    self as wire, DescribedGroup, StreamsGroupDescribeResponse,
};
use types::{ErrorCode, TopicName};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::group_replies::{self, group_reply};
use crate::broker::common::{mentions, topology_descriptions};
use crate::exchange::{self, Handled};

/// The only assignor of streams groups.
const ASSIGNOR: &str = "sticky";
/// Values of `TopologyDescriptionStatus`.
const NOT_STORED: i8 = 1;
const AVAILABLE: i8 = 3;
/// About the memory of a described group for each byte of its encoding.
const MEMORY_PER_BYTE: usize = 6;

/// Groups that are refused at once come first in the response.
pub(crate) fn handle(groups: &Arc<GroupCoordinator>, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: StreamsGroupDescribeRequest = exchange::decode(request)?;
    mentions::check(&body.group_ids)?;
    let (mut answers, mut named) = (Vec::new(), Vec::new());
    for group_id in body.group_ids {
        if !groups.serves_streams_groups() {
            answers.push(refused(group_id, ErrorCode::UnsupportedVersion));
        } else if !authorizer.allows(request, Operation::Describe, Resource::Group(&group_id)) {
            answers.push(refused(group_id, ErrorCode::GroupAuthorizationFailed));
        } else if group_id.is_empty() {
            answers.push(refused(group_id, ErrorCode::InvalidGroupId));
        } else {
            named.push(group_id);
        }
    }
    let asked = named.iter().map(|group| groups.ask(group, DescribeStreamsGroup(group.clone()))).collect();
    let (authorizer, asker) = (authorizer.clone(), exchange::without_body(request));
    let mut budget = Budget::of(request);
    group_replies::answer_all(&request.header, asked, move |replies| {
        let is_hidden =
            |topic: &TopicName| !authorizer.allows(&asker, Operation::Describe, Resource::Topic(topic));
        answers.extend(named.into_iter().zip(replies).map(|(group_id, reply)| match group_reply(reply) {
            Err(error) => refused(group_id, error),
            Ok(group) if group.topology.iter().flat_map(Topology::topics).any(is_hidden) => {
                refused(group_id, ErrorCode::TopicAuthorizationFailed)
            }
            Ok(group) => budget.spend(group_id, |group_id| {
                let mut answer = described(group_id, group, body.include_topology_description);
                if body.include_authorized_operations {
                    answer.authorized_operations =
                        authorizer.allowed_operations(&asker.connection, Resource::Group(&answer.group_id));
                }
                answer
            }),
        }));
        StreamsGroupDescribeResponse { groups: answers, ..Default::default() }
    })
}

/// The memory that is left for groups which the request repeats. The first description of each group is free.
struct Budget {
    bytes: usize,
    version: i16,
    described: BTreeSet<String>,
}

impl Budget {
    fn of(request: &Request) -> Self {
        let (bytes, version) = (request.connection.decoded_bytes_max, request.header.api_version);
        Self { bytes, version, described: BTreeSet::new() }
    }

    fn spend(&mut self, group_id: String, describe: impl FnOnce(String) -> DescribedGroup) -> DescribedGroup {
        if self.described.insert(group_id.clone()) {
            return describe(group_id);
        }
        if self.bytes == 0 {
            return refused(group_id, ErrorCode::InvalidRequest);
        }
        let mut alone =
            StreamsGroupDescribeResponse { groups: vec![describe(group_id)], ..Default::default() };
        let mut encoded = Writer::new();
        let bytes = alone.encode(&mut encoded, self.version).map_or(0, |()| encoded.into_bytes().len());
        self.bytes = self.bytes.saturating_sub(bytes * MEMORY_PER_BYTE);
        alone.groups.remove(0)
    }
}

fn described(group_id: String, group: StreamsGroupDescription, with_description: bool) -> DescribedGroup {
    let mut answer = DescribedGroup {
        group_id,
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

fn refused(group_id: String, error: ErrorCode) -> DescribedGroup {
    let error_message = match error {
        ErrorCode::GroupIdNotFound => Some(format!("there is no streams group {group_id:.300}")),
        ErrorCode::TopicAuthorizationFailed => {
            Some("not allowed to describe a topic of the topology".to_owned())
        }
        ErrorCode::InvalidRequest => Some("the request names this large group too often".to_owned()),
        _ => None,
    };
    DescribedGroup { error_code: error.code(), error_message, group_id, ..Default::default() }
}
