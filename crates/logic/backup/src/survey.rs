//! A *survey* finds the log of a partition among its segments and pieces, and what the store lacks of it.

use std::ops::Range;
use std::sync::Arc;

use protocol::private_messages::catalog::CatalogPartition;
use protocol::private_messages::tail_index::TailPiece;
use replication::LeaderEpochs;
use tiering::RemoteSegment;
use types::Offset;

use crate::chain::{chain_of, choose_chain, contradicts};
use crate::extent::source_offsets;
use crate::history::{AtGap, History, epoch_before, newest_segment};
use crate::route::Route;

/// What is wanted of a partition.
#[derive(Clone, Copy, Debug)]
pub struct Goal {
    /// The time to which the restore goes back, or `i64::MAX`.
    pub until_ms: i64,
    /// The offset from which no piece is wanted, or `i64::MAX`.
    pub limit: i64,
    /// Which side of a gap is kept.
    pub at_gap: AtGap,
    /// Whether the tier and the archive each have to be whole. A restore needs only one of them.
    pub is_check: bool,
}

/// The log of a partition in the store.
#[derive(Debug)]
pub struct Survey {
    /// What its segments have.
    pub history: History,
    /// The pieces that continue `history`: the index of each, and the offset from which it is needed.
    pub tail: Vec<(usize, Offset)>,
    /// The offset from which no batch of these pieces is restored.
    pub end: Offset,
    /// Also those that `history` does not need; none if the log is taken from the archive alone.
    pub all_segments: Vec<Arc<RemoteSegment>>,
    /// The offsets that the source is known to have had.
    pub source_offsets: Range<i64>,
    /// The highest epoch of a leader that has left a trace.
    pub leader_epoch: i32,
    /// The offsets that were saved, and that the store lacks.
    pub gaps: Vec<Range<Offset>>,
    /// The offsets before the log that only the archive has, which ends too early to be used.
    pub archived_before: Range<Offset>,
    /// The offsets in `tail` that the source could not read.
    damaged: Vec<Range<i64>>,
}

impl Survey {
    /// `known` is what the catalog says. `segments` are those that [`Goal::admits`], and `epochs` the index of their [`newest_segment`].
    pub fn of(
        known: &CatalogPartition,
        mut segments: Vec<Arc<RemoteSegment>>,
        mut epochs: LeaderEpochs,
        pieces: &[&TailPiece],
        goal: &Goal,
    ) -> Self {
        let goal = &goal.with_saved(known, pieces);
        let (indexes, pieces) = goal.usable(known, pieces);
        let earlier: Vec<_> = pieces.iter().copied().filter(|it| it.saved_ms <= goal.until_ms).collect();
        if newest_segment(&segments).is_some_and(|newest| earlier.iter().any(|it| supersedes(it, newest))) {
            segments.clear();
            epochs = LeaderEpochs::default();
        }
        let newest = newest_segment(&segments);
        let is_tier_earlier = newest.is_some_and(|it| it.started_ms <= goal.until_ms);
        let tier_start = epochs.first_entry().map(|(_, start)| start).filter(|_| is_tier_earlier);
        let mut source_offsets = source_offsets(known, &earlier, tier_start, newest.map(|it| it.end));
        source_offsets.end = source_offsets.end.min(goal.limit).max(source_offsets.start);
        let leader_epoch = (segments.iter().flat_map(|it| it.cleaned).map(|it| it.leader_epoch.0))
            .chain(newest.map(|it| it.last_epoch().0))
            .chain(pieces.iter().map(|it| it.leader_epoch))
            .fold(known.leader_epoch.max(0), i32::max);

        let start = Offset(source_offsets.start);
        let mut route =
            goal.route(History::of(&segments, epochs, start, goal.at_gap), &pieces, &source_offsets);
        let packed = &pieces[..pieces.partition_point(|it| it.chain_id > 0)];
        let archive = goal.route(History::empty_at(start), packed, &source_offsets);
        let is_archived = chain_of(&known.chain).is_some_and(|it| it.end_offset >= known.saved_end);
        let checks_archive = is_archived && goal.is_check;
        let mut gaps = if checks_archive { route.history.gaps.clone() } else { Vec::new() };
        let archived = archive.offsets();
        if checks_archive || !packed.is_empty() && archive.outdoes(&route) {
            route = archive;
            segments = Vec::new();
        }
        // A tier that has nothing may have lost it to retention since the catalog.
        let has_any = is_archived || !route.offsets().is_empty();
        let saved_end = Offset(known.saved_end.min(goal.limit));
        let Route { history, tail, end } = route;
        gaps.retain(|gap| !history.gaps.contains(gap));
        gaps.extend_from_slice(&history.gaps);
        gaps.extend((history.gaps.is_empty() && has_any && end < saved_end).then_some(end..saved_end));

        let ends = tail.iter().map(|index| Offset(pieces[*index].end_offset));
        let steps = tail.iter().copied().zip(std::iter::once(history.offsets.end).chain(ends));
        let damaged = steps.clone().filter(|(index, _)| pieces[*index].is_damaged);
        Self {
            damaged: damaged.map(|(index, from)| from.0..pieces[index].end_offset).collect(),
            tail: steps.map(|(index, from)| (indexes[index], from)).collect(),
            end: end.min(Offset(goal.limit)).max(history.offsets.end),
            archived_before: archived.start..archived.end.min(history.offsets.start),
            history,
            all_segments: segments,
            source_offsets,
            leader_epoch,
            gaps,
        }
    }

