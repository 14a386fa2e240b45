//! An orderly stop is no accident, so it leaves no acknowledged record of a diskless or archived topic unsaved. With regular catalogs,
//! it also saves the active segments of tiered topics.

use std::sync::Arc;
use std::time::Duration;

use broker::TopicCreation;
use broker::partition::Partition;
use broker::tiered_storage::{Failed, savers};
use protocol::private_messages::backup_request::BackupRequest;
use tokio::time::{Instant, timeout};
use types::{NodeId, TopicPartition};

use super::tails::fits_tails;
use super::{Backups, Occasion};

/// How long a store that fails can delay the steps of a stop. A broker that has just crashed first has to ask for a twin.
const CATALOG_WAIT: Duration = Duration::from_secs(5);
const RECORDS_WAIT: Duration = Duration::from_secs(10);
const STAMP_WAIT: Duration = Duration::from_secs(2);

impl Backups {
    /// The first step of a stop, while the broker still leads and answers: a stamp, and a regular catalog. The keeper needs all
    /// brokers for that, so each waits for it.
    #[io::boxed]
    pub async fn prepare_stop(&self, creation: &TopicCreation) {
        if !self.begin_stop() {
            return;
        }
        if !self.tier.is_only_broker() {
            // Later, too few replicas of the ledger may be left.
            _ = timeout(STAMP_WAIT, self.ownership.stamp_at_stop()).await;
        }
        if !self.catalog_interval().is_zero() {
            let written = timeout(CATALOG_WAIT, self.await_catalog(creation)).await;
            if let Err(Failed(reason)) = written.unwrap_or_else(|elapsed| Err(elapsed.into())) {
                tracing::info!(reason, "no catalog is written before the stop");
            }
        }
        self.begin_stop();
    }

    async fn await_catalog(&self, creation: &TopicCreation) -> Result<(), Failed> {
        let metadata = self.tier.partitions.metadata();
        match savers(&metadata.image()).into_iter().min().ok_or("no broker is in service")? {
            keeper if keeper == metadata.node_id() => {
                self.write_catalog(creation, Occasion::Regular).await.map(drop)
            }
            keeper => {
                let answer = self
                    .tier
                    .ask(keeper, &BackupRequest { writes_catalog: true, ..Default::default() })
                    .await?;
                answer.error_message.map_or(Ok(()), |reason| Err(Failed(reason)))
            }
        }
    }

    /// The last step of a stop, when no more records arrive. Takes at most 12 seconds. Returns the diskless and archived partitions whose
    /// newest records neither this broker has saved, nor another one is going to.
    #[io::boxed]
    pub async fn save_at_stop(&self) -> Vec<TopicPartition> {
        if !self.begin_stop() {
            return Vec::new();
        }
        let began = Instant::now();
        let is_regular = !self.catalog_interval().is_zero();
        let is_saved =
            if is_regular { self.save_now(RECORDS_WAIT).await } else { self.await_saved(RECORDS_WAIT).await };
        let selection = self.tier.selection();
        let mut unsaved = Vec::new();
        let mut tiered = Vec::new();
        for partition in self.tier.partitions.all().into_iter().filter(|it| self.is_last_leader(it)) {
            let saved = self.describe_saved(&partition, &selection, true);
            if saved.unsaved_ms > 0 && !is_saved {
                unsaved.push(partition.name().clone());
            } else if is_regular
                && saved.unsaved_ms < 0
                && saved.is_copying
                && saved.saved_end < saved.end_offset
            {
                tiered.push(partition);
            }
        }
        self.save_active_segments(tiered, RECORDS_WAIT.saturating_sub(began.elapsed())).await;
        if self.tier.is_only_broker() {
            _ = timeout(STAMP_WAIT, self.ownership.stamp_at_stop()).await;
        }
        unsaved
    }

    /// As tails, because a copy needs the ledger, which may have stopped.
    async fn save_active_segments(&self, mut tiered: Vec<Arc<Partition>>, patience: Duration) {
        let small: Vec<_> = tiered.iter().filter(|it| fits_tails(it.log())).map(|it| it.id()).collect();
        self.state.lock().left_at_stop.extend(small);
        self.await_saved(patience).await;
        tiered.retain(|it| self.saved_end(it) < it.log().high_watermark());
        if let Some(first) = tiered.first() {
            tracing::warn!(code = "remote-storage", partitions = tiered.len(), first = %first.name(), "the newest records of tiered topics are only on disks; `milena backup` or milena.backup.topics saves them");
        }
    }

    fn is_last_leader(&self, partition: &Partition) -> bool {
        self.saving_epoch(partition).is_some()
            && [NodeId::NONE, self.tier.partitions.metadata().node_id()].contains(&partition.leader())
    }

    /// Remembers the partitions that this broker leads. Returns whether it may save anything.
    fn begin_stop(&self) -> bool {
        let led: Vec<_> =
            self.tier.partitions.all().iter().filter_map(|it| Some((it.id(), it.led_epoch()?))).collect();
        self.state.lock().led_at_stop.extend(led);
        self.state.lock().is_stopping = true;
        self.tier.has_backups() && self.ownership.replacement().is_none()
    }
}
