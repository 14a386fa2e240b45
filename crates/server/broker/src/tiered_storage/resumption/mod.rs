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

use std::sync::Arc;
use std::time::Duration;

use backup::restore_of;
use metadata::{MetadataImage, PartitionImage};
use tokio::time::{Instant, sleep};
use types::Offset;

use super::{Catalogs, ColdReads, Ownership, TierContext};
use crate::partition::Partition;

const PAUSE: Duration = Duration::from_millis(100);
/// How long the start of a broker waits for its held logs.
const START_WAIT: Duration = Duration::from_secs(2);

/// Holds the logs that may have lost records, and refills them from the store.
#[derive(Debug)]
pub struct Resumption {
    pub(super) tier: Arc<TierContext>,
    pub(super) ownership: Arc<Ownership>,
    pub(super) catalogs: Arc<Catalogs>,
    pub(super) cold: Arc<ColdReads>,
}

impl Resumption {
    /// Holds or fences a log that has just been opened, if the store may know more about it. Returns whether it is held.
    pub(crate) fn guard_opened(
        &self,
        image: &MetadataImage,
        partition: &Partition,
        state: &PartitionImage,
    ) -> bool {
        if restore_of(image, &partition.name().topic).is_some() || !self.tier.may_be_saved(partition) {
            return false;
        }
        let is_alone = state.replicas.len() == 1 || partition.log().log_end_offset() == Offset(0);
        let is_new = state.leader_epoch.0 == 0
            && partition.log().log_end_offset() == Offset(0)
            && !self.has_loss(partition);
        if is_alone && !is_new {
            partition.hold();
        }
        if partition.is_held()
            || partition.log().is_tiered()
            || self.tier.selection().has(&partition.name().topic)
        {
            self.ownership.await_owner(partition);
        }
        partition.is_held()
    }

    /// Waits for a moment until the logs that this broker leads are compared with the store.
    #[io::boxed]
    pub async fn await_held_logs(&self) {
        let began = Instant::now();
        let is_waiting = || {
            self.tier.partitions.all().iter().any(|it| it.held_epoch().is_some())
                || self.tier.is_only_broker() && self.ownership.has_unconfirmed_topics()
        };
        while began.elapsed() < START_WAIT && is_waiting() {
            sleep(PAUSE / 20).await;
        }
    }

    fn has_loss(&self, partition: &Partition) -> bool {
        self.tier.partitions.context().bucket.gone.lock().contains(&partition.id())
    }

    fn note_loss(&self, partition: &Partition) {
        self.tier.partitions.context().bucket.gone.lock().insert(partition.id());
    }
}
