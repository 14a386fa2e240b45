//! The one rule for deletions in a store. An object goes only if something durable says so, and only the owner deletes it. That a log, a
//! ledger or a catalog does not name an object is never a ground.

use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::tail_index::TailPiece;
use tiering::{SegmentState, Tier};
use types::{LeaderEpoch, Offset, Uuid};

use crate::chain::chain_of;
use crate::ownership::Standing;

/// So many catalogs stay in any case.
const KEPT_CATALOGS: usize = 60;

/// Something in the store, with what is known about it.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "each variant describes its fields")]
pub enum Candidate<'a> {
    /// The segment `id`, and what the ledger lists for its partition.
    Segment { id: Uuid, tier: &'a Tier },
    /// The shared objects of the generations below the `floor` that all replicas have reported; no leader takes their pointers any more.
    SharedObjects { floor: i64 },
    /// A piece of a tail, the segments of its partition, and a log start that the partition has had.
    TailPiece { piece: &'a TailPiece, tier: &'a Tier, log_start: Offset },
    /// A piece of a tail whose topic the metadata log has deleted or made local.
    AbandonedTailPiece,
    /// A piece of a pack. `horizon` is the newest catalog that is older than the backup's period.
    PackPiece { piece: &'a TailPiece, horizon: &'a Catalog },
    /// All packs of a topic.
    Packs { topic_id: Uuid, horizon: &'a Catalog },
    /// All packs of a topic in an adopted source. `last` is the last catalog of that source, or of one that has followed it.
    InheritedPacks { topic_id: Uuid, last: &'a Catalog, horizon: &'a Catalog },
    /// Packs whose needed pieces were written to another pack, which `is_read_back` with equal bytes.
    MergedPacks { is_read_back: bool },
    /// The packs of a topic that an operator erases.
    ErasedPacks,
    /// A catalog with so many `newer` ones. A cluster with an archive needs all from the horizon on.
    Catalog { newer: usize, has_archive: bool, is_before_horizon: bool },
}

/// Why something may be deleted. Only [`Candidate::ground`] gives one, and every deletion needs one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ground(&'static str);

const DELETED: Ground = Ground("its deletion is recorded");
const EXPIRED: Ground = Ground("its records have expired");
const REPLACED: Ground = Ground("it has a verified replacement");
const GIVEN_UP: Ground = Ground("its upload was ended");

impl Candidate<'_> {
    /// `None` if the candidate has to stay.
    pub fn ground(self) -> Option<Ground> {
        match self {
            Self::Segment { id, tier } => match tier.entry(id) {
                Some(entry) => (entry.state == SegmentState::DeleteStarted).then_some(DELETED),
                None => tier.abandoned().any(|it| it.id.id == id).then_some(GIVEN_UP),
            },
            Self::SharedObjects { floor } => (floor >= 0).then_some(REPLACED),
            Self::TailPiece { piece, log_start, .. } if piece.end_offset <= log_start.0 => Some(EXPIRED),
            Self::TailPiece { piece, tier, .. } => is_copied(piece, tier).then_some(REPLACED),
            Self::AbandonedTailPiece | Self::ErasedPacks => Some(DELETED),
            Self::PackPiece { piece, horizon } => ground_of_piece(piece, horizon),
            Self::Packs { topic_id, horizon } => {
                horizon.deleted.iter().any(|it| it.topic_id == topic_id).then_some(DELETED)
            }
            Self::InheritedPacks { last, horizon, .. } if horizon.written_ms <= last.written_ms => None,
            Self::InheritedPacks { topic_id, last, horizon } => {
                let topic = horizon.topics.iter().find(|it| it.topic_id == topic_id);
                let is_copied = topic.is_some_and(|topic| {
                    topic
                        .partitions
                        .iter()
                        .all(|it| chain_of(&it.chain).is_some_and(|it| it.complete_ms >= 0))
                });
                let deleted = [last, horizon]
                    .into_iter()
                    .find_map(|horizon| Self::Packs { topic_id, horizon }.ground());
                deleted.or(is_copied.then_some(REPLACED))
            }
            Self::MergedPacks { is_read_back } => is_read_back.then_some(REPLACED),
            Self::Catalog { newer, has_archive, is_before_horizon } => {
                (newer >= KEPT_CATALOGS && (!has_archive || is_before_horizon)).then_some(REPLACED)
            }
        }
    }
}

