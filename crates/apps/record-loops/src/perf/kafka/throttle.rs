//! `--throughput` of the commands that send records.

use std::time::Duration;

use tokio::time::{Instant, sleep};

/// Timers have no finer steps.
const PAUSE_MIN: Duration = Duration::from_millis(1);

/// A limit of records per second, on average since its start.
pub struct Throttle {
    /// Negative: no limit.
    rate: f64,
    begun: Instant,
}

impl Throttle {
    /// Begins now, with `rate` records per second; a negative rate is no limit.
    pub fn start(rate: f64) -> Self {
        Self { rate, begun: Instant::now() }
    }

    /// Waits until the record with this number is due, from 0. With a rate of 0, only the first one ever is.
    pub async fn wait_for(&self, number: i64) {
        if self.rate < 0.0 || number == 0 {
            return;
        }
        let due = Duration::try_from_secs_f64(number as f64 / self.rate).unwrap_or(Duration::MAX);
        let early = due.saturating_sub(self.begun.elapsed());
        if early >= PAUSE_MIN {
            sleep(early).await;
        }
    }
}
