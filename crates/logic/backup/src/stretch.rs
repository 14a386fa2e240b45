//! A *stretch* is a piece, or consecutive pieces of a chain that a restore need not tell apart. A partition has a piece for every
//! interval, but only a few stretches for each leader epoch, so the memory of a check does not grow with the age of the archive.

use protocol::private_messages::tail_index::TailPiece;

use crate::history::epoch_before;
use crate::survey::Goal;

/// Batches of one partition. `W` describes their writer, and `P` is a place in the store.
#[derive(Clone, Debug)]
pub struct Stretch<W, P> {
    /// What a single piece with these batches would say, except for the length.
    pub piece: TailPiece,
    /// Who has written them.
    pub writer: W,
    /// The end offset and the place of each piece. The first and the last may reach beyond the stretch.
    places: Vec<(i64, P)>,
    is_joined: bool,
}

impl<W: Clone, P: Clone> Stretch<W, P> {
    /// A single piece. One that will not be read needs no `place`.
    pub fn new(piece: TailPiece, writer: W, place: Option<P>) -> Self {
        let places = place.map_or_else(Vec::new, |place| vec![(piece.end_offset, place)]);
        Self { piece, writer, places, is_joined: false }
    }

    /// The places of the batches from `offset` on.
    pub fn places_from(&self, offset: i64) -> impl Iterator<Item = &P> {
        self.places.iter().filter(move |(end, _)| *end > offset).map(|(_, place)| place)
    }

    /// Joins stretches of one partition, which may come in any order and in several calls. [`Self::cut_at_forks`] has to follow.
    pub fn join(stretches: &mut Vec<Self>, goal: &Goal) {
        let order = |it: &Self| (it.piece.chain_id, it.piece.leader_epoch, it.piece.start_offset);
        stretches.sort_by_key(order);
        stretches.dedup_by(|next, last| {
            if !is_continued(&last.piece, &next.piece, goal) {
                return false;
            }
            last.piece.end_offset = next.piece.end_offset;
            last.piece.log_start = last.piece.log_start.max(next.piece.log_start);
            last.piece.saved_ms = last.piece.saved_ms.max(next.piece.saved_ms);
            last.places.append(&mut next.places);
            last.is_joined = true;
            true
        });
    }

    /// Cuts joined stretches where the logs of two leaders may part, because a route takes each piece to its end.
    pub fn cut_at_forks(stretches: &mut Vec<Self>) {
        let mut rests = Vec::new();
        let pieces: Vec<_> = stretches.iter().map(|it| it.piece.clone()).collect();
        for stretch in stretches.iter_mut().filter(|it| it.is_joined) {
            while let Some(offset) = pieces.iter().filter_map(|other| fork(&stretch.piece, other)).max() {
                rests.push(stretch.split_off(offset));
            }
            stretch.places.shrink_to_fit();
        }
        stretches.append(&mut rests);
        stretches.shrink_to_fit();
    }

    fn split_off(&mut self, offset: i64) -> Self {
        let piece = TailPiece { start_offset: offset, ..self.piece.clone() };
        let places = self.places[self.places.partition_point(|(end, _)| *end <= offset)..].to_vec();
        self.places.truncate(self.places.partition_point(|(end, _)| *end < offset) + 1);
        self.piece.end_offset = offset;
        self.piece.epochs.retain(|it| it.offset < offset);
        Self { piece, writer: self.writer.clone(), places, is_joined: true }
    }
}

/// Whether `next` goes on where `last` ends, in the same epoch, and on the same side of the bounds of the restore.
fn is_continued(last: &TailPiece, next: &TailPiece, goal: &Goal) -> bool {
    let kind = |it: &TailPiece| {
        (it.chain_id, it.leader_epoch, it.saved_ms <= goal.until_ms, it.start_offset < goal.limit)
    };
    last.chain_id > 0
        && !last.is_damaged
        && !next.is_damaged
        && kind(last) == kind(next)
        && last.end_offset == next.start_offset
        && next.epochs.iter().all(|it| Some(it.epoch) == epoch_before(last, last.end_offset))
}

/// The offset within `piece` at which a route may leave it for a later leader, or come to it after a dead end of an earlier one.
fn fork(piece: &TailPiece, other: &TailPiece) -> Option<i64> {
    let is_rival = other.leader_epoch != piece.leader_epoch && [0, piece.chain_id].contains(&other.chain_id);
    let is_later = other.leader_epoch > piece.leader_epoch;
    let offset = if is_later { other.start_offset } else { other.end_offset.saturating_add(1) };
    let overlaps = other.end_offset > piece.start_offset;
    (is_rival && overlaps && piece.start_offset < offset && offset < piece.end_offset).then_some(offset)
}
