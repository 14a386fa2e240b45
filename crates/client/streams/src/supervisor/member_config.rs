//! What a worker tells the coordinator. Lists have the order of Java's, because a group accepts only equal topologies.

use client::admin::{self, StreamsInternalTopic, TopologyDescription, TopologyNode, TopologyNodeKind};
use client::group::streams::MemberConfig;
use topology::{Description, InternalTopic, NodeDescription, Subtopology};
use types::TopicName;

use crate::settings::Settings;
use crate::shared::Shared;

pub(super) fn of(shared: &Shared, process_id: &str, worker: usize, member_id: &str) -> MemberConfig {
    let (settings, topology) = (&shared.settings, shared.topology.describe());
    let consumer = &settings.clients.consumer.1;
    let mut subtopologies = Vec::new();
    for part in &topology.subtopologies {
        let groups = part.declared_copartition_groups.iter();
        let groups = groups.map(|topics| topics.iter().map(ToString::to_string).collect()).collect();
        subtopologies.push((subtopology(part, settings), groups));
    }
    subtopologies.sort_by_key(|(part, _)| part.id.clone());
    MemberConfig {
        group_id: topology.application.clone(),
        member_id: member_id.to_owned(),
        instance_id: consumer.group_instance_id.as_ref().map(|id| format!("{id}-{}", worker + 1)),
        process_id: process_id.to_owned(),
        rack: Some(consumer.client_rack.clone()).filter(|rack| !rack.is_empty()),
        endpoint: settings.endpoint.clone(),
        client_tags: settings.client_tags.clone(),
        max_poll_interval: consumer.max_poll_interval,
        subtopologies,
        description: Some(description(topology)),
    }
}

fn subtopology(part: &Subtopology, settings: &Settings) -> admin::Subtopology {
    let internal = |mut topics: Vec<&InternalTopic>| {
        topics.sort_by_key(|topic| topic.name.clone());
        topics.into_iter().map(|topic| internal_topic(topic, settings)).collect()
    };
    admin::Subtopology {
        id: part.id.to_string(),
        source_topics: sorted(part.sources.iter().filter(|it| it.repartition.is_none()).map(|it| &it.name)),
        repartition_sink_topics: sorted(&part.repartition_sinks),
        repartition_source_topics: internal(part.sources.iter().flat_map(|it| &it.repartition).collect()),
        changelog_topics: internal(part.stores.iter().flat_map(|store| &store.changelog).collect()),
    }
}

pub(super) fn internal_topic(topic: &InternalTopic, settings: &Settings) -> StreamsInternalTopic {
    let mut configs = settings.topic_configs.clone();
    configs.extend(topic.configs.clone());
    // The size of segments is only a default. The other settings of a repartition topic keep its records safe.
    if !topic.name.ends_with("-changelog") {
        configs.extend(settings.topic_configs.clone().remove_entry("segment.bytes"));
    }
    StreamsInternalTopic {
        name: topic.name.to_string(),
        partitions: topic.partitions,
        replication_factor: Some(settings.replication_factor),
        configs,
    }
}

fn sorted<'a>(topics: impl IntoIterator<Item = &'a TopicName>) -> Vec<String> {
    let mut names: Vec<_> = topics.into_iter().map(ToString::to_string).collect();
    names.sort();
    names
}

fn description(topology: &Description) -> TopologyDescription {
    let nodes = |nodes: &[NodeDescription]| nodes.iter().map(node).collect::<Vec<_>>();
    let parts = topology.subtopologies.iter();
    TopologyDescription {
        subtopologies: parts.map(|part| (part.id.to_string(), nodes(&part.nodes))).collect(),
        global_stores: topology
            .global_stores
            .iter()
            .filter_map(|it| nodes(&it.nodes).try_into().ok())
            .collect(),
    }
}

fn node(node: &NodeDescription) -> TopologyNode {
    let kind = match &node.source_topic {
        Some(topic) => TopologyNodeKind::Source([topic.to_string()].into_iter().collect()),
        None if node.is_sink => TopologyNodeKind::Sink(node.sink_topic.as_deref().map(str::to_owned)),
        None => TopologyNodeKind::Processor(node.stores.iter().cloned().collect()),
    };
    TopologyNode { name: node.name.clone(), kind, successors: node.successors.iter().cloned().collect() }
}
