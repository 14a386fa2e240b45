//! Retries a request with increasing pauses until a deadline.

use tokio::time::{Duration, Instant};

use crate::config::ClientConfig;
use crate::error::ClientError;

/// The state of the attempts to send one request.
pub(crate) struct RetryTimer<'a> {
    config: &'a ClientConfig,
    deadline: Instant,
    failures: u32,
}

impl<'a> RetryTimer<'a> {
    /// The deadline is after `metadata_timeout` (`default.api.timeout.ms`).
    pub(crate) fn new(config: &'a ClientConfig) -> Self {
        Self::lasting(config, config.metadata_timeout)
    }

    /// The deadline is after `within`.
    pub(crate) fn lasting(config: &'a ClientConfig, within: Duration) -> Self {
        Self { config, deadline: Instant::now() + within, failures: 0 }
    }

    /// Returns the timer with an earlier deadline, if `until` is before the present one.
    pub(crate) fn until(self, until: Instant) -> Self {
        Self { deadline: self.deadline.min(until), ..self }
    }

    /// The deadline.
    pub(crate) const fn deadline(&self) -> Instant {
        self.deadline
    }

    /// How many attempts have failed.
    pub(crate) const fn failures(&self) -> u32 {
        self.failures
    }

    /// Waits for the retry pause. Returns false at once if the next attempt would be after the deadline.
    pub(crate) async fn back_off(&mut self) -> bool {
        self.failures += 1;
        let retry_at = Instant::now() + self.config.backoff(self.failures);
        let is_in_time = retry_at <= self.deadline;
        if is_in_time {
            tokio::time::sleep_until(retry_at).await;
        }
        is_in_time
    }

    /// Retries the request until it succeeds, fails with an error that is not retriable, or reaches the
    /// deadline.
    pub(crate) async fn retry<T, F: Future<Output = Result<T, ClientError>>>(
        mut self,
        attempt: impl Fn() -> F,
    ) -> Result<T, ClientError> {
        loop {
            match attempt().await {
                Err(error) if error.is_retriable() && self.back_off().await => {
                    tracing::debug!(%error, "tried again");
                }
                outcome => return outcome,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use types::ErrorCode;

    use super::*;
    use crate::network_client::topic_error;

    fn config() -> ClientConfig {
        ClientConfig {
            metadata_timeout: Duration::from_secs(1),
            ..ClientConfig::new(Vec::new(), "test").punctual()
        }
    }

    #[tokio::test(start_paused = true)]
    async fn it_is_given_up_before_a_try_that_would_come_too_late() {
        let (config, begun) = (config(), Instant::now());
        let mut retries = RetryTimer::new(&config);
        while retries.back_off().await {}
        assert_eq!((retries.failures(), begun.elapsed().as_millis()), (4, 100 + 200 + 400));
    }

    #[tokio::test(start_paused = true)]
    async fn what_waiting_does_not_mend_is_not_tried_again() {
        let config = config();
        for (code, tries) in [(ErrorCode::NotLeaderOrFollower, 4), (ErrorCode::InvalidRequest, 1)] {
            let tried = Cell::new(0);
            let outcome: Result<(), _> = RetryTimer::new(&config)
                .retry(|| async {
                    tried.set(tried.get() + 1);
                    Err(topic_error("t", code))
                })
                .await;
            assert_eq!((outcome, tried.get()), (Err(topic_error("t", code)), tries));
        }
    }
}
