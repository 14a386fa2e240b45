//! The task that cleans compacted logs, the dirtiest first: Kafka's cleaner threads.
//!
//! In each round, up to `log.cleaner.threads` logs are cleaned concurrently, with the settings at the start of the round. If no log
//! needs cleaning, the next round starts after `log.cleaner.backoff.ms`. Old segments of compacted logs are deleted as often.
//!
//! A cleaning reads and writes in steps of bounded size on a thread for blocking work. Between the steps it waits to stay below
//! `log.cleaner.io.max.bytes.per.second`, and it is cancelled when the broker stops.

use std::sync::Arc;
use std::time::Duration;

use config::LogCleanerConfig;
use io::TaskSet;
use storage::cleaner::{CleanError, Cleaned, CleanerSettings, Cleaning, Progress};
use tokio::sync::watch;
use tokio::time::Instant;
use types::TopicPartition;

use crate::DynamicConfig;
use crate::log_retention::{self, BACKOFF_MIN, backoff};
use crate::partitions::Partitions;

/// Bytes that a step reads at least, and the map has at least, whatever is set.
const BYTES_MIN: usize = 4 * 1024;

/// Runs until `stop` is true. A replacement of segments is always completed.
#[io::boxed]
pub async fn run(partitions: Arc<Partitions>, config: Arc<DynamicConfig>, stop: watch::Receiver<bool>) {
    let cleaning = clean_all(partitions.clone(), config.clone(), stop.clone());
    tokio::join!(cleaning, log_retention::run_compacted(partitions, config, stop));
}

async fn clean_all(
    partitions: Arc<Partitions>,
    dynamic: Arc<DynamicConfig>,
    mut stop: watch::Receiver<bool>,
) {
    let settings = dynamic.node();
    loop {
        let config = settings.borrow().as_ref().map(|config| config.log_cleaner.clone());
        let has_cleaned = match config {
            Some(config) if config.enable => round(&partitions, &config, &stop).await > 0,
            _ => false,
        };
        let backoff = if has_cleaned { BACKOFF_MIN } else { backoff(&dynamic) };
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            () = tokio::time::sleep(backoff) => {}
        }
    }
}

/// Cleans the dirtiest logs. Returns how many were cleaned.
async fn round(
    partitions: &Arc<Partitions>,
    config: &LogCleanerConfig,
    stop: &watch::Receiver<bool>,
) -> usize {
    let threads = usize::try_from(config.threads).unwrap_or(0);
    let share = |bytes: i64| (usize::try_from(bytes).unwrap_or(0) / threads.max(1)).max(BYTES_MIN);
    let settings = CleanerSettings {
        map_bytes_max: share(config.dedupe_buffer_size),
        map_load_factor: config.io_buffer_load_factor,
        // The other half is what Kafka writes from.
        read_bytes: share(i64::from(config.io_buffer_size) / 2),
    };
    let bytes_per_second = config.io_max_bytes_per_second / threads.max(1) as f64;
    let mut cleanings = TaskSet::new();
    for _ in 0..threads {
        let begun = {
            let task = partitions.clone();
            partitions.blocking().run(move || begin(&task, settings)).await
        };
        let Some((partition, cleaning)) = begun else { break };
        cleanings.spawn(clean(partitions.clone(), partition, cleaning, bytes_per_second, stop.clone()));
    }
    let mut cleaned = 0;
    while let Some(result) = cleanings.join_next().await {
        match result {
            Ok(is_clean) => cleaned += usize::from(is_clean),
            Err(error) => {
                tracing::error!(code = "program-error", %error, "the cleaning of a log panicked; it grows until the broker is restarted");
            }
        }
    }
    cleaned
}

fn begin(partitions: &Partitions, settings: CleanerSettings) -> Option<(TopicPartition, Cleaning)> {
    let now_ms = partitions.clock().now_ms();
    let dirty = partitions.log_dirs().next_to_clean(now_ms)?;
    match partitions.log_dirs().begin_cleaning(&dirty, settings, now_ms) {
        Ok(cleaning) => {
            let mut cleaning = cleaning?;
            if !is_on_all_replicas(partitions, &dirty.partition) {
                cleaning.keep_deletions();
            }
            Some((dirty.partition, cleaning))
        }
        Err(error) => {
            tracing::error!(code = "log-not-cleaned", partition = %dirty.partition, %error, "a log cannot be cleaned now");
            None
        }
    }
}

/// Whether every replica has what is committed. One that misses a tombstone keeps the deleted value for good, and one that misses a
/// marker takes the outcome of the producer's next transaction for that of the open one.
fn is_on_all_replicas(partitions: &Partitions, name: &TopicPartition) -> bool {
    let image = partitions.metadata().image();
    let partition = image.topics.by_name(&name.topic).and_then(|topic| topic.partition(name.partition));
    partition.is_some_and(|it| it.replicas.iter().all(|replica| it.isr.contains(replica)))
}

/// Goes through a cleaning. Returns whether the log is clean.
async fn clean(
    partitions: Arc<Partitions>,
    partition: TopicPartition,
    mut cleaning: Cleaning,
    bytes_per_second: f64,
    mut stop: watch::Receiver<bool>,
) -> bool {
    let began = Instant::now();
    let mut bytes_done = 0;
    loop {
        if *stop.borrow() {
            return false;
        }
        let step = move || {
            let progress = cleaning.step();
            (cleaning, progress)
        };
        let progress;
        (cleaning, progress) = partitions.blocking().run(step).await;
        match progress {
            Ok(Progress::More { bytes }) => bytes_done += bytes,
            Ok(Progress::Done(cleaned)) => {
                drop(cleaning);
                return checkpoint(&partitions, &partition, cleaned).await;
            }
            Err(error) if error.is_lasting() => {
                tracing::error!(code = "log-not-cleaned", %partition, %error, "a log cannot be cleaned; it grows until the broker is restarted");
                return false;
            }
            Err(error @ CleanError::Overtaken) => {
                tracing::debug!(%partition, %error, "the cleaning of a log is repeated");
                return false;
            }
            Err(error) => {
                tracing::warn!(%partition, %error, "the cleaning of a log has failed, and is retried");
                return false;
            }
        }
        let due =
            began + Duration::try_from_secs_f64(bytes_done as f64 / bytes_per_second).unwrap_or_default();
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return false,
            () = tokio::time::sleep_until(due) => {}
        }
    }
}

async fn checkpoint(partitions: &Partitions, partition: &TopicPartition, cleaned: Cleaned) -> bool {
    let Cleaned { first_dirty, bytes_before, bytes_after } = cleaned;
    tracing::info!(%partition, %first_dirty, bytes_before, bytes_after, "log cleaned");
    let dirs = partitions.log_dirs().clone();
    let written = partitions.blocking().run(move || dirs.checkpoint_first_dirty()).await;
    written
        .inspect_err(
            |error| tracing::error!(code = "disk-error", %error, "the checkpoint of cleaned offsets was not written"),
        )
        .is_ok()
}