impl Ground {
    /// Whether a cluster may act on this ground. What any other than the owner knows may be outdated.
    pub fn holds_for(self, standing: Standing) -> bool {
        standing == Standing::Owner
    }
}

/// Whether a segment has the last record of a piece, and so continues the same log (KIP-101).
fn is_copied(piece: &TailPiece, tier: &Tier) -> bool {
    let (last, epoch) = (Offset(piece.end_offset - 1), piece.epochs.last().map(|it| LeaderEpoch(it.epoch)));
    let mut holding = tier.finished_after(last).take_while(|it| it.segment.start <= last);
    holding.any(|it| it.segment.epoch_at(last) == epoch)
}

fn ground_of_piece(piece: &TailPiece, horizon: &Catalog) -> Option<Ground> {
    let topic = horizon.topics.iter().find(|it| it.topic_id == piece.topic_id)?;
    let known =
        topic.partitions.get(piece.partition as usize).filter(|_| piece.saved_ms < horizon.written_ms)?;
    let chain = chain_of(&known.chain)?;
    if piece.chain_id <= chain.id && piece.end_offset <= known.start_offset {
        return Some(EXPIRED);
    }
    (chain.complete_ms >= 0 && (chain.replaces_from..chain.id).contains(&piece.chain_id)).then_some(REPLACED)
}

#[cfg(test)]
mod tests {
    use protocol::private_messages::catalog::{CatalogPartition, CatalogTopic, DeletedTopic};
    use protocol::private_messages::chain::Chain;

    use super::*;

    #[test]
    fn what_nothing_names_stays() {
        let (id, tier, horizon) = (Uuid::from_halves(1, 1), &Tier::default(), &Catalog::default());
        let piece = &TailPiece { topic_id: id, end_offset: 10, ..Default::default() };
        for candidate in [
            Candidate::Segment { id, tier },
            Candidate::TailPiece { piece, tier, log_start: Offset(9) },
            Candidate::PackPiece { piece, horizon },
            Candidate::Packs { topic_id: id, horizon },
            Candidate::InheritedPacks {
                topic_id: id,
                last: horizon,
                horizon: &Catalog { written_ms: 1, ..Default::default() },
            },
            Candidate::Catalog { newer: 1000, has_archive: true, is_before_horizon: false },
        ] {
            assert_eq!(candidate.ground(), None, "{candidate:?}");
        }
        let horizon = &Catalog {
            deleted: vec![DeletedTopic { topic_id: id, ..Default::default() }],
            ..Default::default()
        };
        let ground = Candidate::Packs { topic_id: id, horizon }.ground().unwrap();
        assert_eq!([Standing::Owner, Standing::Forgetful].map(|it| ground.holds_for(it)), [true, false]);
    }

    #[test]
    fn a_piece_goes_below_the_log_start_or_after_a_complete_chain_that_replaces_it() {
        for (chain_id, end_offset, saved_ms, complete_ms, ground) in [
            (30, 10, 50, 40, Some(EXPIRED)),
            (30, 11, 50, 40, None),
            (30, 10, 100, 40, None),
            (20, 11, 50, 40, Some(REPLACED)),
            (20, 11, 50, -1, None),
            (19, 11, 50, 40, None),
        ] {
            let chain =
                crate::encode(&Chain { id: 30, replaces_from: 20, complete_ms, ..Default::default() })
                    .unwrap();
            let partitions = vec![CatalogPartition { start_offset: 10, chain, ..Default::default() }];
            let topics = vec![CatalogTopic { partitions, ..Default::default() }];
            let horizon = &Catalog { written_ms: 100, topics, ..Default::default() };
            let piece = &TailPiece { chain_id, end_offset, saved_ms, ..Default::default() };
            assert_eq!(Candidate::PackPiece { piece, horizon }.ground(), ground, "{piece:?}");
        }
    }
}
