//! What a leader deletes from remote storage.

use std::sync::Arc;

use config::Extent;
use types::{LeaderEpoch, Offset};

use crate::ledger::{Entry, Tier};
use crate::lineage::Lineage;
use crate::segment::{RemoteSegment, SegmentState};

/// The offsets and the retention of a leader's log.
#[derive(Clone, Copy, Debug)]
pub struct LeaderLog {
    /// The leader's epoch. The leader does not delete segments with later epochs.
    pub leader_epoch: LeaderEpoch,
    /// The first offset that can be read.
    pub log_start: Offset,
    /// The first offset on the leader's disk.
    pub local_start: Offset,
    /// The high watermark. Retention does not move the log start beyond this offset.
    pub high_watermark: Offset,
    /// The size of the local segments that have no records in remote storage.
    pub only_local_bytes: u64,
    /// `retention.ms` and `retention.bytes`.
    pub retention: Extent,
}

/// The result of retention. The leader first moves the log start, and then deletes the segments.
#[derive(Clone, Debug)]
pub struct Expiry {
    /// The new log start offset.
    pub log_start: Offset,
    /// The remote segments to delete.
    pub segments: Vec<Arc<RemoteSegment>>,
}

impl Lineage<'_> {
    /// Applies retention, and finds the segments that no reader needs. `is_complete` says that a segment which the ledger lacks was
    /// deleted: no record of the ledger is unknown or lost.
    pub fn expiry(&self, log: &LeaderLog, is_complete: bool, now_ms: i64) -> Expiry {
        let log_start =
            self.retained_from(log, is_complete, now_ms).min(log.high_watermark).max(log.log_start);
        let is_needless = |entry: &&Entry| self.is_needless(entry, log_start, log.retention, now_ms);
        let needless = self.tier.up_to_epoch(log.leader_epoch).filter(is_needless);
        let expiry = Expiry { log_start, segments: needless.map(|entry| entry.segment.clone()).collect() };
        debug_assert_eq!(self.breach(log, &expiry, now_ms), None);
        expiry
    }

    fn retained_from(&self, log: &LeaderLog, is_complete: bool, now_ms: i64) -> Offset {
        // Retention stops at the first record that is not copied yet: that record and all later records stay.
        let copied_end = self.covered_until(log.local_start);
        let spans: Vec<_> =
            self.spans_from(log.log_start).take_while(|(from, _)| *from < copied_end).collect();
        // The log start moves up to the first offset that still exists: another leader may have deleted segments, and stopped before this
        // replica learned the new log start.
        let first = spans.first().map_or(log.local_start, |(from, _)| log.local_start.min(*from));
        let mut start = if is_complete { first } else { log.log_start };
        let mut bytes = log.only_local_bytes + spans.iter().map(|(_, span)| span.segment.bytes).sum::<u64>();
        for (_, span) in spans {
            bytes -= span.segment.bytes;
            let is_surplus = u64::try_from(log.retention.bytes).is_ok_and(|bytes_max| bytes >= bytes_max);
            if !is_surplus && !is_old(&span.segment, log.retention, now_ms) {
                break;
            }
            start = span.end;
        }
        start
    }

    fn is_needless(&self, entry: &Entry, log_start: Offset, retention: Extent, now_ms: i64) -> bool {
        let segment = &entry.segment;
        // A log without the epochs of a segment may have lost them, so only the log start and the segment's age decide.
        let first_epoch = self.epochs.first_entry().filter(|(_, start)| *start <= log_start);
        let is_cut_off = first_epoch.is_some_and(|(first, _)| segment.last_epoch() < first);
        if segment.end <= log_start || is_cut_off && is_old(segment, retention, now_ms) {
            return true;
        }
        match entry.state {
            SegmentState::DeleteStarted | SegmentState::DeleteFinished => true,
            // Its sources cover a cleaned copy while it is written. The next cleaning deletes the copy if it stays unfinished.
            SegmentState::CopyStarted if segment.cleaned.is_some() => false,
            // The copying broker may still finish this copy and then rely on it. So the copy is deleted only if finished copies have all
            // its records.
            SegmentState::CopyStarted => self.covers(segment.start.max(log_start)..segment.end),
            // A finished copy stays even if another copy has the same records: an earlier leader may have seen that other copy unfinished,
            // and may be deleting that copy now. No leader deletes a cleaned copy in that way.
            SegmentState::CopyFinished => {
                // No cleaning has read the records that the log has lost, so only their age is a ground.
                self.is_outranked(segment, log_start)
                    && (!self.has_left(segment) || is_old(segment, retention, now_ms))
            }
        }
    }
}

pub(crate) fn is_old(segment: &RemoteSegment, retention: Extent, now_ms: i64) -> bool {
    retention.ms >= 0 && segment.max_timestamp_ms < now_ms.saturating_sub(retention.ms)
}

impl Tier {
    /// The segments that a leader in this epoch may delete. Segments with later epochs were copied by later leaders.
    pub fn up_to_epoch(&self, leader_epoch: LeaderEpoch) -> impl Iterator<Item = &Entry> {
        self.entries().filter(move |entry| entry.segment.last_epoch() <= leader_epoch)
    }
}
