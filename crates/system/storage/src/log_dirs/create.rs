//! Creates new logs, many at a time: they share the syncs of the disk.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ::io::disk::Replacement;
use config::TopicConfig;
use types::{TopicPartition, Uuid};

use super::{DirectoryName, FoundLog, LogDirs, OpenLogError};
use crate::checkpoint::{CheckpointError, PartitionMetadataFile};
use crate::{Log, OpenOptions};

/// A log to create.
#[derive(Clone, Debug)]
pub struct NewLog {
    /// Its partition.
    pub partition: TopicPartition,
    /// The id of its topic.
    pub topic_id: Uuid,
    /// The topic's settings.
    pub config: Arc<TopicConfig>,
}

/// The directory of a log that is being created, and what it contains by now.
struct HalfMade<T> {
    path: PathBuf,
    /// The index of its data directory.
    directory: usize,
    /// The number of its name there, for the sync.
    name: u64,
    content: T,
}

impl HalfMade<Replacement> {
    fn sync(self) -> Result<Self, OpenLogError> {
        self.content.sync().map_err(io_error(&self.path))?;
        Ok(self)
    }
}

impl LogDirs {
    /// Creates an empty log in the data directory that `choice` gives it, and writes the topic's id. If this fails, for
    /// example on a full disk, no files are left, and it may be repeated. May be called from several threads at once, for different
    /// partitions.
    ///
    /// # Errors
    /// See [`OpenLogError`].
    pub fn create(
        &self,
        partition: &TopicPartition,
        topic_id: Uuid,
        config: Arc<TopicConfig>,
        now_ms: i64,
    ) -> Result<Arc<Log>, OpenLogError> {
        let new = NewLog { partition: partition.clone(), topic_id, config };
        self.create_all(&[new], now_ms).remove(0)
    }

    /// Creates several logs, like [`Self::create`]. Each step is done for all of them before the next, because the file system can
    /// sync many changes in the time of one.
    pub fn create_all(&self, new: &[NewLog], now_ms: i64) -> Vec<Result<Arc<Log>, OpenLogError>> {
        let written: Vec<_> = new.iter().map(|new| self.write_topic_id(new)).collect();
        let synced: Vec<_> = written.into_iter().map(|log| log.and_then(HalfMade::sync)).collect();
        let made = new.iter().zip(synced).map(|(new, log)| self.make_files(new, log?, now_ms));
        let made: Vec<_> = made.collect();
        let durable: Vec<_> = made.into_iter().map(|log| self.sync_names(log?)).collect();
        new.iter().zip(durable).map(|(new, log)| self.finish(&new.partition, log)).collect()
    }

