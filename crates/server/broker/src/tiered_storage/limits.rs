//! The limits on one kind of work (copies, deletions or reads): concurrency, byte rate (KIP-956), and the backoff after a failure of the
//! store. Waiting callers are served in order of arrival, and each limit may change at any time.

use std::time::Duration;

use tokio::sync::{Mutex, Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep};

use super::backoff::Backoff;

/// The memory limit that all transfers of one kind (copies, deletions or reads) share. A transfer that runs alone may exceed the limit.
const MEMORY_BYTES: u64 = 128 << 20;
const PERMITS: u32 = 1 << 20;
/// How often a throttled transfer reads the rate limit again while waiting, in case the limit has changed.
const RATE_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The limits on one kind of work.
#[derive(Debug)]
pub struct Limits {
    permits: Semaphore,
    /// The throttle's debt in bytes, and the time at which the debt was computed. Each transfer adds its bytes to the debt, and the debt
    /// shrinks at the configured byte rate.
    debt: Mutex<(f64, Instant)>,
    pub(super) backoff: Backoff,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            permits: Semaphore::new(PERMITS as usize),
            debt: Mutex::new((0.0, Instant::now())),
            backoff: Backoff::default(),
        }
    }
}

impl Limits {
    /// Waits until a transfer that keeps `bytes` in memory may begin. At most `count_max` transfers run at once, and together they use at
    /// most [`MEMORY_BYTES`].
    pub async fn acquire_permit(&self, count_max: u32, bytes: u64) -> SemaphorePermit<'_> {
        let of_memory = (bytes.min(MEMORY_BYTES) * u64::from(PERMITS) / MEMORY_BYTES) as u32;
        self.permits.acquire_many((PERMITS / count_max).max(of_memory)).await.expect("it is never closed")
    }

    /// Waits until the bytes of earlier transfers (the *debt*) are paid off at `rate` bytes per second. Then adds `bytes` to the debt.
    pub async fn throttle(&self, bytes: u64, rate: impl Fn() -> u64) {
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
}
