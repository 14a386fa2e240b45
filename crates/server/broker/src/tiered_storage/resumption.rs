//! A log that has lost records goes on from the store: after the tier's last segment, with the pieces of tails and packs.
//!
//! Nothing on a disk says that it once had more. So each log that no other replica can vouch for is held when the broker starts, and is
//! compared with the store before it serves anybody.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use backup::{History, chain_of, choose_chain, newest_segment, partition_in, restore_of};
use config::INTERNAL_TOPICS;
use metadata::{MetadataImage, PartitionImage};
use protocol::private_messages::catalog::{Catalog, CatalogPartition};
use protocol::private_messages::tail_index::TailPiece;
use remote_storage::{ListedParcel, ParcelKind, ParcelPart};
use storage::TierStart;
use tokio::time::{Instant, sleep, timeout, timeout_at};
use types::{LeaderEpoch, Offset, TopicIdPartition, Uuid};

use super::TieredStorage;
use super::backups::Failed;
use super::backups::pieces::{self, partition_of};
use super::requests::{READS_AT_ONCE, retried, unless_lost};
use crate::partition::Partition;

const PAUSE: Duration = Duration::from_millis(100);
/// A log without a sign of a loss waits this long for a store that fails. One with such a sign waits for ever.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long the start of a broker waits for its held logs.
const START_WAIT: Duration = Duration::from_secs(2);

type Pieces = BTreeMap<TopicIdPartition, Vec<(TailPiece, ParcelPart)>>;

