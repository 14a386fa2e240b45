//! The record with the topology. It has fields for patterns of source topics, which no coordinator accepts yet.

use bytes::Bytes;
use coordinator::MalformedRecord;
use protocol::records::streams_group_topology_value::{
    self as stored, StreamsGroupTopologyValue, TopicConfig, TopicInfo,
};
use types::TopicName;

use super::{decode, each_once};
use crate::streams::{CopartitionGroup, InternalTopic, Subtopology, Topology};

pub(super) fn encode(topology: &Topology) -> Bytes {
    let info = |topic: &InternalTopic| TopicInfo {
        name: topic.name.to_string(),
        partitions: topic.partitions,
        replication_factor: topic.replication_factor,
        topic_configs: topic
            .configs
            .iter()
            .cloned()
            .map(|(key, value)| TopicConfig { key, value, ..Default::default() })
            .collect(),
        ..Default::default()
    };
    let group = |CopartitionGroup { source_topics, repartition_source_topics }| stored::CopartitionGroup {
        source_topics,
        repartition_source_topics,
        ..Default::default()
    };
    let subtopologies = topology.subtopologies.iter().map(|it| stored::Subtopology {
        subtopology_id: it.id.to_string(),
        source_topics: it.source_topics.iter().map(ToString::to_string).collect(),
        state_changelog_topics: it.changelog_topics.iter().map(info).collect(),
        repartition_sink_topics: it.repartition_sink_topics.iter().map(ToString::to_string).collect(),
        repartition_source_topics: it.repartition_source_topics.iter().map(info).collect(),
        copartition_groups: it.copartition_groups.iter().cloned().map(group).collect(),
        ..Default::default()
    });
    super::encode(&StreamsGroupTopologyValue {
        epoch: topology.epoch,
        subtopologies: subtopologies.collect(),
        ..Default::default()
    })
}

pub(super) fn read(value: &Bytes) -> Result<Topology, MalformedRecord> {
    let value: StreamsGroupTopologyValue = decode(value)?;
    each_once(value.subtopologies.iter().map(|it| (&it.subtopology_id, ())))?;
    let topic = |info: TopicInfo| InternalTopic {
        name: info.name.into(),
        partitions: info.partitions,
        replication_factor: info.replication_factor,
        configs: info.topic_configs.into_iter().map(|it| (it.key, it.value)).collect(),
    };
    let group = |it: stored::CopartitionGroup| CopartitionGroup {
        source_topics: it.source_topics,
        repartition_source_topics: it.repartition_source_topics,
    };
    let subtopologies = value.subtopologies.into_iter().map(|it| Subtopology {
        id: it.subtopology_id.into(),
        source_topics: it.source_topics.into_iter().map(TopicName::from).collect(),
        repartition_source_topics: it.repartition_source_topics.into_iter().map(topic).collect(),
        repartition_sink_topics: it.repartition_sink_topics.into_iter().map(TopicName::from).collect(),
        changelog_topics: it.state_changelog_topics.into_iter().map(topic).collect(),
        copartition_groups: it.copartition_groups.into_iter().map(group).collect(),
    });
    Ok(Topology { epoch: value.epoch, subtopologies: subtopologies.collect() })
}
