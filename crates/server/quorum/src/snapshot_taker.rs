//! Writes snapshots of the metadata while the node continues to run.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use config::MetadataLogConfig;
use io::{Blocking, Disk, Task};
use metadata::{MetadataImage, RecordError, encode_record};
use raft::OffsetAndEpoch;
use raft::snapshot::{SnapshotFileName, SnapshotFileState, SnapshotSchedule};
use types::{LeaderEpoch, Offset};

use crate::snapshot_file::{SnapshotHead, SnapshotWriter};

/// When snapshots are due, and the one that is being written.
#[derive(Debug)]
pub struct SnapshotTaker {
    disk: Disk,
    directory: PathBuf,
    blocking: Blocking,
    schedule: SnapshotSchedule,
    running: Option<Task<Result<OffsetAndEpoch, SnapshotFailure>>>,
    pub(crate) purge: Purge,
}

/// How far [`SnapshotTaker::purge`] is.
#[derive(Debug, Default)]
pub(crate) struct Purge {
    /// The newest committed image that ends with a batch; `None` if no purge is due.
    pub(crate) image: Option<Arc<MetadataImage>>,
    /// Where the new segment begins.
    pub(crate) segment: Option<Offset>,
    pub(crate) retry_at: Duration,
}

/// Why no snapshot was written. The log still has all records, so the next one is due as usual.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotFailure {
    /// An error of the disk.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// A record cannot be encoded with the metadata version.
    #[error(transparent)]
    Record(#[from] RecordError),
}

/// Records that are encoded before they are written, so that a large image is never in memory twice.
const RECORDS_PER_BATCH: usize = 1024;

impl SnapshotTaker {
    /// Nothing is being written; the next snapshot is due according to `config`, counted from `now`.
    pub fn new(
        disk: Disk,
        directory: PathBuf,
        blocking: Blocking,
        config: &MetadataLogConfig,
        now: Duration,
    ) -> Self {
        let bytes_max = config.log_max_record_bytes_between_snapshots.unsigned_abs();
        let interval_max_ms = config.log_max_snapshot_interval_ms.unsigned_abs();
        let schedule = SnapshotSchedule::new(bytes_max, interval_max_ms, now);
        Self { disk, directory, blocking, schedule, running: None, purge: Purge::default() }
    }

    /// Counts `bytes` of committed records, and returns whether a snapshot is due and none is being written.
    pub fn is_due(&mut self, bytes: usize, now: Duration) -> bool {
        self.schedule.committed(bytes as u64, now) && self.running.is_none()
    }

    pub(crate) fn is_running(&self) -> bool {
        self.running.is_some()
    }

    /// Begins a snapshot of `image`.
    pub fn begin(&mut self, image: Arc<MetadataImage>, head: SnapshotHead, now_ms: i64, now: Duration) {
        self.schedule.snapshot_made(now);
        let (disk, directory) = (self.disk.clone(), self.directory.clone());
        self.running = Some(self.blocking.spawn(move || {
            let id = snapshot_id(&image);
            let written = write_snapshot(&disk, &directory, id, &image, &head, now_ms);
            if written.is_err() {
                // On a full disk it would occupy space that the log needs. If its removal fails, the next start removes
                // it.
                let partial = SnapshotFileName::new(id, SnapshotFileState::Partial).to_string();
                let _ = disk.remove_file(&directory.join(partial));
            }
            written.map(|()| id)
        }));
    }

    /// Waits for the snapshot that is being written; forever if there is none. May be dropped and called again.
    pub async fn finished(&mut self) -> Result<OffsetAndEpoch, SnapshotFailure> {
        let Some(running) = &mut self.running else { return std::future::pending().await };
        let result = running.await;
        self.running = None;
        result.unwrap_or_else(|panic| Err(std::io::Error::other(panic).into()))
    }
}

/// The id of an image's snapshot: its end is the offset after the image's last record.
pub fn snapshot_id(image: &MetadataImage) -> OffsetAndEpoch {
    let last = &image.provenance;
    OffsetAndEpoch::new(last.offset.plus(1), LeaderEpoch(last.epoch))
}

/// Writes the snapshot `id` of an image.
pub(crate) fn write_snapshot(
    disk: &Disk,
    directory: &std::path::Path,
    id: OffsetAndEpoch,
    image: &MetadataImage,
    head: &SnapshotHead,
    now_ms: i64,
) -> Result<(), SnapshotFailure> {
    let version = image.metadata_version();
    let mut writer = SnapshotWriter::create(disk, directory, id, head, now_ms)?;
    let mut values: Vec<Bytes> = Vec::with_capacity(RECORDS_PER_BATCH);
    for record in image.snapshot_records() {
        values.push(encode_record(&record, version)?);
        if values.len() == RECORDS_PER_BATCH {
            writer.append(&values, now_ms)?;
            values.clear();
        }
    }
    writer.append(&values, now_ms)?;
    let size_bytes = writer.freeze(now_ms)?;
    tracing::info!(snapshot = %id, size_bytes, "metadata snapshot written");
    Ok(())
}
