//! The open messages of a queue's partition by correlation id. A requester opens a consumer with a new selector for each reply, and
//! would otherwise read the whole backlog each time.
//!
//! *Invariant:* a known offset is done, has a message without a correlation id, or is listed under the id of its message.

use std::collections::BTreeSet;
use std::ops::Range;

use super::ranges::Ranges;

/// How long an index outlives its last reader.
const IDLE_MS: i64 = 600_000;
/// Wanted messages that are closer to each other are fetched together.
const NEIGHBOUR_OFFSETS: i64 = 1000;

#[derive(Clone)]
pub(crate) struct Correlations {
    known: Ranges,
    /// The hash of an id, and the offset of its message.
    listed: BTreeSet<(u64, i64)>,
    /// The number of done offsets when their messages were last removed.
    done_count: i64,
    pub(super) used_ms: i64,
}

impl Correlations {
    pub(super) fn new(done: &Ranges) -> Self {
        Self { known: done.clone(), listed: BTreeSet::new(), done_count: done.count(), used_ms: 0 }
    }

    /// Notes a message with the hash of its id, unless `room`, a number of messages, is used up.
    pub(super) fn add(&mut self, offset: i64, id: Option<u64>, room: &mut usize) {
        if *room > 0 {
            *room -= usize::from(id.is_some_and(|id| self.listed.insert((id, offset))));
            self.known.add(offset..offset + 1);
        }
    }

    pub(super) fn finish(&mut self, offsets: Range<i64>) {
        self.known.add(offsets);
    }

    /// These offsets have to be read again.
    pub(super) fn forget(&mut self, offsets: Range<i64>) {
        self.known.remove(offsets);
    }

    /// The end of the offsets from this one on that are known to have none of these ids.
    pub(super) fn end_of_others(&self, offset: i64, ids: &[u64]) -> Option<i64> {
        let end = self.known.end_of(offset)?;
        Some(self.first(offset..end, ids).unwrap_or(end)).filter(|end| *end > offset)
    }

    /// Whether the message at this offset is known, and none of its next neighbours has one of these ids.
    pub(super) fn is_isolated(&self, offset: i64, ids: &[u64]) -> bool {
        let end = offset.saturating_add(NEIGHBOUR_OFFSETS);
        self.known.contains(offset) && self.first(offset + 1..end, ids).is_none()
    }

    fn first(&self, offsets: Range<i64>, ids: &[u64]) -> Option<i64> {
        let first = |id: &u64| self.listed.range((*id, offsets.start)..(*id, offsets.end)).next();
        ids.iter().filter_map(first).map(|(_, offset)| *offset).min()
    }

    /// Removes the done messages once they may be half of all. Returns how many are left, or `None` if the index is no longer needed.
    pub(super) fn tend(&mut self, done: &Ranges, now_ms: i64) -> Option<usize> {
        if 2 * (done.count() - self.done_count) > self.listed.len() as i64 {
            self.listed.retain(|(_, offset)| !done.contains(*offset));
            self.done_count = done.count();
        }
        (now_ms - self.used_ms < IDLE_MS).then_some(self.listed.len())
    }
}
