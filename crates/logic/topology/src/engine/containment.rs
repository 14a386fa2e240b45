//! Failures that end only a part of the work. If a policy skips one, its [`Halt`] leaves no failure in the task.

use super::{Context, Current};
use crate::error::{BoxError, Flow, Halt, Stage, caught};

impl Context<'_> {
    /// Runs work that a bad row or a panic may end. Fails only if the task has stopped.
    #[inline]
    pub(crate) fn contain(&mut self, work: impl FnOnce(&mut Self) -> Flow) -> Flow {
        self.catch(work).or_else(|_| self.alive())
    }

    /// The result of work, or `None` if a policy has skipped it. Fails only if the task has stopped.
    #[inline]
    pub(crate) fn unless_skipped<T>(&mut self, work: impl FnOnce(&mut Self) -> Flow<T>) -> Flow<Option<T>> {
        work(self).map(Some).or_else(|_| self.alive().map(|()| None))
    }

    /// Applies the policy to a panic in `work`, and turns it into a [`Halt`].
    #[inline]
    pub(crate) fn catch<T>(&mut self, work: impl FnOnce(&mut Self) -> Flow<T>) -> Flow<T> {
        let before = self.task.skips_panics.then(|| self.task.current.clone());
        caught(|| work(self)).unwrap_or_else(|cause| Err(self.panicked(cause, before)))
    }

    #[cold]
    fn panicked(&mut self, cause: BoxError, before: Option<Current>) -> Halt {
        // If the policy is to stop, the task keeps the error.
        let _ = self.fail(Stage::Panic, None, cause);
        // The unwinding has passed the code that would have put these back.
        self.task.current = before.unwrap_or_default();
        self.task.reads_forwarded = false;
        self.task.is_tentative = false;
        Halt
    }
}
