//! A *piece* is a run of committed batches of one partition. A tail or a pack has an index of its pieces, and then their bytes.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use protocol::private_messages::tail_index::{TailEpoch, TailIndex, TailPiece};
use record::{AnyBatch, Batches};
use remote_storage::{ListedParcel, ParcelId, ParcelPart, RemoteSegments, StoreError};
use storage::{Log, LogError, ReadError, ReadRequest, ReadUpTo};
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
    /// are none, or if `epoch` has ended.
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
        let read =
            move || read_disk(&reading, request)?.map(|content| verified(&content, committed)).transpose();
        let (content, end) = match self.ports.blocking.run(read).await? {
            Some(read) => read,
            None if request.up_to == ReadUpTo::LogEnd => return Ok(None),
            None => {
                let content = self.read_store(partition, from).await?;
                self.ports.blocking.run(move || verified(&content, committed)).await?
            }
        };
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
            ..Default::default()
        };
        Ok((end > from && self.saving_epoch(partition) == Some(epoch)).then_some((piece, content)))
    }

    async fn read_store(&self, partition: &Partition, from: Offset) -> Result<Bytes, Failed> {
        let began = Instant::now();
        while began.elapsed() < DOWNLOAD_WAIT {
            match self.ledger.leaders.read(partition.id(), from).await? {
                content if content.is_empty() => sleep(DOWNLOAD_PAUSE).await,
                content => return Ok(content),
            }
        }
        Err(format!("remote storage has not sent offset {from} in time").into())
    }
}

/// `None` if only the store has the batches. Waits for the disk.
fn read_disk(log: &Log, request: ReadRequest) -> Result<Option<Bytes>, Failed> {
    match log.read(request) {
        Err(ReadError::InTier | ReadError::Log(LogError::NotFilled { .. })) => Ok(None),
        Err(ReadError::OffsetOutOfRange { .. }) => Ok(Some(Bytes::new())),
        slice => Ok(Some(slice?.region.map_or(Ok(Bytes::new()), |region| region.read())?)),
    }
}

/// The whole batches below `committed`, and their end.
fn verified(content: &Bytes, committed: Offset) -> Result<(Bytes, Offset), Failed> {
    let (mut length, mut end) = (0, Offset(0));
    for batch in Batches::new(content.clone()) {
        let batch = match batch {
            Ok(batch) if batch.last_offset() >= committed => break,
            Err(_) if length > 0 => break,
            batch => batch?,
        };
        if !matches!(batch, AnyBatch::Batch(_)) {
            return Err(format!(
                "offset {} has a message format from before Kafka 0.11",
                batch.last_offset()
            )
            .into());
        }
        batch.verify_crc()?;
        (length, end) = (length + batch.size(), batch.last_offset().plus(1));
    }
    Ok((content.slice(..length), end))
}
