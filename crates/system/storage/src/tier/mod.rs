//! A log whose old records are in remote storage (KIP-405). Nothing here reaches that storage: bytes go out and come in.
//!
//! | file | content |
//! |---|---|
//! | `closed`, `repair` | the segments that can be copied, also a second time, and what a copy consists of |
//! | `start` | a replica that begins where remote storage ends |
//! | `copied` | the indexes of a copy |
//! | `pointers`, `fill` | the pointers of a diskless topic, and their batches |
//! | `rewritten` | the indexes of a copy that differs from the local segment |
//! | `tail` | the segments that a restore builds |
//! | `window` | a downloaded part of a copy |
//!
//! *Invariant:* a segment above the log start is removed only if remote storage has its records, and all before them on this disk.
//! *Invariant:* by then, the epochs and producers at its end are durable: no recovery could find them in its batches any more.

mod closed;
pub mod copied;
mod fill;
mod pointers;
mod repair;
pub(crate) mod rewritten;
mod start;
mod tail;
mod window;

use ::io::disk::VolumeSpace;
use replication::LeaderEpochs;
use types::Offset;

use crate::index::AbortedTransaction;
use crate::log::State;
use crate::transactions::collect_aborted;
use crate::view::View;
use crate::{IoMode, Log, LogError, LogOffsets, ReadError};
pub use closed::{ClosedSegment, SegmentCopy, SegmentIndexes};
pub use copied::SparseIndex;
pub use fill::{Fills, ScratchUse, Unfilled};
pub use start::TierStart;
pub use tail::{TailBuilder, TailSegment, only_open_transactions};
pub use window::{Window, WindowFile};

/// Whether the invariants allow the removal of the segments up to `end`.
pub(crate) fn may_leave_disk(state: &State, view: &View, end: Offset) -> bool {
    let is_durable = || {
        end <= view.recovery_point
            && state.unwritten_epochs_from.is_none_or(|from| end <= from)
            && state.snapshots.unsynced().iter().all(|(offset, _)| *offset != end)
    };
    end <= view.log_start || end <= view.copied_end() && is_durable()
}

impl Log {
    /// Whether its old records may be in remote storage.
    pub fn is_tiered(&self) -> bool {
        self.settings.is_tiered(&self.config.load())
    }

    /// The offset up to which remote storage has the records from the local start on, as far as it is known.
    pub fn tiered_end(&self) -> Option<Offset> {
        self.view().tiered_end
    }

    /// Sets [`Log::tiered_end`] to what `find` returns for the epochs and offsets of the log, which no truncation changes meanwhile. May
    /// wait for the disk.
    pub fn update_tiered_end(&self, find: impl Fn(&LeaderEpochs, LogOffsets) -> Option<Offset>) {
        let found = || self.is_tiered().then(|| find(&self.epochs(), self.offsets())).flatten();
        if found() != self.tiered_end() {
            let state = self.lock();
            let tiered_end = found();
            self.publish(&state, |view| view.tiered_end = tiered_end);
        }
    }

    /// Notes that remote storage has the records below `clean_end` in a compacted form. From now on, these records and those of copied
    /// pointers are read from there. May wait for the disk.
    pub fn update_superseded_end(&self, clean_end: Option<Offset>) {
        let found = |view: &View| {
            let last = view.segments.iter().rposition(|segment| segment.pointers().is_some());
            let end = last
                .map(|number| view.end_of_segment(number))
                .max(clean_end.filter(|_| !self.config.load().remote_log_copy_disable));
            end.min(view.tiered_end).unwrap_or(Offset(0))
        };
        if found(&self.view()) != self.view().superseded_end {
            let mut state = self.lock();
            let end = found(&self.view());
            // What the tier has is committed, even if this replica has not been told yet.
            self.set_high_watermark(&mut state, end.max(self.high_watermark()));
            self.publish(&state, |view| view.superseded_end = end);
        }
    }

    /// The transactions that began below `upper_bound`, and whose abort is at or after `from` on the local disk. Waits for the disk.
    ///
    /// # Errors
    /// [`ReadError::InTier`] if `from` is no longer on the local disk; or an index cannot be read.
    pub fn aborted_since(
        &self,
        from: Offset,
        upper_bound: Offset,
    ) -> Result<Vec<AbortedTransaction>, ReadError> {
        self.answer(|view| {
            let first = view.floor(from).ok_or(ReadError::InTier)?;
            Ok(collect_aborted(view, first, from, upper_bound, IoMode::Blocking)?)
        })
    }

    /// Keeps room on the disk for the next `bytes` of the active segment. Waits for the disk.
    ///
    /// # Errors
    /// If there is none, or the file system cannot do that.
    pub fn reserve(&self, bytes: u64) -> Result<(), LogError> {
        let view = self.view();
        let (active, size) = (view.active(), view.active().size());
        active.file(IoMode::Blocking)?.reserve(size..size + bytes).map_err(LogError::io(active.path()))
    }

    /// The space on its disk; `None` if that does not tell.
    pub fn space(&self) -> Option<VolumeSpace> {
        self.directory.disk.space(&self.path()).ok()
    }

    /// Flushes if segments that are copied need that to leave the disk. The caller holds `flush_turn`.
    pub(crate) fn flush_copied(&self) -> Result<(), LogError> {
        let is_due = {
            let (state, view) = (self.lock(), self.view());
            let ends = view.segments[1..].iter().map(|next| next.base_offset);
            ends.take_while(|end| *end <= view.copied_end()).any(|end| !may_leave_disk(&state, &view, end))
        };
        if is_due { self.make_durable() } else { Ok(()) }
    }

    /// Remote storage was switched off.
    pub(crate) fn forget_tier(&self) {
        let mut state = self.lock();
        self.publish(&state, |view| view.tiered_end = None);
        let local_start = self.view().local_start();
        if local_start > self.log_start_offset() {
            self.raise_log_start(&mut state, local_start);
        }
    }
}
