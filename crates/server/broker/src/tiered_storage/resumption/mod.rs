//! A log that has lost records goes on from the store: after the tier's last segment, with the pieces of tails and packs.
//!
//! Nothing on a disk says that it once had more. So each log that no other replica can vouch for is held when the broker starts, and is
//! compared with the store before it serves anybody.
//!
//! | file | what |
//! |---|---|
//! | `resume_driver` | compares the held logs, refills them side by side, and releases them |
//! | `saved` | reads the catalog and the pieces, once for all held logs |
//! | `refill` | appends what a log lacks |
//! | `transactions` | aborts the transactions whose end is lost |

mod refill;
mod resume_driver;
mod saved;
mod transactions;

use std::time::Duration;

use backup::restore_of;
use config::INTERNAL_TOPICS;
use metadata::{MetadataImage, PartitionImage};
use tokio::time::{Instant, sleep};
use types::Offset;

use super::TieredStorage;
use crate::partition::Partition;

const PAUSE: Duration = Duration::from_millis(100);
/// How long the start of a broker waits for its held logs.
const START_WAIT: Duration = Duration::from_secs(2);

impl TieredStorage {
    /// Holds or fences a log that has just been opened, if the store may know more about it. Returns whether it is held.
    pub(crate) fn guard_opened(
        &self,
        image: &MetadataImage,
        partition: &Partition,
        state: &PartitionImage,
    ) -> bool {
        if restore_of(image, &partition.name().topic).is_some() || !self.may_be_saved(partition) {
            return false;
        }
        let is_alone = state.replicas.len() == 1 || partition.log().log_end_offset() == Offset(0);
        let is_new = state.leader_epoch.0 == 0
            && partition.log().log_end_offset() == Offset(0)
            && !self.has_loss(partition);
        if is_alone && !is_new {
            partition.hold();
        }
        if partition.is_held() || partition.log().is_tiered() || self.selection().has(&partition.name().topic)
        {
            self.await_owner(partition);
        }
        partition.is_held()
    }

    /// After a take-over, any log may be older than the store.
    pub(super) fn doubt_logs(&self) {
        self.partitions.all().iter().filter(|it| self.may_be_saved(it)).for_each(|it| it.doubt());
        self.partitions.context().bucket.held.notify_one();
    }

    /// Waits for a moment until the logs that this broker leads are compared with the store.
    #[io::boxed]
    pub async fn await_held_logs(&self) {
        let began = Instant::now();
        let is_waiting = || {
            self.partitions.all().iter().any(|it| it.held_epoch().is_some())
                || self.is_only_broker() && self.has_unconfirmed_topics()
        };
        while began.elapsed() < START_WAIT && is_waiting() {
            sleep(PAUSE / 20).await;
        }
    }

    fn may_be_saved(&self, partition: &Partition) -> bool {
        self.ledger.exists()
            && (partition.log().is_tiered() || self.may_be_archived(partition))
            && !INTERNAL_TOPICS.contains(&&*partition.name().topic)
    }

    /// The state of the registry and of Connect is in compacted topics.
    fn may_be_archived(&self, partition: &Partition) -> bool {
        self.has_backups()
            && (partition.log().config().cleanup_policy.compact
                || self.selection().has(&partition.name().topic))
    }

    fn has_loss(&self, partition: &Partition) -> bool {
        self.partitions.context().bucket.gone.lock().contains(&partition.id())
    }

    fn note_loss(&self, partition: &Partition) {
        self.partitions.context().bucket.gone.lock().insert(partition.id());
    }
}
