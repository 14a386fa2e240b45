//! The metadata log on disk: Kafka's log with the quorum's own settings, and its snapshots.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use config::{MetadataLogConfig, TopicConfig};
use io::{Disk, Entropy};
use raft::snapshot::{
    InconsistentSnapshots, RecoveredSnapshots, RetentionLimits, SnapshotFacts, SnapshotFileName,
    SnapshotFileState, log_restarts_at, next_log_start,
};
use raft::{OffsetAndEpoch, ReplicaLog};
use storage::checkpoint::{CheckpointError, PartitionMetadataFile};
use storage::{AppendError, Log, LogError, OpenOptions, ReadError};
use types::{LeaderEpoch, Offset, Uuid};

use crate::METADATA_LOG_DIRECTORY;
use crate::metadata_appender::MetadataAppender;
use crate::metadata_batch::MetadataBatchError;
use crate::metadata_reader::MetadataReader;
use crate::own_features::LastLowering;
use crate::snapshot_file::{Snapshot, SnapshotError};

/// How much of the log is searched at once.
const SEARCH_BYTES: usize = 64 << 10;

/// Why the metadata log cannot be opened, read or written.
#[derive(Debug, thiserror::Error)]
pub enum MetadataLogError {
    /// An error of the log.
    #[error(transparent)]
    Log(#[from] LogError),
    /// An append failed.
    #[error(transparent)]
    Append(#[from] AppendError),
    /// A read failed.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// A snapshot cannot be read.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// Snapshots that the log needs are missing.
    #[error(transparent)]
    Inconsistent(#[from] InconsistentSnapshots),
    /// A batch in the log is damaged.
    #[error("{path}, at offset {offset}: {source}")]
    Batch {
        /// The log's directory.
        path: PathBuf,
        /// The offset in the log.
        offset: Offset,
        /// What is wrong.
        source: MetadataBatchError,
    },
    /// `partition.metadata` cannot be read or written.
    #[error(transparent)]
    PartitionMetadata(#[from] CheckpointError),
    /// The directory belongs to another topic.
    #[error("{path} belongs to the topic id {found}, not to the metadata log")]
    ForeignTopic {
        /// The log's directory.
        path: PathBuf,
        /// The id in `partition.metadata`.
        found: Uuid,
    },
    /// A file cannot be read, renamed or removed.
    #[error("{path}: {source}")]
    Io {
        /// The file.
        path: PathBuf,
        /// The error of the file system.
        source: std::io::Error,
    },
}

/// The log of `__cluster_metadata-0` and its snapshots.
#[derive(Debug)]
pub struct MetadataLog {
    disk: Disk,
    directory: PathBuf,
    log: Arc<Log>,
    reader: MetadataReader,
    /// Snapshots marked as deleted, and when their files will be removed.
    deleted: Vec<(PathBuf, i64)>,
    limits: RetentionLimits,
    delete_delay_ms: i64,
    pub(crate) lowering: LastLowering,
}

impl MetadataLog {
    /// Opens the metadata log of a data directory. Unfinished files of a crash are removed; the whole log is checked,
    /// because there is no checkpoint of the flushed offset.
    ///
    /// # Errors
    /// If files cannot be used: see [`MetadataLogError`].
    pub fn open(
        disk: &Disk,
        data_directory: &Path,
        config: &MetadataLogConfig,
        entropy: &Entropy,
        now_ms: i64,
    ) -> Result<Self, MetadataLogError> {
        let directory = data_directory.join(METADATA_LOG_DIRECTORY);
        let options = OpenOptions {
            had_clean_shutdown: false,
            ..OpenOptions::new(Arc::new(log_config(config)), entropy.clone(), now_ms)
        };
        let log = Log::open(disk.clone(), directory.clone(), options, &mut |_| {})?;
        // Later writes depend on it: the epoch that begins at its end, and the batches after it.
        log.flush()?;
        claim_topic_id(disk, &directory)?;
        let log = Arc::new(log);
        let io = |path: PathBuf| move |source| MetadataLogError::Io { path, source };
        let entries = disk.read_directory(&directory).map_err(io(directory.clone()))?;
        let names = entries.iter().map(|entry| entry.name.as_str());
        let mut recovered = RecoveredSnapshots::sort(names, log.log_start_offset())?;
        for name in &recovered.removed {
            let path = directory.join(name);
            disk.remove_file(&path).map_err(io(path))?;
        }
        let newest = recovered.kept.last().copied();
        let last_epoch = log.latest_epoch().unwrap_or(LeaderEpoch(0));
        if let Some(offset) = log_restarts_at(newest, last_epoch, log.log_end_offset()) {
            log.truncate_fully_and_start_at(offset, now_ms)?;
            // The older snapshots belong to the log that is now gone.
            for id in recovered.kept.extract_if(.., |id| id.offset < offset) {
                let path = Snapshot::path(&directory, id);
                disk.remove_file(&path).map_err(io(path))?;
            }
        }
        let reader = MetadataReader::new(log.clone(), disk.clone(), directory.clone(), recovered.kept);
        let (lowering, mut next) = (LastLowering::default(), Some(log.log_start_offset()));
        // The batches after the newest snapshot are searched when they are loaded.
        while let Some(offset) = next.filter(|next| newest.is_some_and(|id| *next < id.offset))
            && let Some(region) = reader.read(offset, SEARCH_BYTES)?
        {
            next = lowering.search(region.read().map_err(io(directory.clone()))?).filter(|end| *end > offset);
        }
        Ok(Self {
            lowering,
            disk: disk.clone(),
            directory,
            log,
            reader,
            deleted: Vec::new(),
            limits: RetentionLimits { bytes: config.max_retention_bytes, ms: config.max_retention_ms },
            delete_delay_ms: config.delete_delay_ms,
        })
    }

    /// The directory of the log and its snapshots.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// First offset in the log.
    pub fn start_offset(&self) -> Offset {
        self.log.log_start_offset()
    }

    /// The end of the log and the epoch of its last record; that of the newest snapshot if the log is empty.
    pub fn end(&self) -> OffsetAndEpoch {
        self.reader.end()
    }

    /// The newest snapshot.
    pub fn newest_snapshot(&self) -> Option<OffsetAndEpoch> {
        self.reader.newest_snapshot()
    }

    /// Records that `epoch` begins at the log's end. Called once, before its first record is appended.
    ///
    /// # Errors
    /// If the log has failed before.
    pub fn begin_epoch(&self, epoch: LeaderEpoch) -> Result<(), MetadataLogError> {
        Ok(self.log.assign_epoch_start(epoch, self.log.log_end_offset())?)
    }

    /// The handle for appends and flushes, for a thread that may block.
    pub fn appender(&self) -> MetadataAppender {
        MetadataAppender::new(Arc::clone(&self.log), self.lowering.clone())
    }

    /// The handle for reading the log and its snapshots, for threads that may block.
    pub fn reader(&self) -> &MetadataReader {
        &self.reader
    }

    /// Sets the high watermark.
    pub fn advance_high_watermark(&self, offset: Offset) {
        self.log.maybe_increment_high_watermark(offset);
    }

    /// Adds a completed snapshot of this log.
    pub fn add_snapshot(&mut self, id: OffsetAndEpoch) {
        self.reader.snapshots().insert(id);
    }

    /// The snapshot `id` has replaced the log before it: it is now the only valid one.
    ///
    /// # Errors
    /// Errors of the file system.
    pub(crate) fn replace_snapshots(
        &mut self,
        id: OffsetAndEpoch,
        now_ms: i64,
    ) -> Result<(), MetadataLogError> {
        self.reader.snapshots().insert(id);
        self.mark_older_deleted(id, now_ms)
    }

    /// Removes snapshots, and the log before the oldest remaining one, as far as the limits of retention require it;
    /// files are removed `delete_delay_ms` later, in a later call. Returns the log's new start if it moved.
    ///
    /// # Errors
    /// Errors of the file system; the next call continues where this one ended.
    pub fn clean(&mut self, now_ms: i64) -> Result<Option<Offset>, MetadataLogError> {
        self.remove_expired(now_ms)?;
        let mut new_start = None;
        while self.reader.snapshots().len() > 1 {
            let facts = self.snapshot_facts()?;
            let Some(next) = next_log_start(&facts, self.log.size(), now_ms, self.limits) else { break };
            // It may have moved in an earlier call that failed later.
            self.log.maybe_increment_log_start(next.offset)?;
            self.log.delete_old_segments(now_ms)?;
            self.mark_older_deleted(next, now_ms)?;
            new_start = Some(next.offset);
        }
        Ok(new_start)
    }

    /// The end of the last batch in a segment that lowers one of Milena's own features.
    pub(crate) fn lowering_end(&self) -> Option<Offset> {
        self.lowering.end().filter(|end| *end > self.log.first_segment_offset())
    }

    /// Begins a new segment, and returns its first offset.
    pub(crate) fn roll(&self, now_ms: i64) -> Result<Offset, MetadataLogError> {
        self.log.flush()?;
        Ok(self.log.roll(now_ms)?)
    }

    /// Durably removes the snapshots before the newest one, and then the segments before it.
    pub(crate) fn keep_only_newest(&mut self, now_ms: i64) -> Result<(), MetadataLogError> {
        let Some(newest) = self.newest_snapshot() else { return Ok(()) };
        self.log.flush()?;
        self.mark_older_deleted(newest, now_ms)?;
        self.sync_directory()?;
        self.log.maybe_increment_log_start(newest.offset)?;
        self.log.delete_old_segments(now_ms)?;
        self.sync_directory()
    }

    fn sync_directory(&self) -> Result<(), MetadataLogError> {
        self.disk
            .sync_directory(&self.directory)
            .map_err(|source| MetadataLogError::Io { path: self.directory.clone(), source })
    }

    fn mark_older_deleted(
        &mut self,
        oldest_kept: OffsetAndEpoch,
        now_ms: i64,
    ) -> Result<(), MetadataLogError> {
        while let Some(id) = self.reader.oldest_snapshot().filter(|id| *id < oldest_kept) {
            self.mark_deleted(id, now_ms)?;
            self.reader.snapshots().remove(&id);
        }
        Ok(())
    }

    fn snapshot_facts(&self) -> Result<Vec<SnapshotFacts>, SnapshotError> {
        let snapshots = self.reader.snapshots().clone();
        snapshots.into_iter().map(|id| Snapshot::read_facts(&self.disk, &self.directory, id)).collect()
    }

    fn mark_deleted(&mut self, id: OffsetAndEpoch, now_ms: i64) -> Result<(), MetadataLogError> {
        let from = self.path(id, SnapshotFileState::Complete);
        let to = self.path(id, SnapshotFileState::Deleted);
        self.disk.rename(&from, &to).map_err(|source| MetadataLogError::Io { path: from, source })?;
        self.deleted.push((to, now_ms.saturating_add(self.delete_delay_ms)));
        Ok(())
    }

    fn remove_expired(&mut self, now_ms: i64) -> Result<(), MetadataLogError> {
        self.log.remove_expired_files(now_ms)?;
        while let Some(index) = self.deleted.iter().position(|(_, remove_at_ms)| *remove_at_ms <= now_ms) {
            let path = &self.deleted[index].0;
            match self.disk.remove_file(path) {
                Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
                    return Err(MetadataLogError::Io { path: path.clone(), source });
                }
                _ => self.deleted.swap_remove(index),
            };
        }
        Ok(())
    }

    fn path(&self, id: OffsetAndEpoch, state: SnapshotFileState) -> PathBuf {
        self.directory.join(SnapshotFileName::new(id, state).to_string())
    }
}

/// Kafka's settings of the metadata log: only snapshots remove its start, never time or size.
fn log_config(config: &MetadataLogConfig) -> TopicConfig {
    TopicConfig {
        segment_bytes: config.log_segment_bytes,
        segment_ms: config.log_segment_ms,
        max_message_bytes: config.max_batch_bytes,
        retention_ms: -1,
        retention_bytes: -1,
        file_delete_delay_ms: config.delete_delay_ms,
        ..TopicConfig::default()
    }
}

/// Reads or writes `partition.metadata`.
fn claim_topic_id(disk: &Disk, directory: &Path) -> Result<(), MetadataLogError> {
    let file = PartitionMetadataFile::new(disk.clone(), directory);
    match file.read()? {
        Some(Uuid::METADATA_TOPIC) => Ok(()),
        Some(found) => Err(MetadataLogError::ForeignTopic { path: directory.to_owned(), found }),
        None => Ok(file.write(Uuid::METADATA_TOPIC)?),
    }
}
