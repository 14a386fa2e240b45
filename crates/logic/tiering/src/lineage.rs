//! The segments in remote storage that have the records of a log. After an unclean election, others have the same offsets.
//!
//! Two logs that have a record of the same leader epoch at an offset are equal up to there (KIP-101).

use std::ops::Range;
use std::sync::Arc;

use replication::LeaderEpochs;
use types::Offset;

use crate::ledger::Tier;
use crate::segment::RemoteSegment;

/// A tier as one replica sees it.
#[derive(Clone, Copy, Debug)]
pub struct Lineage<'a> {
    /// The segments of its partition.
    pub tier: &'a Tier,
    /// The epochs of its log.
    pub epochs: &'a LeaderEpochs,
    /// The end of its log.
    pub log_end: Offset,
}

/// A segment, as far as it has the records of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    /// Its copy has finished.
    pub segment: Arc<RemoteSegment>,
    /// Its end, or the offset from which the log has other records, or none.
    pub end: Offset,
}

impl Lineage<'_> {
    /// The segment with the record at `offset`, and with the most after it.
    pub fn find(&self, offset: Offset) -> Option<Span> {
        let holding = self.tier.finished_after(offset).take_while(|entry| entry.segment.start <= offset);
        let ranked = holding.map(|entry| (self.common_end(&entry.segment), entry));
        // Of equal ones the later, as in Kafka.
        let (end, entry) = ranked.max_by_key(|(end, entry)| (*end, entry.finished))?;
        (end > offset).then(|| Span { segment: entry.segment.clone(), end })
    }

    /// The segments from `offset` on, each with the first offset that is read from it. Gaps between them are skipped.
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

    /// The first offset from `from` on that no segment has.
    pub fn covered_until(&self, from: Offset) -> Offset {
        self.ends_from(from).last().unwrap_or(from)
    }

    /// Whether segments have all records with these offsets.
    pub fn covers(&self, offsets: Range<Offset>) -> bool {
        self.ends_from(offsets.start).any(|end| end >= offsets.end)
    }

    /// `from`, and the ends of the segments that follow each other from there.
    fn ends_from(&self, from: Offset) -> impl Iterator<Item = Offset> {
        std::iter::successors(Some(from), |offset| Some(self.find(*offset)?.end))
    }

    /// Up to where the records of a local log are in remote storage; `None` if no part of the log is.
    pub fn tiered_end(&self, log_start: Offset, local_start: Offset) -> Option<Offset> {
        Some(self.covered_until(local_start)).filter(|end| *end > log_start)
    }

    /// The offset from which a segment differs from the log. The log does not tell below its first epoch.
    pub(crate) fn common_end(&self, segment: &RemoteSegment) -> Offset {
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
