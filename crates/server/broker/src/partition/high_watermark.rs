//! Moving the high watermark to where every in-sync replica is known to be.
//!
//! The append mutex of the log protects it, and `leadership` is locked while it moves, so that no replica joins the ISR without
//! the records that are being acknowledged. An append locks the mutex while it writes, and threads that serve followers must not
//! wait for a disk.

use std::hint::spin_loop;
use std::sync::RwLockReadGuard;
use std::sync::atomic::Ordering;

use storage::IoMode;
use types::Offset;

use super::{Leadership, Partition};

/// The outcome for the high watermark.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Advance {
    /// It has not moved.
    #[default]
    Stayed,
    /// It moved.
    Moved,
    /// It may have to move, but another thread writes to the log: [`Partition::catch_up_high_watermark`] must be called on a
    /// thread that may wait.
    Due,
}

/// How often a thread that may not wait tries: an append to the page cache is over by then.
pub(super) const TRIES: usize = 100;

impl Partition {
    /// Moves the high watermark. Returns whether it moved. Waits for writes to the log. `look` receives the leadership under
    /// which it moves.
    pub(super) fn advance_high_watermark(&self, look: impl FnOnce(&Leadership)) -> bool {
        let reached = || {
            let leadership = self.leadership();
            look(&leadership);
            self.reached(leadership)
        };
        self.log.advance_high_watermark(IoMode::Blocking, reached).expect("who waits gets the log")
    }

    /// Moves the high watermark without waiting for writes to the log.
    pub(super) fn hurry_high_watermark(&self) -> Advance {
        let reached = || self.reached(self.leadership());
        if reached().is_none() {
            return Advance::Stayed;
        }
        for _ in 0..TRIES {
            match self.log.advance_high_watermark(IoMode::NonBlocking, reached) {
                Ok(true) => return Advance::Moved,
                Ok(false) => return Advance::Stayed,
                Err(_held) => spin_loop(),
            }
        }
        match self.is_advance_due.swap(true, Ordering::AcqRel) {
            // Who waits for the log already will see what is known by now.
            true => Advance::Stayed,
            false => Advance::Due,
        }
    }

    /// Moves the high watermark after the current write to the log, as [`Advance::Due`] requires. Returns whether it moved.
    pub(crate) fn catch_up_high_watermark(&self) -> bool {
        // Before the followers are read: a thread that finds the flag set relies on their state being read afterwards.
        let reached = || {
            self.is_advance_due.swap(false, Ordering::AcqRel);
            self.reached(self.leadership())
        };
        self.log.advance_high_watermark(IoMode::Blocking, reached).expect("who waits gets the log")
    }

    /// The new high watermark, with the leadership that must not change until it is published; `None` if it does not change.
    fn reached<'a>(
        &self,
        leadership: RwLockReadGuard<'a, Leadership>,
    ) -> Option<(Offset, RwLockReadGuard<'a, Leadership>)> {
        let brokers = |id| self.context.broker(id);
        let offset = leadership.high_watermark(&self.leader_log(), || self.conditions(&brokers))?;
        Some((offset, leadership))
    }
}
