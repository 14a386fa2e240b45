//! The cluster as the coordinator of groups knows it: the applied metadata, and the settings of groups.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, OnceLock};

use config::{BrokerLayers, GroupConfig, Properties};
use group_coordinator::consumer::ConsumerGroupSettings;
use group_coordinator::share::ShareGroupSettings;
use group_coordinator::streams::StreamsGroupSettings;
use group_coordinator::{Cluster, Topic};
use metadata::{ConfigResource, ConfigResourceType, MetadataImage, TopicChange};
use types::{Mutex, NodeId, PartitionIndex, TopicName, Uuid};

/// The cluster as one image of the metadata has it.
pub(super) struct BrokerCluster {
    image: Arc<MetadataImage>,
    properties: Arc<Properties>,
    node_id: NodeId,
    /// Of groups that set nothing themselves.
    defaults: OnceLock<Arc<GroupConfig>>,
    /// Of the other groups that were asked for.
    own: Mutex<BTreeMap<String, Arc<GroupConfig>>>,
}

impl fmt::Debug for BrokerCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BrokerCluster").field("version", &self.version()).finish_non_exhaustive()
    }
}

impl BrokerCluster {
    pub(super) fn new(image: Arc<MetadataImage>, properties: Arc<Properties>, node_id: NodeId) -> Self {
        Self { image, properties, node_id, defaults: OnceLock::new(), own: Mutex::default() }
    }

    /// The same broker's view of another image.
    pub(super) fn with_image(&self, image: Arc<MetadataImage>) -> Self {
        Self::new(image, self.properties.clone(), self.node_id)
    }

    /// The settings of a group. They are resolved once for each image.
    pub(super) fn config(&self, group_id: &str) -> Arc<GroupConfig> {
        let resource = ConfigResource { resource_type: ConfigResourceType::Group, name: group_id.to_owned() };
        let own = self.image.configs.of(&resource);
        let resolve = || {
            let layers = BrokerLayers {
                properties: &self.properties,
                dynamic_default: self.image.configs.of(&ConfigResource::broker_defaults()),
                dynamic_broker: self.image.configs.of(&ConfigResource::broker(self.node_id)),
            };
            Arc::new(layers.resolve_group(own))
        };
        if own.is_empty() {
            return self.defaults.get_or_init(resolve).clone();
        }
        self.own.lock().entry(resource.name).or_insert_with(resolve).clone()
    }
}

impl Cluster for BrokerCluster {
    fn version(&self) -> i64 {
        self.image.provenance.offset.0
    }

    fn topic(&self, name: &str) -> Option<Topic> {
        let topic = self.image.topics.by_name(name)?;
        let partitions = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
        Some(Topic { id: topic.id, name: topic.name.clone(), partitions })
    }

    fn topic_name(&self, id: Uuid) -> Option<TopicName> {
        self.image.topics.by_id(id).map(|topic| topic.name.clone())
    }

    fn topic_names(&self) -> Box<dyn Iterator<Item = TopicName> + '_> {
        Box::new(self.image.topics.iter().map(|topic| topic.name.clone()))
    }

    fn racks(&self, topic: Uuid, partition: PartitionIndex) -> Vec<String> {
        let Some(partition) = self.image.topics.partition(topic, partition) else { return Vec::new() };
        let rack = |broker| self.image.cluster.broker(broker)?.rack.clone();
        partition.replicas.iter().copied().filter_map(rack).collect()
    }

    fn consumer_group_settings(&self, group_id: &str) -> ConsumerGroupSettings {
        let config = self.config(group_id);
        ConsumerGroupSettings {
            session_timeout_ms: config.consumer_session_timeout_ms,
            heartbeat_interval_ms: config.consumer_heartbeat_interval_ms,
            assignment_interval_ms: config.consumer_assignment_interval_ms,
        }
    }

    fn share_group_settings(&self, group_id: &str) -> ShareGroupSettings {
        let config = self.config(group_id);
        ShareGroupSettings {
            session_timeout_ms: config.share_session_timeout_ms,
            heartbeat_interval_ms: config.share_heartbeat_interval_ms,
            assignment_interval_ms: config.share_assignment_interval_ms,
            members_max: config.group_share_max_size.unsigned_abs() as usize,
            initialize_retry_ms: config.group_share_initialize_retry_interval_ms,
        }
    }

    fn streams_group_settings(&self, group_id: &str) -> StreamsGroupSettings {
        let config = self.config(group_id);
        StreamsGroupSettings {
            session_timeout_ms: config.streams_session_timeout_ms,
            heartbeat_interval_ms: config.streams_heartbeat_interval_ms,
            assignment_interval_ms: config.streams_assignment_interval_ms,
            initial_rebalance_delay_ms: config.streams_initial_rebalance_delay_ms,
            task_offset_interval_ms: config.streams_task_offset_interval_ms,
            acceptable_recovery_lag: config.streams_acceptable_recovery_lag,
            standby_replicas: config.streams_num_standby_replicas.unsigned_abs() as usize,
            warmup_replicas: config.streams_num_warmup_replicas.unwrap_or(0).unsigned_abs() as usize,
            rack_tags: config.streams_rack_aware_assignment_tags.clone(),
            members_max: config.group_streams_max_size.unsigned_abs() as usize,
        }
    }

    fn has_flexible_offset_records(&self) -> bool {
        self.image.metadata_version().has_flexible_offset_records()
    }
}

pub(super) fn changed_name(change: &TopicChange) -> TopicName {
    match change {
        TopicChange::Created(topic)
        | TopicChange::Deleted(topic)
        | TopicChange::Changed { after: topic, .. } => topic.name.clone(),
    }
}
