//! Reads tails and packs. Each has an index of its *pieces*, which are runs of committed batches of one partition, and then their bytes.

use bytes::Bytes;
use protocol::private_messages::tail_index::{TailIndex, TailPiece};
use remote_storage::{ListedParcel, ParcelId, ParcelKind, ParcelPart, RemoteSegments, StoreError};
use types::{PartitionIndex, TopicIdPartition, Uuid};

use super::TierContext;

/// A piece with its batches.
pub type Piece = (TailPiece, Bytes);

/// The index of a tail or a pack.
#[derive(Debug)]
pub struct Opened {
    /// The cluster that wrote it.
    pub cluster_id: String,
    /// Each with the place of its batches.
    pub pieces: Vec<(TailPiece, ParcelPart)>,
}

/// The partition of a piece.
pub fn partition_of(piece: &TailPiece) -> TopicIdPartition {
    TopicIdPartition { topic_id: piece.topic_id, partition: PartitionIndex(piece.partition) }
}

/// Reads the index of a tail or a pack, and compares it with the listed size.
#[io::boxed]
pub async fn open(store: &RemoteSegments, listed: &ListedParcel) -> Result<Opened, StoreError> {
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
pub async fn download(store: &RemoteSegments, id: &ParcelId) -> Result<Vec<Piece>, StoreError> {
    let lengths = |index: &Bytes| {
        let index: TailIndex = backup::decode(index.clone()).ok()?;
        Some(index.pieces.iter().map(|it| it.length.unsigned_abs()).collect())
    };
    let mut parts = store.read_parcel(id, lengths).await?.into_iter();
    let index: TailIndex =
        backup::decode(parts.next().unwrap_or_default()).map_err(|error| id.damaged(error))?;
    Ok(index.pieces.into_iter().zip(parts).collect())
}

/// What the key of a pack says.
#[derive(Clone, Copy, Debug)]
pub struct PackName<'a> {
    /// The name of the topic.
    pub topic: &'a str,
    /// The id of the topic.
    pub topic_id: Uuid,
    /// When its oldest piece was read.
    pub saved_ms: i64,
}

impl<'a> PackName<'a> {
    /// `None` for an object that somebody else has put among the packs.
    pub fn of(listed: &'a ListedParcel) -> Option<Self> {
        let (topic, rest) = listed.id.name.split_once('/')?;
        let (topic_id, rest) = rest.split_once('/')?;
        Some(Self {
            topic,
            topic_id: topic_id.parse().ok()?,
            saved_ms: rest.split_once('-')?.0.parse().ok()?,
        })
    }
}

impl TierContext {
    /// The packs of one topic, oldest first.
    pub async fn list_packs(
        &self,
        source: Uuid,
        topic: &str,
        id: Uuid,
    ) -> Result<Vec<ListedParcel>, StoreError> {
        self.segments.list_parcels_under(ParcelKind::Pack, source, &format!("{topic}/{id}/")).await
    }
}
