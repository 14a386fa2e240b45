//! What the application does: whether it polls in time, and the calls of its rebalance listener.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;
use types::TopicPartition;

use super::positions::Positions;

/// The method of the rebalance listener to call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallbackKind {
    /// The partitions were assigned.
    Assigned,
    /// The partitions will be revoked when the callback is complete.
    Revoked,
    /// The partitions were lost; another member may already have them.
    Lost,
}

/// A call of the application's rebalance listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Callback {
    pub(crate) kind: CallbackKind,
    pub(crate) partitions: Vec<TopicPartition>,
}

/// The state of the application; see the module.
pub(super) struct Application {
    max_poll_interval: Duration,
    is_polling: bool,
    last_poll: Instant,
    /// Whether the consumer has left the group because the application did not call `poll` in time.
    is_too_slow: bool,
    /// The calls of the rebalance listener that are not complete. `poll` makes them in order.
    callbacks: VecDeque<Callback>,
    /// When `poll` last called the rebalance listener; `None` if no callback is running.
    called_back_at: Option<Instant>,
}

impl Application {
    pub(super) const fn new(max_poll_interval: Duration, now: Instant) -> Self {
        Self {
            max_poll_interval,
            is_polling: false,
            last_poll: now,
            is_too_slow: false,
            callbacks: VecDeque::new(),
            called_back_at: None,
        }
    }

    pub(super) const fn poll_began(&mut self, now: Instant) {
        self.is_polling = true;
        self.last_poll = now;
        self.is_too_slow = false;
    }

    pub(super) const fn poll_ended(&mut self, now: Instant) {
        self.is_polling = false;
        self.last_poll = now;
        self.called_back_at = None;
    }

    /// Whether the application is waiting in `poll`.
    pub(super) const fn is_polling(&self) -> bool {
        self.is_polling
    }

    /// Whether the consumer has left the group because the application did not call `poll` in time.
    pub(super) const fn is_too_slow(&self) -> bool {
        self.is_too_slow
    }

    /// Whether the application is polling and all callbacks are complete, so that the consumer can join.
    pub(super) fn may_join(&self) -> bool {
        self.is_polling && !self.is_too_slow && self.is_idle()
    }

    /// Until when the application must poll again, or complete a callback, to remain in the group.
    pub(super) fn must_poll_until(&self, now: Instant) -> Instant {
        let away_since = match self.is_polling {
            // The end of the poll or of a callback is not reported in advance, but it cannot be earlier than
            // now.
            true => self.called_back_at.unwrap_or(now),
            false => self.last_poll,
        };
        away_since + self.max_poll_interval
    }

    /// The consumer has left the group, because the application did not poll in time.
    pub(super) const fn was_too_slow(&mut self) {
        self.is_too_slow = true;
    }

    /// Whether all callbacks are complete.
    pub(super) fn is_idle(&self) -> bool {
        self.callbacks.is_empty()
    }

    /// Calls the listener for assigned partitions, even if there are none.
    pub(super) fn assigned(&mut self, partitions: Vec<TopicPartition>) {
        self.callbacks.push_back(Callback { kind: CallbackKind::Assigned, partitions });
    }

    /// Calls the listener for partitions that the consumer gives up, if there are any. No more of their
    /// records are returned.
    pub(super) fn give_up(
        &mut self,
        kind: CallbackKind,
        partitions: Vec<TopicPartition>,
        positions: &mut Positions,
    ) {
        if !partitions.is_empty() {
            positions.mark_revoking(&partitions);
            self.callbacks.push_back(Callback { kind, partitions });
        }
    }

    /// The callback that `poll` runs now.
    pub(super) fn next_callback(&mut self, now: Instant) -> Option<Callback> {
        let callback = self.callbacks.front()?;
        self.called_back_at = self.is_polling.then_some(now);
        Some(callback.clone())
    }

    /// The current callback is complete. Partitions that were given up are removed.
    pub(super) fn callback_done(&mut self, positions: &mut Positions) {
        if self.called_back_at.take().is_some() {
            // The callback took longer than `max.poll.interval.ms`. The application is polling again, so the
            // consumer can join again.
            self.is_too_slow = false;
        }
        let Some(callback) = self.callbacks.pop_front() else { return };
        if callback.kind != CallbackKind::Assigned {
            positions.remove(&callback.partitions);
        }
    }

    /// Cancels the callbacks that are not complete.
    pub(super) fn forget_callbacks(&mut self) {
        self.callbacks.clear();
    }

    /// The consumer has left its group.
    pub(super) fn left_group(&mut self) {
        self.forget_callbacks();
        self.is_too_slow = false;
    }
}
