//! Appends to a held log what the store has beyond its end. A log that has gone another way than the store stays as it is.

use std::sync::Arc;

use backup::{AtGap, History, Route, chain_of, choose_chain, describes, newest_segment};
use bytes::Bytes;
use protocol::private_messages::catalog::CatalogPartition;
use remote_storage::ParcelPart;
use storage::{Log, TierStart};
use tiering::Lineage;
use tokio::sync::Semaphore;
use types::{LeaderEpoch, Offset};

use super::Resumption;
use super::saved::{Pieces, Saved};
use crate::partition::Partition;
use crate::tiered_storage::Failed;
use crate::tiered_storage::requests::retried;

/// The pieces that continue a held log.
pub(super) struct Refill {
    pub(super) partition: Arc<Partition>,
    pub(super) epoch: LeaderEpoch,
    parts: Vec<ParcelPart>,
    log_start: Offset,
    known: CatalogPartition,
    /// Whether further pieces lie beyond a gap.
    has_gap: bool,
}

impl Refill {
    pub(super) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }
}

impl Resumption {
    /// Lets the log go on after the tier, and finds the pieces that follow. `None` if no piece can matter.
    pub(super) async fn plan_refill(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        saved: &mut Saved<'_>,
    ) -> Result<Option<Refill>, Failed> {
        if self.tier.has_backups() {
            self.ownership.looked().await;
        }
        // It takes no records, and is held again after a take-over.
        if self.ownership.replacement().is_some() {
            return Ok(None);
        }
        let log = partition.log();
        if log.is_tiered() {
            self.resume_after_tier(partition, epoch).await?;
        }
        let has_tails = log.config().storage_mode.may_have_pointers();
        if !self.tier.has_backups()
            || !has_tails && !self.tier.may_be_archived(partition) && !self.has_loss(partition)
        {
            return Ok(None);
        }
        let known = saved.known(partition).await?;
        if is_short(log, &known) {
            self.note_loss(partition);
        }
        if self.ownership.was_stopped() && log.log_end_offset() > Offset(0) && !self.has_loss(partition) {
            return Ok(None);
        }
        // Other tiered logs get a tail only at an orderly stop.
        let has_tails = has_tails || log.is_tiered() && self.has_loss(partition);
        let mut pieces = if has_tails { saved.tails(partition).await? } else { Pieces::new() };
        if chain_of(&known.chain).is_some() || self.tier.selection().has(&partition.name().topic) {
            let mut packed = saved.packs(partition).await?;
            let is_ahead = packed.iter().any(|(it, _)| {
                it.end_offset > log.log_end_offset().0
                    && Some(LeaderEpoch(it.leader_epoch)) >= log.latest_epoch()
            });
            if is_ahead {
                self.note_loss(partition);
                packed = saved.packs(partition).await?;
            }
            let chain = choose_chain(&packed.iter().map(|(it, _)| it).collect::<Vec<_>>(), &known, i64::MAX);
            pieces.extend(packed.into_iter().filter(|(it, _)| Some(it.chain_id) == chain));
        }
        // The log of this leader can have no record of a later one.
        pieces.retain(|(it, _)| it.leader_epoch <= epoch.0);
        self.choose_pieces(partition, epoch, known, &pieces).await.map(Some)
    }

    /// Fails unless the log then has all that the store is known to have had. Each piece takes one of the `turns`.
    pub(super) async fn refill(&self, refill: &Refill, turns: &Semaphore) -> Result<(), Failed> {
        let Refill { partition, epoch, log_start, .. } = refill;
        let log = partition.log();
        for part in &refill.parts {
            self.note_loss(partition);
            let _turn = turns.acquire().await;
            let batches = retried(|| self.tier.segments.parcel_part(part)).await?;
            self.append_to_held(partition, *epoch, batches, *log_start).await?;
        }
        if self.has_loss(partition) {
            // Deleted records do not come back with the tier.
            self.append_to_held(partition, *epoch, Bytes::new(), *log_start).await?;
        }
        if refill.has_gap || is_short(log, &refill.known) {
            self.note_loss(partition);
            return Err(format!("the store lacks offset {}", log.log_end_offset()).into());
        }
        Ok(())
    }

