//! How much of one kind of work is done at once, how fast (KIP-956), and how soon after a failure of the store. Those who wait are served
//! in turn, and each limit may change at any time.

use std::time::Duration;

use remote_storage::Cause;
use tokio::sync::{Mutex, Semaphore, SemaphorePermit, watch};
use tokio::time::{Instant, sleep, timeout_at};

use crate::partition::TierError;

/// What the transfers of one kind have in memory at most, unless a single one needs more.
const MEMORY_BYTES: u64 = 128 << 20;
const PERMITS: u32 = 1 << 20;
/// A wait for a rate looks at the rate again after this time.
const RATE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Limits {
    permits: Semaphore,
    /// The bytes that are not paid for, and when that was so.
    debt: Mutex<(f64, Instant)>,
    /// While the store fails: the time between two attempts, and that of the next one.
    backoff: watch::Sender<Option<(Duration, Instant)>>,
    /// Held by the one who makes the next attempt.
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
    /// Waits for room for one of at most `count_max` transfers, which has so many bytes in memory.
    pub(super) async fn acquire_permit(&self, count_max: u32, bytes: u64) -> SemaphorePermit<'_> {
        let of_memory = (bytes.min(MEMORY_BYTES) * u64::from(PERMITS) / MEMORY_BYTES) as u32;
        self.permits.acquire_many((PERMITS / count_max).max(of_memory)).await.expect("it is never closed")
    }

    /// Waits until earlier transfers are paid for at `rate` bytes a second, and notes the next.
    pub(super) async fn throttle(&self, bytes: u64, rate: impl Fn() -> u64) {
        let mut debt = self.debt.lock().await;
        loop {
            let rate = rate() as f64;
            let now = Instant::now();
            // It is paid within the resolution of timers.
            let left = debt.0 - rate * (now - debt.1 + Duration::from_millis(1)).as_secs_f64();
            if left <= 0.0 {
                *debt = (bytes as f64, now);
                return;
            }
            *debt = (debt.0 - rate * (now - debt.1).as_secs_f64(), now);
            sleep(Duration::from_secs_f64((debt.0 / rate).min(RATE_CHECK_INTERVAL.as_secs_f64()))).await;
        }
    }

    /// Waits until an attempt may be made: while the store fails, there is one after each pause, which doubles up to `backoff_max`.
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

    /// Notes how an attempt has ended. An error of a single object shows that the store answers.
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

    /// An attempt has told nothing about the store, so the next one need not wait.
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
