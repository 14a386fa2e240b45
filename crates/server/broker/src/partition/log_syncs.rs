//! The queue of [`crate::log_sync_driver`].

use std::sync::{Arc, Weak};

use tokio::sync::Notify;
use types::Mutex;

use super::Partition;

/// Partitions whose logs are to be synced.
#[derive(Debug, Default)]
pub(crate) struct LogSyncs {
    due: Mutex<Vec<Weak<Partition>>>,
    added: Notify,
}

impl LogSyncs {
    /// Called only by the partition itself, once for each sync.
    pub(crate) fn add(&self, partition: Weak<Partition>) {
        self.due.lock().push(partition);
        self.added.notify_one();
    }

    pub(crate) async fn take(&self) -> Vec<Arc<Partition>> {
        loop {
            let due = std::mem::take(&mut *self.due.lock());
            if !due.is_empty() {
                return due.iter().filter_map(Weak::upgrade).collect();
            }
            self.added.notified().await;
        }
    }
}
