//! Moves of logs between the data directories (KIP-113): a directory `-future` is filled, and takes the place of the log's.
//!
//! | source directory | target directory | a start after a crash |
//! |---|---|---|
//! | `t-0` | `t-0.ID-future` | continues the move |
//! | `t-0.ID-delete`, with the same id | `t-0.ID-future`, complete and durable | renames the copy |
//! | `t-0.ID-delete` | `t-0` | removes the old files |
//!
//! *Locks:* `moving`, then `switching`, then the others of [`LogDirs`] and those of the log.

use std::path::{Path, PathBuf};
use std::sync::{Arc, MutexGuard, RwLockReadGuard};

use types::{Mutex, TopicPartition, Uuid};

use super::{DeletedLog, DirectoryKind, DirectoryName, FoundLog, LogDirs, OpenLog, OpenLogs};
use crate::checkpoint::{LEADER_EPOCH_CHECKPOINT, PartitionMetadataFile};
use crate::files::{CLEANED, FileName};
use crate::future_log::{CopyProgress, FutureLog};
use crate::{Log, LogError};

/// Bytes that are copied at most between the checkpoints of a switch and the moment when appends wait.
const LAST_STEP_BYTES: u64 = 64 << 20;

/// A log that is being moved.
#[derive(Debug)]
pub struct Move {
    log: Arc<Log>,
    /// The index of the data directory that it moves to.
    pub(super) directory: usize,
    name: DirectoryName,
    pub(super) path: PathBuf,
    copy: Mutex<FutureLog>,
    progress: Mutex<CopyProgress>,
}

/// Why a move does not begin, or ends before its time. The log stays where it is.
#[derive(Debug, thiserror::Error)]
pub enum MoveError {
    /// The path is that of no data directory.
    #[error("it is not in log.dirs")]
    UnknownDirectory,
    /// The target directory is not in use.
    #[error("the data directory is offline")]
    Offline,
    /// It takes no new logs (KIP-1066).
    #[error("the data directory is cordoned")]
    Cordoned,
    /// The name of the copy's directory would be too long for file systems.
    #[error("the topic's name is too long for a move between directories")]
    NameTooLong,
    /// The partition has no open log. A log that is created for it later gets the directory.
    #[error("the partition has no log here")]
    NoLog,
    /// The rest of the log would fill the target's volume.
    #[error("{missing} bytes are left to copy, and the volume has room for {usable}")]
    NoRoom {
        /// Bytes that are not copied yet.
        missing: u64,
        /// Bytes that are free.
        usable: u64,
    },
    /// One of the disks has failed, or is full.
    #[error(transparent)]
    Disk(#[from] LogError),
}

impl MoveError {
    /// Whether a disk may be failing. A lack of room or of file descriptors is no such sign.
    fn is_disk_failure(&self) -> bool {
        matches!(self, Self::Disk(error) if !error.is_temporary())
    }
}

impl Move {
    /// Its partition.
    pub fn partition(&self) -> &TopicPartition {
        &self.name.partition
    }

    /// The number of offsets that the copy lacks.
    pub fn offset_lag(&self) -> i64 {
        (self.log.log_end_offset().0 - self.progress().end.0).max(0)
    }

    /// How far it was after its last step.
    pub fn progress(&self) -> CopyProgress {
        *self.progress.lock()
    }

    fn copy(&self) -> MutexGuard<'_, FutureLog> {
        self.copy.lock()
    }
}

