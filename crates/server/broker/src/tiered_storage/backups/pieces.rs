//! A *piece* is a run of committed batches of one partition. A tail or a pack has an index of its pieces, and then their bytes.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use protocol::private_messages::tail_index::{TailEpoch, TailIndex, TailPiece};
use remote_storage::{ListedParcel, ParcelId, ParcelPart, RemoteSegments, StoreError};
use storage::{IntactBatches, IntactRead, Log, LogError, ReadError, ReadRequest, ReadUpTo};
use tokio::time::{Instant, sleep};
use types::{LeaderEpoch, Offset, PartitionIndex, TopicIdPartition};

use super::Failed;
use crate::partition::Partition;
use crate::tiered_storage::TieredStorage;

const DOWNLOAD_PAUSE: Duration = Duration::from_millis(20);
const DOWNLOAD_WAIT: Duration = Duration::from_secs(5);

/// A piece with its batches.
pub(in crate::tiered_storage) type Piece = (TailPiece, Bytes);

/// The index of a tail or a pack.
#[derive(Debug)]
pub(in crate::tiered_storage) struct Opened {
    pub(in crate::tiered_storage) cluster_id: String,
    /// Each with the place of its batches.
    pub(in crate::tiered_storage) pieces: Vec<(TailPiece, ParcelPart)>,
}

pub(in crate::tiered_storage) fn partition_of(piece: &TailPiece) -> TopicIdPartition {
    TopicIdPartition { topic_id: piece.topic_id, partition: PartitionIndex(piece.partition) }
}

/// Reads the index of a tail or a pack, and compares it with the listed size.
#[io::boxed]
pub(in crate::tiered_storage) async fn open(
    store: &RemoteSegments,
    listed: &ListedParcel,
) -> Result<Opened, StoreError> {
    let (index, mut part) = store.open_parcel(&listed.id, Some(listed.bytes)).await?;
    let index: TailIndex = backup::decode(index).map_err(|error| listed.id.damaged(error))?;
    let mut pieces = Vec::new();
    for piece in index.pieces {
        part = part.next(piece.length.unsigned_abs());
        pieces.push((piece, part.clone()));
    }
    match part.end() {
        end if end == listed.bytes => Ok(Opened { cluster_id: index.cluster_id, pieces }),
        end => Err(listed.id.damaged(format!("it has {} bytes instead of {end}", listed.bytes))),
    }
}

/// Downloads a tail or a pack, and verifies its checksums.
#[io::boxed]
pub(in crate::tiered_storage) async fn download(
    store: &RemoteSegments,
    id: &ParcelId,
) -> Result<Vec<Piece>, StoreError> {
    let lengths = |index: &Bytes| {
        let index: TailIndex = backup::decode(index.clone()).ok()?;
        Some(index.pieces.iter().map(|it| it.length.unsigned_abs()).collect())
    };
    let mut parts = store.read_parcel(id, lengths).await?.into_iter();
    let index: TailIndex =
        backup::decode(parts.next().unwrap_or_default()).map_err(|error| id.damaged(error))?;
    Ok(index.pieces.into_iter().zip(parts).collect())
}

impl TieredStorage {
    /// Writes a tail or a pack, and returns its index.
    #[io::boxed]
    pub(super) async fn put_pieces(
        &self,
        id: ParcelId,
        pieces: Vec<Piece>,
    ) -> Result<Vec<TailPiece>, Failed> {
        self.check_may_save().await?;
        let (pieces, mut parts): (_, Vec<_>) = pieces.into_iter().unzip();
        let cluster_id = self.partitions.metadata().cluster_id().to_owned();
        let index = TailIndex { cluster_id, pieces, ..Default::default() };
        parts.insert(0, backup::encode(&index)?);
        self.segments.put_parcel(id, parts).await?;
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
        let batches = match self.ports.blocking.run(move || read_disk(&reading, request, committed)).await? {
            IntactRead::Batches(batches) => batches,
            // The log of a former leader may have been truncated during the read.
            IntactRead::DamagedUntil(_) if self.saving_epoch(partition) != Some(epoch) => return Ok(None),
            IntactRead::DamagedUntil(end) => {
                let replacement = self.replace_damaged(partition, from..end, committed).await?;
                is_damaged = replacement.is_loss;
                replacement.batches
            }
            IntactRead::Elsewhere if request.up_to == ReadUpTo::LogEnd => return Ok(None),
            IntactRead::Elsewhere => {
                let content = self.read_store(partition, from).await?;
                let epochs = epochs.clone();
                self.ports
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
            _ = self.ports.blocking.run(move || log.flush()).await;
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
            saved_ms: self.ports.clock.now_ms(),
            is_damaged,
            ..Default::default()
        };
        Ok((end > from && self.saving_epoch(partition) == Some(epoch)).then_some((piece, content)))
    }

    async fn read_store(&self, partition: &Partition, from: Offset) -> Result<Bytes, Failed> {
        // During a stop, nobody answers the Fetch. The next round then finds the batches on the disk.
        if from >= partition.log().offsets().local_start {
            self.request_fill(partition.id(), from);
        }
        let began = Instant::now();
        while began.elapsed() < DOWNLOAD_WAIT {
            let read = self.ledger.leaders.read(partition.id(), from).await;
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
