//! One data directory: its lock, its identity and its checkpoints.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

use ::io::disk::OpenMode;
use ::io::{Disk, DiskFile};
use types::{BrokerEpoch, Mutex, Offset, TopicPartition, Uuid};

use super::shared_sync::SharedSync;
use super::{CheckpointedOffsets, DirectoryName};
use crate::checkpoint::{
    CheckpointError, CleanShutdownFile, MetaProperties, MetaPropertiesError, OffsetCheckpoint,
    OffsetCheckpointKind,
};
use crate::{LogError, Replayed, journal};

/// Why a data directory cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataDirectoryError {
    /// Another process holds the directory's lock.
    #[error("{0} is in use by another process, which holds the lock on {0}/.lock")]
    Locked(PathBuf),
    /// The directory no longer exists, or was replaced by another one.
    #[error("{0} was removed, or another directory has taken its place")]
    Gone(PathBuf),
    /// The directory cannot be created, read or written.
    #[error("{path}: {source}")]
    Io {
        /// The directory or the file in it.
        path: PathBuf,
        /// The error of the file system.
        source: io::Error,
    },
    /// `meta.properties` is invalid.
    #[error(transparent)]
    MetaProperties(#[from] MetaPropertiesError),
    /// The journal itself cannot be read or written. It stays as it is.
    #[error("the journal cannot be replayed: {}; {}", .0, journal::remedy(.0))]
    Journal(#[from] LogError),
    /// `meta.properties` was changed by hand, or old files were put back. Nothing is replayed or removed.
    #[error(
        "{path} has a journal with records, which its meta.properties does not name. If Apache Kafka or an older release has run on the \
         directory since, remove the files milena-journal-*. Otherwise the logs may be missing those records: replace version=1 by \
         version=journal {journal}"
    )]
    UnguardedJournal {
        /// The data directory.
        path: PathBuf,
        /// The id in the files.
        journal: Uuid,
    },
}

/// A locked data directory. The lock is held until this is dropped.
#[derive(Debug)]
pub struct DataDirectory {
    disk: Disk,
    path: PathBuf,
    /// Kept open, because this keeps the directory locked.
    lock: Mutex<DiskFile>,
    meta: Option<MetaProperties>,
    takes_new_logs: bool,
    /// When names in it had last changed, as [`DataDirectory::has_changed`] found it.
    changed_ms: AtomicI64,
    /// Whether that time was new at the last look.
    just_changed: AtomicBool,
    /// The checkpoints that this process has written.
    written: Mutex<BTreeMap<OffsetCheckpointKind, BTreeMap<TopicPartition, Offset>>>,
    names_sync: SharedSync,
}

/// The checkpoints of a directory when it was opened, and whether it had been closed cleanly.
#[derive(Debug, Default)]
pub struct DirectoryState {
    /// All logs were flushed and closed; nothing has to be recovered.
    pub had_clean_shutdown: bool,
    /// The broker epoch at its clean stop (KIP-966).
    pub clean_shutdown_epoch: Option<BrokerEpoch>,
    /// The offsets of its logs.
    pub offsets: CheckpointedOffsets,
}

impl DataDirectory {
    /// Creates the directory if it does not exist, locks it and reads its `meta.properties`.
    ///
    /// # Errors
    /// [`DataDirectoryError::Locked`] if another process uses it; else errors of the file system.
    pub fn lock(disk: Disk, path: &Path) -> Result<Self, DataDirectoryError> {
        let failed = |path: &Path, source| DataDirectoryError::Io { path: path.to_owned(), source };
        create(&disk, path).map_err(|error| failed(path, error))?;
        let lock = lock_file(&disk, path)?;
        let meta = MetaProperties::read(&disk, path)?;
        if meta.is_some() {
            // After a failed start, its name may not be durable, but later writes refer to its ids.
            disk.sync_directory(path).map_err(|error| failed(path, error))?;
        }
        Ok(Self {
            meta,
            path: path.to_owned(),
            lock: Mutex::new(lock),
            disk,
            takes_new_logs: true,
            changed_ms: AtomicI64::new(i64::MIN),
            just_changed: AtomicBool::new(false),
            written: Mutex::default(),
            names_sync: SharedSync::default(),
        })
    }

