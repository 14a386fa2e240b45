//! Forgetting old segments. Logs that are compacted and deleted are looked at as often as the cleaner looks for work, as in
//! Kafka: every `log.cleaner.backoff.ms`; all logs every `log.retention.check.interval.ms` (`log_maintenance`).

use std::sync::Arc;
use std::time::Duration;

use config::TopicConfig;
use storage::LogError;
use tokio::sync::watch;

use crate::DynamicConfig;
use crate::partitions::Partitions;

/// How long to wait where the settings are not known yet.
const UNKNOWN_BACKOFF: Duration = Duration::from_secs(1);
/// A backoff of 0 must be no busy loop.
pub(crate) const BACKOFF_MIN: Duration = Duration::from_millis(1);

/// Deletes old segments of compacted logs until `stop` is true.
pub(crate) async fn run_compacted(
    partitions: Arc<Partitions>,
    config: Arc<DynamicConfig>,
    mut stop: watch::Receiver<bool>,
) {
    loop {
        let task = partitions.clone();
        let round = move || {
            let is_meant = |config: &TopicConfig| config.cleanup_policy.compact;
            if let Err(error) = apply(&task, task.clock().now_ms(), is_meant) {
                tracing::error!(code = "disk-error", %error, "old segments of a compacted log stay");
            }
        };
        partitions.blocking().run(round).await;
        let backoff = backoff(&config);
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            () = tokio::time::sleep(backoff) => {}
        }
    }
}

/// Deletes old segments of the logs whose settings satisfy `is_meant`.
pub(crate) fn apply(
    partitions: &Partitions,
    now_ms: i64,
    is_meant: impl Fn(&TopicConfig) -> bool,
) -> Result<(), LogError> {
    let deleted = partitions.log_dirs().apply_retention(now_ms, is_meant);
    if let Ok(segments @ 1..) = deleted {
        tracing::info!(segments, "old segments deleted");
    }
    if !matches!(deleted, Ok(0)) {
        // Fetches that wait below the new start of a log have to fail. If one log has failed, others may have a new start.
        for partition in partitions.all() {
            partitions.listeners().delayed_fetches().touch(&partition.id());
        }
    }
    deleted.map(drop)
}

/// How long to wait for new work.
pub(crate) fn backoff(config: &DynamicConfig) -> Duration {
    let config = config.node().borrow().clone();
    config.map_or(UNKNOWN_BACKOFF, |config| {
        Duration::from_millis(u64::try_from(config.log_cleaner.backoff_ms).unwrap_or(0)).max(BACKOFF_MIN)
    })
}
