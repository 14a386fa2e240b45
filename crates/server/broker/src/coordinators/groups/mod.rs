//! The coordinator of groups: their members, and the offsets that they have committed.
//!
//! | file | what |
//! |---|---|
//! | `jobs` | work that the shards leave to their callers: assignments, and the topics that match patterns |
//! | `cluster_view` | the topics, racks and settings that the shards know |
//! | `known` | all groups, for the page of metrics |
//! | `why` | what a group waits for, for `milena why` |

mod cluster_view;
mod jobs;
mod known;
mod why;

use std::collections::BTreeMap;
use std::sync::Arc;

use arc_swap::ArcSwap;
use config::{GroupConfig, Properties};
use group_coordinator::{
    ClusterView, GroupActivity, GroupEvent, GroupFilter, GroupReply, GroupRequest, GroupSettings, GroupShard,
    ListedGroup,
};
use metadata::{MetadataImage, TopicChange};
use types::{NodeId, PartitionIndex, TopicName, Uuid};

use super::{Asked, Coordinator, CoordinatorParts, EndOfTransaction, NotificationKind, ShardCall};
use crate::delayed::{DelayedFetches, DelayedProduces};
use crate::partition::ProducerStateError;
use crate::partitions::Partitions;
use crate::ports::Ports;
use crate::{AppliedMetadata, BrokerSettings, OFFSETS_TOPIC};

use cluster_view::BrokerCluster;
pub use known::KnownGroups;
pub use why::GroupWhyError;

/// The feature that enables the consumer protocol (KIP-848).
const GROUP_VERSION: &str = "group.version";
/// The feature that enables streams groups (KIP-1071).
const STREAMS_VERSION: &str = "streams.version";

/// The shards of `__consumer_offsets`. They are created before the partitions of the broker, which notify them.
#[derive(Debug)]
pub(crate) struct GroupShards {
    coordinator: Arc<Coordinator<GroupShard>>,
    cluster: Arc<ArcSwap<BrokerCluster>>,
    activity: Arc<GroupActivity>,
}

impl GroupShards {
    pub(crate) fn new(
        node_id: NodeId,
        settings: &BrokerSettings,
        properties: Arc<Properties>,
        (delayed_produces, delayed_fetches): (&DelayedProduces, &DelayedFetches),
        ports: &Ports,
    ) -> Self {
        let cluster = BrokerCluster::new(Arc::default(), properties, node_id);
        let cluster = Arc::new(ArcSwap::from_pointee(cluster));
        let (seen, group_settings) = (cluster.clone(), settings.groups);
        let activity = Arc::<GroupActivity>::default();
        let counting = activity.clone();
        let coordinator = Arc::new(Coordinator::new(CoordinatorParts {
            topic: OFFSETS_TOPIC,
            partitions: settings.offsets_topic.partitions,
            settings: settings.group_coordinator,
            new_shard: move || {
                let cluster = ClusterView::new(seen.load_full());
                GroupShard::with_cluster(group_settings, cluster).counting_in(counting.clone())
            },
            ports: ports.clone(),
            delayed_produces: delayed_produces.clone(),
            delayed_fetches: delayed_fetches.clone(),
        }));
        Self { coordinator, cluster, activity }
    }

    pub(crate) fn coordinator(&self) -> &Arc<Coordinator<GroupShard>> {
        &self.coordinator
    }
}

/// Coordinates the groups whose partitions of `__consumer_offsets` this broker leads.
#[derive(Debug)]
pub struct GroupCoordinator {
    pub(crate) shards: Arc<Coordinator<GroupShard>>,
    cluster: Arc<ArcSwap<BrokerCluster>>,
    pub(crate) metadata: Arc<AppliedMetadata>,
    pub(crate) partitions: Arc<Partitions>,
    activity: Arc<GroupActivity>,
    settings: GroupSettings,
    /// `group.coordinator.rebalance.protocols` contains the consumer protocol.
    has_consumer_protocol: bool,
    /// The same for the protocol of Kafka Streams.
    has_streams_protocol: bool,
    ports: Ports,
}