impl LogDirs {
    /// Begins to move a log to the data directory `to`, instead of any other move of it. If it is there already, it stays.
    ///
    /// # Errors
    /// See [`MoveError`].
    pub fn begin_move(&self, partition: &TopicPartition, topic_id: Uuid, to: &Path) -> Result<(), MoveError> {
        let name = DirectoryName::marked(partition.clone(), DirectoryKind::Future, self.entropy.bytes16());
        if name.is_cut() {
            return Err(MoveError::NameTooLong);
        }
        let directory = self.target(to)?;
        let _one_at_a_time = self.moving.lock();
        let _staying = self.while_nothing_switches();
        let mut open = self.lock();
        let Some(current) = open.current.get(partition).cloned() else {
            open.prefer(partition, directory);
            return Err(MoveError::NoLog);
        };
        if open.moves.get(partition).is_some_and(|moving| moving.directory == directory) {
            return Ok(());
        }
        drop(open);
        self.cancel_move(partition);
        // After a failed switch, the next start needs the copy under its name.
        if !current.log.has_failed() {
            self.set_kept_aside(partition);
        }
        if current.directory == directory {
            return Ok(());
        }
        let path = self.directories[directory].path().join(name.to_string());
        self.disk.make_directory(&path).map_err(LogError::io(&path))?;
        let written = PartitionMetadataFile::new(self.disk.clone(), &path).write(topic_id);
        if written.is_err() || !self.add_move(name.clone(), directory, path.clone()) {
            self.discard_copy(partition, &path);
            return Err(written.map_or_else(|error| LogError::from(error).into(), |()| MoveError::NoLog));
        }
        Ok(())
    }

    /// Continues a move of an earlier run, if the log is open in another directory; else the copy is removed. If the log has
    /// lost records that the copy has, the copy is renamed to `-stray`, and the move begins anew. Without an open log, nothing happens.
    pub fn resume_move(&self, found: &FoundLog) {
        let partition = &found.name.partition;
        let Some(log) = self.get(partition).filter(|_| self.disk.exists(&found.path)) else { return };
        // A copy that cannot be read may have anything.
        if FutureLog::new(log, found.path.clone()).is_ahead().unwrap_or(true) {
            self.set_copy_aside(found);
            let to = self.directories[found.directory].path();
            if let Some(Err(error)) = found.topic_id.map(|id| self.begin_move(partition, id, to)) {
                tracing::error!(code = "move-failed", %partition, %error, "a log stays where it is");
            }
            return;
        }
        let _one_at_a_time = self.moving.lock();
        if found.topic_id.is_none() || !self.add_move(found.name.clone(), found.directory, found.path.clone())
        {
            self.discard_future(found);
        }
    }

    /// Removes the copy of an earlier run.
    pub fn discard_future(&self, found: &FoundLog) {
        self.discard_copy(&found.name.partition, &found.path);
    }

    /// The moves under way.
    pub fn moves(&self) -> Vec<Arc<Move>> {
        self.lock().moves.values().cloned().collect()
    }

    /// Whether the log of a partition is being moved.
    pub fn is_moving(&self, partition: &TopicPartition) -> bool {
        self.lock().moves.contains_key(partition)
    }

    /// Whether this move has not ended.
    pub fn is_under_way(&self, moving: &Arc<Move>) -> bool {
        self.lock().has_move(moving)
    }

    /// Copies about `bytes_max` bytes of a log, and blocks until they are durable. `None` if this has to be tried later: the log is being
    /// cleaned, or there was no file descriptor. Also if the move was cancelled.
    ///
    /// # Errors
    /// The move has ended.
    pub fn continue_move(
        &self,
        moving: &Arc<Move>,
        bytes_max: u64,
    ) -> Result<Option<CopyProgress>, MoveError> {
        let stepped = self.check_room(moving).and_then(|()| Ok(moving.copy().step(bytes_max)?));
        match stepped {
            Ok(None) => Ok(None),
            Ok(Some(progress)) => {
                *moving.progress.lock() = progress;
                Ok(Some(progress))
            }
            Err(MoveError::Disk(error)) if error.is_no_descriptor() => Ok(None),
            Err(error) => {
                if self.end_move(moving, Some(&error)) {
                    Err(error)
                } else {
                    Ok(None)
                }
            }
        }
    }

