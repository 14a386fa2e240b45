//! The topology of an application: the topics that each subtopology reads and writes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::TopicName;

/// A topology. The entries of each list keep the order in which the client has sent them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topology {
    /// The version of the topology, which the application sets.
    pub epoch: i32,
    /// The subtopologies.
    pub subtopologies: Vec<Subtopology>,
}

/// A part of a topology that is connected to the other parts only by topics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subtopology {
    /// The id, which is unique in the topology.
    pub id: Arc<str>,
    /// The user's topics that the subtopology reads.
    pub source_topics: Vec<TopicName>,
    /// The internal topics that the subtopology reads.
    pub repartition_source_topics: Vec<InternalTopic>,
    /// The internal topics that the subtopology writes for other subtopologies.
    pub repartition_sink_topics: Vec<TopicName>,
    /// The changelogs of the subtopology's state stores.
    pub changelog_topics: Vec<InternalTopic>,
    /// Groups of input topics that are joined, and therefore need equal partition counts.
    pub copartition_groups: Vec<CopartitionGroup>,
}

/// A repartition or changelog topic, which is created automatically for the application.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InternalTopic {
    /// The topic name.
    pub name: TopicName,
    /// The partition count; 0 if the coordinator is to choose the count.
    pub partitions: i32,
    /// The replication factor; 0 or −1 for the default of the cluster.
    pub replication_factor: i16,
    /// The topic's settings.
    pub configs: Vec<(String, String)>,
}

/// A set of topics that need equal partition counts. Each field holds indexes into the field of the same name in the [`Subtopology`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CopartitionGroup {
    /// The user's topics, as indexes into the subtopology's `source_topics`.
    pub source_topics: Vec<i16>,
    /// The internal topics, as indexes into the subtopology's `repartition_source_topics`.
    pub repartition_source_topics: Vec<i16>,
}

impl Topology {
    /// Every topic that the topology names, possibly more than once.
    pub fn topics(&self) -> impl Iterator<Item = &TopicName> {
        self.required_topics().chain(self.subtopologies.iter().flat_map(|it| &it.repartition_sink_topics))
    }

    /// The topics that have to exist before tasks are assigned.
    pub(super) fn required_topics(&self) -> impl Iterator<Item = &TopicName> {
        self.subtopologies
            .iter()
            .flat_map(|it| it.inputs().chain(it.changelog_topics.iter().map(|it| &it.name)))
    }

    /// The subtopologies by their ids.
    pub(crate) fn by_id(&self) -> BTreeMap<&str, &Subtopology> {
        self.subtopologies.iter().map(|it| (&*it.id, it)).collect()
    }

    /// The reason why the topology is invalid, or `None`. Only the checks that do not depend on the cluster's topics are made here.
    pub fn mistake(&self) -> Option<String> {
        if self.epoch < 0 {
            return Some("the epoch of the topology is negative".to_owned());
        }
        if self.by_id().len() < self.subtopologies.len() {
            return Some("two subtopologies have the same id".to_owned());
        }
        self.subtopologies.iter().find_map(|it| Some(format!("subtopology {} {}", it.id, it.mistake()?)))
    }
}

impl Subtopology {
    /// The topics that the subtopology reads.
    pub(super) fn inputs(&self) -> impl Iterator<Item = &TopicName> {
        self.source_topics.iter().chain(self.repartition_source_topics.iter().map(|it| &it.name))
    }

    pub(super) fn internal_topics(&self) -> impl Iterator<Item = &InternalTopic> {
        self.repartition_source_topics.iter().chain(&self.changelog_topics)
    }

    /// The topics of a copartition group; `None` if an index is out of range.
    pub(super) fn copartitioned(&self, group: &CopartitionGroup) -> Option<BTreeSet<&TopicName>> {
        let source = |at: &i16| self.source_topics.get(usize::try_from(*at).ok()?);
        let internal = |at: &i16| Some(&self.repartition_source_topics.get(usize::try_from(*at).ok()?)?.name);
        group
            .source_topics
            .iter()
            .map(source)
            .chain(group.repartition_source_topics.iter().map(internal))
            .collect()
    }

    fn mistake(&self) -> Option<&'static str> {
        let lists = [&self.repartition_source_topics, &self.changelog_topics];
        if self.changelog_topics.iter().any(|it| it.partitions != 0) {
            Some("sets the partitions of a changelog topic, which follow from its inputs")
        } else if self.repartition_source_topics.iter().any(|it| it.partitions < 0) {
            Some("has a repartition topic with a negative number of partitions")
        } else if self.copartition_groups.iter().any(|group| self.copartitioned(group).is_none()) {
            Some("has a copartition group with an index out of range")
        } else if lists.iter().any(|list| repeats(list.iter().map(|it| &it.name))) {
            Some("names an internal topic twice")
        } else if self.internal_topics().any(|it| repeats(it.configs.iter().map(|(key, _)| key))) {
            Some("names a setting of an internal topic twice")
        } else {
            None
        }
    }
}

fn repeats<T: Ord>(mut items: impl Iterator<Item = T>) -> bool {
    let mut seen = BTreeSet::new();
    items.any(|item| !seen.insert(item))
}
