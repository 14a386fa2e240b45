//! The limits of an async operator.

use std::time::Duration;

use types::Backoff;

use crate::engine::millis;

const BACKOFF_MS: (i64, i64) = (100, 10_000);

/// How an async operator makes its calls. [`Stream::map_values_async`](crate::Stream::map_values_async) has an example.
#[derive(Clone, Debug)]
#[must_use]
pub struct Calls {
    pub(super) open_max: usize,
    pub(super) retries: u32,
    pub(super) timeout_ms: i64,
    backoff_ms: Option<(i64, i64)>,
}

impl Calls {
    /// At most `count` calls are open in each task, which then pauses its input and its punctuations. A call is open until
    /// all earlier results have left. `count` is at least 1.
    pub fn at_most(count: usize) -> Self {
        Self { open_max: count, retries: 0, timeout_ms: 30_000, backoff_ms: None }
    }

    /// Repeats a call up to `count` times after errors and timeouts. The default is 0. A restored call counts from 0 again.
    pub fn retries(self, count: u32) -> Self {
        Self { retries: count, ..self }
    }

    /// Drops the future of an attempt after this time, at least 1 ms. The attempt fails with
    /// [`ErrorKind::TimedOut`](std::io::ErrorKind::TimedOut). The default is 30 seconds. Time in which the task is blocked and
    /// cannot poll a woken future does not count.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout_ms: millis(timeout), ..self }
    }

    /// Pauses for `first` before the first retry, and twice as long before each further one, up to `longest`. The defaults
    /// are 100 ms and 10 seconds. `first` is at least 1 ms.
    pub fn backoff(self, first: Duration, longest: Duration) -> Self {
        Self { backoff_ms: Some((millis(first), millis(longest))), ..self }
    }

    /// The pause of a call that has had this many retries.
    pub(super) fn pause_ms(&self, retries: u32) -> i64 {
        let (first, longest) = self.backoff_ms.unwrap_or(BACKOFF_MS);
        millis(Backoff::from_millis(first.unsigned_abs(), longest.unsigned_abs()).delay(retries))
    }

    /// The possible mistakes, and whether each is made.
    pub(super) fn mistakes(&self) -> [(bool, &'static str); 4] {
        let (first, longest) = self.backoff_ms.unwrap_or(BACKOFF_MS);
        [
            (self.open_max == 0, "at_most needs at least 1"),
            (self.timeout_ms == 0, "timeout needs at least 1 ms"),
            (!(1..=longest).contains(&first), "backoff needs a first pause between 1 ms and the longest"),
            (self.backoff_ms.is_some() && self.retries == 0, "backoff has no effect without retries"),
        ]
    }
}