    /// Lets the copy take the place of the log, which is the same [`Log`] afterwards. Appends wait for some syncs. False if the log has
    /// grown too much since the last step, or the move was cancelled.
    ///
    /// # Errors
    /// The move has ended.
    pub fn finish_move(&self, moving: &Arc<Move>, now_ms: i64) -> Result<bool, MoveError> {
        let _alone = self.switching.write();
        let (partition, target) = (moving.partition(), moving.directory);
        let source = {
            let open = self.lock();
            open.current.get(partition).filter(|_| open.has_move(moving)).map(|current| current.directory)
        };
        let Some(source) = source else { return Ok(false) };
        let retired = moving.log.path().with_file_name(moving.name.retired().to_string());
        let switched = self.switch(moving, &retired);
        if !matches!(switched, Ok(true)) {
            if !moving.log.has_failed() {
                self.lock().forget(target, partition);
            }
            return switched
                .map_err(MoveError::from)
                .inspect_err(|error| _ = self.end_move(moving, Some(error)));
        }
        let mut open = self.lock();
        open.moves.remove(partition);
        open.current.entry(partition.clone()).and_modify(|current| current.directory = target);
        open.unopened[target].remove(partition);
        open.forget(source, partition);
        drop(open);
        // Until the new name is durable, the old files tell a start that the copy is complete.
        match self.disk.sync_directory(self.directories[target].path()) {
            Ok(()) => {
                let remove_at_ms = now_ms.saturating_add(moving.log.config().file_delete_delay_ms);
                self.lock().deleted.push(DeletedLog { path: retired, remove_at_ms });
            }
            Err(error) => {
                tracing::warn!(%partition, %error, "the old files of a moved log stay until the next start")
            }
        }
        Ok(true)
    }

    fn switch(&self, moving: &Move, retired: &Path) -> Result<bool, LogError> {
        let (partition, target) = (moving.partition(), moving.directory);
        let current = moving.path.with_file_name(DirectoryName::current(partition.clone()).to_string());
        if self.disk.exists(&current) {
            return Err(LogError::io(&current)(std::io::ErrorKind::AlreadyExists.into()));
        }
        // A start that finds the log in its new directory needs its offsets there.
        let offsets = super::maintenance::offsets_of(&moving.log);
        self.lock().unopened[target].set(partition, offsets);
        self.checkpoint_directory(target)?;
        let data = self.directories[target].path();
        self.disk.sync_directory(data).map_err(LogError::io(data))?;
        let mut copy = moving.copy();
        copy.step(LAST_STEP_BYTES)?;
        copy.switch(retired, &current)
    }

    /// Renames the copies that have taken the place of their logs, but were not renamed before the node ended. Apache Kafka tells
    /// the controller first: `is_assigned` returns whether the metadata has a replica in the directory with this id.
    pub(super) fn complete_moves(
        &self,
        found: &mut [FoundLog],
        is_assigned: impl Fn(&FoundLog, Uuid) -> bool,
    ) {
        for index in 0..found.len() {
            let copy = &found[index];
            let is_current = |other: &FoundLog| {
                other.name == DirectoryName::current(copy.name.partition.clone())
                    && other.topic_id == copy.topic_id
            };
            if copy.name.kind != DirectoryKind::Future || found.iter().any(is_current) {
                continue;
            }
            let data = &self.directories[copy.directory];
            let is_complete = found.iter().any(|other| other.name == copy.name.retired())
                || data.id().is_some_and(|id| is_assigned(copy, id)) && !self.is_unfinished(copy);
            if is_complete {
                let name = DirectoryName::current(copy.name.partition.clone());
                let path = data.path().join(name.to_string());
                match self.disk.rename(&copy.path, &path).and_then(|()| self.disk.sync_directory(data.path()))
                {
                    Ok(()) => found[index] = FoundLog { name, path, ..copy.clone() },
                    Err(error) => _ = self.lose(copy.directory, format!("{}: {error}", copy.path.display())),
                }
            }
        }
    }

    /// Whether a copy has not reached its switch: a segment is incomplete, or the leader epochs are missing. The metadata may name its
    /// directory anyway, after `milena storage forget`. Opening such a copy as a log would remove the incomplete segment.
    fn is_unfinished(&self, copy: &FoundLog) -> bool {
        let Ok(entries) = self.disk.read_directory(&copy.path) else { return true };
        let has_epochs = entries.iter().any(|entry| entry.name == LEADER_EPOCH_CHECKPOINT);
        entries
            .iter()
            .filter_map(|entry| FileName::parse(&entry.name))
            .any(|file| file.mark == CLEANED || !has_epochs)
    }

