//! The partitions that this broker hosts, and their logs.
//!
//! | file | what |
//! |---|---|
//! | `registry` | the partitions whose logs are open, by id |
//! | `unopened_logs` | the partitions whose logs are not open, and why |
//! | `former_traffic` | what clients did with partitions that are not here any more |
//! | `listeners` | what happens after the offsets of a partition have changed |
//! | `isr_proposals` | the partitions whose in-sync replicas the controller has to confirm |
//! | `delete_records`, `describe_log_dirs` | the requests of these names |
//! | `mirrors` | what a link does to the logs of its mirrors |
//! | `why_partition`, `why_node` | what requests wait for, for `milena why` and `milena doctor` |

mod delete_records;
mod describe_log_dirs;
mod former_traffic;
mod isr_proposals;
mod listeners;
mod mirrors;
mod registry;
pub(crate) mod unopened_logs;
mod why_node;
mod why_partition;

use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use ::replication::ReplicaDurability;
use io::{Blocking, Clock};
use storage::log_dirs::LogDirs;
use types::{LeaderEpoch, Mutex, NodeId, PartitionIndex, TopicIdPartition};

use crate::partition::handovers::Handovers;
use crate::partition::{Partition, PartitionContext};
use crate::ports::Ports;
use crate::{AppliedMetadata, TopicKey};

pub use describe_log_dirs::{DescribedLogDir, DescribedReplica};
pub(crate) use former_traffic::FormerTraffic;
pub(crate) use listeners::{CoordinatorListener, PartitionListeners};
use registry::PartitionRegistry;
use unopened_logs::UnopenedLogs;
pub use why_node::NodeWhy;
pub use why_partition::{LogWhy, PartitionWhy, PartitionWhyError};

/// The partitions of this broker.
#[derive(Debug)]
pub struct Partitions {
    registry: PartitionRegistry,
    unopened_logs: UnopenedLogs,
    log_dirs: Arc<LogDirs>,
    metadata: Arc<AppliedMetadata>,
    listeners: Arc<PartitionListeners>,
    context: Arc<PartitionContext>,
    handovers: Arc<Handovers>,
    former_traffic: Mutex<FormerTraffic>,
    /// Held while an image is applied to the partitions, and while a partition is added whose log has just been opened.
    hosting: Mutex<()>,
    clock: Clock,
    blocking: Blocking,
}

/// Why a partition cannot be used on this broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LookupError {
    /// No topic has this id.
    #[error("no topic has this id")]
    UnknownTopicId,
    /// No topic has this name.
    #[error("no topic has this name")]
    UnknownTopic,
    /// The topic has fewer partitions.
    #[error("the topic does not have this partition")]
    UnknownPartition,
    /// The partition's log may be in a data directory that this broker cannot use.
    #[error("the partition's data directory is offline")]
    Offline,
    /// Another broker leads the partition, or this broker is still opening its log.
    #[error("the partition is not served here, node {leader} leads it in epoch {leader_epoch}")]
    NotHosted {
        /// The leader; −1 if there is none.
        leader: NodeId,
        /// The epoch of the leader.
        leader_epoch: LeaderEpoch,
    },
}

impl Partitions {
    /// No partitions yet. `followers` are `replica.lag.time.max.ms` and `milena.replica.durability`.
    pub(crate) fn new(
        log_dirs: Arc<LogDirs>,
        metadata: Arc<AppliedMetadata>,
        listeners: Arc<PartitionListeners>,
        followers: (Duration, ReplicaDurability),
        ports: &Ports,
    ) -> Self {
        let handovers = Arc::<Handovers>::default();
        let context = PartitionContext::new(
            metadata.node_id(),
            log_dirs.clone(),
            followers,
            ports.started_at,
            metadata.shared_image().clone(),
            handovers.clone(),
        );
        Self {
            registry: PartitionRegistry::default(),
            unopened_logs: UnopenedLogs::default(),
            log_dirs,
            metadata,
            listeners,
            context: Arc::new(context),
            handovers,
            former_traffic: Mutex::default(),
            hosting: Mutex::new(()),
            clock: ports.clock.clone(),
            blocking: ports.blocking,
        }
    }

    /// A partition that this broker hosts.
    ///
    /// # Errors
    /// See [`LookupError`].
    pub fn find(&self, topic: &TopicKey, index: PartitionIndex) -> Result<Arc<Partition>, LookupError> {
        let image = self.metadata.image();
        let found = match topic {
            TopicKey::Id(id) => image.topics.by_id(*id).ok_or(LookupError::UnknownTopicId)?,
            TopicKey::Name(name) => image.topics.by_name(name).ok_or(LookupError::UnknownTopic)?,
        };
        let state = found.partition(index).ok_or(LookupError::UnknownPartition)?;
        let id = TopicIdPartition { topic_id: found.id, partition: index };
        self.registry.get(&id).ok_or_else(|| match self.unopened_logs.is_offline(&id) {
            true => LookupError::Offline,
            // Whose log is not open yet is not named as the leader: clients would ask again without a pause.
            false => LookupError::NotHosted {
                leader: state.leader.filter(|id| *id != self.metadata.node_id()).unwrap_or(NodeId::NONE),
                leader_epoch: state.leader_epoch,
            },
        })
    }

    /// The partition, if this broker hosts it and its log is open.
    pub fn get(&self, id: &TopicIdPartition) -> Option<Arc<Partition>> {
        self.registry.get(id)
    }

    /// All partitions whose logs are open, ordered by id.
    pub fn all(&self) -> Vec<Arc<Partition>> {
        self.registry.all()
    }

    /// Adds a partition whose log has been opened. Only `metadata_applier` and tests call this.
    pub fn insert(&self, partition: Arc<Partition>) {
        self.registry.insert(partition);
    }

    /// Removes a partition. Requests that have already found it continue with it. Only `metadata_applier` and tests call this.
    pub fn remove(&self, id: &TopicIdPartition) -> Option<Arc<Partition>> {
        let removed = self.registry.remove(id)?;
        let topic_exists = self.metadata.image().topics.by_name(&removed.name().topic).is_some();
        let mut former = self.former_traffic.lock();
        former.add(&removed.name().topic, removed.traffic().counts(), topic_exists);
        drop(former);
        Some(removed)
    }

    /// What clients have sent to partitions that are not here any more, and read from them.
    pub(crate) fn former_traffic(&self) -> FormerTraffic {
        self.former_traffic.lock().clone()
    }

    /// The data directories.
    pub fn log_dirs(&self) -> &Arc<LogDirs> {
        &self.log_dirs
    }

    /// The metadata that the partitions agree with.
    pub fn metadata(&self) -> &Arc<AppliedMetadata> {
        &self.metadata
    }

    /// Runs work that may wait for a disk.
    pub fn blocking(&self) -> Blocking {
        self.blocking
    }

    /// The wall clock.
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    pub(crate) fn listeners(&self) -> &Arc<PartitionListeners> {
        &self.listeners
    }

    /// What all partitions share.
    pub(crate) fn context(&self) -> &Arc<PartitionContext> {
        &self.context
    }

    /// Leaderships that this broker wants to give to other replicas.
    pub(crate) fn handovers(&self) -> &Handovers {
        &self.handovers
    }

    pub(crate) fn unopened_logs(&self) -> &UnopenedLogs {
        &self.unopened_logs
    }

    /// Locks the set of hosted partitions against other changes.
    pub(crate) fn hosting(&self) -> MutexGuard<'_, ()> {
        self.hosting.lock()
    }
}
