//! The topics of a topology as they exist in the cluster, and the partitions that each task reads.

use std::collections::BTreeMap;

use topology::runtime::TaskId;
use topology::{InternalTopic, SourceTopic, Subtopology};
use types::{TopicName, Uuid};

pub(crate) type KnownTopics = BTreeMap<TopicName, KnownTopic>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KnownTopic {
    pub id: Uuid,
    pub partitions: i32,
    /// The subtopology that reads the topic, and the name of its source, which may be a pattern.
    pub reader: Option<(usize, TopicName)>,
}

/// The topics that have a partition for a task.
pub(crate) fn inputs_of(
    known: &KnownTopics,
    task: TaskId,
) -> impl Iterator<Item = (&TopicName, &KnownTopic)> {
    known.iter().filter(move |(_, topic)| {
        task.partition.0 < topic.partitions
            && topic.reader.as_ref().is_some_and(|(id, _)| *id == task.subtopology)
    })
}

/// The name and the number of partitions of each topic of a source.
pub(crate) fn counts_of(known: &KnownTopics, source: &TopicName) -> Vec<(TopicName, i32)> {
    let read =
        known.iter().filter(|(_, topic)| topic.reader.as_ref().is_some_and(|(_, name)| name == source));
    read.map(|(name, topic)| (name.clone(), topic.partitions)).collect()
}

/// The largest number of partitions among the topics of a source.
pub(crate) fn widest_of(known: &KnownTopics, source: &TopicName) -> Option<i32> {
    counts_of(known, source).into_iter().map(|(_, count)| count).max()
}

/// The sources that are no patterns.
pub(crate) fn named_sources(part: &Subtopology) -> impl Iterator<Item = &SourceTopic> {
    part.sources.iter().filter(|source| !source.is_pattern())
}

/// The changelogs that are no source topics.
pub(crate) fn own_changelogs(part: &Subtopology) -> impl Iterator<Item = &InternalTopic> {
    let changelogs = part.stores.iter().flat_map(|store| &store.changelog);
    changelogs.filter(|topic| part.sources.iter().all(|source| source.name != topic.name))
}