    /// Keeps each log in its data directory, until what this returns is dropped.
    pub(super) fn while_nothing_switches(&self) -> RwLockReadGuard<'_, ()> {
        self.switching.read()
    }

    /// Ends the move of a partition, if there is one.
    pub(super) fn cancel_move(&self, partition: &TopicPartition) {
        let moving = self.lock().moves.get(partition).cloned();
        moving.inspect(|moving| _ = self.end_move(moving, None));
    }

    /// Returns whether the move was still under way. The copy is removed only if nothing suggests that the log is damaged.
    fn end_move(&self, moving: &Arc<Move>, error: Option<&MoveError>) -> bool {
        let mut open = self.lock();
        if !open.has_move(moving) {
            return false;
        }
        open.moves.remove(moving.partition());
        drop(open);
        // After a failed switch, only the next start can tell which directory counts.
        if moving.log.has_failed() || !moving.log.is_on_disk() {
            self.lock().keep(moving.partition(), moving.path.clone());
        } else if error.is_some_and(MoveError::is_disk_failure) {
            // The next start would continue the move, and remove from the copy what the damaged log lacks.
            self.rename_to_stray(moving.partition(), &moving.path);
        } else {
            self.discard_copy(moving.partition(), &moving.path);
        }
        true
    }

    pub(super) fn discard_copy(&self, partition: &TopicPartition, path: &Path) {
        let name = DirectoryName::marked(partition.clone(), DirectoryKind::Delete, self.entropy.bytes16());
        let to = path.with_file_name(name.to_string());
        // A step that is under way creates no more files under the old name.
        let path = if self.disk.rename(path, &to).is_ok() { to } else { path.to_owned() };
        self.lock().deleted.push(DeletedLog { path, remove_at_ms: i64::MIN });
    }

    fn add_move(&self, name: DirectoryName, directory: usize, path: PathBuf) -> bool {
        let mut open = self.lock();
        let is_free = !open.moves.contains_key(&name.partition) && !open.offline.contains_key(&directory);
        let elsewhere = open.current.get(&name.partition).filter(|it| is_free && it.directory != directory);
        let Some(OpenLog { log, .. }) = elsewhere.cloned() else { return false };
        let progress = Mutex::new(CopyProgress { end: log.log_start_offset(), ..CopyProgress::default() });
        let copy = Mutex::new(FutureLog::new(log.clone(), path.clone()));
        open.moves
            .insert(name.partition.clone(), Arc::new(Move { log, directory, name, path, copy, progress }));
        true
    }

    fn target(&self, path: &Path) -> Result<usize, MoveError> {
        let Some(directory) = self.index_of(path) else {
            let is_unusable = self.unusable.iter().any(|it| super::is_named(&it.path, path));
            return Err(if is_unusable { MoveError::Offline } else { MoveError::UnknownDirectory });
        };
        let open = self.lock();
        if open.offline.contains_key(&directory) {
            return Err(MoveError::Offline);
        }
        if open.cordoned.contains(&directory) { Err(MoveError::Cordoned) } else { Ok(directory) }
    }

    /// A copy that fills its volume would keep the other logs there from growing.
    fn check_room(&self, moving: &Move) -> Result<(), MoveError> {
        let data = self.directories[moving.directory].path();
        let usable = self.disk.space(data).map_err(LogError::io(data))?.usable;
        let CopyProgress { bytes, .. } = moving.progress();
        let missing = moving.log.size().saturating_sub(bytes);
        // Before the first step, it is not known what an earlier run has copied.
        if bytes > 0 && missing > usable { Err(MoveError::NoRoom { missing, usable }) } else { Ok(()) }
    }
}

impl OpenLogs {
    fn has_move(&self, moving: &Arc<Move>) -> bool {
        self.moves.get(moving.partition()).is_some_and(|known| Arc::ptr_eq(known, moving))
    }
}
