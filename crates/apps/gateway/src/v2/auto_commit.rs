//! Automatic commits of an instance. The consumer must not make them: one answer takes many of its polls, and each poll would count
//! the records of the unsent answer as processed.

use std::time::Duration;

use client::consumer::{Consumer, Offsets};
use tokio::time::{Instant, timeout};

/// A request waits this long for its automatic commit, which then continues in the background.
const COMMIT_TIME: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct AutoCommit {
    /// The last commit that has succeeded.
    last: Option<(Offsets, Instant)>,
}

impl AutoCommit {
    /// Commits new positions at once, because the request that follows can lose partitions in a rebalance. Unchanged ones are
    /// repeated after `auto.commit.interval.ms`, so that they do not expire. After a failure, the next call tries again.
    #[io::boxed]
    pub(super) async fn commit(&mut self, consumer: &Consumer) {
        let (positions, config) = (consumer.positions(), consumer.config());
        if self
            .last
            .as_ref()
            .is_some_and(|(last, at)| *last == positions && at.elapsed() < config.auto_commit_interval)
        {
            return;
        }
        self.last = None;
        match timeout(COMMIT_TIME, consumer.commit_sync(positions.clone())).await {
            Ok(Ok(())) => self.last = Some((positions, Instant::now())),
            Ok(Err(error)) => {
                tracing::warn!(group = config.group_id.as_deref(), %error, "an automatic commit of an HTTP consumer has failed")
            }
            Err(_) => {}
        }
    }
}
