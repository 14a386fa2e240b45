//! What the parts of the state machine produce: requests, errors and results for the application, and when to
//! call the state machine again.

use std::collections::VecDeque;

use tokio::time::Instant;
use types::TopicPartition;

use super::effect::Effect;
use crate::error::ClientError;

/// The output of the state machine; see the module.
#[derive(Default)]
pub(super) struct Output {
    effects: VecDeque<Effect>,
    /// Callbacks with results for the application that were not called yet.
    outcomes: Vec<Box<dyn FnOnce() + Send>>,
    /// Errors for the next polls. If an error concerns a partition, the partition is not read until the error
    /// is reported.
    errors: VecDeque<(Option<TopicPartition>, ClientError)>,
    /// Whether the metadata of the consumer's topics must be refreshed.
    wants_metadata: bool,
    /// Whether a poll has changed something that the consumer's task must handle.
    has_changes: bool,
    /// The earliest time at which something is due. Each call of `advance` computes it again.
    wake_at: Option<Instant>,
}

impl Output {
    /// Sends a request.
    pub(super) fn send(&mut self, effect: Effect) {
        self.effects.push_back(effect);
    }

    /// The next request to send.
    pub(super) fn next_effect(&mut self) -> Option<Effect> {
        self.effects.pop_front()
    }

    /// Calls the application with a result, when the state machine is not locked.
    pub(super) fn tell(&mut self, outcome: impl FnOnce() + Send + 'static) {
        self.outcomes.push(Box::new(outcome));
    }

    pub(super) fn take_outcomes(&mut self) -> Vec<Box<dyn FnOnce() + Send>> {
        std::mem::take(&mut self.outcomes)
    }

    /// Reports an error in the next poll. The same error is reported only once.
    pub(super) fn report(&mut self, error: ClientError) {
        let reported = (None, error);
        if !self.errors.contains(&reported) {
            self.errors.push_back(reported);
        }
    }

    /// Reports an error of a partition in the next poll.
    pub(super) fn report_of(&mut self, partition: TopicPartition, error: ClientError) {
        self.errors.push_back((Some(partition), error));
    }

    /// The next error to report, and the partition that it concerns.
    pub(super) fn next_error(&mut self) -> Option<(Option<TopicPartition>, ClientError)> {
        self.errors.pop_front()
    }

    /// Removes errors of a partition that were not reported yet.
    pub(super) fn forget_errors_of(&mut self, partition: &TopicPartition) {
        self.errors.retain(|(of, _)| of.as_ref() != Some(partition));
    }

    pub(super) fn forget_errors(&mut self) {
        self.errors.clear();
    }

    /// Requests a refresh of the metadata of the consumer's topics.
    pub(super) const fn want_metadata(&mut self) {
        self.wants_metadata = true;
    }

    /// Whether a refresh was requested since the last call.
    pub(super) const fn take_metadata_wish(&mut self) -> bool {
        std::mem::replace(&mut self.wants_metadata, false)
    }

    /// A poll has changed something that the consumer's task must handle.
    pub(super) const fn note_change(&mut self) {
        self.has_changes = true;
    }

    /// Whether there were such changes since the last call.
    pub(super) const fn take_changes(&mut self) -> bool {
        std::mem::replace(&mut self.has_changes, false)
    }

    /// Calls `advance` again at this time, or earlier.
    pub(super) fn wake(&mut self, at: Instant) {
        self.wake_at = Some(self.wake_at.map_or(at, |earlier| earlier.min(at)));
    }

    /// When to call `advance` again if nothing happens before; `None`: only after an event.
    pub(super) const fn wake_at(&self) -> Option<Instant> {
        self.wake_at
    }

    /// Forgets the time, because `advance` computes it again.
    pub(super) const fn forget_wake_at(&mut self) {
        self.wake_at = None;
    }
}
