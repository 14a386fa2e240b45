//! Which brokers get the replicas of new partitions.

mod manual;

use balance::placement::UsableBroker;
use metadata::{DirectoryId, LeaderRecoveryState, PartitionImage};
use types::{LeaderEpoch, NodeId, Uuid};

use crate::Controller;

impl Controller {
    /// Whether a broker is registered, not fenced and not about to stop.
    pub(crate) fn is_active(&self, broker: NodeId) -> bool {
        self.image().cluster.broker(broker).is_some_and(|broker| broker.is_active())
    }

    /// Brokers that may get new replicas, `wanted` for each partition. They include fenced ones, which copy their replicas
    /// when they are back, for example after an upgrade. One that is about to stop gets replicas only if the others are
    /// too few, although Kafka refuses such topics for this moment.
    pub(crate) fn usable_brokers(&self, wanted: i16) -> Vec<UsableBroker> {
        let (stopping, mut usable): (Vec<_>, Vec<_>) = (self.image().cluster.brokers())
            .filter(|broker| broker.has_uncordoned_directories())
            .partition(|broker| broker.in_controlled_shutdown && !broker.fenced);
        if usable.len() < usize::try_from(wanted).unwrap_or(0) {
            usable.extend(stopping);
        }
        let usable = usable.into_iter().map(|broker| UsableBroker {
            id: broker.id,
            rack: broker.rack.clone(),
            fenced: !broker.is_active(),
        });
        usable.collect()
    }

    /// The directory of a new replica: the broker's only one, else the broker's choice.
    pub(crate) fn default_directory(&self, broker: NodeId) -> Uuid {
        match self.image().cluster.broker(broker).map(|broker| broker.directories.as_slice()) {
            None => DirectoryId::UNASSIGNED,
            Some([]) => DirectoryId::MIGRATING,
            Some([only]) => *only,
            Some(_) => DirectoryId::UNASSIGNED,
        }
    }

    /// A new partition with these replicas, with the first active one as leader; `None` if none is active.
    pub(crate) fn new_partition(&self, replicas: Vec<NodeId>) -> Option<PartitionImage> {
        let isr: Vec<_> = replicas.iter().copied().filter(|broker| self.is_active(*broker)).collect();
        let leader = *isr.first()?;
        Some(PartitionImage {
            directories: replicas.iter().map(|broker| self.default_directory(*broker)).collect(),
            replicas,
            isr,
            leader: Some(leader),
            leader_recovery_state: LeaderRecoveryState::Recovered,
            leader_epoch: LeaderEpoch(0),
            partition_epoch: 0,
            ..PartitionImage::default()
        })
    }
}
