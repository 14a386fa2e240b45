//! What people and the group coordinator (KIP-1071) learn about a topology.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use types::TopicName;

use super::source_rows::SourceRows;
use crate::state::{Keyspace, Layout, Local, Restorer};

/// The structure of a topology. `Display` shows a line for each node.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Description {
    /// The application's id, which is its group id and the prefix of its internal topics.
    pub application: String,
    /// In the order of their ids.
    pub subtopologies: Vec<Subtopology>,
    /// The global tables and stores.
    pub global_stores: Vec<GlobalStoreDescription>,
}

impl Description {
    /// The subtopology with this id.
    pub fn subtopology(&self, id: usize) -> Option<&Subtopology> {
        self.subtopologies.iter().find(|part| part.id == id)
    }
}

/// A store that each instance fills from all partitions of a topic, outside of the group.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GlobalStoreDescription {
    /// The name of the store.
    pub name: String,
    /// The topic.
    pub topic: TopicName,
    /// The source, and the node that writes the store.
    pub nodes: Vec<NodeDescription>,
}

/// Nodes that are connected by edges or stores. It has a task for each partition of its largest source.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Subtopology {
    /// As in Java, subtopologies and global stores are numbered together, in the order of their first nodes.
    pub id: usize,
    /// The topics that it reads.
    pub sources: Vec<SourceTopic>,
    /// The repartition topics that it writes.
    pub repartition_sinks: Vec<TopicName>,
    /// Its stores.
    pub stores: Vec<StoreDescription>,
    /// Disjoint sets of sources that need equal numbers of partitions.
    pub copartition_groups: Vec<Vec<TopicName>>,
    /// The sets that a streams group is told, which are Java's, in its order. They can overlap, and lack some sources.
    pub declared_copartition_groups: Vec<Vec<TopicName>>,
    /// Its nodes. Parents come before their children.
    pub nodes: Vec<NodeDescription>,
}

/// A topic that a subtopology reads.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SourceTopic {
    /// The full name, or a [pattern](Self::is_pattern).
    pub name: TopicName,
    /// Overrides the application's `auto.offset.reset`.
    pub offset_reset: Option<OffsetReset>,
    /// How the topic is created, if it is a repartition topic.
    pub repartition: Option<InternalTopic>,
}

/// Where reading begins if a partition has no valid committed offset (KIP-1106).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OffsetReset {
    /// At the first record.
    Earliest,
    /// After the last record.
    Latest,
    /// At the first record that is at most this old.
    ByDuration(std::time::Duration),
    /// Nowhere: the application stops.
    Fail,
}

/// A changelog or a repartition topic.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct InternalTopic {
    /// The full name.
    pub name: TopicName,
    /// The number of partitions, unless it follows from the source topics.
    pub partitions: Option<i32>,
    /// The settings of the topic.
    pub configs: BTreeMap<String, String>,
}

/// A store of a subtopology.
#[derive(Clone, Debug)]
pub struct StoreDescription {
    /// The name.
    pub name: String,
    /// The changelog, if it has one. A task writes to the partition with its own number.
    pub changelog: Option<InternalTopic>,
    /// Present if the changelog is the source topic of the store's table. Tasks do not write that topic, and a restore must
    /// end at the offset at which the task continues to read it.
    pub source: Option<SourceRows>,
    pub(crate) layout: Arc<dyn Layout>,
}

impl StoreDescription {
    /// Opens the store in the keyspace of a task for a restore.
    pub fn restorer(&self, keyspace: Arc<dyn Keyspace>) -> Restorer {
        Restorer { local: Local::new(&self.name, keyspace), layout: self.layout.clone() }
    }
}

/// A topic to which a task writes.
#[derive(Clone, Debug)]
pub struct Destination {
    /// The full name.
    pub topic: TopicName,
    /// A small number that stands for the topic in all tasks, and saves a lookup by name. Dead letters and topics that are
    /// chosen for each record have none.
    pub index: Option<usize>,
}

/// A source, an operator or a sink.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeDescription {
    /// A unique name. No topic or store depends on it.
    pub name: String,
    /// The topic of a source.
    pub source_topic: Option<TopicName>,
    /// Whether it writes to topics.
    pub is_sink: bool,
    /// The topic of a sink, unless that is chosen for each record.
    pub sink_topic: Option<TopicName>,
    /// The names of the stores that it uses.
    pub stores: Vec<String>,
    /// The names of its children.
    pub successors: Vec<String>,
}

impl fmt::Display for Description {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for subtopology in &self.subtopologies {
            writeln!(f, "subtopology {}", subtopology.id)?;
            for node in &subtopology.nodes {
                write!(f, "  {}", node.name)?;
                node.source_topic
                    .iter()
                    .chain(&node.sink_topic)
                    .try_for_each(|topic| write!(f, " ({topic})"))?;
                node.stores.iter().try_for_each(|store| write!(f, " [{store}]"))?;
                let arrow = if node.successors.is_empty() { "" } else { " -> " };
                writeln!(f, "{arrow}{}", node.successors.join(", "))?;
            }
        }
        self.global_stores
            .iter()
            .try_for_each(|store| writeln!(f, "global store ({}) [{}]", store.topic, store.name))
    }
}
