//! Which records of the log this replica counts as its own, and the syncs that this takes.

use std::sync::atomic::Ordering;

use storage::LogError;
use types::Offset;

use super::Partition;

impl Partition {
    /// Up to where this replica has the records.
    pub(super) fn replicated_end(&self, log_end: Offset) -> Offset {
        self.context.durability_of(&self.log).replicated_end(self.log.durable_end(), log_end)
    }

    /// Whether the log of this leader has records that are not committed because it does not have them synced itself.
    pub(crate) fn is_held_by_own_disk(&self) -> bool {
        let leadership = self.leadership();
        let log = self.leader_log();
        leadership.leads() && log.replicated_end <= log.high_watermark && log.high_watermark < log.log_end
    }

    /// If this leader has followers and waits for a sync of its own log: the offset up to which that is durable.
    pub(crate) fn awaited_sync(&self) -> Option<Offset> {
        let log = self.leader_log();
        let is_awaited =
            log.replicated_end < log.log_end && self.leadership().leads() && self.has_followers();
        is_awaited.then_some(log.replicated_end)
    }

    /// Has the log synced, if it has records that count only then. Returns at once.
    pub(crate) fn sync_if_due(&self) {
        let log_end = self.log.log_end_offset();
        if self.replicated_end(log_end) < log_end {
            self.ask_for_sync();
        }
    }

    /// Has the log synced. All that ask before the sync begins share it.
    pub(crate) fn ask_for_sync(&self) {
        if !self.is_sync_due.swap(true, Ordering::AcqRel) {
            self.context.syncs().add(self.this.clone());
        }
    }

    /// Syncs the log, and moves the high watermark if it waited for that. Returns whether it moved.
    ///
    /// # Errors
    /// If the disk refuses: then nothing more is acknowledged. For lack of a file descriptor, it may be repeated.
    pub(crate) fn sync(&self) -> Result<bool, LogError> {
        // Before the end of the log is read: who finds the flag set relies on its records being synced.
        self.is_sync_due.swap(false, Ordering::AcqRel);
        if let Err(error) = self.log.flush() {
            let is_final = !error.is_no_descriptor();
            self.has_sync_failed.fetch_or(is_final, Ordering::Release);
            return Err(error);
        }
        Ok(self.advance_high_watermark(|_| ()))
    }

    /// Ends a sync that the journal has done, and moves the high watermark if it waited for that. Returns whether it moved.
    pub(crate) fn note_journaled(&self) -> bool {
        // Who has found the flag set since the journal read the log relies on another sync.
        self.is_sync_due.swap(false, Ordering::AcqRel);
        if self.log.durable_end() < self.log.log_end_offset() {
            self.ask_for_sync();
        }
        self.advance_high_watermark(|_| ())
    }

    /// Whether the disk has refused to sync the log.
    pub(crate) fn has_sync_failed(&self) -> bool {
        self.has_sync_failed.load(Ordering::Acquire)
    }
}
