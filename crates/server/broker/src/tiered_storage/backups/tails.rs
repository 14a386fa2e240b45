//! Tails: the committed log bytes of diskless partitions that no copied segment has yet. Without them, nothing in the store says which
//! batches of the shared objects were appended, and at which offsets.

use std::sync::Arc;

use bytes::Bytes;
use config::StorageMode;
use metadata::{ConfigResource, DISKLESS_FEATURE};
use protocol::private_messages::tail_index::{TailEpoch, TailIndex, TailPiece};
use record::Batches;
use remote_storage::{Cause, ParcelId, ParcelKind};
use storage::{OffsetQuery, ReadError, ReadRequest, ReadUpTo};
use tokio::time::{Instant, sleep};
use types::{LeaderEpoch, Offset, PartitionIndex, TopicIdPartition, Uuid};

use super::{Failed, PAUSE};
use crate::partition::Partition;
use crate::tiered_storage::TieredStorage;

const PIECE_BYTES: usize = 1 << 20;
const TAIL_BYTES: usize = 8 << 20;
/// A partition with more uncopied bytes on its disk, as after a switch from local, waits for its copies.
const BACKLOG_BYTES_MAX: u64 = 64 << 20;

impl TieredStorage {
    pub(super) async fn write_tails(&self) {
        let mut began = Instant::now();
        loop {
            let interval = self.config().tail_interval;
            sleep(if interval.is_zero() {
                PAUSE
            } else {
                interval.saturating_sub(began.elapsed()).min(PAUSE)
            })
            .await;
            if !interval.is_zero() && began.elapsed() >= interval {
                began = Instant::now();
                let outcome = self.write_new_pieces().await;
                self.backups.note("the newest records of diskless topics cannot be saved", outcome);
            }
        }
    }

    async fn write_new_pieces(&self) -> Result<(), Failed> {
        let is_on = self.partitions.metadata().image().features.level(DISKLESS_FEATURE) > 0;
        let Some(source) = self.source_id().filter(|_| is_on) else { return Ok(()) };
        let (mut pieces, mut bytes, mut outcome) = (Vec::new(), 0, Ok(()));
        for partition in self.partitions.all() {
            let log = partition.log();
            let Some(epoch) = partition.led_epoch().filter(|_| log.config().storage_mode.may_have_pointers())
            else {
                continue;
            };
            let has_tail = self.backups.state.lock().tails.contains_key(&partition.id());
            if !has_tail
                && (log.only_local_bytes() + log.size()).saturating_sub(log.data_bytes()) > BACKLOG_BYTES_MAX
            {
                continue;
            }
            let (mut from, end) = (self.saved_end(&partition), log.high_watermark());
            while from < end {
                let partition = partition.clone();
                let read = self.ports.blocking.run(move || read_piece(&partition, epoch, from)).await;
                // One failing disk does not stop the other partitions.
                let Ok(Some((piece, content))) = read.inspect_err(|error| outcome = Err(error.clone()))
                else {
                    break;
                };
                (from, bytes) = (Offset(piece.end_offset), bytes + content.len());
                pieces.push((piece, content));
                if bytes >= TAIL_BYTES {
                    self.put_tail(source, std::mem::take(&mut pieces)).await?;
                    bytes = 0;
                }
            }
        }
        if !pieces.is_empty() {
            self.put_tail(source, pieces).await?;
        }
        outcome
    }

    #[io::boxed]
    async fn put_tail(&self, source: Uuid, pieces: Vec<(TailPiece, Bytes)>) -> Result<(), Failed> {
        self.backups.state.lock().is_findable = true;
        self.check_not_adopted().await?;
        let (pieces, mut parts): (_, Vec<_>) = pieces.into_iter().unzip();
        let index = TailIndex {
            cluster_id: self.partitions.metadata().cluster_id().to_owned(),
            pieces,
            ..Default::default()
        };
        parts.insert(0, backup::encode(&index)?);
        let name = format!("{:020}-{}", self.ports.clock.now_ms(), self.ports.new_id());
        self.segments.put_parcel(ParcelId { kind: ParcelKind::Tail, source, name }, parts).await?;
        let mut state = self.backups.state.lock();
        for piece in &index.pieces {
            state
                .tails
                .insert(partition_of(piece), (LeaderEpoch(piece.leader_epoch), Offset(piece.end_offset)));
        }
        Ok(())
    }

    pub(super) async fn delete_tails(&self) {
        let mut may_have_tails = false;
        loop {
            sleep(self.config().interval.max(PAUSE)).await;
            let image = self.partitions.metadata().image();
            may_have_tails |= image.features.level(DISKLESS_FEATURE) > 0;
            let mut outcome = Ok(());
            if let Some(source) = self.source_id().filter(|_| may_have_tails && self.is_keeper(&image)) {
                outcome =
                    self.delete_oldest_tails(source).await.map(|has_listed| may_have_tails = has_listed);
            }
            self.backups.note("old tails cannot be deleted", outcome);
        }
    }

