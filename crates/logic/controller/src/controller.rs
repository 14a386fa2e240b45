//! The state that decisions read.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use config::{Properties, TopicConfig, TopicLayers};
use metadata::{
    ConfigResource, ImageLoader, LeaderRecoveryState, MetadataImage, MetadataRecord, MetadataVersion,
    ReplayError, TopicImage,
};
use types::{NodeId, Offset};

use crate::brokers::BrokerSessions;
use crate::partitions::Departures;
use crate::token_index::TokenIndex;
use crate::topics::partition_budget::PartitionLimit;

/// The identity and the defaults of a controller.
#[derive(Clone, Debug)]
pub struct ControllerSettings {
    /// The cluster's id; brokers of another one are refused.
    pub cluster_id: String,
    /// This controller's `node.id`.
    pub node_id: NodeId,
    /// `num.partitions`, at least 1.
    pub num_partitions: i32,
    /// `default.replication.factor`.
    pub default_replication_factor: i16,
    /// The maximum number of partitions.
    pub partition_limit: PartitionLimit,
    /// Whether the node's file system ignores case, as that of macOS does by default. Topic names must then differ in more than case.
    pub file_names_ignore_case: bool,
    /// `delete.topic.enable`.
    pub delete_topic_enable: bool,
    /// `broker.session.timeout.ms`: a broker without a heartbeat for this time is fenced.
    pub broker_session_timeout: Duration,
    /// The node's properties file, for settings that topics inherit.
    pub properties: Properties,
}

/// The controller: the metadata image with everything appended so far, committed or not, and the brokers' sessions.
#[derive(Clone, Debug)]
pub struct Controller {
    pub(crate) settings: ControllerSettings,
    loader: ImageLoader,
    pub(crate) sessions: BrokerSessions,
    pub(crate) departures: Departures,
    /// Offset of each broker's latest RegisterBrokerRecord: a broker that has read it knows its registration.
    pub(crate) registered_at: BTreeMap<NodeId, Offset>,
    pub(crate) token_index: TokenIndex,
    /// Shared, because decisions clone the controller.
    pub(crate) lessor: Arc<teams::leases::Lessor>,
    unclean_elections: u64,
}

impl Controller {
    /// A controller with the state that `loader` has loaded.
    pub fn new(settings: ControllerSettings, loader: ImageLoader) -> Self {
        // A broker that has read a snapshot knows the registrations in it.
        let loaded = loader.latest().provenance.offset;
        let registered_at = loader.latest().cluster.brokers().map(|broker| (broker.id, loaded)).collect();
        let token_index = TokenIndex::of(loader.latest(), &settings.properties);
        let departures = Departures::of(loader.latest());
        Self {
            settings,
            loader,
            sessions: BrokerSessions::default(),
            departures,
            registered_at,
            token_index,
            lessor: Arc::default(),
            unclean_elections: 0,
        }
    }

    /// The image with everything appended so far, even what is not committed or in an open transaction.
    pub fn image(&self) -> &MetadataImage {
        self.loader.latest()
    }

    /// The image that others may see once everything appended is committed.
    pub fn image_to_publish(&self) -> Arc<MetadataImage> {
        self.loader.image()
    }

    /// Elections of a leader that may lack records, since this controller was loaded.
    pub fn unclean_elections(&self) -> u64 {
        self.unclean_elections
    }

    /// Where the transaction of the log that has not ended began.
    pub fn transaction_began_at(&self) -> Option<Offset> {
        self.loader.transaction_began_at()
    }

    /// Applies the record at `offset`.
    ///
    /// # Errors
    /// If the record contradicts earlier ones; then the controller must be loaded again.
    pub fn replay(&mut self, record: &MetadataRecord, offset: Offset) -> Result<(), ReplayError> {
        self.sessions.replay(self.loader.latest(), record, offset);
        self.loader.replay(record, offset)?;
        self.departures.replay(self.loader.latest(), record, offset);
        self.token_index.replay(record, &self.settings.properties);
        match record {
            MetadataRecord::RegisterBroker(record) => {
                self.registered_at.insert(NodeId(record.broker_id), offset);
            }
            MetadataRecord::UnregisterBroker(record) => {
                self.registered_at.remove(&NodeId(record.broker_id));
            }
            MetadataRecord::PartitionChange(record)
                if record.leader >= 0
                    && record.leader_recovery_state == LeaderRecoveryState::Recovering.id() =>
            {
                self.unclean_elections += 1;
            }
            _ => {}
        }
        Ok(())
    }

    /// This controller after it has appended these records.
    pub(crate) fn after(&self, records: &[MetadataRecord]) -> Self {
        let mut after = self.clone();
        for record in records {
            let offset = after.image().provenance.offset.plus(1);
            after.replay(record, offset).expect("a decision's records replay");
        }
        after
    }

    /// Sets the writer and the time of the batch that was replayed last.
    pub fn set_batch(&mut self, epoch: i32, append_time_ms: i64) {
        self.loader.set_batch(epoch, append_time_ms);
    }

    /// The version at which records are written.
    pub(crate) fn metadata_version(&self) -> MetadataVersion {
        self.image().metadata_version()
    }

    /// The brokers' defaults for topics.
    pub fn topic_layers(&self) -> TopicLayers<'_> {
        let configs = &self.image().configs;
        TopicLayers {
            properties: &self.settings.properties,
            dynamic_default: configs.of(&ConfigResource::broker_defaults()),
            dynamic_broker: configs.of(&ConfigResource::broker(self.settings.node_id)),
        }
    }

    /// The effective settings of an existing topic.
    pub(crate) fn topic_config(&self, topic: &TopicImage) -> TopicConfig {
        let overrides = self.image().configs.of(&ConfigResource::topic(&*topic.name));
        self.topic_layers().resolve(overrides)
    }
}
