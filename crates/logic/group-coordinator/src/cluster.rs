//! What the coordinator knows about the cluster: its topics, and the configurations of groups.
//!
//! A shard receives each change ([`crate::GroupRequest::ClusterChanged`]), and uses the view that it received last: a
//! view never changes. The creator of a shard passes the current view.

use std::fmt;
use std::sync::Arc;

use types::{PartitionIndex, TopicName, Uuid};

use crate::consumer::ConsumerGroupSettings;
use crate::share::ShareGroupSettings;
use crate::streams::StreamsGroupSettings;

/// The cluster after a certain record of the metadata log.
pub trait Cluster: fmt::Debug + Send + Sync {
    /// The offset of that record; a later view has a higher one.
    fn version(&self) -> i64;

    /// The topic of this name.
    fn topic(&self, name: &str) -> Option<Topic>;

    /// The name of the topic with this id.
    fn topic_name(&self, id: Uuid) -> Option<TopicName>;

    /// Every topic's name, in order. Patterns of subscriptions are matched against them.
    fn topic_names(&self) -> Box<dyn Iterator<Item = TopicName> + '_>;

    /// The racks of the brokers that have a replica of the partition, in the order of the replicas; brokers without a
    /// rack are omitted.
    fn racks(&self, topic: Uuid, partition: PartitionIndex) -> Vec<String>;

    /// The settings of a group of the consumer protocol: the group's own override the broker's.
    fn consumer_group_settings(&self, group_id: &str) -> ConsumerGroupSettings;

    /// The settings of a share group: the group's own override the broker's.
    fn share_group_settings(&self, _group_id: &str) -> ShareGroupSettings {
        ShareGroupSettings::DEFAULT
    }

    /// The settings of a streams group: the group's own override the broker's.
    fn streams_group_settings(&self, _group_id: &str) -> StreamsGroupSettings {
        StreamsGroupSettings::DEFAULT
    }

    /// Whether every broker reads committed offsets with tagged fields (KIP-915). Kafka 3.3 loses all groups of a log with one.
    fn has_flexible_offset_records(&self) -> bool {
        true
    }
}

/// A topic, with the properties that matter to its consumers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    /// Its id.
    pub id: Uuid,
    /// Its name.
    pub name: TopicName,
    /// How many partitions it has, numbered from 0.
    pub partitions: i32,
}

/// One view, shared by the shards and by their callers.
#[derive(Clone, Debug)]
pub struct ClusterView(Arc<dyn Cluster>);

impl ClusterView {
    /// Shares a view.
    pub fn new(cluster: Arc<dyn Cluster>) -> Self {
        Self(cluster)
    }
}

impl std::ops::Deref for ClusterView {
    type Target = dyn Cluster;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

/// Views are equal if they are the same.
impl PartialEq for ClusterView {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for ClusterView {}

/// A cluster without topics, where groups have no configurations.
#[derive(Debug)]
pub(crate) struct NoCluster;

impl Cluster for NoCluster {
    fn version(&self) -> i64 {
        -1
    }

    fn topic(&self, _: &str) -> Option<Topic> {
        None
    }

    fn topic_name(&self, _: Uuid) -> Option<TopicName> {
        None
    }

    fn topic_names(&self) -> Box<dyn Iterator<Item = TopicName> + '_> {
        Box::new(std::iter::empty())
    }

    fn racks(&self, _: Uuid, _: PartitionIndex) -> Vec<String> {
        Vec::new()
    }

    fn consumer_group_settings(&self, _: &str) -> ConsumerGroupSettings {
        ConsumerGroupSettings::DEFAULT
    }
}
