//! What all parts of tiered storage share: the store, the ledger, the settings, and the rest of the cluster.

use std::sync::Arc;

use backup::Selection;
use config::{INTERNAL_TOPICS, NodeConfig, TieringConfig};
use controller_channel::ControllerChannel;
use metadata::{MetadataImage, TIERING_FEATURE};
use protocol::Request;
use protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use remote_storage::RemoteSegments;
use tiering::{Change, RemoteSegment, SegmentState};
use tokio::sync::{Notify, watch};
use types::{LeaderEpoch, NodeId, Offset, REMOTE_LOG_METADATA_TOPIC, TopicPartition, Uuid};
use waits::TierWork;

use super::Failed;
use super::counts::Counts;
use super::ledger_topic::LedgerTopic;
use super::problems::Problems;
use crate::leaders::{checked, only};
use crate::partition::{Partition, TierError};
use crate::partitions::Partitions;
use crate::ports::Ports;
use crate::{DynamicConfig, Peers, TopicCreation};

/// The surroundings of tiered storage. It holds none of the state of copies, reads, ownership or backups.
#[derive(Debug)]
pub struct TierContext {
    /// The object store.
    pub segments: RemoteSegments,
    /// The list of remote segments.
    pub ledger: LedgerTopic,
    /// The partitions of this broker.
    pub partitions: Arc<Partitions>,
    /// The active controller.
    pub controller: ControllerChannel,
    /// Time, randomness, and threads for blocking work.
    pub ports: Ports,
    /// What `milena doctor` reports about the backup.
    pub problems: Problems,
    pub(crate) counts: Counts,
    pub(super) round_wanted: Notify,
    peers: Peers,
    /// Two sources of settings: the configuration file, and a channel with the effective settings, which include dynamic changes. The
    /// file's settings apply until the channel has a value.
    config: (TieringConfig, watch::Receiver<Option<Arc<NodeConfig>>>),
}

impl TierContext {
    pub(crate) fn new(
        (segments, of_file): (RemoteSegments, TieringConfig),
        ledger: LedgerTopic,
        config: &DynamicConfig,
        controller: ControllerChannel,
        ports: Ports,
    ) -> Self {
        let (partitions, peers) = (ledger.partitions().clone(), ledger.leaders.peers.apart());
        let (problems, counts, round_wanted) = Default::default();
        let config = (of_file, config.node());
        Self {
            segments,
            ledger,
            partitions,
            controller,
            ports,
            problems,
            counts,
            round_wanted,
            peers,
            config,
        }
    }

    /// The current settings.
    pub fn config(&self) -> TieringConfig {
        self.node_config().as_ref().and_then(|node| node.tiering).unwrap_or(self.config.0)
    }

