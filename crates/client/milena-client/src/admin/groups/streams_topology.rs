//! The topology of a streams group, as far as its coordinator needs it: the topics of each subtopology.

use std::collections::BTreeMap;

use protocol::messages::streams_group_describe_response as wire;
use types::TopicPartition;

use super::streams_members::StreamsTask;

/// The topics that the application of a streams group reads and writes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsTopology {
    /// The topology epoch.
    pub epoch: i32,
    /// Its parts. Brokers may return none while source topics are missing or have the wrong number of partitions.
    pub subtopologies: Vec<Subtopology>,
}

impl StreamsTopology {
    /// The partitions that a task reads; none if it is not of this topology.
    pub fn partitions_of(&self, task: &StreamsTask) -> impl Iterator<Item = TopicPartition> {
        let subtopology = self.subtopologies.iter().find(|it| it.id == task.subtopology);
        subtopology
            .into_iter()
            .flat_map(Subtopology::read_topics)
            .map(|topic| TopicPartition::new(topic, task.partition.0))
    }
}

/// A part of a topology that only topics connect with the others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subtopology {
    /// Its id. Kafka Streams uses numbers.
    pub id: String,
    /// The user's topics that it reads.
    pub source_topics: Vec<String>,
    /// The repartition topics that it writes.
    pub repartition_sink_topics: Vec<String>,
    /// The repartition topics that it reads.
    pub repartition_source_topics: Vec<StreamsInternalTopic>,
    /// The changelogs of its state stores. A source topic may serve as one.
    pub changelog_topics: Vec<StreamsInternalTopic>,
}

impl Subtopology {
    /// The topics of which its tasks commit offsets: source topics and repartition topics.
    pub fn read_topics(&self) -> impl Iterator<Item = &str> {
        self.source_topics
            .iter()
            .chain(self.repartition_source_topics.iter().map(|it| &it.name))
            .map(String::as_str)
    }
}

/// A topic that the coordinator creates for the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsInternalTopic {
    /// Its name.
    pub name: String,
    /// The number of its partitions; `None` if it follows from the source topics and is not yet known.
    pub partitions: Option<i32>,
    /// `None` for the default of the brokers.
    pub replication_factor: Option<i16>,
    /// The settings with which it is created.
    pub configs: BTreeMap<String, String>,
}

pub(super) fn topology(topology: wire::Topology) -> StreamsTopology {
    let subtopologies = topology.subtopologies.into_iter().flatten().map(|it| Subtopology {
        id: it.subtopology_id,
        source_topics: it.source_topics,
        repartition_sink_topics: it.repartition_sink_topics,
        repartition_source_topics: it.repartition_source_topics.into_iter().map(internal_topic).collect(),
        changelog_topics: it.state_changelog_topics.into_iter().map(internal_topic).collect(),
    });
    StreamsTopology { epoch: topology.epoch, subtopologies: subtopologies.collect() }
}

fn internal_topic(topic: wire::TopicInfo) -> StreamsInternalTopic {
    StreamsInternalTopic {
        name: topic.name,
        partitions: (topic.partitions > 0).then_some(topic.partitions),
        replication_factor: (topic.replication_factor > 0).then_some(topic.replication_factor),
        configs: topic.topic_configs.into_iter().map(|it| (it.key, it.value)).collect(),
    }
}
