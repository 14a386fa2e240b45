//! How long requests occupy a thread, which the quota `request_percentage` limits (KIP-124).

use std::future::{Future, poll_fn};
use std::pin::pin;
use std::time::Duration;

use tokio::time::Instant;

/// The output of a future, and how long it occupied a thread. The time that it waited, for a disk or another node, does not count.
pub(crate) async fn measured<F: Future>(future: F) -> (F::Output, Duration) {
    let mut future = pin!(future);
    let mut occupied = Duration::ZERO;
    let output = poll_fn(|context| {
        let started_at = Instant::now();
        let polled = future.as_mut().poll(context);
        occupied = occupied.saturating_add(started_at.elapsed());
        polled
    })
    .await;
    (output, occupied)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn waiting_does_not_count() {
        let waiting = tokio::time::sleep(Duration::from_secs(3600));
        assert_eq!(measured(waiting).await, ((), Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn work_counts() {
        let work = Duration::from_millis(2);
        // `advance` moves the clock while it is polled, as work does.
        assert_eq!(measured(tokio::time::advance(work)).await, ((), work));
    }
}