    /// The effective settings of the node; `None` before the first metadata.
    pub fn node_config(&self) -> watch::Ref<'_, Option<Arc<NodeConfig>>> {
        self.config.1.borrow()
    }

    /// The topics that `milena.backup.topics` selects.
    pub fn selection(&self) -> Selection {
        Selection(self.node_config().as_ref().map(|node| node.backup_topics.clone()).unwrap_or_default())
    }

    /// Begins the next round soon, because a segment should be copied now.
    pub(crate) fn hurry(&self) {
        self.round_wanted.notify_one();
    }

    /// Whether the format of the store can be restored.
    pub fn has_backups(&self) -> bool {
        self.segments.source("").is_ok()
    }

    /// The id under which this cluster writes; `None` without a ledger.
    pub fn source_id(&self) -> Option<Uuid> {
        self.partitions.metadata().image().topics.id_of(REMOTE_LOG_METADATA_TOPIC)
    }

    /// Like [`Self::source_id`], but creates the ledger.
    #[io::boxed]
    pub async fn become_source(&self, creation: &TopicCreation) -> Result<Uuid, Failed> {
        if !self.ledger.exists() {
            self.ledger.create(creation).await?;
            self.partitions.metadata().catch_up(&self.controller).await;
        }
        Ok(self.source_id().ok_or("__remote_log_metadata does not exist yet")?)
    }

    /// The metadata with all that the controller has committed.
    #[io::boxed]
    pub async fn current_image(&self) -> Result<Arc<MetadataImage>, Failed> {
        let metadata = self.partitions.metadata();
        metadata
            .catch_up(&self.controller)
            .await
            .then(|| metadata.image())
            .ok_or_else(|| "no controller responds".into())
    }

    /// Asks a broker, which may be this one.
    pub async fn ask<R: Request>(&self, node: NodeId, request: &R) -> Result<R::Response, Failed> {
        Ok(self.peers.call(&self.partitions.metadata().image(), node, request).await?)
    }

    /// Whether this broker writes the catalogs, and deletes tails and packs: it has the lowest id among those that can. Two keepers do no
    /// harm.
    pub fn is_keeper(&self, image: &MetadataImage) -> bool {
        savers(image).into_iter().min() == Some(self.partitions.metadata().node_id())
    }

    /// Whether the cluster has no other broker.
    pub fn is_only_broker(&self) -> bool {
        self.partitions.metadata().image().cluster.brokers().count() == 1
    }

    /// Builds the ledger update that changes a segment's state to `state`, with this broker's id and the current time.
    pub fn change(&self, segment: &RemoteSegment, state: SegmentState) -> Change {
        let broker = self.partitions.metadata().node_id();
        let at_ms = self.ports.clock.now_ms();
        Change { id: segment.id.clone(), state, custom_metadata: None, broker, at_ms, remark: None }
    }

    /// Asks the leader for its latest epoch up to `wanted`, and for the end of that epoch. Both are −1 if it knows none.
    #[io::boxed]
    pub async fn end_of_epoch(
        &self,
        leader: NodeId,
        name: &TopicPartition,
        current: LeaderEpoch,
        wanted: LeaderEpoch,
    ) -> Result<(LeaderEpoch, Offset), String> {
        let asked = OffsetForLeaderPartition {
            partition: name.partition.0,
            current_leader_epoch: current.0,
            leader_epoch: wanted.0,
            ..Default::default()
        };
        let topics = vec![OffsetForLeaderTopic {
            topic: name.topic.to_string(),
            partitions: vec![asked],
            ..Default::default()
        }];
        let request = OffsetForLeaderEpochRequest {
            replica_id: self.partitions.metadata().node_id().0,
            topics,
            ..Default::default()
        };
        let topics = self.ledger.leaders.call(leader, 3, &request).await?.topics;
        let end = only(topics.into_iter().flat_map(|topic| topic.partitions))?;
        checked(end.error_code).map(|()| (LeaderEpoch(end.leader_epoch), Offset(end.end_offset)))
    }

    pub(super) fn may_be_saved(&self, partition: &Partition) -> bool {
        self.ledger.exists()
            && (partition.log().is_tiered() || self.may_be_archived(partition))
            && !INTERNAL_TOPICS.contains(&&*partition.name().topic)
    }

    /// The state of the registry and of Connect is in compacted topics.
    pub(super) fn may_be_archived(&self, partition: &Partition) -> bool {
        self.has_backups()
            && (partition.log().config().cleanup_policy.compact
                || self.selection().has(&partition.name().topic))
    }
}

/// The brokers in service that are Milena, and have a store.
pub fn savers(image: &MetadataImage) -> Vec<NodeId> {
    let brokers = image.cluster.unfenced_brokers();
    let able = brokers
        .filter(|it| it.supported_features.contains_key(TIERING_FEATURE) && !it.lacks_remote_storage());
    able.map(|broker| broker.id).collect()
}

/// Stores the outcome of one kind of work in the partition's status. Logs the first failure, and the first success after a failure.
pub(super) fn report<T>(partition: &Partition, work: TierWork, outcome: &Result<T, TierError>) {
    if partition.tier().note(work, outcome.as_ref().err()) {
        let partition = partition.name();
        match outcome {
            Err(error) => {
                tracing::warn!(code = "remote-storage", %partition, ?work, %error, "remote storage fails")
            }
            Ok(_) => tracing::info!(%partition, ?work, "remote storage works again"),
        }
    }
}
