//! The queue of [`crate::alter_partition_driver`].

use std::collections::BTreeSet;

use tokio::sync::Notify;
use types::{Mutex, TopicIdPartition};

/// The partitions whose leaders propose changes of the in-sync replicas.
#[derive(Debug, Default)]
pub(crate) struct IsrProposals {
    due: Mutex<BTreeSet<TopicIdPartition>>,
    added: Notify,
}

impl IsrProposals {
    /// Notes that a partition has a proposal that the controller does not know.
    pub(crate) fn add(&self, id: TopicIdPartition) {
        self.due.lock().insert(id);
        self.added.notify_one();
    }

    /// Waits until there are any, and takes them.
    pub(crate) async fn take(&self) -> BTreeSet<TopicIdPartition> {
        loop {
            let due = std::mem::take(&mut *self.due.lock());
            if !due.is_empty() {
                return due;
            }
            self.added.notified().await;
        }
    }
}
