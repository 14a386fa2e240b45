//! An orderly stop is no accident, so it leaves no acknowledged record of a diskless or archived topic unsaved.

use std::time::Duration;

use tokio::time::timeout;

use super::{Failed, Occasion};
use crate::TopicCreation;
use crate::tiered_storage::TieredStorage;

/// How long a store that fails can delay the steps of a stop. A broker that has just crashed first has to ask for a twin.
const CATALOG_WAIT: Duration = Duration::from_secs(3);
const RECORDS_WAIT: Duration = Duration::from_secs(10);
const STAMP_WAIT: Duration = Duration::from_secs(2);

impl TieredStorage {
    /// The first step of a stop, while the broker still leads and answers: a stamp, and the keeper's last regular catalog.
    #[io::boxed]
    pub async fn prepare_stop(&self, creation: &TopicCreation) {
        if !self.begin_stop() {
            return;
        }
        if !self.is_only_broker() {
            // Later, too few replicas of the ledger may be left.
            _ = timeout(STAMP_WAIT, self.stamp_at_stop()).await;
        }
        if !self.catalog_interval().is_zero() && self.is_keeper(&self.partitions.metadata().image()) {
            let written = timeout(CATALOG_WAIT, self.write_catalog(creation, Occasion::Regular)).await;
            if let Err(Failed(reason)) = written.unwrap_or_else(|elapsed| Err(elapsed.into())) {
                tracing::info!(reason, "no catalog is written before the stop");
            }
        }
        self.begin_stop();
    }

    /// The last step of a stop, when no more records arrive. Takes at most 12 seconds, and logs what it cannot save.
    #[io::boxed]
    pub async fn save_at_stop(&self) {
        if !self.begin_stop() {
            return;
        }
        let is_saved = match self.catalog_interval().is_zero() {
            true => self.await_saved(RECORDS_WAIT).await,
            false => self.save_now(RECORDS_WAIT).await,
        };
        if !is_saved {
            tracing::warn!(
                code = "remote-storage",
                "the newest records are not in the backup: keep this broker's disks"
            );
        }
        if self.is_only_broker() {
            _ = timeout(STAMP_WAIT, self.stamp_at_stop()).await;
        }
    }

    /// Remembers the partitions that this broker leads. Returns whether it may save anything.
    fn begin_stop(&self) -> bool {
        let led: Vec<_> =
            self.partitions.all().iter().filter_map(|it| Some((it.id(), it.led_epoch()?))).collect();
        self.backups.state.lock().led_at_stop.extend(led);
        self.has_backups() && self.replacement().is_none()
    }
}