    /// Checks that this is still the locked directory. If only the lock file was removed, it is created and locked
    /// again.
    ///
    /// # Errors
    /// [`DataDirectoryError::Gone`]; or errors of the file system.
    pub fn look(&self) -> Result<(), DataDirectoryError> {
        let path = self.path.join(LOCK);
        let mut lock = self.lock.lock();
        if self.disk.leads_to(&path, &lock) {
            return Ok(());
        }
        // The journal sets and removes its guard by itself.
        let unguarded = |meta| MetaProperties { journal: None, ..meta };
        if MetaProperties::read(&self.disk, &self.path)?.map(unguarded) != self.meta.clone().map(unguarded) {
            return Err(DataDirectoryError::Gone(self.path.clone()));
        }
        *lock = lock_file(&self.disk, &self.path)?;
        Ok(())
    }

    /// Whether something in the directory may have been made, renamed or removed since the last call.
    pub(super) fn has_changed(&self) -> bool {
        let Ok(changed_ms) = self.disk.modified_ms(&self.path) else { return true };
        let is_new = self.changed_ms.swap(changed_ms, Ordering::Relaxed) != changed_ms;
        // File systems count time in steps: a change right after the last look can have the time that it saw.
        self.just_changed.swap(is_new, Ordering::Relaxed) || is_new
    }

    /// Whether another process holds the directory's lock. Changes nothing; must not be called by the process that
    /// holds it: the check would release the lock.
    pub fn is_locked(disk: &Disk, path: &Path) -> bool {
        let lock = disk.open(&path.join(LOCK), OpenMode::ReadWrite);
        lock.and_then(|lock| lock.try_lock()).is_ok_and(|is_free| !is_free)
    }

    /// The path of the directory.
    pub fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn disk(&self) -> &Disk {
        &self.disk
    }

    /// Whether new logs are created here. Existing logs are used in any case.
    pub fn takes_new_logs(&self) -> bool {
        self.takes_new_logs
    }

    /// Prevents the creation of new logs here: the directory is not in `log.dirs`.
    pub fn refuse_new_logs(&mut self) {
        self.takes_new_logs = false;
    }

    /// The content of `meta.properties`; `None` before the directory is formatted.
    pub fn meta(&self) -> Option<&MetaProperties> {
        self.meta.as_ref()
    }

    /// The directory's id, if it has one.
    pub fn id(&self) -> Option<Uuid> {
        self.meta.as_ref()?.directory_id
    }

    /// Writes `meta.properties`.
    ///
    /// # Errors
    /// If the file system fails.
    pub fn set_meta(&mut self, meta: MetaProperties) -> Result<(), DataDirectoryError> {
        meta.write(&self.disk, &self.path)?;
        self.meta = Some(meta);
        Ok(())
    }

    /// Makes the next start tell the controller that the directory may lack acknowledged records.
    ///
    /// # Errors
    /// If the file system fails.
    pub fn withdraw_synced_epoch(&mut self) -> Result<(), DataDirectoryError> {
        let promising = self.meta.clone().filter(|meta| meta.synced_epoch.is_some());
        promising.map_or(Ok(()), |meta| self.set_meta(MetaProperties { synced_epoch: None, ..meta }))
    }

    /// Writes what the journal has into the logs, and removes it. No log of the directory may be open.
    ///
    /// # Errors
    /// If the file system fails; then it can be repeated.
    pub fn replay_journal(&mut self) -> Result<Replayed, DataDirectoryError> {
        let journal = self.meta.as_ref().and_then(|meta| meta.journal);
        if journal.is_none()
            && let Some(journal) = journal::unguarded(&self.disk, &self.path)?
        {
            self.withdraw_synced_epoch()?;
            return Err(DataDirectoryError::UnguardedJournal { path: self.path.clone(), journal });
        }
        let replayed = journal::replay(&self.disk, &self.path, journal)?;
        if journal.is_some() {
            self.meta = MetaProperties::read(&self.disk, &self.path)?;
        }
        Ok(replayed)
    }

