//! How a leader replaces a segment that the store has lost.

use std::collections::BTreeSet;

use types::{Offset, Uuid};

use crate::lineage::Lineage;
use crate::segment::RemoteSegment;

/// The next step for a lost segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repair {
    /// The local segment with this offset is copied.
    Copy(Offset),
    /// Finished copies have all its records, so its deletion is recorded.
    Delete,
}

impl Lineage<'_> {
    /// The next step for `lost`, which is one of the `missing` segments. `None` if the disk cannot replace it: then it stays in the
    /// ledger, because its objects may come back.
    pub fn repair(
        &self,
        lost: &RemoteSegment,
        missing: &BTreeSet<Uuid>,
        log_start: Offset,
        local_start: Offset,
    ) -> Option<Repair> {
        // No disk has the result of a cleaning, or the records of a diverged log.
        if lost.cleaned.is_some() || self.common_end(lost) < lost.end {
            return None;
        }
        let mut offset = lost.start.max(log_start);
        while offset < lost.end {
            let holding = self.tier.finished_after(offset).take_while(|it| it.segment.start <= offset);
            let intact = holding.filter(|it| !missing.contains(&it.segment.id.id));
            match intact.map(|it| self.common_end(&it.segment)).max().filter(|end| *end > offset) {
                Some(end) => offset = end,
                None => return (offset >= local_start).then_some(Repair::Copy(offset)),
            }
        }
        Some(Repair::Delete)
    }
}
