//! Making the log durable, and stopping.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use types::Offset;

use crate::{IoMode, Log, LogError, failed_syncs};

/// After this many appended bytes, a flush writes a producer snapshot: with the recovery point, this limits the replay
/// of a restart.
const SNAPSHOT_BYTES: u64 = 16 << 20;
/// Number of snapshots within the last segment that are kept: the newest may be above the recovery point that was
/// checkpointed.
const STRAYS_KEPT: usize = 2;

impl Log {
    /// Makes everything below the log's end durable: batches, indexes, producer snapshots, and the names of files.
    /// Appends continue in the meantime. The recovery point only moves after all of this. Files that a recovery does
    /// not need are skipped if the disk is full: batches that are already written need no space.
    ///
    /// # Errors
    /// If a sync fails: then the content of the disk is unknown, and the log accepts no more appends (never retry: a
    /// second sync proves nothing). If there was no file descriptor for the sync, it can be repeated.
    pub fn flush(&self) -> Result<(), LogError> {
        self.flush_up_to(self.log_end_offset())
    }

    /// Like [`Log::flush`], for everything below `offset`. Concurrent callers share a sync: each waits for the one in
    /// progress, and the next one covers everything appended until then.
    ///
    /// # Errors
    /// As [`Log::flush`].
    pub fn flush_up_to(&self, offset: Offset) -> Result<(), LogError> {
        if offset.min(self.log_end_offset()) <= self.recovery_point() {
            return Ok(());
        }
        let _turn = self.flush_turn.lock();
        if offset.min(self.log_end_offset()) <= self.recovery_point() { Ok(()) } else { self.make_durable() }
    }

    /// Starts the writes of a flush that follows soon.
    pub(crate) fn begin_flush(&self) {
        _ = self.view().active().file(IoMode::NonBlocking).map(|file| file.begin_sync());
    }

    /// Moves [`Log::durable_end`] to the end of a log that was just opened. Unlike a flush, it leaves the recovery point and the new
    /// producer snapshot alone, so it usually syncs only files that the disk already has.
    ///
    /// # Errors
    /// As [`Log::flush`].
    pub fn sync_recovered(&self) -> Result<(), LogError> {
        let (_turn, view) = (self.flush_turn.lock(), self.view());
        if view.end.offset <= view.recovery_point {
            return Ok(());
        }
        let segments = view.range(view.recovery_point, view.end.offset);
        let synced = segments.iter().try_for_each(|segment| segment.sync(view.recovery_point));
        synced.inspect_err(|error| self.lock().has_failed |= !error.is_no_descriptor())?;
        if segments.iter().any(|segment| segment.base_offset >= view.recovery_point) {
            self.sync_names()?;
        }
        self.check_not_failed(&self.lock())?;
        self.member.note_synced(view.end.offset);
        Ok(())
    }

