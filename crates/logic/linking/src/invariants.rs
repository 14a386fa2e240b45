//! The invariants of mirrors and of group offsets. Debug builds check them after each step, and all builds before a promotion.
//!
//! A source may send anything, so each invariant holds for any input. A check returns the name of the first one that is broken.

use record::Batches;
use types::Offset;

use crate::copy::{MirrorEnd, Taken, Terms};
use crate::group_offsets::{Observation, Owner, Tracked};

impl Taken {
    /// Checks the batches that are about to be appended at `end`.
    pub(crate) fn breach(&self, end: &MirrorEnd, terms: Terms) -> Option<&'static str> {
        let (mut next, mut last_epoch) = (end.offset, end.last_epoch);
        for batch in Batches::new(self.batches.clone()) {
            let Some(header) = batch.ok().and_then(|it| it.header().as_batch().copied()) else {
                return Some("a mirror takes only whole batches in the current format");
            };
            let epoch = header.partition_leader_epoch;
            // An empty mirror may begin anywhere.
            let is_first = last_epoch.is_none();
            if epoch > terms.leader_epoch {
                return Some("no batch has a later epoch than the mirror's leader");
            } else if !is_first && header.base_offset < next || Some(epoch) < last_epoch {
                return Some("a mirror's offsets and epochs never go back");
            } else if !is_first && header.base_offset > next && terms.may_miss_deletions {
                return Some("a mirror skips no offsets that may have had tombstones");
            }
            (next, last_epoch) = (header.next_offset(), Some(epoch));
        }
        None
    }
}

impl Tracked {
    /// Checks the result of a sync that has read `now`, for a partition that `previous` owned.
    pub(crate) fn breach(&self, previous: Owner, now: Observation) -> Option<&'static str> {
        let is_committed_here = previous != Owner::Source && now.here.is_some_and(|it| it != now.wanted);
        (is_committed_here && self.is_copied())
            .then_some("an offset that was committed here is never overwritten")
    }
}

/// What a promotion has read about one partition. `None` is an offset that it could not read.
#[derive(Clone, Copy, Debug)]
pub struct Promotion {
    /// The source's high watermark before and after the quiet period.
    pub source_ends: [Option<Offset>; 2],
    /// The mirror's high watermark.
    pub mirror_end: Option<Offset>,
}

impl Promotion {
    /// Checks a partition that is about to become writable. Records that it lacks then are never copied.
    pub fn breach(self) -> Option<&'static str> {
        match self.source_ends {
            [_, end] if end.is_none() || end != self.mirror_end => {
                Some("a promoted mirror has every record of its source")
            }
            [Some(before), Some(after)] if before != after => Some("a promoted mirror's source is quiet"),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overwriting_a_local_commit_breaks_an_invariant() {
        let (source, here) = (Offset(5), Some(Offset(9)));
        let now = Observation { source, wanted: source, here, has_epoch: true, has_members: false };
        assert_eq!(Tracked::first(now, Owner::Destination, false).breach(Owner::Destination, now), None);
        let forgetful = Tracked::first(now, Owner::Source, true);
        assert_eq!(
            forgetful.breach(Owner::Destination, now),
            Some("an offset that was committed here is never overwritten")
        );
    }

    #[test]
    fn an_early_promotion_breaks_an_invariant() {
        let lacks_records = Some("a promoted mirror has every record of its source");
        for ([before, after, mirror], breach) in [
            ([Some(7), Some(7), Some(7)], None),
            ([Some(7), Some(7), Some(6)], lacks_records),
            ([None, None, None], lacks_records),
            ([Some(6), Some(7), Some(7)], Some("a promoted mirror's source is quiet")),
        ] {
            let source_ends = [before.map(Offset), after.map(Offset)];
            assert_eq!(Promotion { source_ends, mirror_end: mirror.map(Offset) }.breach(), breach);
        }
    }
}
