//! The names of packs: `<topic>/<topic id>/<time>-<random>`. A pack has pieces of one topic, so a topic is erased without a rewrite.

use remote_storage::{ListedParcel, ParcelId, ParcelKind, StoreError};
use types::Uuid;

use super::pieces::Piece;
use crate::tiered_storage::TieredStorage;

/// A pack is closed at this size.
pub(super) const PACK_BYTES: usize = 8 << 20;

/// What the key of a pack says.
#[derive(Clone, Copy, Debug)]
pub(in crate::tiered_storage) struct PackName<'a> {
    pub(in crate::tiered_storage) topic: &'a str,
    pub(in crate::tiered_storage) topic_id: Uuid,
    /// When its oldest piece was read.
    pub(in crate::tiered_storage) saved_ms: i64,
}

impl<'a> PackName<'a> {
    /// `None` for an object that somebody else has put among the packs.
    pub(in crate::tiered_storage) fn of(listed: &'a ListedParcel) -> Option<Self> {
        let (topic, rest) = listed.id.name.split_once('/')?;
        let (topic_id, rest) = rest.split_once('/')?;
        Some(Self {
            topic,
            topic_id: topic_id.parse().ok()?,
            saved_ms: rest.split_once('-')?.0.parse().ok()?,
        })
    }
}

/// Divides a listing among its topics.
pub(super) fn by_topic(packs: &[ListedParcel]) -> Vec<&[ListedParcel]> {
    let topic_of = |pack: &ListedParcel| PackName::of(pack).map(|it| it.topic_id);
    packs.chunk_by(|a, b| topic_of(a) == topic_of(b)).collect()
}

impl TieredStorage {
    /// A new name for a pack of at least one piece.
    pub(super) fn pack_id(&self, source: Uuid, pieces: &[Piece]) -> ParcelId {
        let oldest =
            pieces.iter().map(|(it, _)| it).min_by_key(|it| it.saved_ms).expect("a pack has a piece");
        let name =
            format!("{}/{}/{:020}-{}", oldest.topic, oldest.topic_id, oldest.saved_ms, self.ports.new_id());
        ParcelId { kind: ParcelKind::Pack, source, name }
    }

    /// The packs of one topic, oldest first.
    pub(in crate::tiered_storage) async fn list_packs(
        &self,
        source: Uuid,
        topic: &str,
        id: Uuid,
    ) -> Result<Vec<ListedParcel>, StoreError> {
        self.segments.list_parcels_under(ParcelKind::Pack, source, &format!("{topic}/{id}/")).await
    }
}
