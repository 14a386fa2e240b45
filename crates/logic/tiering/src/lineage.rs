//! Finds the remote segments that have the records of a log. After an unclean election, segments of a diverged log may have other records
//! at the same offsets.
//!
//! If two logs have a record with the same leader epoch at the same offset, the logs are equal up to that offset (KIP-101).
//!
//! A replica that has copied a compacted log knows an epoch only from the first record that compaction has left, or not at all. Its epochs
//! are lower bounds.

use std::ops::Range;
use std::sync::Arc;

use replication::LeaderEpochs;
use types::Offset;

use crate::ledger::Tier;
use crate::segment::RemoteSegment;

/// The remote segments of a partition, compared with the log of one replica.
#[derive(Clone, Copy, Debug)]
pub struct Lineage<'a> {
    /// The remote segments of the partition.
    pub tier: &'a Tier,
    /// The leader epochs of the replica's log.
    pub epochs: &'a LeaderEpochs,
    /// The end offset of the replica's log.
    pub log_end: Offset,
}

/// The part of a remote segment that has the same records as the replica's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    /// The segment, whose copy has finished.
    pub segment: Arc<RemoteSegment>,
    /// The end of the segment, or the earlier offset at which the log diverges from the segment or ends.
    pub end: Offset,
}

impl Lineage<'_> {
    /// The segment that has the record at `offset`. Among several such segments, that of the latest cleaning is chosen, and then the segment
    /// that matches the log furthest.
    pub fn find(&self, offset: Offset) -> Option<Span> {
        let holding = self.tier.finished_after(offset).take_while(|entry| entry.segment.start <= offset);
        let ranked =
            holding.map(|entry| (self.common_end(&entry.segment), entry)).filter(|(end, _)| *end > offset);
        // As in Kafka, a tie goes to the copy that has finished last.
        let (end, entry) = ranked.max_by_key(|(end, entry)| (entry.segment.cleaned, *end, entry.finished))?;
        Some(Span { segment: entry.segment.clone(), end })
    }

    /// The segments from `offset` on, each with the first offset to read from that segment. Gaps between segments are skipped.
    pub fn spans_from(&self, mut offset: Offset) -> impl Iterator<Item = (Offset, Span)> {
        std::iter::from_fn(move || {
            let later = self
                .tier
                .finished_after(offset)
                .map(|entry| entry.segment.start)
                .filter(|start| *start > offset);
            let (from, span) =
                [offset].into_iter().chain(later).find_map(|from| Some((from, self.find(from)?)))?;
            offset = span.end;
            Some((from, span))
        })
    }

    /// The first offset at or after `from` that is in no remote segment.
    pub fn covered_until(&self, from: Offset) -> Offset {
        self.ends_from(from).last().unwrap_or(from)
    }

    /// Whether remote segments have all records with these offsets.
    pub fn covers(&self, offsets: Range<Offset>) -> bool {
        self.ends_from(offsets.start).any(|end| end >= offsets.end)
    }

    /// Yields `from`, and then the end of each segment that continues the log from there without a gap.
    fn ends_from(&self, from: Offset) -> impl Iterator<Item = Offset> {
        std::iter::successors(Some(from), |offset| Some(self.find(*offset)?.end))
    }

    /// The offset up to which remote storage has the records of a local log; `None` if remote storage has no part of the log.
    pub fn tiered_end(&self, log_start: Offset, local_start: Offset) -> Option<Offset> {
        Some(self.covered_until(local_start)).filter(|end| *end > log_start)
    }

    /// The first offset at which a segment differs from the log.
    pub(crate) fn common_end(&self, segment: &RemoteSegment) -> Offset {
        let equal_end = self.equal_end(segment);
        if equal_end == segment.end {
            return equal_end;
        }
        let mut chain = std::iter::successors(Some(segment), |segment| self.after_lost_epoch(segment));
        if chain.any(|later| self.matched_end(later) >= segment.end.max(later.start.plus(1))) {
            return segment.end;
        }
        equal_end.max(self.matched_end(segment))
    }

    /// Where the last epoch ends that both the segment and the log have. They are equal up to there, whatever they say about earlier epochs.
    fn matched_end(&self, segment: &RemoteSegment) -> Offset {
        let known =
            segment.epoch_ranges().filter(|(epoch, _)| self.epochs.entries().any(|(own, _)| own == *epoch));
        let ends = known.filter_map(|(epoch, offsets)| {
            Some(self.epochs.end_of(epoch, self.log_end)?.end_offset.min(offsets.end))
        });
        ends.max().unwrap_or(segment.start)
    }

    /// The segment that continues `segment`, if the log has a lower epoch at its end: compaction may have left no record of the true epoch.
    fn after_lost_epoch(&self, segment: &RemoteSegment) -> Option<&RemoteSegment> {
        let (last, epoch) = (segment.end.plus(-1), Some(segment.last_epoch()));
        let continues = |next: &&RemoteSegment| match next.start == segment.end {
            true => {
                next.epoch_at(next.start) == epoch
                    || next.broker == segment.broker && next.epoch_at(next.start) > epoch
            }
            false => next.epoch_at(last) == epoch,
        };
        let may_be_lost = segment.end < self.log_end && self.epochs.epoch_at(last) < epoch;
        let later = self.tier.finished_after(segment.end).map(|entry| &*entry.segment);
        later.take_while(|next| may_be_lost && next.start <= segment.end).find(continues)
    }

    /// The first offset at which a segment has another epoch than the log. Offsets below the log's first known epoch count as equal, unless
    /// the segment has a later epoch there.
    fn equal_end(&self, segment: &RemoteSegment) -> Offset {
        let Some((first_epoch, known_from)) = self.epochs.first_entry() else {
            return segment.end.min(self.log_end);
        };
        for (epoch, offsets) in segment.epoch_ranges() {
            let from = offsets.start.max(known_from);
            if epoch > first_epoch && offsets.start < known_from {
                return offsets.start;
            }
            if from >= offsets.end {
                continue;
            }
            match self
                .epochs
                .end_of(epoch, self.log_end)
                .filter(|_| self.epochs.epoch_at(from) == Some(epoch))
            {
                None => return from,
                Some(end) if end.end_offset < offsets.end => return end.end_offset,
                Some(_) => {}
            }
        }
        segment.end.min(self.log_end)
    }
}
