//! What a log does for the journal of its data directory.

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, MutexGuard, Weak};

use types::{Mutex, Offset};

use super::Journal;
use super::format::Lap;
use crate::segment::Segment;
use crate::view::LogEnd;
use crate::{Log, LogError};

/// A log's part in a journal.
#[derive(Debug, Default)]
pub(crate) struct Member {
    /// Held from the reading of an entry until that is durable, and while bytes of the log are removed or replaced.
    pub(super) entered: Mutex<Option<Entered>>,
    /// The offset after the last durable entry, or after the batches of [`Log::sync_recovered`]; 0 without either.
    end: AtomicI64,
}

/// The last entry of a log.
#[derive(Debug)]
pub(crate) struct Entered {
    pub(super) journal: Weak<Journal>,
    /// The name of the log's directory in the entries.
    pub(super) name: Arc<str>,
    pub(super) lap: Lap,
    /// `None` until the first entry is durable.
    pub(super) end: Option<LogEnd>,
}

/// Batches that an entry can make durable.
pub(super) struct Tail {
    pub(super) segment: Arc<Segment>,
    pub(super) position: u64,
    pub(super) end: LogEnd,
}

impl Member {
    pub(super) fn note_durable(&self, entered: &mut Entered, end: LogEnd) {
        entered.end = Some(end);
        self.note_synced(end.offset);
    }

    pub(crate) fn note_synced(&self, end: Offset) {
        self.end.store(end.0, Ordering::Release);
    }
}

impl Log {
    /// All records below survive a power failure: their segments are synced, or the journal has them.
    pub fn durable_end(&self) -> Offset {
        self.recovery_point().max(Offset(self.member.end.load(Ordering::Acquire)))
    }

    /// The batches that are not durable. `None` if only a flush will do: a replay creates no file, so the first batches of a segment are
    /// flushed; and `flush.messages=1` asks for a flush.
    pub(super) fn tail(&self, entered: Option<&Entered>) -> Option<Tail> {
        let state = self.lock();
        let (view, flushed) = (self.view(), state.flushed_end?);
        let from = entered.and_then(|it| it.end).filter(|it| it.offset > flushed.offset).unwrap_or(flushed);
        let goes_on = from.base_offset == view.end.base_offset && from.position > 0;
        (goes_on && !state.has_failed && self.config.load().flush_messages != 1).then(|| Tail {
            segment: view.active().clone(),
            position: from.position,
            end: view.end,
        })
    }

    /// Flushes the log and cancels its entries, before bytes of it are removed, replaced or moved. It gets no further entry while the
    /// result lives. The caller holds `flush_turn`, and not the append mutex.
    ///
    /// # Errors
    /// If the disk fails; then the log must not be changed.
    pub(crate) fn leave_journal(&self) -> Result<MutexGuard<'_, Option<Entered>>, LogError> {
        let mut entered = self.member.entered.lock();
        if self.recovery_point() < self.durable_end() {
            self.make_durable()?;
        }
        if let Some(Entered { journal, name, .. }) = &*entered {
            journal.upgrade().map_or(Ok(()), |journal| journal.cancel(name))?;
        }
        *entered = None;
        self.member.end.store(0, Ordering::Release);
        self.lock().flushed_end = None;
        Ok(entered)
    }
}