    /// The caller holds `flush_turn`.
    pub(crate) fn make_durable(&self) -> Result<(), LogError> {
        let (view, covered_bytes, unsynced, completed, unflushed_since_ms) = {
            let mut state = self.lock();
            self.check_not_failed(&state)?;
            if state.bytes_since_snapshot >= SNAPSHOT_BYTES
                && let Err(error) = state.take_snapshot()
            {
                tracing::warn!(%error, "producers not recorded, a restart may have to replay more");
            }
            // Later appends wait for the next flush.
            let since_ms = state.unflushed_since_ms.take();
            let (unsynced, completed) = (state.snapshots.unsynced(), state.unsynced_indexes.clone());
            (self.view(), self.unflushed_bytes(), unsynced, completed, since_ms)
        };
        // Without them a recovery finds the epochs in the batches. The directory is not synced for them alone: if that
        // failed here, names of new segments might be lost, and the sync below would not report it.
        let epochs = self.replace_epochs().unwrap_or_else(|error| {
            tracing::warn!(%error, "leader epochs not written down, a restart may have to check more");
            None
        });
        let offset = view.end.offset;
        let segments = view.range(view.recovery_point, offset);
        let has_new_names = epochs.is_some()
            || !unsynced.is_empty()
            || segments.iter().any(|segment| segment.base_offset >= view.recovery_point);
        let synced = segments
            .iter()
            .try_for_each(|segment| segment.sync(view.recovery_point))
            .and_then(|()| completed.iter().try_for_each(|segment| segment.sync_indexes()))
            .and_then(|()| self.sync_snapshots(&unsynced))
            .and_then(|()| if has_new_names { self.sync_directory() } else { Ok(()) });
        let mut state = self.lock();
        if let Err(error) = synced {
            if error.is_no_descriptor() {
                state.unflushed_since_ms = unflushed_since_ms.or(state.unflushed_since_ms);
            } else {
                state.has_failed = true;
            }
            return Err(error);
        }
        // A sync by somebody else may have got the only report of an error.
        self.check_not_failed(&state)?;
        if let Some(epochs) = &epochs {
            self.note_written_epochs(&mut state, epochs);
        }
        state.unsynced_indexes.retain(|segment| !completed.iter().any(|synced| Arc::ptr_eq(synced, segment)));
        for (snapshot, _) in &unsynced {
            state.snapshots.mark_synced(*snapshot);
        }
        if !unsynced.is_empty() {
            let bases = view.segments.iter().map(|segment| segment.base_offset).collect();
            state.snapshots.remove_strays(&bases, STRAYS_KEPT)?;
        }
        state.flushed_end = Some(view.end);
        self.settings.flushed_bytes.0.fetch_add(covered_bytes, Ordering::Relaxed);
        self.unflushed_bytes.fetch_sub(covered_bytes.min(self.unflushed_bytes()), Ordering::Relaxed);
        self.publish(&state, |view| {
            // A truncation may have removed some of it in the meantime.
            view.recovery_point = view.recovery_point.max(offset.min(view.end.offset));
        });
        Ok(())
    }

    fn sync_snapshots(&self, snapshots: &[(Offset, std::path::PathBuf)]) -> Result<(), LogError> {
        for (_, path) in snapshots {
            match self.directory.disk.open(path, ::io::disk::OpenMode::ReadWrite).and_then(|file| file.sync())
            {
                // It was deleted with its topic in the meantime.
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    if !::io::disk::is_no_descriptor(&error) {
                        failed_syncs::mark(&self.directory.disk, path, None);
                    }
                    return Err(LogError::io(path)(error));
                }
                _ => {}
            }
        }
        Ok(())
    }

    pub(crate) fn sync_directory(&self) -> Result<(), LogError> {
        let path = self.path();
        self.directory.disk.sync_directory(&path).map_err(LogError::io(&path))
    }

    /// As [`Log::sync_directory`], without the append mutex. If it fails, new segments may be lost even if a second
    /// sync succeeds: the log accepts no more appends.
    pub(crate) fn sync_names(&self) -> Result<(), LogError> {
        self.sync_directory().inspect_err(|error| self.lock().has_failed |= !error.is_no_descriptor())
    }

    /// Completes the indexes and records the producers, then makes all of it durable, for a clean stop. Later appends
    /// make the stop unclean.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn close(&self) -> Result<(), LogError> {
        let has_new_snapshot = {
            let mut state = self.lock();
            self.check_not_failed(&state)?;
            self.view().active().close()?;
            state.take_snapshot()?;
            !state.snapshots.unsynced().is_empty()
        };
        let log_end = self.log_end_offset();
        let _turn = self.flush_turn.lock();
        if has_new_snapshot || log_end > self.recovery_point() {
            self.make_durable()?;
        }
        // No recovery will find them in the batches.
        self.write_epochs_in_turn()
    }

    /// Removes the log with its directory. Readers can still send a region that they have.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn delete(&self) -> Result<(), LogError> {
        let mut state = self.lock();
        state.has_failed = true;
        state.deleted.clear();
        let path = self.path();
        self.directory.disk.remove_directory(&path).map_err(LogError::io(&path))
    }

    /// The directory was renamed; new files are created there. For deletion (`-delete`) and moves.
    ///
    /// # Errors
    /// Errors of the file system; then the directory has its old name.
    pub fn rename_directory(&self, name: &str) -> std::io::Result<()> {
        let mut state = self.lock();
        // A cleaning that is under way ends.
        state.cuts += 1;
        self.directory.rename(self.path().with_file_name(name))
    }
}
