//! Decides whether a bulk load is followed by a compaction.
//!
//! Compactions serve reads, and each writes most of a small tree again. A restore that only writes needs few of them.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

/// Each run in the first level slows reads. From 20 on, fjall stalls writers, even if its thread has failed.
pub(crate) const RUNS_MAX: usize = 16;
/// The rest up to [`RUNS_MAX`] lets the writer continue during the compaction.
const UNREAD_RUNS_MAX: usize = RUNS_MAX * 3 / 4;

#[derive(Default)]
pub(crate) struct Demand {
    /// Whether the tree was read since the last load.
    is_read: AtomicBool,
    /// Whether that load had no compaction.
    is_deferred: AtomicBool,
}

impl Demand {
    pub fn note_read(&self) {
        self.is_read.store(true, Relaxed);
    }

    /// Notes a load on top of so many runs in the first level. Returns whether its compaction can wait.
    pub fn defers(&self, runs: usize) -> bool {
        let is_deferred = !self.is_read.swap(false, Relaxed) && runs < UNREAD_RUNS_MAX;
        self.is_deferred.store(is_deferred, Relaxed);
        is_deferred
    }

    /// Whether a deferred compaction has a reader now.
    pub fn is_due(&self) -> bool {
        self.is_deferred.load(Relaxed) && self.is_read.load(Relaxed)
    }
}
