//! From the request to the heartbeat that a group hears, with the checks that need no group.

use std::sync::Arc;

use group_coordinator::GroupError;
use group_coordinator::consumer::LEAVE_STATIC_EPOCH;
use group_coordinator::streams::{
    CopartitionGroup, Endpoint, InternalTopic, Refusal, Role, StreamsHeartbeat, Subtopology, Task,
    TaskOffsets, Topology, tasks_of,
};
use net::Request;
use protocol::messages::streams_group_heartbeat_request::{self as wire, StreamsGroupHeartbeatRequest};
use types::TopicName;

use crate::broker::common::peer::{self, is_blank};
use crate::common::internal_topics::is_internal;

/// The tasks that a member may report; more do not fit into its record in a batch of the default size.
const TASKS_MAX: usize = 250_000;
/// The memory for one list of offsets, which stays with the member.
const OFFSETS_BYTES_MAX: usize = 4 << 20;

pub(super) fn heartbeat(
    body: StreamsGroupHeartbeatRequest,
    topology: Option<Topology>,
    request: &Request,
) -> Result<StreamsHeartbeat, Refusal> {
    if let Some(words) = mistake(&body) {
        return Err(Refusal::new(GroupError::InvalidRequest, words));
    }
    if let Some(words) = topology.as_ref().and_then(Topology::mistake) {
        return Err(Refusal::new(GroupError::InvalidTopology, words));
    }
    let reports_tasks = body.active_tasks.is_some();
    let lists = Role::ALL.into_iter().zip([body.active_tasks, body.standby_tasks, body.warmup_tasks]);
    let owned = lists.flat_map(|(role, list)| {
        list.into_iter().flatten().flat_map(move |it| tasks_of(role, it.subtopology_id, it.partitions))
    });
    Ok(StreamsHeartbeat {
        group_id: body.group_id,
        member_id: body.member_id,
        member_epoch: body.member_epoch,
        endpoints_epoch: body.endpoint_information_epoch,
        instance_id: body.instance_id,
        rack_id: body.rack_id,
        client_id: request.header.client_id.clone().unwrap_or_default(),
        client_host: peer::client_host(&request.connection),
        rebalance_timeout_ms: Some(body.rebalance_timeout_ms).filter(|timeout_ms| *timeout_ms != -1),
        topology: topology.map(Arc::new),
        owned: reports_tasks.then(|| owned.collect()),
        process_id: body.process_id,
        endpoint: body.user_endpoint.map(|it| Endpoint { host: it.host, port: it.port }),
        client_tags: body.client_tags.map(|tags| tags.into_iter().map(|it| (it.key, it.value)).collect()),
        offsets: body.task_offsets.map(offsets).transpose()?,
        end_offsets: body.task_end_offsets.map(offsets).transpose()?,
        shuts_down: body.shutdown_application,
        knows_descriptions: request.header.api_version >= 1,
    })
}

fn mistake(body: &StreamsGroupHeartbeatRequest) -> Option<&'static str> {
    let joins = body.member_epoch == 0;
    let lists = [&body.active_tasks, &body.standby_tasks, &body.warmup_tasks];
    let ids = [Some(&body.group_id), Some(&body.member_id), body.instance_id.as_ref(), body.rack_id.as_ref()];
    if body.topology.iter().flat_map(|it| &it.subtopologies).any(|it| !it.source_topic_regex.is_empty()) {
        Some("streams groups cannot read topics by pattern: use group.protocol=classic")
    } else if ids.into_iter().flatten().any(|id| is_blank(id)) {
        Some("the id of the group, the member, the instance or the rack is empty")
    } else if body.member_epoch < LEAVE_STATIC_EPOCH
        || (body.member_epoch == LEAVE_STATIC_EPOCH && body.instance_id.is_none())
    {
        Some("the member epoch is not valid")
    } else if joins != body.topology.is_some() {
        Some("a member sends its topology when it joins, and only then")
    } else if joins
        && (body.rebalance_timeout_ms == -1 || !lists.iter().all(|it| it.as_ref().is_some_and(Vec::is_empty)))
    {
        Some("a member that joins sends its rebalance timeout, and empty lists of tasks")
    } else if lists.iter().any(|list| list.is_some() != body.active_tasks.is_some()) {
        Some("a member sends all three lists of tasks, or none")
    } else {
        let tasks: usize = lists.into_iter().flatten().flatten().map(|it| it.partitions.len()).sum();
        (tasks > TASKS_MAX).then_some("the member reports too many tasks")
    }
}

fn offsets(list: Vec<wire::TaskOffset>) -> Result<Arc<TaskOffsets>, Refusal> {
    let invalid = |words| Err(Refusal::new(GroupError::InvalidRequest, words));
    if list.iter().map(|it| size_of_val(it) + it.subtopology_id.len()).sum::<usize>() > OFFSETS_BYTES_MAX {
        return invalid("the member reports the offsets of too many tasks");
    }
    let count = list.len();
    let entry = |it: wire::TaskOffset| {
        (Task { subtopology: it.subtopology_id.into(), partition: it.partition }, it.offset)
    };
    let offsets: TaskOffsets = list.into_iter().map(entry).collect();
    if offsets.len() == count {
        Ok(Arc::new(offsets))
    } else {
        invalid("the member reports two offsets of one task")
    }
}

/// Why no topology may name this topic.
pub(super) fn unusable_topic(topic: &TopicName) -> Option<String> {
    if is_internal(topic) {
        return Some(format!("{topic} belongs to the brokers"));
    }
    controller_node::check_name(topic).err().map(|error| error.to_string())
}

pub(super) fn topology(sent: &wire::Topology) -> Topology {
    let names = |names: &[String]| names.iter().map(|name| TopicName::from(&**name)).collect();
    let topic = |info: &wire::TopicInfo| InternalTopic {
        name: TopicName::from(&*info.name),
        partitions: info.partitions,
        replication_factor: info.replication_factor,
        configs: info.topic_configs.iter().map(|it| (it.key.clone(), it.value.clone())).collect(),
    };
    let group = |it: &wire::CopartitionGroup| CopartitionGroup {
        source_topics: it.source_topics.clone(),
        repartition_source_topics: it.repartition_source_topics.clone(),
    };
    let subtopologies = sent.subtopologies.iter().map(|it| Subtopology {
        id: Arc::from(&*it.subtopology_id),
        source_topics: names(&it.source_topics),
        repartition_source_topics: it.repartition_source_topics.iter().map(topic).collect(),
        repartition_sink_topics: names(&it.repartition_sink_topics),
        changelog_topics: it.state_changelog_topics.iter().map(topic).collect(),
        copartition_groups: it.copartition_groups.iter().map(group).collect(),
    });
    Topology { epoch: sent.epoch, subtopologies: subtopologies.collect() }
}
