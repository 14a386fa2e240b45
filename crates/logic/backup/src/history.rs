//! Which segments and which pieces of tails are the log of a partition. Both may overlap, and may be of logs that have diverged.

use std::ops::Range;
use std::sync::Arc;

use protocol::private_messages::tail_index::TailPiece;
use replication::LeaderEpochs;
use tiering::{Change, Event, Ledger, Lineage, RemoteSegment, SegmentState, Span};
use types::Offset;

use crate::invariants;

/// What is restored of a partition with gaps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AtGap {
    /// The records before the first gap.
    KeepOlder,
    /// The records after the last gap.
    KeepNewer,
}

/// What the tier has of a log.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// Its offsets, without a gap.
    pub offsets: Range<Offset>,
    /// Their leader epochs.
    pub epochs: LeaderEpochs,
    /// The segments with these offsets. The last one ends with them.
    pub segments: Vec<Arc<RemoteSegment>>,
    /// The offsets between segments that no segment has.
    pub gaps: Vec<Range<Offset>>,
}

/// The segment whose leader epochs decide between diverged logs.
pub fn newest_segment(segments: &[Arc<RemoteSegment>]) -> Option<&Arc<RemoteSegment>> {
    segments.iter().max_by_key(|segment| (segment.last_epoch(), segment.end, segment.cleaned))
}

impl History {
    /// A log without segments that starts at `offset`.
    pub fn empty_at(offset: Offset) -> Self {
        Self { offsets: offset..offset, ..Self::default() }
    }

    /// The log from `log_start` on. `epochs` is the index of the [`newest_segment`].
    pub fn of(
        segments: &[Arc<RemoteSegment>],
        mut epochs: LeaderEpochs,
        log_start: Offset,
        at_gap: AtGap,
    ) -> Self {
        let mut spans = spans(segments, &epochs, log_start);
        let gap_before = |index: usize| spans[index - 1].1.end..spans[index].0;
        let breaks: Vec<usize> = (1..spans.len()).filter(|index| !gap_before(*index).is_empty()).collect();
        let gaps = breaks.iter().copied().map(gap_before).collect();
        match at_gap {
            AtGap::KeepOlder => spans.truncate(breaks.first().copied().unwrap_or(usize::MAX)),
            AtGap::KeepNewer => drop(spans.drain(..breaks.last().copied().unwrap_or(0))),
        }
        // The open transactions are known only at the end of a segment.
        while spans.pop_if(|(_, span)| !span.is_whole()).is_some() {}
        let Some(((start, _), (_, last))) = spans.first().zip(spans.last()) else {
            return Self { gaps, ..Self::empty_at(log_start) };
        };
        let offsets = *start..last.end;
        epochs.truncate_from_end(offsets.end);
        let segments = Vec::from_iter(spans.into_iter().map(|(_, span)| span.segment));
        debug_assert_eq!(invariants::of_segments(&segments, offsets.end), None);
        Self { offsets, epochs, segments, gaps }
    }

    /// The indexes of the pieces that continue the log, in their order. Each may begin before the end of the previous one.
    pub fn tail(&self, pieces: &[&TailPiece]) -> Vec<usize> {
        let mut later: Vec<usize> = (0..pieces.len()).collect();
        later.sort_by(|a, b| pieces[*b].start_offset.cmp(&pieces[*a].start_offset));
        let (mut end, mut epoch) = (self.offsets.end.0, self.epochs.latest().map(|epoch| epoch.0));
        let (mut begun, mut chain) = (Vec::new(), Vec::<usize>::new());
        loop {
            begun.extend(std::iter::from_fn(|| later.pop_if(|index| pieces[*index].start_offset <= end)));
            // Two logs with the same epoch at an offset are equal up to there (KIP-101).
            begun.retain(|index| {
                pieces[*index].end_offset > end
                    && (epoch.is_none()
                        || epoch_before(pieces[*index], end).is_none_or(|it| Some(it) == epoch))
            });
            let Some(&next) =
                begun.iter().max_by_key(|index| (pieces[**index].leader_epoch, pieces[**index].end_offset))
            else {
                debug_assert_eq!(
                    invariants::of_tail(self.offsets.end, chain.iter().map(|at| pieces[*at])),
                    None
                );
                return chain;
            };
            let intact = begun.iter().copied().find(|index| mends(pieces[*index], pieces[next]));
            let next = intact.unwrap_or(next);
            end = pieces[next].end_offset;
            epoch = epoch_before(pieces[next], end);
            chain.push(next);
        }
    }
}

/// Whether `piece` has records of the same log where `other`, which it overlaps, stands for damaged ones.
fn mends(piece: &TailPiece, other: &TailPiece) -> bool {
    let end = piece.end_offset.min(other.end_offset);
    other.is_damaged && !piece.is_damaged && epoch_before(piece, end) == epoch_before(other, end)
}

/// The epoch of the record before `offset`; `None` if the piece's log began at that offset.
pub(crate) fn epoch_before(piece: &TailPiece, offset: i64) -> Option<i32> {
    piece.epochs.iter().rev().find(|it| it.offset < offset).map(|it| it.epoch)
}

/// What a replica with these epochs would read if the ledger had all segments.
fn spans(segments: &[Arc<RemoteSegment>], epochs: &LeaderEpochs, log_start: Offset) -> Vec<(Offset, Span)> {
    let Some(newest) = newest_segment(segments) else { return Vec::new() };
    let mut ledger = Ledger::default();
    for segment in segments {
        ledger.apply(Event::Started(RemoteSegment::clone(segment)));
        ledger.apply(Event::Changed(Change {
            id: segment.id.clone(),
            state: SegmentState::CopyFinished,
            custom_metadata: None,
            broker: segment.broker,
            at_ms: segment.started_ms,
            remark: None,
        }));
    }
    Lineage { tier: ledger.tier(&newest.id.partition), epochs, log_end: newest.end }
        .spans_from(log_start)
        .collect()
}
