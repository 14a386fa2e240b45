//! The one rule for deletions in a store. An object goes only if something durable says so, and only the owner deletes it. That a log, a
//! ledger or a catalog does not name an object is never a ground.

use bytes::Bytes;
use config::StorageMode;
use metadata::{ConfigResource, MetadataImage};
use protocol::private_messages::catalog::Catalog;
use protocol::private_messages::tail_index::TailPiece;
use tiering::{SegmentState, Tier};
use types::{LeaderEpoch, Offset, PartitionIndex, REMOTE_LOG_METADATA_TOPIC, Uuid};

use crate::chain::chain_of;
use crate::ownership::Standing;
use crate::selection::Selection;

/// So many catalogs stay in any case.
const KEPT_CATALOGS: usize = 60;

/// Something in the store, with what is known about it.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "each variant describes its fields")]
pub enum Candidate<'a> {
    /// The segment `id`, and what the ledger lists for its partition.
    Segment { id: Uuid, tier: &'a Tier },
    /// A shared object. No replica needs a `generation` below the `floor` that all have reported. `pieces` has the grounds of the pieces
    /// of tails that point to the object: their records may be in no log any more.
    SharedObject { generation: i64, floor: i64, pieces: &'a [Option<Ground>] },
    /// A piece of a tail, the segments of its partition, and a log start that the partition has had.
    TailPiece { piece: &'a TailPiece, tier: &'a Tier, log_start: Offset },
    /// A piece of a tail, and metadata that are newer than the tail. They may have deleted its topic, or made it local.
    AbandonedTailPiece { piece: &'a TailPiece, image: &'a MetadataImage },
    /// A piece of a pack. `horizon` is the newest catalog that is older than the backup's period.
    PackPiece { piece: &'a TailPiece, horizon: &'a Catalog },
    /// All packs of a topic.
    Packs { topic_id: Uuid, horizon: &'a Catalog },
    /// All packs of a topic in an adopted source. `last` is the last catalog of that source, or of one that has followed it.
    InheritedPacks { topic_id: Uuid, last: &'a Catalog, horizon: &'a Catalog },
    /// Packs whose needed pieces were `written` to another pack, and what was `read` from that one.
    MergedPacks { written: &'a [(TailPiece, Bytes)], read: &'a [(TailPiece, Bytes)] },
    /// The packs of a topic that an operator erases. If this cluster is their `source`, the topic has to be deleted, or no longer selected.
    ErasedPacks { source: Uuid, topic_id: Uuid, image: &'a MetadataImage, selection: &'a Selection },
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
            Self::SharedObject { generation, floor, pieces } => {
                (generation < floor && pieces.iter().all(Option::is_some)).then_some(REPLACED)
            }
            Self::TailPiece { piece, log_start, .. } if piece.end_offset <= log_start.0 => Some(EXPIRED),
            Self::TailPiece { piece, tier, .. } => is_copied(piece, tier).then_some(REPLACED),
            Self::AbandonedTailPiece { piece, image } => {
                let partition = image.topics.partition(piece.topic_id, PartitionIndex(piece.partition));
                let mode = StorageMode::of(image.configs.of(&ConfigResource::topic(&*piece.topic)));
                (partition.is_none() || mode == StorageMode::Local).then_some(DELETED)
            }
            Self::ErasedPacks { source, topic_id, image, selection } => {
                let is_foreign =
                    image.topics.id_of(REMOTE_LOG_METADATA_TOPIC).is_some_and(|own| own != source);
                let is_selected = image.topics.by_id(topic_id).is_some_and(|it| selection.has(&it.name));
                (is_foreign || !is_selected).then_some(DELETED)
            }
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
            Self::MergedPacks { written, read } => (written == read).then_some(REPLACED),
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
    use protocol::records::config_record::ConfigRecord;
    use protocol::records::partition_record::PartitionRecord;
    use protocol::records::topic_record::TopicRecord;

    use super::*;

    #[test]
    fn a_shared_object_stays_for_a_replica_or_for_any_piece_that_stays() {
        let goes =
            |generation, pieces| Candidate::SharedObject { generation, floor: 5, pieces }.ground().is_some();
        assert!(goes(4, &[]) && goes(4, &[Some(EXPIRED)]));
        assert!(!goes(5, &[]) && !goes(4, &[Some(EXPIRED), None]));
    }

    #[test]
    fn merged_packs_stay_unless_the_same_is_read_back() {
        let [written, other] = ["a", "b"].map(|it| [(TailPiece::default(), Bytes::from(it))]);
        let grounds = [&written[..], &other, &[]]
            .map(|read| Candidate::MergedPacks { written: &written, read }.ground());
        assert_eq!(grounds, [Some(REPLACED), None, None]);
    }

    #[test]
    fn a_tiered_topic_keeps_its_tails_and_a_selected_one_its_packs() {
        let topic_id = Uuid::from_halves(7, 7);
        let go = |image: &MetadataImage, topic_id, pattern: &str| {
            let piece = &TailPiece { topic: "t".into(), topic_id, ..Default::default() };
            let selection = &Selection(vec![pattern.into()]);
            [
                Candidate::AbandonedTailPiece { piece, image },
                Candidate::ErasedPacks { source: Uuid::ZERO, topic_id, image, selection },
            ]
            .map(|it| it.ground().is_some())
        };
        let mut image = MetadataImage::default();
        image.replay(&TopicRecord { name: "t".into(), topic_id, ..Default::default() }.into()).unwrap();
        image.replay(&PartitionRecord { topic_id, partition_id: 0, ..Default::default() }.into()).unwrap();
        assert_eq!(go(&image, topic_id, "*"), [true, false]);
        let tiered = ConfigRecord {
            resource_type: 2,
            resource_name: "t".into(),
            name: "remote.storage.enable".into(),
            value: Some("true".into()),
            ..Default::default()
        };
        image.replay(&tiered.into()).unwrap();
        assert_eq!(go(&image, topic_id, "u"), [false, true]);
        assert_eq!(go(&image, Uuid::from_halves(8, 8), "*"), [true, true], "a deleted topic of that name");
        let ledger = TopicRecord {
            name: REMOTE_LOG_METADATA_TOPIC.into(),
            topic_id: Uuid::from_halves(9, 9),
            ..Default::default()
        };
        image.replay(&ledger.into()).unwrap();
        assert_eq!(go(&image, topic_id, "*"), [false, true], "the packs of another source");
    }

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