    /// Keeps [`Replayed::absent`] for the next start, as recovery points that the logs do not reach. Only that start can tell a lost log
    /// from a deleted one, by the metadata.
    ///
    /// # Errors
    /// If the file system fails.
    pub fn checkpoint_absent(&mut self, absent: &BTreeMap<String, Offset>) -> Result<(), DataDirectoryError> {
        if absent.is_empty() {
            return Ok(());
        }
        let checkpoint = self.checkpoint(OffsetCheckpointKind::RecoveryPoint);
        let written = checkpoint.read().and_then(|mut offsets| {
            for (name, base_offset) in absent {
                let Some(DirectoryName { partition, .. }) = DirectoryName::parse(name) else { continue };
                // The journal takes no batch of a segment before its first one is synced.
                let point = offsets.entry(partition).or_default();
                *point = base_offset.plus(1).max(*point);
            }
            checkpoint.write(&offsets)
        });
        written.or_else(|_| self.withdraw_synced_epoch())
    }

    /// Reads the checkpoints and removes the clean-shutdown marker. A checkpoint that cannot be read is treated as
    /// empty, as in Kafka: then more is recovered than necessary.
    ///
    /// # Errors
    /// When the marker cannot be removed.
    pub fn begin(&self) -> Result<DirectoryState, DataDirectoryError> {
        self.close_to_others();
        let marker = CleanShutdownFile::new(self.disk.clone(), &self.path);
        let (had_clean_shutdown, clean_shutdown_epoch) = (marker.exists(), marker.read());
        // Durably: if a power failure restored the marker, a damaged log would be treated as clean.
        let removed = marker.remove().and_then(|()| self.disk.sync_directory(&self.path));
        removed.map_err(|source| DataDirectoryError::Io { path: self.path.clone(), source })?;
        Ok(DirectoryState {
            had_clean_shutdown,
            clean_shutdown_epoch,
            offsets: CheckpointedOffsets::read(|kind| self.checkpoint(kind)),
        })
    }

    /// Kafka and earlier releases let every account read their files. The data directory itself and foreign files in it keep their modes:
    /// it may have other uses.
    pub fn close_to_others(&self) {
        let entries = self.disk.read_directory(&self.path).into_iter().flatten();
        let is_own = |name: &str, is_directory: bool| match is_directory {
            true => DirectoryName::parse(name).is_some(),
            false => {
                ["meta.properties", "server.properties", "bootstrap.checkpoint", LOCK].contains(&name)
                    || name.starts_with("milena-journal-")
                    || name.ends_with("-offset-checkpoint")
            }
        };
        for entry in entries.filter(|it| is_own(&it.name, it.is_directory)) {
            let path = self.path.join(entry.name);
            if let Err(error) = self.disk.close_to_others(&path) {
                tracing::warn!(path = %path.display(), %error, "other accounts may be able to read this");
            }
        }
    }

    /// Notes that it contains a new log. Returns a number for [`Self::sync_names`].
    pub(super) fn name_added(&self) -> u64 {
        self.names_sync.changed()
    }

    /// Makes the name of a new log durable. Many share a sync.
    ///
    /// # Errors
    /// If the file system fails.
    pub(super) fn sync_names(&self, added: u64) -> io::Result<()> {
        self.names_sync.perform(added, || self.disk.sync_directory(&self.path))
    }

    /// The directory's checkpoint of this kind.
    pub fn checkpoint(&self, kind: OffsetCheckpointKind) -> OffsetCheckpoint {
        OffsetCheckpoint::new(self.disk.clone(), &self.path, kind)
    }

    /// Replaces a checkpoint, unless its file has these offsets already: thousands of idle logs cost nothing.
    ///
    /// # Errors
    /// If the file system fails.
    pub(super) fn write_checkpoint(
        &self,
        kind: OffsetCheckpointKind,
        offsets: BTreeMap<TopicPartition, Offset>,
    ) -> Result<(), CheckpointError> {
        let (checkpoint, mut written) = (self.checkpoint(kind), self.written.lock());
        if written.get(&kind) == Some(&offsets) && checkpoint.exists() {
            return Ok(());
        }
        written.remove(&kind);
        checkpoint.write(&offsets)?;
        written.insert(kind, offsets);
        Ok(())
    }

    /// Looks at the content of a checkpoint; `None` unless this process has written it.
    pub(super) fn with_written<T>(
        &self,
        kind: OffsetCheckpointKind,
        look: impl FnOnce(&BTreeMap<TopicPartition, Offset>) -> T,
    ) -> Option<T> {
        self.written.lock().get(&kind).map(look)
    }

