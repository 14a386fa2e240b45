//! Which shared objects the tails point to. A tail can have records that no log has any more, as after an unclean election, and no
//! replica's floor protects their objects.

use std::collections::{BTreeMap, BTreeSet};

use backup::{Candidate, Ground};
use metadata::MetadataImage;
use protocol::private_messages::tail_index::TailPiece;
use record::{Batches, ObjectId, Pointer};
use remote_storage::ParcelKind;
use storage::OffsetQuery;
use types::{Offset, TopicIdPartition};

use super::parcels::{self, Piece, partition_of};
use super::requests::{retried, unless_lost};
use super::{Failed, TierContext};

/// Each can have 8 MiB.
const TAILS_AT_ONCE: usize = 8;

/// For the name of a shared object, the different grounds of the pieces that point to it.
type Grounds = BTreeMap<String, Vec<Option<Ground>>>;

/// What the collector remembers of the tails, by their names, so that it downloads each at most twice.
#[derive(Debug, Default)]
pub(crate) struct TailPointers(BTreeMap<String, Known>);

#[derive(Debug)]
enum Known {
    /// The lowest generation of its pointers, which the floor has not passed.
    From(i64),
    /// The pieces that may have to stay, with the objects of their pointers.
    Pieces(Vec<(TailPiece, Vec<ObjectId>)>),
}

impl TailPointers {
    /// Judges the pieces with pointers below `floor`.
    #[io::boxed]
    pub(super) async fn grounds_below(&mut self, tier: &TierContext, floor: i64) -> Result<Grounds, Failed> {
        self.read_tails(tier, floor).await?;
        let mut grounds = Grounds::new();
        if !self.0.values().any(Known::has_pieces) {
            return Ok(grounds);
        }
        // After the listing, so that the topics of all listed tails are known.
        let image = tier.current_image().await?;
        // A ledger that is behind only keeps objects longer.
        _ = tier.ledger.all_current().await;
        let mut log_starts = BTreeMap::new();
        for known in self.0.values_mut() {
            let Known::Pieces(pieces) = known else { continue };
            for (piece, objects) in std::mem::take(pieces) {
                let mut ground = None;
                if objects.iter().any(|it| it.generation < floor) {
                    ground = tier.ground_of_tail_piece(&piece, &image, &mut log_starts).await;
                    for object in &objects {
                        let of_object = grounds.entry(object.to_string()).or_default();
                        if !of_object.contains(&ground) {
                            of_object.push(ground);
                        }
                    }
                }
                if ground.is_none() {
                    pieces.push((piece, objects));
                }
            }
        }
        Ok(grounds)
    }

    /// Downloads the tails that are new, and those that the floor has just passed.
    async fn read_tails(&mut self, tier: &TierContext, floor: i64) -> Result<(), Failed> {
        let Some(source) = tier.source_id().filter(|_| tier.has_backups()) else { return Ok(()) };
        let mut listed = tier.segments.list_parcels(ParcelKind::Tail, Some(source)).await?;
        let names: BTreeSet<_> = listed.iter().map(|it| &it.id.name).collect();
        // A listing may be short.
        self.0.retain(|name, known| known.has_pieces() || names.contains(name));
        listed.retain(|tail| {
            self.0.get(&tail.id.name).is_none_or(|it| matches!(it, Known::From(lowest) if *lowest < floor))
        });
        for some in listed.chunks(TAILS_AT_ONCE) {
            let downloads: Vec<_> = some
                .iter()
                .map(|tail| retried(move || parcels::download(&tier.segments, &tail.id)))
                .collect();
            for (tail, downloaded) in some.iter().zip(futures_util::future::join_all(downloads).await) {
                if let Some(pieces) = unless_lost(downloaded)? {
                    self.0.insert(tail.id.name.clone(), Known::of(pieces, floor));
                }
            }
        }
        Ok(())
    }
}

impl Known {
    fn of(downloaded: Vec<Piece>, floor: i64) -> Self {
        let mut pieces = Vec::new();
        for (piece, content) in downloaded {
            let batches = Batches::new(content).map_while(Result::ok);
            let mut objects: Vec<_> =
                batches.filter_map(|it| Some(Pointer::parse(it.bytes())?.object)).collect();
            objects.dedup();
            if !objects.is_empty() {
                pieces.push((piece, objects));
            }
        }
        let lowest = pieces.iter().flat_map(|(_, objects)| objects).map(|it| it.generation).min();
        lowest.filter(|it| *it >= floor).map_or(Self::Pieces(pieces), Self::From)
    }

    fn has_pieces(&self) -> bool {
        matches!(self, Self::Pieces(pieces) if !pieces.is_empty())
    }
}

impl TierContext {
    /// Why nothing needs a piece any more. `image` is newer than its tail. `log_starts` keeps the leaders' answers during a round.
    #[io::boxed]
    pub async fn ground_of_tail_piece(
        &self,
        piece: &TailPiece,
        image: &MetadataImage,
        log_starts: &mut BTreeMap<TopicIdPartition, Offset>,
    ) -> Option<Ground> {
        let id = partition_of(piece);
        let shard = self.ledger.shard(id).ok()?;
        let ground = |log_start| {
            Candidate::TailPiece { piece, tier: shard.state().ledger.tier(&id), log_start }.ground()
        };
        let answered = log_starts.get(&id).copied();
        let found = Candidate::AbandonedTailPiece { piece, image }
            .ground()
            .or_else(|| ground(answered.unwrap_or_default()));
        if found.is_some() || answered.is_some() {
            return found;
        }
        let log_start = self.ledger.leaders.offset(id, OffsetQuery::Earliest).await.unwrap_or_default();
        log_starts.insert(id, log_start);
        ground(log_start)
    }
}
