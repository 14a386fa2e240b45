//! StreamsGroupHeartbeat, versions 0 and 1, from and to the types of this crate.

use std::collections::{BTreeMap, BTreeSet};

use protocol::messages::streams_group_heartbeat_request::{self as request, StreamsGroupHeartbeatRequest};
use protocol::messages::streams_group_heartbeat_response::{self as response, StreamsGroupHeartbeatResponse};
use types::{Offset, PartitionIndex, TopicPartition};

use super::config::{EndpointPartitions, MemberConfig, Status, TaskOffsets};
use crate::admin::{StreamsAssignment, StreamsInternalTopic, StreamsTask, Subtopology};

/// The heartbeat of a member in `epoch`. With the epoch 0, the member joins.
pub(super) fn heartbeat(
    config: &MemberConfig,
    epoch: i32,
    owned: &StreamsAssignment,
    offsets: &TaskOffsets,
) -> StreamsGroupHeartbeatRequest {
    let ends = offsets.iter().filter_map(|(task, (_, end))| Some(task_offset(task, (*end)?)));
    StreamsGroupHeartbeatRequest {
        active_tasks: Some(task_ids(&owned.active)),
        standby_tasks: Some(task_ids(&owned.standby)),
        warmup_tasks: Some(task_ids(&owned.warmup)),
        task_offsets: Some(offsets.iter().map(|(task, (sum, _))| task_offset(task, *sum)).collect()),
        task_end_offsets: Some(ends.collect()),
        ..if epoch == 0 { joining(config) } else { identity(config, epoch) }
    }
}

/// The last heartbeat. A static member keeps its tasks until its session ends.
pub(super) fn leaving(config: &MemberConfig) -> StreamsGroupHeartbeatRequest {
    identity(config, if config.instance_id.is_some() { -2 } else { -1 })
}

fn identity(config: &MemberConfig, member_epoch: i32) -> StreamsGroupHeartbeatRequest {
    StreamsGroupHeartbeatRequest {
        group_id: config.group_id.clone(),
        member_id: config.member_id.clone(),
        member_epoch,
        instance_id: config.instance_id.clone(),
        ..Default::default()
    }
}

fn joining(config: &MemberConfig) -> StreamsGroupHeartbeatRequest {
    let subtopologies = config.subtopologies.iter().map(|(part, groups)| subtopology(part, groups)).collect();
    let endpoint = |(host, port)| Box::new(request::Endpoint { host, port, ..Default::default() });
    StreamsGroupHeartbeatRequest {
        rack_id: config.rack.clone(),
        rebalance_timeout_ms: config.max_poll_interval.as_millis().try_into().unwrap_or(i32::MAX),
        topology: Some(Box::new(request::Topology { subtopologies, ..Default::default() })),
        process_id: Some(config.process_id.clone()),
        user_endpoint: config.endpoint.clone().map(endpoint),
        client_tags: Some(pairs(&config.client_tags)),
        ..identity(config, 0)
    }
}

fn subtopology(part: &Subtopology, copartitioned: &[Vec<String>]) -> request::Subtopology {
    let group = |topics: &Vec<String>| {
        let source = |name: &String| part.source_topics.iter().position(|it| it == name)?.try_into().ok();
        let repartitioned = |name: &String| {
            part.repartition_source_topics.iter().position(|it| it.name == *name)?.try_into().ok()
        };
        request::CopartitionGroup {
            source_topics: topics.iter().filter_map(source).collect(),
            repartition_source_topics: topics.iter().filter_map(repartitioned).collect(),
            ..Default::default()
        }
    };
    request::Subtopology {
        subtopology_id: part.id.clone(),
        source_topics: part.source_topics.clone(),
        state_changelog_topics: part.changelog_topics.iter().map(topic_info).collect(),
        repartition_sink_topics: part.repartition_sink_topics.clone(),
        repartition_source_topics: part.repartition_source_topics.iter().map(topic_info).collect(),
        copartition_groups: copartitioned.iter().map(group).collect(),
        ..Default::default()
    }
}

fn topic_info(topic: &StreamsInternalTopic) -> request::TopicInfo {
    request::TopicInfo {
        name: topic.name.clone(),
        partitions: topic.partitions.unwrap_or(0),
        replication_factor: topic.replication_factor.unwrap_or(0),
        topic_configs: pairs(&topic.configs),
        ..Default::default()
    }
}

fn pairs(map: &BTreeMap<String, String>) -> Vec<request::KeyValue> {
    map.clone()
        .into_iter()
        .map(|(key, value)| request::KeyValue { key, value, ..Default::default() })
        .collect()
}

fn task_ids(tasks: &BTreeSet<StreamsTask>) -> Vec<request::TaskIds> {
    let tasks: Vec<_> = tasks.iter().collect();
    let ids =
        tasks.chunk_by(|one, other| one.subtopology == other.subtopology).map(|tasks| request::TaskIds {
            subtopology_id: tasks[0].subtopology.clone(),
            partitions: tasks.iter().map(|task| task.partition.0).collect(),
            ..Default::default()
        });
    ids.collect()
}

fn task_offset(task: &StreamsTask, sum: Offset) -> request::TaskOffset {
    let subtopology_id = task.subtopology.clone();
    request::TaskOffset { subtopology_id, partition: task.partition.0, offset: sum.0, ..Default::default() }
}

/// The tasks in a response; `None` if they have not changed.
pub(super) fn assignment(answer: &StreamsGroupHeartbeatResponse) -> Option<StreamsAssignment> {
    let tasks = |ids: &Option<Vec<response::TaskIds>>| {
        let tasks = ids.iter().flatten().flat_map(|ids| {
            ids.partitions.iter().map(|index| StreamsTask {
                subtopology: ids.subtopology_id.clone(),
                partition: PartitionIndex(*index),
            })
        });
        tasks.collect()
    };
    answer.active_tasks.is_some().then(|| StreamsAssignment {
        active: tasks(&answer.active_tasks),
        standby: tasks(&answer.standby_tasks),
        warmup: tasks(&answer.warmup_tasks),
    })
}

pub(super) fn status(status: response::Status) -> (Status, String) {
    let kind = match status.status_code {
        1 => Status::MissingSourceTopics,
        2 => Status::IncorrectlyPartitionedTopics,
        3 => Status::MissingInternalTopics,
        4 => Status::ShutdownApplication,
        5 => Status::AssignmentDelayed,
        _ => Status::Other,
    };
    (kind, status.status_detail)
}

pub(super) fn endpoint(member: response::EndpointToPartitions) -> EndpointPartitions {
    let [active, standby] = [member.active_partitions, member.standby_partitions].map(|topics| {
        let partitions = topics
            .iter()
            .flat_map(|it| it.partitions.iter().map(|index| TopicPartition::new(it.topic.as_str(), *index)));
        partitions.collect()
    });
    EndpointPartitions { endpoint: (member.user_endpoint.host, member.user_endpoint.port), active, standby }
}
