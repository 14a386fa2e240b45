//! The limits on one kind of work (copies, deletions or reads): concurrency, byte rate (KIP-956), and the backoff after a failure of the
//! store. Waiting callers are served in order of arrival, and each limit may change at any time.

use std::time::Duration;

use remote_storage::Cause;
use tokio::sync::{Mutex, Semaphore, SemaphorePermit, watch};
use tokio::time::{Instant, sleep, timeout_at};

use crate::partition::TierError;

/// The memory limit that all transfers of one kind (copies, deletions or reads) share. A transfer that runs alone may exceed the limit.
const MEMORY_BYTES: u64 = 128 << 20;
const PERMITS: u32 = 1 << 20;
/// How often a throttled transfer reads the rate limit again while waiting, in case the limit has changed.
const RATE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Limits {
    permits: Semaphore,
    /// The throttle's debt in bytes, and the time at which the debt was computed. Each transfer adds its bytes to the debt, and the debt
    /// shrinks at the configured byte rate.
    debt: Mutex<(f64, Instant)>,
    /// The length of the current backoff, and the time of the next attempt; `None` while the store works.
    backoff: watch::Sender<Option<(Duration, Instant)>>,
    /// A caller holds this lock while waiting for the backoff to end, so that only one caller makes the next attempt.
    next_attempt: Mutex<()>,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            permits: Semaphore::new(PERMITS as usize),
            debt: Mutex::new((0.0, Instant::now())),
            backoff: watch::Sender::new(None),
            next_attempt: Mutex::default(),
        }
    }
}

impl Limits {
    /// Waits until a transfer that keeps `bytes` in memory may begin. At most `count_max` transfers run at once, and together they use at
    /// most [`MEMORY_BYTES`].
    pub(super) async fn acquire_permit(&self, count_max: u32, bytes: u64) -> SemaphorePermit<'_> {
        let of_memory = (bytes.min(MEMORY_BYTES) * u64::from(PERMITS) / MEMORY_BYTES) as u32;
        self.permits.acquire_many((PERMITS / count_max).max(of_memory)).await.expect("it is never closed")
    }

    /// Waits until the bytes of earlier transfers (the *debt*) are paid off at `rate` bytes per second. Then adds `bytes` to the debt.
    pub(super) async fn throttle(&self, bytes: u64, rate: impl Fn() -> u64) {
        let mut debt = self.debt.lock().await;
        loop {
            let rate = rate() as f64;
            let now = Instant::now();
            // `left` is the debt that will remain one millisecond from now: the bytes of earlier transfers that the rate limit has not
            // covered by then. Looking ahead skips any wait of at most one millisecond, which is the resolution of timers.
            let left = debt.0 - rate * (now - debt.1 + Duration::from_millis(1)).as_secs_f64();
            if left <= 0.0 {
                *debt = (bytes as f64, now);
                return;
            }
            *debt = (debt.0 - rate * (now - debt.1).as_secs_f64(), now);
            sleep(Duration::from_secs_f64((debt.0 / rate).min(RATE_CHECK_INTERVAL.as_secs_f64()))).await;
        }
    }

    /// Waits until the caller may send a request to the store. While the store fails, one attempt is allowed after each backoff, and the
    /// backoff doubles up to `backoff_max`.
    pub(super) async fn wait_for_backoff(&self, backoff_max: Duration) {
        let _next = self.next_attempt.lock().await;
        let mut backoff = self.backoff.subscribe();
        loop {
            let Some((length, at)) = *backoff.borrow_and_update() else { return };
            if timeout_at(at, backoff.changed()).await.is_err() {
                let length = length.saturating_mul(2).min(backoff_max);
                self.backoff
                    .send_modify(|backoff| *backoff = backoff.map(|_| (length, Instant::now() + length)));
                return;
            }
        }
    }

    /// Updates the backoff after an attempt: a failure of the store starts the backoff, and a success ends the backoff. A missing or
    /// damaged object counts as a success here, because the store has answered.
    pub(super) fn note<T>(&self, outcome: &Result<T, TierError>, first_backoff: Duration) {
        match outcome {
            Err(TierError::Store(error)) if !matches!(error.cause, Cause::NotFound | Cause::Damaged) => {
                let first = (first_backoff, Instant::now() + first_backoff);
                self.backoff
                    .send_if_modified(|backoff| backoff.is_none() && backoff.replace(first).is_none());
            }
            Ok(_) | Err(TierError::Store(_)) => {
                _ = self.backoff.send_if_modified(|backoff| backoff.take().is_some())
            }
            Err(_) => self.skip_backoff(),
        }
    }

    /// Lets the next attempt begin immediately. Called when an attempt has ended without showing whether the store works.
    pub(super) fn skip_backoff(&self) {
        self.backoff
            .send_if_modified(|backoff| backoff.as_mut().map(|(_, at)| *at = Instant::now()).is_some());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn pauses_double_and_an_attempt_that_is_given_up_costs_none() {
        let limits = Limits::default();
        let began = Instant::now();
        let second = Duration::from_secs(1);
        limits.note::<()>(&Err(Cause::Away.because("a test").into()), second);
        let mut seconds = Vec::new();
        for is_given_up in [false, false, true, true, false, false] {
            limits.wait_for_backoff(4 * second).await;
            seconds.push(began.elapsed().as_secs());
            if is_given_up {
                limits.skip_backoff();
            }
        }
        limits.note::<()>(&Err(Cause::NotFound.because("a test").into()), second);
        limits.wait_for_backoff(4 * second).await;
        assert_eq!((seconds, began.elapsed().as_secs()), (vec![1, 3, 7, 7, 7, 11], 11));
    }
}
