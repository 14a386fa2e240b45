//! A log that has lost records goes on from the store: after the tier's last segment, with the pieces of tails and packs.
//!
//! Nothing on a disk says that it once had more. So each log that no other replica can vouch for is held when the broker starts, and is
//! compared with the store before it serves anybody.
//!
//! | file | what |
//! |---|---|
//! | `saved` | reads the catalog and the pieces, once for all held logs |
//! | `refill` | appends what a log lacks |
//! | `transactions` | aborts the transactions whose end is lost |
//! | `epochs` | gives a log on older disks leader epochs that the store has not seen |

mod epochs;
mod refill;
mod saved;
mod transactions;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use backup::restore_of;
use config::INTERNAL_TOPICS;
use metadata::{MetadataImage, PartitionImage};
use tokio::time::{Instant, sleep, timeout};
use types::{LeaderEpoch, Offset};

use super::TieredStorage;
use super::backups::Failed;
use crate::partition::Partition;
use saved::Saved;

const PAUSE: Duration = Duration::from_millis(100);
/// A log without a sign of a loss waits this long for a store that fails. One with such a sign waits for ever.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long the start of a broker waits for its held logs.
const START_WAIT: Duration = Duration::from_secs(2);

impl TieredStorage {
    /// Whether a log that has just been opened is held.
    pub(crate) fn may_lack_records(
        &self,
        image: &MetadataImage,
        partition: &Partition,
        state: &PartitionImage,
    ) -> bool {
        let is_alone = state.replicas.len() == 1 || partition.log().log_end_offset() == Offset(0);
        let is_new = state.leader_epoch.0 == 0
            && partition.log().log_end_offset() == Offset(0)
            && !self.has_loss(partition);
        is_alone
            && !is_new
            && restore_of(image, &partition.name().topic).is_none()
            && self.may_be_saved(partition)
    }

    /// After a take-over, any log may be older than the store.
    pub(super) fn hold_led_partitions(&self) {
        self.partitions
            .all()
            .iter()
            .filter(|it| it.led_epoch().is_some() && self.may_be_saved(it))
            .for_each(|it| it.hold());
        self.partitions.context().bucket.held.notify_one();
    }

    /// Waits for a moment until the logs that this broker leads are compared with the store.
    #[io::boxed]
    pub async fn await_held_logs(&self) {
        let began = Instant::now();
        while began.elapsed() < START_WAIT && self.partitions.all().iter().any(|it| it.held_epoch().is_some())
        {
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

    /// Runs until the future is dropped.
    #[io::boxed]
    pub(super) async fn resume_logs(&self) {
        let (gate, mut deadlines, mut leapt) =
            (&self.partitions.context().bucket, BTreeMap::new(), Some(Vec::new()));
        loop {
            let mut held: Vec<_> = self.partitions.all().into_iter().filter(|it| it.is_held()).collect();
            // Logs with a known loss take long, so the others come first.
            let lost: Vec<_> = held.extract_if(.., |it| self.has_loss(it)).collect();
            held.extend(lost);
            let (mut saved, mut reasons, began) = (Saved::new(self), Vec::new(), Instant::now());
            for partition in &held {
                let Some(epoch) = partition.held_epoch() else { continue };
                let deadline = *deadlines.entry(partition.id()).or_insert(began + PATIENCE);
                match self.compare(partition, epoch, &mut saved).await {
                    Err(_) if Instant::now() < deadline => continue,
                    Err(Failed(reason))
                        if self.has_loss(partition)
                            && !partition.log().config().unclean_leader_election_enable =>
                    {
                        reasons.push(format!(
                            "{} has lost records, and waits for those in the store: {reason}; unclean.leader.election.enable=true for the topic gives them up",
                            partition.name()
                        ));
                        continue;
                    }
                    Err(Failed(reason)) => {
                        tracing::warn!(code = "remote-storage", partition = %partition.name(), reason, "the log is served, although the store may have more records")
                    }
                    Ok(()) => {}
                }
                if self.has_loss(partition)
                    && self.replacement().is_none()
                    && let Err(Failed(reason)) = self.abort_cut_transactions(partition, epoch).await
                {
                    let reason =
                        format!("{} cannot go on after the records in the store: {reason}", partition.name());
                    reasons.extend((Instant::now() >= deadline).then_some(reason));
                    continue;
                }
                let topic_id = partition.id().topic_id;
                if self.has_backups()
                    && self.ownership.known().is_none()
                    && let Some(topics) = leapt.as_mut().filter(|it| !it.contains(&topic_id))
                {
                    topics.push(topic_id);
                    // A controller that fails, or is Kafka's, is not asked again.
                    if !self.leap_epochs(topic_id).await {
                        leapt = None;
                    }
                }
                gate.gone.lock().remove(&partition.id());
                deadlines.remove(&partition.id());
                self.partitions.listeners().after_replication(partition, partition.release());
                self.hurry();
            }
            let pause = if reasons.is_empty() { PAUSE } else { PATIENCE };
            self.backups.note_waiting_logs(reasons);
            drop(saved);
            match held.is_empty() {
                true => gate.held.notified().await,
                false => _ = timeout(pause, gate.held.notified()).await,
            }
        }
    }

    /// Without a sign of a loss, this gives up when the store has not answered for [`PATIENCE`].
    async fn compare(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        saved: &mut Saved<'_>,
    ) -> Result<(), Failed> {
        let answered_at = saved.answered_at.clone();
        let mut refill = Box::pin(self.refill(partition, epoch, saved));
        loop {
            let left = PATIENCE.saturating_sub(answered_at.lock().elapsed());
            match timeout(left, &mut refill).await {
                Ok(refilled) => return refilled,
                Err(_) if self.has_loss(partition) => {
                    return refill.await.inspect(|()| *answered_at.lock() = Instant::now());
                }
                Err(_) if left.is_zero() => return Err("the store does not answer".into()),
                Err(_) => {}
            }
        }
    }

    fn has_loss(&self, partition: &Partition) -> bool {
        self.partitions.context().bucket.gone.lock().contains(&partition.id())
    }

    fn note_loss(&self, partition: &Partition) {
        self.partitions.context().bucket.gone.lock().insert(partition.id());
    }
}
