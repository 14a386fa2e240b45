//! The saved topics of a starting broker take no records until a look has found the owner. If no look succeeds, they are *admitted* with a
//! leap of their leader epochs: logs are compared by epochs, and older disks would use the same ones again with other records.

use std::sync::atomic::Ordering;
use std::time::Duration;

use backup::{Replacement, Standing};
use metadata::{MetadataImage, TopicImage};
use protocol::private_messages::restore_metadata_request::RestoreMetadataRequest;
use protocol::restore_codes::Step;
use tokio::time::{Instant, sleep, timeout};
use types::Uuid;

use super::Ownership;
use crate::leaders::checked;
use crate::partition::Partition;
use crate::tiered_storage::Failed;

pub(super) const PAUSE: Duration = Duration::from_millis(200);
/// How long producers wait for a store or a controller that fails.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long they wait for the ledger, whose leaders may start later than this broker.
pub(super) const LEDGER_PATIENCE: Duration = Duration::from_secs(30);
/// Each epoch of a leap costs a record of the metadata log for each partition.
const LEAP_MIN: i32 = 24;
/// A controller of Kafka never raises epochs.
const LEAP_ATTEMPTS: u32 = 3;

impl Ownership {
    /// Fences the topic of a log that is opened at the start.
    pub(in crate::tiered_storage) fn await_owner(&self, partition: &Partition) {
        if self.tier.has_backups() && self.known().is_none() && !self.has_started.load(Ordering::Relaxed) {
            self.tier
                .partitions
                .context()
                .bucket
                .with_fence(|it| it.unconfirmed.insert(partition.id().topic_id));
        }
    }

    pub(in crate::tiered_storage) fn has_unconfirmed_topics(&self) -> bool {
        self.tier.partitions.context().bucket.with_fence(|it| !it.unconfirmed.is_empty())
    }

    /// Ends when no topic waits.
    #[io::boxed]
    pub async fn admit_topics(&self) {
        self.has_started.store(true, Ordering::Relaxed);
        let gate = &self.tier.partitions.context().bucket;
        let at_start = self.tier.partitions.metadata().image();
        let began = Instant::now();
        let mut attempts_left = LEAP_ATTEMPTS;
        // Each successful look sets the fence anew.
        while self.has_unconfirmed_topics() {
            let patience = if self.awaits_ledger() { LEDGER_PATIENCE } else { PATIENCE };
            let Some(id) = (began.elapsed() >= patience).then(|| self.led_unconfirmed_topic()).flatten()
            else {
                sleep(PAUSE).await;
                continue;
            };
            if self.recall_replacement() {
                return;
            }
            match self.leap_epochs(id, at_start.topics.by_id(id).map(AsRef::as_ref)).await {
                Ok(()) => _ = gate.with_fence(|it| it.unconfirmed.remove(&id)),
                Err(_) if attempts_left > 1 => attempts_left -= 1,
                Err(Failed(reason)) => {
                    tracing::warn!(
                        code = "remote-storage",
                        reason,
                        "the owner marker cannot be checked, and leader epochs cannot be raised; if these disks are outdated, restore into a new cluster"
                    );
                    gate.with_fence(|it| it.unconfirmed.clear());
                }
            }
        }
    }

    /// Fences a cluster that cannot look, and whose ledger says that it was replaced: revoking its rights must not open it again.
    pub(super) fn recall_replacement(&self) -> bool {
        let was_replaced = self.known().is_none() && self.last_stamp() == Some(super::REPLACED);
        if was_replaced {
            self.publish(Standing::Replaced(Replacement::Remembered));
        }
        was_replaced
    }

    fn led_unconfirmed_topic(&self) -> Option<Uuid> {
        let metadata = self.tier.partitions.metadata();
        let image = metadata.image();
        let is_led =
            |topic: &TopicImage| topic.partitions.values().any(|it| it.leader == Some(metadata.node_id()));
        let unconfirmed: Vec<_> =
            self.tier.partitions.context().bucket.with_fence(|it| it.unconfirmed.iter().copied().collect());
        unconfirmed.into_iter().find(|id| image.topics.by_id(*id).is_some_and(|it| is_led(it)))
    }

    /// The leap counts from the start of this broker, so those of brokers that start together do not add up.
    async fn leap_epochs(&self, id: Uuid, at_start: Option<&TopicImage>) -> Result<(), Failed> {
        let epochs = at_start.into_iter().flat_map(|it| it.partitions.values()).map(|it| it.leader_epoch.0);
        let leap = LEAP_MIN + self.tier.ports.entropy.below(LEAP_MIN as u64) as i32;
        timeout(PATIENCE, self.raise_epochs(id, epochs.fold(0, i32::max).saturating_add(leap))).await?
    }

    /// Raises the leader epochs of a topic to at least this one.
    #[io::boxed]
    pub async fn raise_epochs(&self, topic_id: Uuid, leader_epoch: i32) -> Result<(), Failed> {
        let is_lower = |image: &MetadataImage| {
            image
                .topics
                .by_id(topic_id)
                .is_some_and(|it| it.partitions.values().any(|it| it.leader_epoch.0 < leader_epoch))
        };
        let request = RestoreMetadataRequest {
            step: Step::RaiseEpochs as i8,
            topic_id,
            leader_epoch,
            ..Default::default()
        };
        while is_lower(&*self.tier.current_image().await?) {
            checked(self.tier.controller.call(&request, PATIENCE).await?.error_code)?;
        }
        Ok(())
    }
}
