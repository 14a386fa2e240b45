//! A *piece* is a run of committed batches of one partition. This file reads pieces from logs, and writes them to the store.

use std::sync::Arc;
use std::time::Duration;

use broker::partition::Partition;
use broker::tiered_storage::Failed;
use broker::tiered_storage::parcels::Piece;
use bytes::Bytes;
use protocol::private_messages::tail_index::{TailEpoch, TailIndex, TailPiece};
use remote_storage::ParcelId;
use storage::{IntactBatches, IntactRead, Log, LogError, ReadError, ReadRequest, ReadUpTo};
use tokio::time::{Instant, sleep};
use types::{LeaderEpoch, Offset};

use super::Backups;

const DOWNLOAD_PAUSE: Duration = Duration::from_millis(20);
const DOWNLOAD_WAIT: Duration = Duration::from_secs(5);

impl Backups {
    /// Writes a tail or a pack, and returns its index.
    #[io::boxed]
    pub(super) async fn put_pieces(
        &self,
        id: ParcelId,
        pieces: Vec<Piece>,
    ) -> Result<Vec<TailPiece>, Failed> {
        self.check_may_save().await?;
        let (pieces, mut parts): (_, Vec<_>) = pieces.into_iter().unzip();
        let cluster_id = self.tier.partitions.metadata().cluster_id().to_owned();
        let index = TailIndex { cluster_id, pieces, ..Default::default() };
        parts.insert(0, backup::encode(&index)?);
        self.tier.segments.put_parcel(id, parts).await?;
        Ok(index.pieces)
    }

    /// The next committed batches: up to `ReadUpTo::LogEnd` as the disk has them, and otherwise as a consumer gets them. `None` if there
    /// are none, or if `epoch` has ended. All are in format 2. A consumer's batches that are damaged on the disk are replaced (`damage`).
    #[io::boxed]
    pub(super) async fn read_piece(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        request: ReadRequest,
    ) -> Result<Option<Piece>, Failed> {
        // In this order, the epochs cover all offsets from the log start to the high watermark.
        let (log, from) = (partition.log(), request.from);
        let (committed, mut epochs, log_start) =
            (log.high_watermark(), log.leader_epochs(), log.log_start_offset());
        let reading = log.clone();
        let mut is_damaged = false;
        let batches =
            match self.tier.ports.blocking.run(move || read_disk(&reading, request, committed)).await? {
                IntactRead::Batches(batches) => batches,
                // The log of a former leader may have been truncated during the read.
                IntactRead::DamagedUntil(_) if self.saving_epoch(partition) != Some(epoch) => {
                    return Ok(None);
                }
                IntactRead::DamagedUntil(end) => {
                    let replacement = self.replace_damaged(partition, from..end, committed).await?;
                    is_damaged = replacement.is_loss;
                    replacement.batches
                }
                IntactRead::Elsewhere if request.up_to == ReadUpTo::LogEnd => return Ok(None),
                IntactRead::Elsewhere => {
                    let content = self.read_store(partition, from).await?;
                    let epochs = epochs.clone();
                    self.tier
                        .ports
                        .blocking
                        .run(move || IntactBatches::of(&content, Offset(0)..committed, &epochs))
                        .await?
                }
            };
        let content = batches.content;
        let end = batches.offsets.end;
        if log.recovery_point() < end {
            // A power cut must not leave the log behind a store that may be away at the next start. The records of a disk that
            // fails are saved all the more.
            let log = log.clone();
            _ = self.tier.ports.blocking.run(move || log.flush()).await;
        }
        epochs.truncate_from_end(end);
        epochs.truncate_from_start(from.plus(-1));
        let epochs = epochs.entries().map(|(epoch, start)| TailEpoch {
            epoch: epoch.0,
            offset: start.0,
            ..Default::default()
        });
        let piece = TailPiece {
            topic: partition.name().topic.to_string(),
            topic_id: partition.id().topic_id,
            partition: partition.id().partition.0,
            leader_epoch: epoch.0,
            log_start: log_start.0,
            start_offset: from.0,
            end_offset: end.0,
            length: content.len() as i32,
            epochs: epochs.collect(),
            saved_ms: self.tier.ports.clock.now_ms(),
            is_damaged,
            ..Default::default()
        };
        Ok((end > from && self.saving_epoch(partition) == Some(epoch)).then_some((piece, content)))
    }

    async fn read_store(&self, partition: &Partition, from: Offset) -> Result<Bytes, Failed> {
        // During a stop, nobody answers the Fetch. The next round then finds the batches on the disk.
        if from >= partition.log().offsets().local_start {
            self.storage.shared.request_fill(partition.id(), from);
        }
        let began = Instant::now();
        while began.elapsed() < DOWNLOAD_WAIT {
            let read = self.tier.ledger.leaders.read(partition.id(), from).await;
            let name = partition.name();
            match read.map_err(|error| format!("offset {from} cannot be read from remote storage ({error}); milena why partition {name} says why"))? {
                content if content.is_empty() => sleep(DOWNLOAD_PAUSE).await,
                content => return Ok(content),
            }
        }
        Err(format!("remote storage has not sent offset {from} in time").into())
    }
}

/// The batches below `committed`; `Elsewhere` if only the store has them. Waits for the disk.
fn read_disk(log: &Log, request: ReadRequest, committed: Offset) -> Result<IntactRead, Failed> {
    if request.up_to == ReadUpTo::HighWatermark {
        match log.read_intact(request.from..committed, request.bytes_max)? {
            IntactRead::Elsewhere => {}
            read => return Ok(read),
        }
    }
    let content = match log.read(request) {
        Err(ReadError::InTier | ReadError::Log(LogError::NotFilled { .. })) => {
            return Ok(IntactRead::Elsewhere);
        }
        Err(ReadError::OffsetOutOfRange { .. }) => Bytes::new(),
        slice => slice?.region.map_or(Ok(Bytes::new()), |region| region.read())?,
    };
    Ok(IntactRead::Batches(IntactBatches::of(&content, Offset(0)..committed, &log.leader_epochs())?))
}
