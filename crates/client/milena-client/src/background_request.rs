//! The state of a request that runs in the background: at most one at a time, with increasing pauses after
//! failures.

use std::time::Duration;

use tokio::time::Instant;

/// The state of the request.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BackgroundRequest {
    under_way: bool,
    failures: u32,
    not_before: Option<Instant>,
}

impl BackgroundRequest {
    /// Marks the request as in flight if it is due and not in flight already. Returns whether the caller must
    /// send it.
    pub(crate) fn start_if_due(&mut self, now: Instant) -> bool {
        let starts = !self.under_way && self.not_before.is_none_or(|not_before| not_before <= now);
        self.under_way |= starts;
        starts
    }

    /// When the request is due again; `None` if it is in flight or due now.
    pub(crate) fn wake_at(&self) -> Option<Instant> {
        self.not_before.filter(|_| !self.under_way)
    }

    /// Whether it is in flight.
    pub(crate) const fn is_under_way(&self) -> bool {
        self.under_way
    }

    /// Whether the last attempt failed.
    pub(crate) const fn has_failed(&self) -> bool {
        self.failures > 0
    }

    /// The request has succeeded, and can be sent again at once.
    pub(crate) fn succeeded(&mut self) {
        *self = Self::default();
    }

    /// The request has succeeded, and can be sent again after `until`.
    pub(crate) fn wait_until(&mut self, until: Instant) {
        *self = Self { not_before: Some(until), ..Self::default() };
    }

    /// The request has failed. `backoff` returns the pause for the number of failures in a row.
    pub(crate) fn failed(&mut self, now: Instant, backoff: impl FnOnce(u32) -> Duration) {
        let failures = self.failures + 1;
        *self = Self { under_way: false, failures, not_before: Some(now + backoff(failures)) };
    }
}