    /// The offsets below `end` that have no records, because they were damaged on all disks of the source.
    pub fn damaged_below(&self, end: Offset) -> impl Iterator<Item = Range<i64>> {
        self.damaged.iter().map(move |it| it.start..it.end.min(end.0)).filter(|it| !it.is_empty())
    }
}

/// Whether a piece of the archive is of a later log than a segment, and that log has lost the segment's last record.
fn supersedes(piece: &TailPiece, segment: &RemoteSegment) -> bool {
    piece.chain_id > 0 && epoch_before(piece, segment.end.0) > Some(segment.last_epoch().0)
}

impl Goal {
    /// Whether a segment has no records from after the wanted time.
    pub fn admits(&self, segment: &RemoteSegment, known: &CatalogPartition) -> bool {
        segment.started_ms <= self.until_ms
            || segment.end.0 <= known.end_offset && segment.last_epoch().0 <= known.leader_epoch
    }

    /// The limit from the next catalog may be that of a log that has lost records since, and takes nothing that was saved in time.
    fn with_saved(&self, known: &CatalogPartition, pieces: &[&TailPiece]) -> Self {
        let is_of_next_catalog =
            self.until_ms < i64::MAX && chain_of(&known.chain).is_none_or(|it| !it.has_positions);
        let in_time = pieces.iter().filter(|it| is_of_next_catalog && it.saved_ms <= self.until_ms);
        let ends = in_time.filter(|it| it.leader_epoch >= known.leader_epoch).map(|it| it.end_offset);
        Self { limit: ends.fold(self.limit, i64::max), ..*self }
    }

    /// The pieces that may be of the wanted log, with their indexes. Those of the archive come first, so that an index means the same
    /// in a route with tails and in one without.
    fn usable<'a>(
        &self,
        known: &CatalogPartition,
        pieces: &[&'a TailPiece],
    ) -> (Vec<usize>, Vec<&'a TailPiece>) {
        let chain = choose_chain(pieces, known, self.until_ms);
        let saved_by_then =
            pieces.iter().filter(|it| it.saved_ms <= self.until_ms && it.chain_id == chain.unwrap_or(0));
        let last = saved_by_then.max_by_key(|it| (it.epochs.last().map(|it| it.epoch), it.end_offset));
        let is_usable = |it: &TailPiece| {
            it.start_offset < self.limit
                && (it.saved_ms <= self.until_ms || last.is_none_or(|last| !contradicts(it, last)))
        };
        let of_chain = |id| {
            pieces.iter().copied().enumerate().filter(move |(_, it)| Some(it.chain_id) == id && is_usable(it))
        };
        of_chain(chain).chain(of_chain(Some(0))).unzip()
    }

    /// A gap after the `wanted` offsets is later than the time to which the restore goes back.
    fn route(&self, history: History, pieces: &[&TailPiece], wanted: &Range<i64>) -> Route {
        let mut route = Route::of(history.clone(), pieces, AtGap::KeepOlder);
        route.history.gaps.retain(|gap| gap.start.0 < wanted.end);
        if route.history.gaps.is_empty() { route } else { Route::of(history, pieces, self.at_gap) }
    }
}
