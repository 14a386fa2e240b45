//! How much of one kind of work is done at once, how fast (KIP-956), and how soon after a failure of the store. Those who wait are served
//! in turn, and each limit may change at any time.

use std::time::Duration;

use remote_storage::Cause;
use tokio::sync::{Mutex, Semaphore, SemaphorePermit, watch};
use tokio::time::{Instant, sleep, timeout_at};

use crate::partition::TierError;

/// What the transfers of one kind have in memory at most, unless a single one needs more.
const MEMORY_BYTES: u64 = 128 << 20;
const SHARES: u32 = 1 << 20;
/// A wait for a rate looks at the rate again after this time.
const RATE_LOOK: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub(super) struct Limits {
    room: Semaphore,
    /// The bytes that are not paid for, and when that was so.
    debt: Mutex<(f64, Instant)>,
    /// While the store fails: the time between two attempts, and that of the next one.
    pause: watch::Sender<Option<(Duration, Instant)>>,
    /// Held by the one who makes the next attempt.
    next_attempt: Mutex<()>,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            room: Semaphore::new(SHARES as usize),
            debt: Mutex::new((0.0, Instant::now())),
            pause: watch::Sender::new(None),
            next_attempt: Mutex::default(),
        }
    }
}

impl Limits {
    /// Waits for room for one of at most `count_max` transfers, which has so many bytes in memory.
    pub(super) async fn enter(&self, count_max: u32, bytes: u64) -> SemaphorePermit<'_> {
        let of_memory = (bytes.min(MEMORY_BYTES) * u64::from(SHARES) / MEMORY_BYTES) as u32;
        self.room.acquire_many((SHARES / count_max).max(of_memory)).await.expect("it is never closed")
    }

    /// Waits until earlier transfers are paid for at `rate` bytes a second, and notes the next.
    pub(super) async fn pace(&self, bytes: u64, rate: impl Fn() -> u64) {
        let mut debt = self.debt.lock().await;
        loop {
            let (rate, now) = (rate() as f64, Instant::now());
            // It is paid within the resolution of timers.
            let left = debt.0 - rate * (now - debt.1 + Duration::from_millis(1)).as_secs_f64();
            if left <= 0.0 {
                *debt = (bytes as f64, now);
                return;
            }
            *debt = (debt.0 - rate * (now - debt.1).as_secs_f64(), now);
            sleep(Duration::from_secs_f64((debt.0 / rate).min(RATE_LOOK.as_secs_f64()))).await;
        }
    }

    /// Waits until an attempt may be made: while the store fails, there is one after each pause, which doubles up to `pause_max`.
    pub(super) async fn attempt(&self, pause_max: Duration) {
        let (_next, mut pause) = (self.next_attempt.lock().await, self.pause.subscribe());
        loop {
            let Some((length, at)) = *pause.borrow_and_update() else { return };
            if timeout_at(at, pause.changed()).await.is_err() {
                let length = length.saturating_mul(2).min(pause_max);
                self.pause.send_modify(|pause| *pause = pause.map(|_| (length, Instant::now() + length)));
                return;
            }
        }
    }

    /// Notes how an attempt has ended. Errors of single objects, and those that are not the store's, say nothing about the next one.
    pub(super) fn note<T>(&self, outcome: &Result<T, TierError>, first_pause: Duration) {
        match outcome {
            Ok(_) => self.pause.send_if_modified(|pause| pause.take().is_some()),
            Err(TierError::Store(error)) if !matches!(error.cause, Cause::NotFound | Cause::Damaged) => {
                let first = (first_pause, Instant::now() + first_pause);
                self.pause.send_if_modified(|pause| pause.is_none() && pause.replace(first).is_none())
            }
            Err(_) => false,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn transfers_keep_their_rate_however_large_they_are() {
        let (limits, began) = (Limits::default(), Instant::now());
        for _ in 0..4 {
            limits.pace(25_000, || 1000).await;
        }
        assert_eq!(began.elapsed().as_secs_f64().round(), 75.0);
        limits.pace(1, || u64::MAX).await;
        assert_eq!(began.elapsed().as_secs_f64().round(), 75.0, "a higher rate counts at once");
    }

    #[tokio::test(start_paused = true)]
    async fn a_failing_store_gets_one_attempt_after_each_pause() {
        let (limits, began) = (Limits::default(), Instant::now());
        let mut times = Vec::new();
        for _ in 0..5 {
            (0..10).for_each(|_| limits.note::<()>(&Err(Cause::SlowDown.because("").into()), SECOND));
            limits.attempt(5 * SECOND).await;
            times.push(began.elapsed().as_secs());
        }
        limits.note(&Ok(()), SECOND);
        limits.attempt(5 * SECOND).await;
        assert_eq!((times, began.elapsed().as_secs()), (vec![1, 3, 7, 12, 17], 17));
    }

    #[tokio::test(start_paused = true)]
    async fn room_is_limited_by_number_and_by_memory() {
        for (count_max, bytes, expected) in [(3, 0, 3), (10, 32 << 20, 4), (10, u64::MAX, 1)] {
            let (limits, mut inside) = (Limits::default(), Vec::new());
            while let Ok(permit) = tokio::time::timeout(SECOND, limits.enter(count_max, bytes)).await {
                inside.push(permit);
            }
            assert_eq!(inside.len(), expected);
        }
    }
}
