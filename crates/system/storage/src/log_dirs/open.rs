//! Opens existing logs.

use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;

use ::io::disk::{is_no_descriptor, is_no_space};
use config::TopicConfig;
use types::TopicPartition;

use super::{DataDirectoryError, FoundLog, LogDirs, OpenLog, has_remote_start};
use crate::checkpoint::{CheckpointError, OffsetCheckpointKind};
use crate::{Log, LogError, OpenOptions};

/// Why a log could not be opened or created.
#[derive(Debug, thiserror::Error)]
pub enum OpenLogError {
    /// The log itself.
    #[error(transparent)]
    Log(#[from] LogError),
    /// `partition.metadata` could not be written.
    #[error(transparent)]
    Metadata(#[from] CheckpointError),
    /// Two data directories have a log of the same partition.
    #[error("{partition} has a log in two data directories; remove the one that is known to be older")]
    Duplicate {
        /// The partition.
        partition: TopicPartition,
    },
    /// The log of a deleted topic with the same name still exists: its directory cannot be renamed.
    #[error(transparent)]
    InTheWay(#[from] DataDirectoryError),
    /// No data directory in use accepts new logs.
    #[error("no data directory that accepts new logs is in use")]
    NoDirectory,
    /// A file, or a symbolic link that leads nowhere, has the name of the partition's directory.
    #[error("{0} is not a directory; if it is a symbolic link, is its disk not mounted?")]
    NameTaken(PathBuf),
    /// A topic has its old records in remote storage, and this node has none: if it served the log, it would forget where they are.
    #[error(
        "its topic has records in remote storage (remote.storage.enable=true), and this node has none (remote.log.storage.system.enable): nothing in it is changed"
    )]
    RemoteRecords,
    /// The journal has acknowledged records that could not be written to the log.
    #[error("{0}")]
    NotReplayed(String),
    /// The partition's directory cannot be created.
    #[error("{path}: {source}")]
    Io {
        /// The directory.
        path: PathBuf,
        /// The error of the file system.
        source: std::io::Error,
    },
}

impl OpenLogError {
    /// Whether a retry may succeed later: the disk was full, there was no file descriptor, or the topic's settings were in the way.
    pub fn is_temporary(&self) -> bool {
        if matches!(self, Self::RemoteRecords) {
            return true;
        }
        let system_error = self.source().and_then(|source| source.downcast_ref::<std::io::Error>());
        system_error.is_some_and(|error| is_no_space(error) || is_no_descriptor(error))
    }
}

impl LogDirs {
    /// Opens an existing log, and recovers it if its directory was not closed cleanly. May take long; called from
    /// several threads at once, for different logs.
    ///
    /// # Errors
    /// See [`OpenLogError`]; this does not affect other logs.
    pub fn open(
        &self,
        found: &FoundLog,
        config: Arc<TopicConfig>,
        now_ms: i64,
    ) -> Result<Arc<Log>, OpenLogError> {
        let partition = &found.name.partition;
        if !self.disk.is_directory(&found.path) {
            // The directory existed when it was found. It must not be replaced by an empty log without an error.
            let source = std::io::ErrorKind::NotFound.into();
            return Err(OpenLogError::Io { path: found.path.clone(), source });
        }
        if let Some(reason) = self.replay_refusal(found) {
            return Err(OpenLogError::NotReplayed(reason));
        }
        let checkpointed = |kind| self.lock().unopened[found.directory].of(kind).get(partition).copied();
        let log_start = checkpointed(OffsetCheckpointKind::LogStart);
        // A directory that cannot be read is reported below.
        if self.lacks_remote_storage(&config)
            && (config.storage_mode.may_have_pointers()
                || has_remote_start(&self.disk, &found.path, log_start).unwrap_or(false))
        {
            return Err(OpenLogError::RemoteRecords);
        }
        let options = OpenOptions {
            settings: self.settings.clone(),
            recovery_point: checkpointed(OffsetCheckpointKind::RecoveryPoint).unwrap_or_default(),
            log_start,
            first_dirty: checkpointed(OffsetCheckpointKind::Cleaner),
            had_clean_shutdown: self.was_clean(found.directory),
            ..OpenOptions::new(config, self.entropy.clone(), now_ms)
        };
        let log = Log::open(self.disk.clone(), found.path.clone(), options, &mut |_progress| {})?;
        for missing in log.missing_segments() {
            self.note_finding(partition, missing.clone());
        }
        if let Some(high_watermark) = checkpointed(OffsetCheckpointKind::Replication) {
            log.update_high_watermark(high_watermark);
        }
        self.add(partition, found.directory, log)
    }

    /// Whether a topic with these settings needs remote storage that this node does not have.
    pub(super) fn lacks_remote_storage(&self, config: &TopicConfig) -> bool {
        config.remote_storage_enable && !self.settings.has_remote_storage
    }

    pub(super) fn add(
        &self,
        partition: &TopicPartition,
        directory: usize,
        log: Log,
    ) -> Result<Arc<Log>, OpenLogError> {
        let log = Arc::new(log);
        let mut open = self.lock();
        if open.current.contains_key(partition) {
            return Err(OpenLogError::Duplicate { partition: partition.clone() });
        }
        if open.offline.contains_key(&directory) {
            // It failed while the log was opened or created.
            return Err(DataDirectoryError::Gone(self.directories[directory].path().to_owned()).into());
        }
        open.current.insert(partition.clone(), OpenLog { log: log.clone(), directory });
        open.being_made.remove(partition);
        open.unopened[directory].remove(partition);
        Ok(log)
    }
}
