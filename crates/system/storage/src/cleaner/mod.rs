//! Log compaction: only the last record of each key stays, at its offset. Kafka's LogCleaner.
//!
//! A log is clean up to its first dirty offset: no key occurs twice there. One cleaning makes it clean further:
//!
//! 1. [`Log::cleanable`] returns the range: whole segments, below the active one, decided (below the last stable
//!    offset) and old enough. The log is made durable first: a power failure must not remove newer records or markers.
//! 2. `offset_map` stores the last offset of each key in that range, as far as its memory suffices.
//! 3. Small segments are grouped; each group is copied into one `.cleaned` segment, batch by batch (`retention`),
//!    without the records that are superseded according to the map.
//! 4. `replace` activates it: `.cleaned`, `.swap`, live. A start after a crash in between completes or undoes it.
//! 5. The first dirty offset moves, and is checkpointed.
//!
//! A tiered log is cleaned in remote storage instead (`in_tier`). `recall` brings segments back from there.
//!
//! *Invariants:* offsets never change; the last record of each key stays, except for tombstones whose delete horizon
//! has passed (KIP-534); each known producer's last batch stays, empty if necessary, so that its next sequence is
//! known.
//! *Order:* nothing is locked while a cleaning reads and copies. The replacement blocks retention and truncation, and
//! appends only while files are renamed. Segments that retention has removed in the meantime are skipped; after a
//! truncation, a change of the settings that decide what is removed, or the end of the log itself, the cleaning is cancelled.

mod cleanable;
mod cleaning;
mod error;
mod group;
mod in_tier;
mod offset_map;
mod read;
mod recall;
mod replace;
mod retention;
mod transactions;

pub use cleanable::Cleanable;
pub use cleaning::{Cleaned, CleanerSettings, Cleaning, Progress};
pub use error::CleanError;
pub use in_tier::{CleanedSegment, TierCleaning};
pub use recall::RecalledSegment;
pub use retention::BatchFailure;
pub(crate) use retention::options_of_legacy;

use std::sync::atomic::{AtomicBool, Ordering};

/// The state of a log's cleaning, for the choice of the next log.
#[derive(Debug, Default)]
pub(crate) struct CleanerMarks {
    /// A cleaning is in progress, or a move to another directory.
    is_busy: AtomicBool,
    /// A cleaning has failed permanently.
    is_unfit: AtomicBool,
    /// The last attempt failed, and no other log has been preferred because of this yet.
    has_given_up: AtomicBool,
}

impl CleanerMarks {
    /// Whether a cleaning has failed permanently.
    pub(crate) fn is_unfit(&self) -> bool {
        self.is_unfit.load(Ordering::Acquire)
    }

    /// Records a failed attempt.
    pub(crate) fn give_up(&self) {
        self.has_given_up.store(true, Ordering::Release);
    }

    /// Whether the last attempt failed. Resets this state.
    pub(crate) fn take_given_up(&self) -> bool {
        self.has_given_up.swap(false, Ordering::AcqRel)
    }

    /// Keeps cleanings from beginning until [`Self::release`]; false if one is in progress.
    pub(crate) fn try_hold(&self) -> bool {
        !self.is_busy.swap(true, Ordering::AcqRel)
    }

    /// Lets the next cleaning begin.
    pub(crate) fn release(&self) {
        self.is_busy.store(false, Ordering::Release);
    }

    /// Whether a cleaning may begin.
    pub(crate) fn is_free(&self) -> bool {
        !self.is_busy.load(Ordering::Acquire) && !self.is_unfit.load(Ordering::Acquire)
    }
}
