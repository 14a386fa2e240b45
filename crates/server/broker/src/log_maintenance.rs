//! The task that keeps the logs in order: flush, checkpoint, retention, removal of files. Each has its own interval.

use std::sync::Arc;
use std::time::Duration;

use storage::LogError;
use storage::log_dirs::LogDirs;
use tokio::sync::watch;
use tokio::time::{Instant, MissedTickBehavior, interval_at};

use crate::log_retention;
use crate::partitions::Partitions;

/// How long to wait after the disk has refused to remove files.
const REFUSED_REMOVAL: Duration = Duration::from_secs(30);

/// How often what is done.
#[derive(Clone, Copy, Debug)]
pub struct MaintenanceSettings {
    /// `log.initial.task.delay.ms`: for retention and for the checkpoints of recovery points and log starts, as in Kafka.
    /// What bounds something begins at once.
    pub initial_delay: Duration,
    /// `log.flush.offset.checkpoint.interval.ms`.
    pub recovery_checkpoint: Duration,
    /// `log.flush.start.offset.checkpoint.interval.ms`.
    pub log_start_checkpoint: Duration,
    /// `replica.high.watermark.checkpoint.interval.ms`.
    pub high_watermark_checkpoint: Duration,
    /// `log.retention.check.interval.ms`.
    pub retention: Duration,
    /// `log.flush.scheduler.interval.ms`: how often the age of unflushed records is looked at.
    pub flush_overdue: Duration,
    /// How often unflushed bytes are looked at.
    pub flush: Duration,
    /// Unflushed bytes that a data directory may have after that, and flushed ones that the node has not written down as such.
    pub unflushed_bytes_max: u64,
    /// How often files are looked for that were marked for removal `file.delete.delay.ms` ago.
    pub file_removal: Duration,
    /// How often unused files are closed.
    pub idle_files: Duration,
    /// `producer.id.expiration.check.interval.ms`.
    pub producer_expiration: Duration,
}

/// Runs until `stop` is true. A round is always completed: two writers of one checkpoint would corrupt it. Errors of the disk are
/// logged, and the next round tries again.
#[io::boxed]
pub async fn run(
    partitions: Arc<Partitions>,
    settings: MaintenanceSettings,
    mut stop: watch::Receiver<bool>,
) {
    let now = Instant::now();
    let every = |period: Duration, first: Instant| {
        let mut ticks = interval_at(first, period.max(Duration::from_millis(1)));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        ticks
    };
    let delayed = now + settings.initial_delay;
    let mut recovery_checkpoint = every(settings.recovery_checkpoint, delayed);
    let mut log_start_checkpoint = every(settings.log_start_checkpoint, delayed);
    let mut retention = every(settings.retention, delayed);
    let mut high_watermark_checkpoint = every(settings.high_watermark_checkpoint, now);
    let mut flush = every(settings.flush, now);
    let mut flush_overdue = every(settings.flush_overdue, now);
    let mut file_removal = every(settings.file_removal, now);
    let mut idle_files = every(settings.idle_files, now);
    let mut producer_expiration = every(settings.producer_expiration, now + settings.producer_expiration);
    loop {
        let work = tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => return,
            _ = flush.tick() => Work::Flush(settings.unflushed_bytes_max),
            _ = flush_overdue.tick() => Work::FlushOverdue,
            _ = recovery_checkpoint.tick() => Work::CheckpointRecoveryPoints,
            _ = log_start_checkpoint.tick() => Work::CheckpointLogStarts,
            _ = high_watermark_checkpoint.tick() => Work::CheckpointHighWatermarks,
            _ = retention.tick() => Work::Retention,
            _ = file_removal.tick() => Work::RemoveFiles,
            _ = idle_files.tick() => Work::CloseIdleFiles,
            _ = producer_expiration.tick() => Work::ExpireProducers,
        };
        let worked_on = partitions.clone();
        let has_succeeded = partitions.blocking().run(move || work.perform(&worked_on)).await;
        if work == Work::RemoveFiles && !has_succeeded {
            file_removal.reset_after(REFUSED_REMOVAL);
        }
    }
}

/// One round of one kind of work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Work {
    Flush(u64),
    FlushOverdue,
    CheckpointRecoveryPoints,
    CheckpointLogStarts,
    CheckpointHighWatermarks,
    Retention,
    RemoveFiles,
    CloseIdleFiles,
    ExpireProducers,
}

impl Work {
    /// Returns whether the disk refused nothing.
    fn perform(self, partitions: &Partitions) -> bool {
        let dirs = partitions.log_dirs();
        let now_ms = partitions.clock().now_ms();
        let result = match self {
            Self::Flush(bytes_max) => match flush(partitions.log_dirs(), bytes_max) {
                Ok(0) if dirs.bytes_to_check_again() <= bytes_max => Ok(()),
                // Flushed records are recovered after a crash unless the checkpoint says that they are flushed. If one log has
                // failed, others may have been flushed.
                flushed => {
                    let noted = dirs.checkpoint_recovery_points().map_err(|error| error.to_string());
                    flushed.map_err(|error| error.to_string()).and(noted)
                }
            },
            Self::FlushOverdue => dirs.flush_overdue(now_ms).map_err(|error| error.to_string()),
            Self::CheckpointRecoveryPoints => {
                dirs.checkpoint_recovery_points().map_err(|error| error.to_string())
            }
            Self::CheckpointLogStarts => dirs.checkpoint_log_starts().map_err(|error| error.to_string()),
            Self::CheckpointHighWatermarks => {
                dirs.checkpoint_high_watermarks().map_err(|error| error.to_string())
            }
            Self::Retention => {
                log_retention::apply(partitions, now_ms, |_| true).map_err(|error| error.to_string())
            }
            Self::RemoveFiles => {
                let files = dirs.remove_expired_files(now_ms).map(drop).map_err(|error| error.to_string());
                files.and(dirs.remove_deleted(now_ms).map(drop).map_err(|error| error.to_string()))
            }
            Self::CloseIdleFiles => {
                dirs.open_files().close_unused();
                Ok(())
            }
            Self::ExpireProducers => {
                for (_, log) in dirs.all() {
                    log.remove_expired_producers(now_ms);
                }
                Ok(())
            }
        };
        let result = result.inspect_err(
            |error| tracing::error!(code = "disk-error", work = ?self, %error, "log maintenance failed"),
        );
        result.is_ok()
    }
}

/// Flushes what is beyond `bytes_max`; everything where logs hold more files open than they may: only then can they be
/// closed. Returns how many logs, without those that were flushed for a journal.
fn flush(dirs: &LogDirs, bytes_max: u64) -> Result<usize, LogError> {
    dirs.release_journals();
    if !dirs.open_files().is_exceeded() {
        return dirs.flush_beyond(bytes_max);
    }
    let flushed = dirs.flush_beyond(0);
    dirs.open_files().close_surplus();
    flushed
}