    /// Deletes tails up to the first one that a restore would need. Returns whether there were any.
    async fn delete_oldest_tails(&self, source: Uuid) -> Result<bool, Failed> {
        let listed = self.segments.list_parcels(ParcelKind::Tail, Some(source)).await?;
        // After the listing, so that the topics of all listed tails are known.
        if listed.is_empty() || !self.partitions.metadata().catch_up(&self.controller).await {
            return Ok(!listed.is_empty());
        }
        for tail in &listed {
            let index: TailIndex = match self.segments.open_parcel(&tail.id, Some(tail.bytes)).await {
                Err(error) if matches!(error.cause, Cause::NotFound | Cause::Damaged) => continue,
                opened => backup::decode(opened?.0)?,
            };
            for piece in &index.pieces {
                if self.is_needed(piece).await.unwrap_or(true) {
                    return Ok(true);
                }
            }
            self.check_not_adopted().await?;
            self.segments.delete_parcel(&tail.id).await?;
        }
        Ok(true)
    }

    async fn is_needed(&self, piece: &TailPiece) -> Result<bool, Failed> {
        let (id, image, leaders) =
            (partition_of(piece), self.partitions.metadata().image(), &self.ledger.leaders);
        let is_tiered =
            StorageMode::of(image.configs.of(&ConfigResource::topic(&*piece.topic))) != StorageMode::Local;
        let Some(partition) = image.topics.partition(id.topic_id, id.partition).filter(|_| is_tiered) else {
            return Ok(false);
        };
        let (shard, mut end) = (self.ledger.shard(id)?, Offset(piece.end_offset));
        // A segment of an earlier epoch may be of a log that has diverged.
        let is_copied = |end: Offset, epoch: i32| {
            shard
                .state()
                .ledger
                .tier(&id)
                .finished_after(end.plus(-1))
                .any(|it| it.segment.last_epoch().0 >= epoch)
        };
        if is_copied(end, piece.epochs.last().map_or(0, |last| last.epoch)) {
            return Ok(false);
        }
        if partition.leader_epoch.0 > piece.leader_epoch {
            // An unclean election may have cut the log.
            end = end.min(leaders.offset(id, OffsetQuery::Latest).await?);
            if end.0 < piece.end_offset && is_copied(end, 0) {
                return Ok(false);
            }
        }
        Ok(leaders.offset(id, OffsetQuery::Earliest).await? < end)
    }
}

fn partition_of(piece: &TailPiece) -> TopicIdPartition {
    TopicIdPartition { topic_id: piece.topic_id, partition: PartitionIndex(piece.partition) }
}

/// The next committed batches as the log has them. `None` if they have left the disk, or `epoch` has ended. Waits for the disk.
fn read_piece(
    partition: &Arc<Partition>,
    epoch: LeaderEpoch,
    from: Offset,
) -> Result<Option<(TailPiece, Bytes)>, Failed> {
    // In this order, the epochs cover all offsets from the log start to the high watermark.
    let log = partition.log();
    let (committed, mut epochs, log_start) =
        (log.high_watermark(), log.leader_epochs(), log.log_start_offset());
    let content = match log.read(ReadRequest {
        from,
        bytes_max: PIECE_BYTES,
        up_to: ReadUpTo::LogEnd,
        whole_first_batch: true,
    }) {
        Err(ReadError::InTier | ReadError::OffsetOutOfRange { .. }) => return Ok(None),
        slice => slice?.region.map_or(Ok(Bytes::new()), |region| region.read())?,
    };
    let (mut length, mut end) = (0, from);
    for batch in Batches::new(content.clone()) {
        let Some(batch) = Some(batch?).filter(|batch| batch.last_offset() < committed) else { break };
        batch.verify_crc()?;
        (length, end) = (length + batch.size(), batch.last_offset().plus(1));
    }
    epochs.truncate_from_end(end);
    epochs.truncate_from_start(from.plus(-1));
    let piece = TailPiece {
        topic: partition.name().topic.to_string(),
        topic_id: partition.id().topic_id,
        partition: partition.id().partition.0,
        leader_epoch: epoch.0,
        log_start: log_start.0,
        start_offset: from.0,
        end_offset: end.0,
        length: length as i32,
        epochs: epochs
            .entries()
            .map(|(epoch, start)| TailEpoch { epoch: epoch.0, offset: start.0, ..Default::default() })
            .collect(),
        ..Default::default()
    };
    Ok((length > 0 && partition.led_epoch() == Some(epoch)).then(|| (piece, content.slice(..length))))
}