    /// Marks the directory as closed cleanly. Called last, after every log in it is flushed and closed.
    ///
    /// # Errors
    /// If the file system fails; then the next start recovers the logs.
    pub fn mark_clean_shutdown(&self, epoch: BrokerEpoch) -> io::Result<()> {
        CleanShutdownFile::new(self.disk.clone(), &self.path).write(epoch)
    }
}

/// Creates a data directory that only its owner can enter, with a durable name.
fn create(disk: &Disk, path: &Path) -> io::Result<()> {
    if disk.exists(&path.join(LOCK)) {
        return Ok(());
    }
    let missing = path.ancestors().take_while(|it| !it.as_os_str().is_empty() && !disk.exists(it)).count();
    disk.create_private_directory(path)?;
    // Also the name of a directory that somebody has just made for the node.
    for parent in disk.resolve(path)?.ancestors().skip(1).take(missing.max(1)) {
        match disk.sync_directory(parent) {
            // The parent of a mount point need not be readable, or be on a file system that can sync.
            Err(error) if missing > 0 && error.kind() != io::ErrorKind::PermissionDenied => {
                return Err(error);
            }
            _ => {}
        }
    }
    Ok(())
}

/// The file whose lock keeps other processes out.
const LOCK: &str = ".lock";

fn lock_file(disk: &Disk, directory: &Path) -> Result<DiskFile, DataDirectoryError> {
    let path = directory.join(LOCK);
    let locked = disk.open(&path, OpenMode::ReadWriteOrCreate).and_then(|file| Ok((file.try_lock()?, file)));
    match locked {
        Ok((true, file)) => Ok(file),
        Ok((false, _)) => Err(DataDirectoryError::Locked(directory.to_owned())),
        Err(source) => Err(DataDirectoryError::Io { path, source }),
    }
}

#[cfg(test)]
mod tests {
    use ::io::disk::SimulatedDisk;

    use super::*;

    #[test]
    fn a_directory_is_used_by_one_process_at_a_time() {
        let disk = Disk::Simulated(SimulatedDisk::default());
        let first = DataDirectory::lock(disk.clone(), Path::new("/data")).expect("free");
        let second = DataDirectory::lock(disk, Path::new("/data"));
        assert!(matches!(second, Err(DataDirectoryError::Locked(_))));
        assert!(first.meta().is_none(), "a new directory is not formatted");
    }

    #[test]
    fn ids_that_were_read_survive_a_power_cut() {
        let simulated = SimulatedDisk::default();
        let disk = Disk::Simulated(simulated.clone());
        let path = Path::new("/data");
        let mut directory = DataDirectory::lock(disk.clone(), path).expect("free");
        disk.sync_directory(Path::new("/")).expect("synced");
        let (cluster_id, node_id) = ("c".to_owned(), types::NodeId(1));
        let meta = MetaProperties::new(cluster_id, node_id, None);
        // The sync of its content succeeds, and the sync of its name fails.
        simulated.set_syncs_left(Some(1));
        directory.set_meta(meta.clone()).expect_err("the disk refuses");
        simulated.set_syncs_left(None);
        simulated.release_locks();
        let read = |disk: &Disk| DataDirectory::lock(disk.clone(), path).expect("free").meta().cloned();
        assert_eq!(read(&disk), Some(meta.clone()));
        simulated.crash(&::io::Entropy::from_seed(1));
        assert_eq!(read(&disk), Some(meta));
    }

    #[test]
    fn a_clean_stop_counts_once() {
        let disk = Disk::Simulated(SimulatedDisk::default());
        let directory = DataDirectory::lock(disk, Path::new("/data")).expect("free");
        assert!(!directory.begin().expect("read").had_clean_shutdown);
        directory.mark_clean_shutdown(BrokerEpoch(9)).expect("written");
        let state = directory.begin().expect("read");
        assert!(state.had_clean_shutdown);
        assert_eq!(state.clean_shutdown_epoch, Some(BrokerEpoch(9)));
        assert!(!directory.begin().expect("read").had_clean_shutdown, "a crash from now on is a crash");
    }
}
