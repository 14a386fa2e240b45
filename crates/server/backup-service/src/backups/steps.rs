//! The steps that `milena backup` asks of a broker: a cut, copies up to the present ends, and a catalog.

use std::time::Duration;

use broker::TopicCreation;
use broker::tiered_storage::Failed;
use protocol::private_messages::backup_request::{BackupRequest, WantedCopy};
use protocol::private_messages::backup_response::BackupResponse;
use tokio::time::{Instant, sleep, timeout};
use types::{Offset, PartitionIndex, TopicIdPartition};

use super::{Backups, Occasion};

/// How long a request waits for the round that it has begun.
pub(super) const SAVE_WAIT: Duration = Duration::from_secs(1);
const SAVE_PAUSE: Duration = Duration::from_millis(20);

impl Backups {
    /// Does the steps of `milena backup` that the request names, and tells what is saved afterwards.
    ///
    /// # Errors
    /// The reason for the operator.
    #[io::boxed]
    pub async fn back_up(
        &self,
        request: BackupRequest,
        creation: &TopicCreation,
    ) -> Result<BackupResponse, String> {
        self.take_steps(request, creation).await.map_err(|Failed(reason)| reason)
    }

    async fn take_steps(
        &self,
        request: BackupRequest,
        creation: &TopicCreation,
    ) -> Result<BackupResponse, Failed> {
        self.tier.segments.source("")?;
        let cut =
            if request.takes_cut { backup::encode(&self.take_cut().await?)? } else { Default::default() };
        for wanted in &request.wanted {
            self.begin_copy(wanted).await?;
        }
        if request.wanted.iter().any(is_repair) {
            self.storage.await_sweeps().await;
        }
        if request.saves_now {
            self.save_now(SAVE_WAIT).await;
        }
        let mut omissions = Vec::new();
        if request.writes_catalog {
            let cut = Some(request.cut).filter(|it| !it.is_empty()).map(backup::decode).transpose()?;
            omissions = self
                .write_catalog(creation, cut.map(Box::new).map_or(Occasion::Regular, Occasion::Backup))
                .await?;
        }
        Ok(BackupResponse { cut, omissions, partitions: self.saved_partitions(), ..self.backup_status() })
    }

    /// Like [`Self::await_saved`], but first finds the topics with the state of the registry and of Connect.
    #[io::boxed]
    pub(super) async fn save_now(&self, patience: Duration) -> bool {
        let began = Instant::now();
        self.packs_wanted.notify_one();
        timeout(patience, self.select_partitions()).await.is_ok()
            && self.await_saved(patience.saturating_sub(began.elapsed())).await
    }

    /// Has tails and packs written up to the present ends. Returns whether they were within `patience`.
    #[io::boxed]
    pub(super) async fn await_saved(&self, patience: Duration) -> bool {
        let (selection, began, mut asked_at) = (self.tier.selection(), Instant::now(), None::<Instant>);
        let led = self.tier.partitions.all().into_iter().filter(|it| self.saving_epoch(it).is_some());
        let mut unsaved: Vec<_> = led.map(|it| (it.log().high_watermark(), it)).collect();
        loop {
            let (mut lacks_tail, mut lacks_pack) = (false, false);
            unsaved.retain(|(end, partition)| {
                let saved = self.describe_saved(partition, &selection, true);
                let tail = self.has_tails(partition) && self.saved_end(partition) < *end;
                let pack = saved.is_archived && saved.saved_end < end.0;
                (lacks_tail, lacks_pack) = (lacks_tail || tail, lacks_pack || pack);
                tail || pack
            });
            if unsaved.is_empty() || began.elapsed() >= patience {
                return unsaved.is_empty();
            }
            if asked_at.is_none_or(|at| at.elapsed() >= SAVE_WAIT) {
                asked_at = Some(Instant::now());
                let rounds = [(lacks_tail, &self.tails_wanted), (lacks_pack, &self.packs_wanted)];
                rounds.into_iter().filter(|(is_due, _)| *is_due).for_each(|(_, wanted)| wanted.notify_one());
            }
            sleep(SAVE_PAUSE).await;
        }
    }

    /// Forgets the partitions that this broker no longer leads.
    pub(super) fn forget_unled(&self) {
        let led = |id: &TopicIdPartition| self.tier.partitions.get(id).filter(|it| it.led_epoch().is_some());
        let is_tiered = |id: &TopicIdPartition| led(id).is_some_and(|it| it.log().is_tiered());
        let mut state = self.state.lock();
        if !state.is_stopping {
            self.storage.retain_wanted_copies(is_tiered);
            state.tails.retain(|id, _| is_tiered(id));
            state.selected.retain(|id, _| led(id).is_some());
        }
    }

    async fn begin_copy(&self, wanted: &WantedCopy) -> Result<(), Failed> {
        let topic_id =
            self.tier.partitions.metadata().image().topics.id_of(&wanted.topic).unwrap_or_default();
        let id = TopicIdPartition { topic_id, partition: PartitionIndex(wanted.partition) };
        let Some((epoch, partition)) =
            self.tier.partitions.get(&id).and_then(|it| Some((it.led_epoch()?, it)))
        else {
            return Ok(());
        };
        if is_repair(wanted) {
            self.storage.sweep_soon(id);
        }
        if wanted.begins_chain {
            self.with_selected(&partition, epoch, &mut |it| it.is_renewed = true);
        }
        self.storage.copy_soon(&partition, Offset(wanted.end_offset)).await
    }
}

/// Whether lost segments are to be copied again. A negative end asks for only that.
fn is_repair(wanted: &WantedCopy) -> bool {
    wanted.begins_chain || wanted.end_offset < 0
}
