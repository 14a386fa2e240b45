//! Requests that are repeated, with growing pauses.

use std::time::Duration;

use tokio::time::{Instant, sleep};
use types::Backoff;

use crate::request::ServiceError;

/// `…retry.backoff.ms` and `…retry.backoff.max.ms`. As in Kafka, the second is also the time after which there is no further attempt.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Retry {
    pub(crate) pause: Duration,
    pub(crate) pause_max: Duration,
}

impl Retry {
    /// The first success, or the error after which no attempt follows.
    pub(crate) async fn run<T, F>(self, attempt: impl Fn() -> F) -> Result<T, ServiceError>
    where
        F: Future<Output = Result<T, ServiceError>>,
    {
        let end = Instant::now() + self.pause_max;
        let backoff = Backoff { first: self.pause.max(Duration::from_millis(1)), max: self.pause_max };
        let mut pause = backoff.first;
        loop {
            let result = attempt().await;
            let left = end.saturating_duration_since(Instant::now());
            match &result {
                Err(error) if !error.is_final() && !left.is_zero() => {
                    tracing::debug!(%error, "a request to the service that issues tokens is repeated");
                }
                _ => return result,
            }
            sleep(pause.min(left)).await;
            pause = backoff.after(pause);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    const RETRY: Retry = Retry { pause: Duration::from_millis(100), pause_max: Duration::from_secs(1) };

    #[tokio::test(start_paused = true)]
    async fn errors_that_may_pass_are_tried_again_for_a_while() {
        let attempts = Cell::new(0);
        let status = |status| Err(ServiceError::Status { status, reason: String::new() });
        let failing = |code: u16| {
            let attempts = &attempts;
            move || {
                attempts.set(attempts.get() + 1);
                async move { status(code) as Result<(), ServiceError> }
            }
        };
        let begin = Instant::now();
        assert_eq!(RETRY.run(failing(503)).await, status(503));
        // At 0, 100, 300, 700 and 1000 ms.
        assert_eq!((attempts.get(), begin.elapsed()), (5, Duration::from_secs(1)));
        assert_eq!(RETRY.run(failing(401)).await, status(401));
        assert_eq!(attempts.get(), 6);
    }
}
