//! The partitions that this broker hosts, by topic id. Lookup only.

use std::sync::Arc;

use hashbrown::HashMap;
use types::{RwLock, TopicIdPartition};

use crate::partition::Partition;

/// The hosted partitions whose logs are open.
#[derive(Debug, Default)]
pub(super) struct PartitionRegistry {
    partitions: RwLock<HashMap<TopicIdPartition, Arc<Partition>, foldhash::fast::FixedState>>,
}

impl PartitionRegistry {
    pub(super) fn get(&self, id: &TopicIdPartition) -> Option<Arc<Partition>> {
        self.partitions.read().get(id).cloned()
    }

    pub(super) fn insert(&self, partition: Arc<Partition>) {
        self.partitions.write().insert(partition.id(), partition);
    }

    pub(super) fn remove(&self, id: &TopicIdPartition) -> Option<Arc<Partition>> {
        self.partitions.write().remove(id)
    }

    /// All partitions, ordered by id.
    pub(super) fn all(&self) -> Vec<Arc<Partition>> {
        let partitions = self.partitions.read();
        let mut all: Vec<_> = partitions.values().cloned().collect();
        all.sort_unstable_by_key(|partition| partition.id());
        all
    }
}
