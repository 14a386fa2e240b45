//! What a leader deletes from remote storage.

use std::sync::Arc;

use config::Extent;
use types::{LeaderEpoch, Offset};

use crate::ledger::{Entry, Tier};
use crate::lineage::Lineage;
use crate::segment::{RemoteSegment, SegmentState};

/// The log of a leader, and how long its records are kept.
#[derive(Clone, Copy, Debug)]
pub struct LeaderLog {
    /// The epoch in which it leads. Segments with later ones are not its business.
    pub leader_epoch: LeaderEpoch,
    /// The first offset that can be read.
    pub log_start: Offset,
    /// The first one on its disk.
    pub local_start: Offset,
    /// Its start does not go beyond this.
    pub high_watermark: Offset,
    /// Bytes of the local segments of which remote storage has nothing.
    pub only_local_bytes: u64,
    /// `retention.*`.
    pub retention: Extent,
}

/// What is to be done, in this order.
#[derive(Clone, Debug)]
pub struct Expiry {
    /// The log starts here from now on.
    pub log_start: Offset,
    /// These are deleted.
    pub segments: Vec<Arc<RemoteSegment>>,
}

impl Lineage<'_> {
    /// Applies retention, and finds what no reader needs. `is_complete`: no record of the ledger was unknown.
    pub fn expiry(&self, log: &LeaderLog, is_complete: bool, now_ms: i64) -> Expiry {
        let log_start =
            self.retained_from(log, is_complete, now_ms).min(log.high_watermark).max(log.log_start);
        let is_needless = |entry: &&Entry| self.is_needless(entry, log_start);
        let needless = self.tier.up_to_epoch(log.leader_epoch).filter(is_needless);
        Expiry { log_start, segments: needless.map(|entry| entry.segment.clone()).collect() }
    }

    fn retained_from(&self, log: &LeaderLog, is_complete: bool, now_ms: i64) -> Offset {
        // What is not copied yet outlives retention, and so does all that follows it.
        let copied_end = self.covered_until(log.local_start);
        let spans: Vec<_> =
            self.spans_from(log.log_start).take_while(|(from, _)| *from < copied_end).collect();
        // Another leader may have deleted segments, and ended before this replica learned the new start.
        let first = spans.first().map_or(log.local_start, |(from, _)| log.local_start.min(*from));
        let mut start = if is_complete { first } else { log.log_start };
        let mut bytes = log.only_local_bytes + spans.iter().map(|(_, span)| span.segment.bytes).sum::<u64>();
        for (_, span) in spans {
            let Extent { ms, bytes: bytes_max } = log.retention;
            bytes -= span.segment.bytes;
            let is_old = ms >= 0 && span.segment.max_timestamp_ms <= now_ms.saturating_sub(ms);
            if !is_old && !u64::try_from(bytes_max).is_ok_and(|bytes_max| bytes >= bytes_max) {
                break;
            }
            start = span.end;
        }
        start
    }

    fn is_needless(&self, entry: &Entry, log_start: Offset) -> bool {
        let segment = &entry.segment;
        let first_epoch = self.epochs.first_entry().filter(|(_, start)| *start <= log_start);
        if segment.end <= log_start || first_epoch.is_some_and(|(first, _)| segment.last_epoch() < first) {
            return true;
        }
        match entry.state {
            SegmentState::DeleteStarted | SegmentState::DeleteFinished => true,
            // Its copier may still finish it, and then rely on it: so its records have to be there in any case.
            SegmentState::CopyStarted => self.covers(segment.start.max(log_start)..segment.end),
            // Also if another has the same records: an earlier leader may be deleting that, which was unfinished when it looked.
            SegmentState::CopyFinished => false,
        }
    }
}

impl Tier {
    /// The segments that a leader in this epoch may delete. Later leaders may have copied the others.
    pub fn up_to_epoch(&self, leader_epoch: LeaderEpoch) -> impl Iterator<Item = &Entry> {
        self.entries().filter(move |entry| entry.segment.last_epoch() <= leader_epoch)
    }
}
