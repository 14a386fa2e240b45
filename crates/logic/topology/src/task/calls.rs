//! What a runtime does for async operators.

use std::task::Waker;

use super::Task;
use super::metadata::Metadata;
use crate::engine::NO_TIME;

/// In the metadata of offsets, the name of a store with this suffix has the number of its last saved call.
pub(crate) const LAST_SAVED: &str = ":saved";
/// The name of a store with this suffix has the number of its last saved call that has finished.
pub(crate) const LAST_FINISHED: &str = ":finished";

/// Whether the task that has committed an offset with this metadata still owes results for earlier records.
pub fn has_open_calls(metadata: &str) -> bool {
    let Some(Metadata { times, .. }) = Metadata::decode(metadata) else { return false };
    let finished = |store: &str| {
        times
            .iter()
            .find(|(name, _)| name.strip_suffix(LAST_FINISHED) == Some(store))
            .map_or(NO_TIME, |(_, number)| *number)
    };
    times
        .iter()
        .any(|(name, saved)| name.strip_suffix(LAST_SAVED).is_some_and(|store| *saved > finished(store)))
}

impl Task {
    /// Sets who is woken when a call can make progress, and [`Self::process`] has work even without input.
    ///
    /// The task makes, polls and drops the futures itself, so its thread needs whatever context they expect. A commit can
    /// open calls, so a bounded run has only ended if the task is finished and needs no commit.
    pub fn set_waker(&mut self, waker: Waker) {
        *self.shared.waker.lock() = Some(waker);
    }

    /// The number of calls that wait for an answer.
    pub fn open_calls(&self) -> usize {
        self.operators.hooks.iter().map(|(_, hooks)| hooks.open_calls()).sum()
    }

    /// The time of the next timeout or retry.
    pub(crate) fn call_deadline_ms(&self) -> Option<i64> {
        self.operators.hooks.iter().filter_map(|(_, hooks)| hooks.deadline_ms()).min()
    }
}
