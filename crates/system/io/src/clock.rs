//! Wall-clock time as a port. Monotonic time is `tokio::time::Instant`, which a simulation pauses and advances.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tokio::time::Instant;

/// A source of wall-clock time; cheap to clone.
#[derive(Clone, Debug)]
pub enum Clock {
    /// The machine's clock.
    System,
    /// A clock that a test or a simulation sets: milliseconds since the Unix epoch.
    Simulated(Arc<AtomicI64>),
    /// A clock that follows the monotonic time of the current runtime, which may be paused, and can be set.
    Following {
        /// Milliseconds since the Unix epoch at `since`.
        begin_ms: Arc<AtomicI64>,
        /// When it began.
        since: Instant,
    },
}

impl Clock {
    /// A simulated clock that stays at `now_ms` until [`Clock::set_ms`] moves it.
    pub fn simulated(now_ms: i64) -> Self {
        Self::Simulated(Arc::new(AtomicI64::new(now_ms)))
    }

    /// A clock that shows `now_ms` now and follows the time of the current runtime. Must only be used there.
    pub fn following(now_ms: i64) -> Self {
        Self::Following { begin_ms: Arc::new(AtomicI64::new(now_ms)), since: Instant::now() }
    }

    /// Milliseconds since the Unix epoch; may jump either way, like all wall clocks.
    #[allow(clippy::disallowed_methods, reason = "this is the port that everybody else asks")]
    pub fn now_ms(&self) -> i64 {
        match self {
            Self::System => {
                let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
                i64::try_from(since_epoch.as_millis()).unwrap_or(i64::MAX)
            }
            Self::Simulated(now_ms) => now_ms.load(Ordering::Relaxed),
            Self::Following { begin_ms, since } => {
                begin_ms.load(Ordering::Relaxed).saturating_add(passed_ms(since))
            }
        }
    }

    /// The CPU time of this process so far; `None` in a simulation, whose runs have to be the same.
    pub fn cpu_time(&self) -> Option<Duration> {
        let read = || rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime).try_into().ok();
        matches!(self, Self::System).then(read).flatten()
    }

    /// Sets a clock, for all its clones.
    ///
    /// # Panics
    /// On the machine's clock, which is not ours to set.
    pub fn set_ms(&self, now_ms: i64) {
        match self {
            Self::System => panic!("only a simulated clock can be set"),
            Self::Simulated(cell) => cell.store(now_ms, Ordering::Relaxed),
            Self::Following { begin_ms, since } => {
                begin_ms.store(now_ms.saturating_sub(passed_ms(since)), Ordering::Relaxed);
            }
        }
    }
}

fn passed_ms(since: &Instant) -> i64 {
    i64::try_from(since.elapsed().as_millis()).unwrap_or(i64::MAX)
}