    /// Writes the topic's id where a log has none: it is from an old version of Kafka, or the node was killed while it made it. A later
    /// topic with the same name would take the log for its own. Returns whether the log is the topic's: the file may not have been
    /// readable when the log was found.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn complete_topic_id(&self, found: &FoundLog, topic_id: Uuid) -> Result<bool, CheckpointError> {
        if found.topic_id.is_some() {
            return Ok(true);
        }
        let file = PartitionMetadataFile::new(self.disk.clone(), &found.path);
        match file.read() {
            Ok(Some(named)) => Ok(named == topic_id),
            Ok(None) | Err(CheckpointError::Malformed { .. }) => file.write(topic_id).map(|()| true),
            Err(error) => Err(error),
        }
    }

    fn write_topic_id(&self, new: &NewLog) -> Result<HalfMade<Replacement>, OpenLogError> {
        if self.lacks_remote_storage(&new.config) {
            return Err(OpenLogError::RemoteRecords);
        }
        let partition = &new.partition;
        self.mark_again(|unmarked| unmarked == partition)?;
        self.cancel_entries_of(partition)?;
        self.set_kept_aside(partition);
        self.clear_checkpoints_of(partition)?;
        self.remove_half_made(partition)?;
        let directory = self.reserve_directory(partition).ok_or(OpenLogError::NoDirectory)?;
        let path =
            self.directories[directory].path().join(DirectoryName::current(partition.clone()).to_string());
        if self.disk.exists(&path) {
            return Err(match self.disk.is_directory(&path) {
                true => io_error(&path)(std::io::ErrorKind::AlreadyExists.into()),
                false => OpenLogError::NameTaken(path),
            });
        }
        // Only in an existing data directory: a running node never creates a missing one.
        self.disk.make_directory(&path).map_err(|source| match source.kind() {
            std::io::ErrorKind::AlreadyExists => OpenLogError::NameTaken(path.clone()),
            _ => io_error(&path)(source),
        })?;
        self.lock().half_made.insert(path.clone());
        let name = self.directories[directory].name_added();
        let content = PartitionMetadataFile::new(self.disk.clone(), &path).begin(new.topic_id);
        let content = content.map_err(io_error(&path))?;
        Ok(HalfMade { path, directory, name, content })
    }

    fn make_files(
        &self,
        new: &NewLog,
        half_made: HalfMade<Replacement>,
        now_ms: i64,
    ) -> Result<HalfMade<Log>, OpenLogError> {
        let HalfMade { path, directory, name, content } = half_made;
        content.finish().map_err(io_error(&path))?;
        let options = OpenOptions {
            settings: self.settings.clone(),
            had_clean_shutdown: true,
            ..OpenOptions::new(new.config.clone(), self.entropy.clone(), now_ms)
        };
        let content = Log::create(self.disk.clone(), path.clone(), options)?;
        Ok(HalfMade { path, directory, name, content })
    }

    fn sync_names(&self, half_made: HalfMade<Log>) -> Result<HalfMade<Log>, OpenLogError> {
        self.disk.sync_directory(&half_made.path).map_err(io_error(&half_made.path))?;
        let synced = self.directories[half_made.directory].sync_names(half_made.name);
        synced.map_err(io_error(&half_made.path))?;
        Ok(half_made)
    }

    fn finish(
        &self,
        partition: &TopicPartition,
        made: Result<HalfMade<Log>, OpenLogError>,
    ) -> Result<Arc<Log>, OpenLogError> {
        let finished = match made {
            Ok(HalfMade { path, directory, content, .. }) => {
                self.lock().half_made.remove(&path);
                self.add(partition, directory, content)
            }
            Err(error) => {
                // If this fails, too, the next attempt begins with it.
                if let Err(error) = self.remove_half_made(partition) {
                    tracing::warn!(%partition, %error, "the directory of a log that was not created cannot be removed yet");
                }
                Err(error)
            }
        };
        self.lock().being_made.remove(partition);
        finished
    }

    /// Removes the files of failed attempts to create a partition's log.
    fn remove_half_made(&self, partition: &TopicPartition) -> Result<(), OpenLogError> {
        let name = DirectoryName::current(partition.clone()).to_string();
        let paths: Vec<PathBuf> =
            self.lock().half_made.iter().filter(|path| path.ends_with(&name)).cloned().collect();
        for path in paths {
            match self.disk.remove_directory(&path) {
                Err(source) if source.kind() != std::io::ErrorKind::NotFound => {
                    return Err(OpenLogError::Io { path, source });
                }
                _ => self.lock().half_made.remove(&path),
            };
        }
        Ok(())
    }

    /// Removes a partition without a log from the checkpoints. Else, after a crash, the offsets of the old log would be
    /// applied to the new one, which would be truncated.
    fn clear_checkpoints_of(&self, partition: &TopicPartition) -> Result<(), CheckpointError> {
        let stale = {
            let open = self.lock();
            // Most names are new, and there may be many deleted ones.
            if !open.stale_names.contains(partition) {
                return Ok(());
            }
            open.stale_names.clone()
        };
        self.checkpoint_all()?;
        self.lock().stale_names.retain(|name| !stale.contains(name));
        Ok(())
    }
}

fn io_error(path: &Path) -> impl FnOnce(std::io::Error) -> OpenLogError {
    |source| OpenLogError::Io { path: path.to_owned(), source }
}