    /// Does nothing unless the log is a beginning of the one in the tier.
    async fn resume_after_tier(&self, partition: &Arc<Partition>, epoch: LeaderEpoch) -> Result<(), Failed> {
        let (shard, log) = (self.tier.ledger.current(partition.id()).await?, partition.log());
        let (end, latest) = (log.log_end_offset(), log.latest_epoch());
        let left = {
            let epochs = &log.leader_epochs();
            let state = shard.state();
            let lineage = Lineage { tier: state.ledger.tier(&partition.id()), epochs, log_end: end };
            lineage
                .tier
                .finished_after(log.log_start_offset())
                .filter(|it| lineage.has_left(&it.segment))
                .count()
        };
        if left > 0 {
            tracing::warn!(code = "remote-storage", partition = %partition.name(), segments = left, "the log has gone on without records that the tier has; `milena restore --until` brings them back");
        }
        let later: Vec<_> = shard
            .state()
            .ledger
            .tier(&partition.id())
            .finished_after(end)
            .map(|it| it.segment.clone())
            .collect();
        let Some(newest) =
            newest_segment(&later).filter(|it| (latest..Some(epoch)).contains(&Some(it.last_epoch())))
        else {
            return Ok(());
        };
        self.note_loss(partition);
        let mut start = self.cold.start_after(partition, newest, log.log_start_offset()).await?;
        if latest.zip(start.epochs.epoch_at(end.plus(-1))).is_some_and(|(own, copied)| own != copied) {
            return Ok(());
        }
        start.log_start =
            start.log_start.max(start.epochs.first_entry().map_or(Offset(0), |(_, offset)| offset));
        self.resume_at(partition, epoch, start).await
    }

    async fn choose_pieces(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        known: CatalogPartition,
        pieces: &Pieces,
    ) -> Result<Refill, Failed> {
        let (log, indexes): (_, Vec<_>) = (partition.log(), pieces.iter().map(|(it, _)| it).collect());
        // Only what was written since the log's last record can know a later log start.
        let latest = log.latest_epoch().map_or(-1, |it| it.0);
        let starts = indexes.iter().filter(|it| it.leader_epoch >= latest).map(|it| it.log_start);
        let log_start = Offset(
            starts
                .chain(describes(&known, log.latest_epoch()).then_some(known.start_offset))
                .fold(0, i64::max),
        );
        if log_start > log.log_end_offset() {
            let start = TierStart {
                log_start,
                local_start: log_start,
                epochs: Default::default(),
                producers: Vec::new(),
            };
            self.resume_at(partition, epoch, start).await?;
        }
        let own = History { epochs: log.leader_epochs(), ..History::empty_at(log.log_end_offset()) };
        let route = Route::of(own, &indexes, AtGap::KeepOlder);
        let chosen = route.tail.iter().map(|index| &pieces[*index]);
        for (piece, _) in chosen.clone().filter(|(it, _)| it.is_damaged) {
            tracing::error!(code = "remote-storage", partition = %partition.name(), first = piece.start_offset, last = piece.end_offset - 1, "records are lost, because they were corrupted before they could be saved");
        }
        let parts = chosen.map(|(_, part)| part.clone()).collect();
        Ok(Refill {
            partition: partition.clone(),
            epoch,
            parts,
            log_start,
            known,
            has_gap: !route.history.gaps.is_empty(),
        })
    }

    pub(super) async fn append_to_held(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        batches: Bytes,
        log_start: Offset,
    ) -> Result<(), Failed> {
        let (partition, now_ms) = (partition.clone(), self.tier.ports.clock.now_ms());
        Ok(self
            .tier
            .ports
            .blocking
            .run(move || partition.resume_with(epoch, &batches, log_start, now_ms))
            .await?)
    }

    async fn resume_at(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        start: TierStart,
    ) -> Result<(), Failed> {
        self.note_loss(partition);
        let (partition, now_ms) = (partition.clone(), self.tier.ports.clock.now_ms());
        Ok(self.tier.ports.blocking.run(move || partition.resume_at(epoch, &start, now_ms)).await?)
    }
}

/// Whether the log lacks records that a catalog calls saved.
fn is_short(log: &Log, known: &CatalogPartition) -> bool {
    log.log_end_offset().0 < known.saved_end && describes(known, log.latest_epoch())
}