impl GroupCoordinator {
    pub(crate) fn new(
        shards: GroupShards,
        partitions: Arc<Partitions>,
        settings: &BrokerSettings,
        ports: Ports,
    ) -> Self {
        let GroupShards { coordinator, cluster, activity } = shards;
        Self {
            shards: coordinator,
            cluster,
            metadata: partitions.metadata().clone(),
            partitions,
            activity,
            settings: settings.groups,
            has_consumer_protocol: settings.serves_consumer_groups,
            has_streams_protocol: settings.serves_streams_groups,
            ports,
        }
    }

    /// The settings of groups.
    pub fn settings(&self) -> &GroupSettings {
        &self.settings
    }

    /// The settings of one group: its own override the broker's.
    pub fn config(&self, group_id: &str) -> Arc<GroupConfig> {
        self.cluster.load().config(group_id)
    }

    /// A new random id, for a member without one.
    pub fn new_id(&self) -> Uuid {
        self.ports.new_id()
    }

    /// Whether groups may use the consumer protocol: `group.version` is at least 1, and the settings include the protocol.
    pub fn serves_consumer_groups(&self) -> bool {
        self.has_consumer_protocol && self.metadata.image().features.level(GROUP_VERSION) >= 1
    }

    /// Whether there may be streams groups: `streams.version` is at least 1, and the settings include the protocol.
    pub fn serves_streams_groups(&self) -> bool {
        self.has_streams_protocol && self.metadata.image().features.level(STREAMS_VERSION) >= 1
    }

    /// How many events of a kind there were since the start of this broker, and how many for each second of the last minute.
    pub fn activity(&self, event: GroupEvent) -> (u64, f64) {
        self.activity.read(event, self.ports.uptime_ms())
    }

    /// The partition of `__consumer_offsets` that a group belongs to.
    pub fn partition_of(&self, group_id: &str) -> PartitionIndex {
        self.shards.partition_of(&self.metadata.image(), group_id)
    }

    /// Calls the shard that a group belongs to.
    pub fn call(&self, group_id: &str, request: GroupRequest) -> ShardCall<GroupShard> {
        self.shards.call_by_key(&self.metadata, group_id, request)
    }

    /// The groups of every shard, in the order of their partitions.
    pub fn list(&self, filter: &GroupFilter) -> Vec<Asked<Vec<ListedGroup>>> {
        let called = self.shards.call_all(|| GroupRequest::List(filter.clone()));
        called.into_iter().map(ShardCall::typed::<GroupFilter>).collect()
    }

    /// Appends the marker that ends a transaction to a partition of `__consumer_offsets`: the offsets in it take effect, or
    /// are discarded.
    ///
    /// # Errors
    /// The partition's log refuses the marker. Nothing has changed.
    pub(crate) fn end_transaction(
        &self,
        partition: PartitionIndex,
        end: EndOfTransaction,
    ) -> Result<ShardCall<GroupShard>, ProducerStateError> {
        self.shards.end_transaction(partition, end, GroupReply::TransactionEnded)
    }

    /// Shards that are loaded from now on know the cluster of this image. Loaded ones learn of it by
    /// [`Self::cluster_changed`].
    pub(crate) fn set_cluster(&self, image: Arc<MetadataImage>) {
        self.cluster.store(Arc::new(self.cluster.load().with_image(image)));
    }

    /// Notifies the loaded shards of the cluster that [`Self::set_cluster`] has set.
    pub(crate) fn cluster_changed(&self, changes: &[TopicChange]) {
        let changed = Arc::new(changes.iter().map(cluster_view::changed_name).collect());
        let has_new_topics = changes.iter().any(|change| matches!(change, TopicChange::Created(_)));
        let cluster = ClusterView::new(self.cluster.load_full());
        self.shards.notify_all(NotificationKind::State, || GroupRequest::ClusterChanged {
            cluster: cluster.clone(),
            changed: Arc::clone(&changed),
            has_new_topics,
        });
    }

    /// Notifies the shards that topics have been deleted.
    pub(crate) fn topics_deleted(&self, topics: &BTreeMap<TopicName, Uuid>) {
        self.shards
            .notify_all(NotificationKind::Event, || GroupRequest::TopicsDeleted { topics: topics.clone() });
    }
}
