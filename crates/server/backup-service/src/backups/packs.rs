//! The names of packs: `<topic>/<topic id>/<time>-<random>`. A pack has pieces of one topic, so a topic is erased without a rewrite.

use broker::tiered_storage::parcels::{PackName, Piece};
use remote_storage::{ListedParcel, ParcelId, ParcelKind};
use types::Uuid;

use super::Backups;

/// A pack is closed at this size.
pub(super) const PACK_BYTES: usize = 8 << 20;

/// Divides a listing among its topics.
pub(super) fn by_topic(packs: &[ListedParcel]) -> Vec<&[ListedParcel]> {
    let topic_of = |pack: &ListedParcel| PackName::of(pack).map(|it| it.topic_id);
    packs.chunk_by(|a, b| topic_of(a) == topic_of(b)).collect()
}

impl Backups {
    /// A new name for a pack of at least one piece.
    pub(super) fn pack_id(&self, source: Uuid, pieces: &[Piece]) -> ParcelId {
        let oldest =
            pieces.iter().map(|(it, _)| it).min_by_key(|it| it.saved_ms).expect("a pack has a piece");
        let name = format!(
            "{}/{}/{:020}-{}",
            oldest.topic,
            oldest.topic_id,
            oldest.saved_ms,
            self.tier.ports.new_id()
        );
        ParcelId { kind: ParcelKind::Pack, source, name }
    }
}
