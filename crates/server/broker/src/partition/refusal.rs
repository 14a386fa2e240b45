//! Whether the disk refused the last append. Only its producer receives that error; `milena why` shows it to others.

use std::error::Error;
use std::sync::atomic::{AtomicBool, Ordering};

use io::disk::is_no_space;
use storage::AppendError;
use types::{Mutex, NodeId};

use super::Partition;

/// The disk's error for the last append.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// Why it was refused.
    pub(crate) reason: String,
    /// When; milliseconds since 1970.
    pub(crate) at_ms: i64,
}

/// The last refusal, until an append succeeds.
#[derive(Debug, Default)]
pub(super) struct Refusals {
    /// Whether there is one. Successful appends read only this flag.
    is_any: AtomicBool,
    last: Mutex<Option<Refusal>>,
}

impl Refusals {
    pub(super) fn note(&self, error: &AppendError, now_ms: i64) {
        // Other errors are caused by the records.
        if disk_error(error).is_some() {
            let refusal = Refusal { reason: error.to_string(), at_ms: now_ms };
            *self.last.lock() = Some(refusal);
            self.is_any.store(true, Ordering::Release);
        }
    }

    pub(super) fn note_success(&self) {
        if self.is_any.load(Ordering::Acquire) {
            self.is_any.store(false, Ordering::Release);
            *self.last.lock() = None;
        }
    }
}

/// The file system's error: that of the log, or of a checkpoint that comes before the append.
fn disk_error(error: &AppendError) -> Option<&std::io::Error> {
    match error {
        AppendError::Log(error) => error.source()?.downcast_ref(),
        _ => None,
    }
}

impl Partition {
    /// Notes why the disk refused an append of this leader. If the disk is full, or the log takes nothing more, another replica may lead
    /// instead.
    pub(super) fn note_refusal(&self, error: &AppendError, now_ms: i64) {
        self.refusals.note(error, now_ms);
        let is_permanent = disk_error(error).is_some_and(is_no_space) || self.log.has_failed();
        if is_permanent && self.has_followers() {
            self.context.handovers.add(self.id);
        }
    }

    /// The replicas in the order in which they would lead instead of this one; `None` if none could.
    pub(crate) fn order_of_succession(&self) -> Option<Vec<NodeId>> {
        self.leadership().order_of_succession(|id| self.context.broker(id))
    }

    /// The disk's error for the last append, if it was refused.
    pub(crate) fn last_refusal(&self) -> Option<Refusal> {
        self.refusals.last.lock().clone()
    }
}
