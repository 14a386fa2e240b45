//! The invariants of the ledger and of retention. Debug builds check them after each event and each decision.
//!
//! Other brokers write the ledger, too, so each invariant holds for any input. A check returns the name of the first one that is broken.

use types::Offset;

use crate::expiry::{Expiry, LeaderLog, is_old};
use crate::ledger::Tier;
use crate::lineage::Lineage;
use crate::segment::{RemoteSegment, SegmentState};

fn first_breach<const N: usize>(rules: [(bool, &'static str); N]) -> Option<&'static str> {
    rules.into_iter().find(|(holds, _)| !holds).map(|(_, name)| name)
}

impl Tier {
    /// Checks an event that has changed a segment's state. `None` is the state of a segment that the ledger does not list.
    pub(crate) fn breach(
        &self,
        before: Option<SegmentState>,
        after: Option<SegmentState>,
    ) -> Option<&'static str> {
        let number = |state: Option<SegmentState>| state.map(|it| it as i8);
        let indexed = [self.starts.len(), self.by_reach.values().map(|keys| keys.len()).sum()];
        first_breach([
            (indexed == [self.entries.len(); 2], "every index lists every segment"),
            (after.is_none() || number(after) >= number(before), "a segment's state never goes back"),
            (
                after.is_some() || before == Some(SegmentState::DeleteStarted),
                "a segment leaves the ledger only after its deletion has started",
            ),
        ])
    }
}

impl Lineage<'_> {
    /// Checks what retention has decided for `log`.
    pub(crate) fn breach(&self, log: &LeaderLog, expiry: &Expiry, now_ms: i64) -> Option<&'static str> {
        let stays_below = |limit: Offset| expiry.log_start <= limit.max(log.log_start);
        // Such a segment may seem to have records beyond its end.
        let is_malformed = |it: &RemoteSegment| it.epochs.iter().any(|(_, start)| *start > it.end);
        let may_go = |segment: &RemoteSegment| {
            self.tier.entry(segment.id.id).is_some_and(|it| it.state == SegmentState::DeleteStarted)
                || is_old(segment, log.retention, now_ms)
                || self.others_cover(segment, expiry.log_start)
        };
        first_breach([
            (expiry.log_start >= log.log_start, "the log start never goes back"),
            (stays_below(log.high_watermark), "retention stops at the high watermark"),
            (
                stays_below(self.covered_until(log.local_start))
                    || self.tier.entries().any(|it| is_malformed(&it.segment)),
                "retention stops at the first record that is not copied",
            ),
            (
                expiry.segments.iter().all(|it| it.last_epoch() <= log.leader_epoch),
                "a leader deletes no segment of a later leader",
            ),
            (
                expiry.segments.iter().all(|it| may_go(it)),
                "the last copy of a retained record is never deleted",
            ),
        ])
    }

    /// Whether other segments have all records of `segment` from `log_start` on.
    fn others_cover(&self, segment: &RemoteSegment, log_start: Offset) -> bool {
        let next = |offset: &Offset| Some(self.find(*offset).filter(|it| it.segment.id != segment.id)?.end);
        std::iter::successors(Some(segment.start.max(log_start)), next).any(|end| end >= segment.end)
    }
}