/// What the store has, read once for all held logs.
#[derive(Default)]
struct Saved {
    catalog: Option<Catalog>,
    tails: Option<Pieces>,
    /// Those of one topic.
    packs: Option<(Uuid, Pieces)>,
}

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
        let (gate, mut deadlines) = (&self.partitions.context().bucket, BTreeMap::new());
        loop {
            let mut held: Vec<_> = self.partitions.all().into_iter().filter(|it| it.is_held()).collect();
            // Logs with a known loss take long, so the others come first.
            let lost: Vec<_> = held.extract_if(.., |it| self.has_loss(it)).collect();
            held.extend(lost);
            let (mut saved, mut reasons, now) = (Saved::default(), Vec::new(), Instant::now());
            for partition in &held {
                let Some(epoch) = partition.held_epoch() else { continue };
                let deadline = *deadlines.entry(partition.id()).or_insert(now + PATIENCE);
                let mut resuming = self.resume(partition, epoch, &mut saved);
                let resumed = match timeout_at(deadline.max(now + PAUSE), &mut resuming).await {
                    Err(_) if self.has_loss(partition) => resuming.await,
                    resumed => resumed.unwrap_or_else(|_| Err("the store does not answer".into())),
                };
                match resumed {
                    Err(_) if Instant::now() < deadline => continue,
                    Err(Failed(reason)) if self.has_loss(partition) => {
                        reasons.push(format!(
                            "{} has lost records, and waits for those in the store: {reason}",
                            partition.name()
                        ));
                        continue;
                    }
                    Err(Failed(reason)) => {
                        tracing::warn!(code = "remote-storage", partition = %partition.name(), reason, "the log is served without a comparison with the store")
                    }
                    Ok(()) => {}
                }
                gate.gone.lock().remove(&partition.id());
                deadlines.remove(&partition.id());
                self.partitions.listeners().after_replication(partition, partition.release());
                self.hurry();
            }
            let pause = if reasons.is_empty() { PAUSE } else { 10 * PAUSE };
            self.backups.note_waiting_logs(reasons);
            drop(saved);
            match held.is_empty() {
                true => gate.held.notified().await,
                false => _ = timeout(pause, gate.held.notified()).await,
            }
        }
    }

    #[io::boxed]
    async fn resume(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        saved: &mut Saved,
    ) -> Result<(), Failed> {
        let Some(source) = self.source_id() else { return Ok(()) };
        if self.has_backups() {
            self.ownership.looked().await;
        }
        // It takes no records, and is held again after a take-over.
        if self.replacement().is_some() {
            return Ok(());
        }
        let (id, topic, log) = (partition.id(), &*partition.name().topic, partition.log());
        let (own_end, mut known) = (log.log_end_offset(), CatalogPartition::default());
        if log.is_tiered() {
            self.resume_after_tier(partition, epoch).await?;
        }
        let has_tails = self.has_backups() && log.config().storage_mode.may_have_pointers();
        if has_tails
            || self.may_be_archived(partition)
            || self.has_backups() && log.log_end_offset() > own_end
        {
            if saved.catalog.is_none() {
                saved.catalog = Some(self.newest_catalog(source).await?);
            }
            let found =
                saved.catalog.as_ref().and_then(|it| partition_in(it, topic, id.topic_id, id.partition.0));
            known = found.cloned().unwrap_or_default();
        }
        let mut pieces = Vec::new();
        if has_tails {
            if saved.tails.is_none() {
                saved.tails = Some(
                    self.pieces_in(self.segments.list_parcels(ParcelKind::Tail, Some(source)).await?).await?,
                );
            }
            pieces.extend(saved.tails.as_mut().and_then(|it| it.remove(&id)).unwrap_or_default());
        }
        if chain_of(&known.chain).is_some_and(|it| it.end_offset > own_end.0) {
            self.note_loss(partition);
        }
        // The packs are many, and are read only after a sign of a loss.
        if self.may_be_archived(partition) && self.has_loss(partition) {
            if saved.packs.as_ref().is_none_or(|(of, _)| *of != id.topic_id) {
                saved.packs = Some((
                    id.topic_id,
                    self.pieces_in(self.list_packs(source, topic, id.topic_id).await?).await?,
                ));
            }
            let packed = saved.packs.as_mut().and_then(|(_, it)| it.remove(&id)).unwrap_or_default();
            let chain = choose_chain(&packed.iter().map(|(it, _)| it).collect::<Vec<_>>(), &known, i64::MAX);
            pieces.extend(packed.into_iter().filter(|(it, _)| Some(it.chain_id) == chain));
        }
        self.resume_with_pieces(partition, epoch, &known, &pieces).await?;
        if log.log_end_offset() > own_end {
            let (end, known_end) = (log.log_end_offset(), known.end_offset);
            tracing::warn!(code = "remote-storage", partition = %partition.name(), %own_end, %end, known_end, "the log had lost records, and goes on after those in the store; any later ones are lost");
        }
        Ok(())
    }

    fn has_loss(&self, partition: &Partition) -> bool {
        self.partitions.context().bucket.gone.lock().contains(&partition.id())
    }

    fn note_loss(&self, partition: &Partition) {
        self.partitions.context().bucket.gone.lock().insert(partition.id());
    }

    /// Does nothing unless the log is a beginning of the one in the tier.
    async fn resume_after_tier(&self, partition: &Arc<Partition>, epoch: LeaderEpoch) -> Result<(), Failed> {
        let (shard, log) = (self.ledger.current(partition.id()).await?, partition.log());
        let (end, latest) = (log.log_end_offset(), log.latest_epoch());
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
        let mut start = self.start_after(partition, newest, log.log_start_offset()).await?;
        if latest.zip(start.epochs.epoch_at(end.plus(-1))).is_some_and(|(own, copied)| own != copied) {
            return Ok(());
        }
        start.log_start =
            start.log_start.max(start.epochs.first_entry().map_or(Offset(0), |(_, offset)| offset));
        self.resume_at(partition, epoch, start).await
    }

    async fn resume_with_pieces(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        known: &CatalogPartition,
        pieces: &[(TailPiece, ParcelPart)],
    ) -> Result<(), Failed> {
        let (log, indexes): (_, Vec<_>) = (partition.log(), pieces.iter().map(|(it, _)| it).collect());
        // Only what was written since the log's last record can know a later log start.
        let latest = log.latest_epoch().map_or(-1, |it| it.0);
        let starts = indexes.iter().filter(|it| it.leader_epoch >= latest).map(|it| it.log_start);
        let log_start = Offset(
            starts.chain((known.leader_epoch >= latest).then_some(known.start_offset)).fold(0, i64::max),
        );
        if log.is_empty() && log_start > log.log_end_offset() {
            let start = TierStart {
                log_start,
                local_start: log_start,
                epochs: Default::default(),
                producers: Vec::new(),
            };
            self.resume_at(partition, epoch, start).await?;
        }
        let tail =
            History { epochs: log.leader_epochs(), ..History::empty_at(log.log_end_offset()) }.tail(&indexes);
        // The log of this leader can have no record of a later one.
        for (_, part) in tail
            .into_iter()
            .map(|index| &pieces[index])
            .take_while(|(it, _)| it.leader_epoch <= epoch.0)
            .collect::<Vec<_>>()
        {
            self.note_loss(partition);
            let Some(batches) = unless_lost(retried(|| self.segments.parcel_part(part)).await)? else {
                break;
            };
            let (partition, now_ms) = (partition.clone(), self.ports.clock.now_ms());
            self.ports
                .blocking
                .run(move || partition.resume_with(epoch, &batches, log_start, now_ms))
                .await?;
        }
        Ok(())
    }

    async fn resume_at(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        start: TierStart,
    ) -> Result<(), Failed> {
        self.note_loss(partition);
        let (partition, now_ms) = (partition.clone(), self.ports.clock.now_ms());
        Ok(self.ports.blocking.run(move || partition.resume_at(epoch, &start, now_ms)).await?)
    }

    /// The pieces of held partitions.
    #[io::boxed]
    async fn pieces_in(&self, parcels: Vec<ListedParcel>) -> Result<Pieces, Failed> {
        let mut found = Pieces::new();
        for some in parcels.chunks(4 * READS_AT_ONCE) {
            let reads: Vec<_> =
                some.iter().map(|it| retried(move || pieces::open(&self.segments, it))).collect();
            for opened in futures_util::future::join_all(reads).await {
                for (piece, part) in unless_lost(opened)?.into_iter().flat_map(|it| it.pieces) {
                    if self.partitions.get(&partition_of(&piece)).is_some_and(|it| it.is_held()) {
                        found.entry(partition_of(&piece)).or_default().push((piece, part));
                    }
                }
            }
        }
        Ok(found)
    }
}
