//! Tracks when a connection was last used, and until when the broker throttles it.

use std::sync::MutexGuard;
use std::time::Duration;

use tokio::time::{Instant, sleep_until};
use types::Mutex;

/// The times of a connection. The connection shares them with its requests in flight.
#[derive(Debug)]
pub(crate) struct ConnectionUse(Mutex<Times>);

#[derive(Debug)]
struct Times {
    used_at: Instant,
    throttled_until: Option<Instant>,
}

impl ConnectionUse {
    /// The state of a connection that is opened now.
    pub(crate) fn new() -> Self {
        Self(Mutex::new(Times { used_at: Instant::now(), throttled_until: None }))
    }

    /// When a request was last sent or answered.
    pub(crate) fn last(&self) -> Instant {
        self.lock().used_at
    }

    /// Whether the broker throttles this connection now.
    pub(crate) fn is_throttled(&self) -> bool {
        self.lock().throttled_until.is_some_and(|until| until > Instant::now())
    }

    /// Waits until the broker reads requests again. Without this, requests could time out while the broker
    /// throttles the connection (KIP-219).
    pub(crate) async fn begins(&self) {
        loop {
            let now = Instant::now();
            let until = {
                let mut times = self.lock();
                times.used_at = now;
                times.throttled_until.filter(|until| *until > now)
            };
            match until {
                Some(until) => sleep_until(until).await,
                None => return,
            }
        }
    }

    /// Stores the time of a response, and how long the broker throttles the connection.
    pub(crate) fn answered(&self, throttle_time_ms: i32) {
        let now = Instant::now();
        let mut times = self.lock();
        times.used_at = now;
        if let Ok(millis @ 1..) = u64::try_from(throttle_time_ms) {
            tracing::debug!(millis, "the broker throttles this client");
            times.throttled_until = times.throttled_until.max(Some(now + Duration::from_millis(millis)));
        }
    }

    fn lock(&self) -> MutexGuard<'_, Times> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn requests_wait_until_the_broker_accepts_them() {
        let (connection, opened) = (ConnectionUse::new(), Instant::now());
        connection.begins().await;
        connection.answered(0);
        assert!(!connection.is_throttled());
        connection.answered(300);
        connection.answered(-1);
        connection.answered(20);
        assert!(connection.is_throttled());
        connection.begins().await;
        assert_eq!(opened.elapsed(), Duration::from_millis(300));
        assert_eq!(connection.last(), Instant::now());
    }
}
