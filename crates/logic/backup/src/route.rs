//! The *route* of a partition: the segments and pieces from which it is restored, and the offsets that the store lacks between them.

use std::ops::Range;

use protocol::private_messages::tail_index::TailPiece;
use types::Offset;

use crate::history::{AtGap, History};

/// A log in the store.
#[derive(Clone, Debug, Default)]
pub struct Route {
    /// Its segments, and all its gaps.
    pub history: History,
    /// The indexes of the pieces that continue `history`.
    pub tail: Vec<usize>,
    /// The end of the last of them.
    pub end: Offset,
}

impl Route {
    /// Continues `history` with `pieces`. A gap ends the route, unless `at_gap` chooses the pieces after it. Only the pieces of packs can
    /// begin a log: no segment tells which transactions are open at the start of a tail.
    pub fn of(mut history: History, pieces: &[&TailPiece], at_gap: AtGap) -> Self {
        let ends_at_gap = at_gap == AtGap::KeepOlder && !history.gaps.is_empty();
        loop {
            let tail = history.tail(pieces);
            let end = tail.last().map_or(history.offsets.end, |last| Offset(pieces[*last].end_offset));
            let epoch =
                tail.last().map(|last| pieces[*last].leader_epoch).or(history.epochs.latest().map(|it| it.0));
            // The pieces of earlier leaders may be of a log that an unclean election has cut.
            let later = pieces.iter().filter(|it| it.start_offset > end.0 && Some(it.leader_epoch) >= epoch);
            let Some(next) = later.min_by_key(|it| it.start_offset).filter(|_| !ends_at_gap) else {
                return Self { history, tail, end };
            };
            history.gaps.push(end..Offset(next.start_offset));
            if at_gap == AtGap::KeepOlder || next.chain_id == 0 {
                return Self { history, tail, end };
            }
            history = History { gaps: history.gaps, ..History::empty_at(Offset(next.start_offset)) };
        }
    }

    /// The offsets that a restore gives.
    pub fn offsets(&self) -> Range<Offset> {
        self.history.offsets.start..self.end
    }

    /// Whether this route has no gap, and all the offsets of `other`, and is better in one of the two.
    pub fn outdoes(&self, other: &Self) -> bool {
        let (own, others) = (self.offsets(), other.offsets());
        let differs = own != others || !other.history.gaps.is_empty();
        self.history.gaps.is_empty() && differs && own.start <= others.start && own.end >= others.end
    }
}

/// The parts of `wanted` that none of the ranges has, which are sorted by their starts.
pub fn uncovered(wanted: Range<i64>, ranges: &[Range<i64>]) -> Vec<Range<i64>> {
    let (mut gaps, mut from) = (Vec::new(), wanted.start);
    for range in ranges.iter().chain([&(wanted.end..wanted.end)]) {
        gaps.extend(Some(from..range.start.min(wanted.end)).filter(|gap| !gap.is_empty()));
        from = from.max(range.end);
    }
    gaps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_before_a_piece_is_named_and_only_a_pack_can_begin_after_it() {
        for (chain_id, at_gap, start) in
            [(0, AtGap::KeepNewer, 0), (1, AtGap::KeepOlder, 0), (1, AtGap::KeepNewer, 20)]
        {
            let [older, newer] = [0, 20].map(|start_offset| TailPiece {
                start_offset,
                end_offset: start_offset + 10,
                chain_id,
                ..Default::default()
            });
            let route = Route::of(History::empty_at(Offset(0)), &[&newer, &older], at_gap);
            assert_eq!(route.offsets(), Offset(start)..Offset(start + 10));
            assert_eq!(route.history.gaps, [Offset(10)..Offset(20)]);
        }
    }

    #[test]
    fn overlapping_ranges_leave_only_true_gaps() {
        assert_eq!(uncovered(5..50, &[0..3, 8..30, 10..20, 30..40, 60..70]), [5..8, 40..50]);
    }
}
