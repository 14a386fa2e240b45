//! Removal of old records: by age, by size, by request. Never above the high watermark.
//!
//! Removal has two steps: files are marked `.deleted` at once and removed after `file.delete.delay.ms` by
//! [`Log::remove_expired_files`], so that readers can still send a segment that they have found.

use std::sync::Arc;

use config::{Extent, Origin, StorageMode};
use types::Offset;

use crate::log::{DeletedFile, State};
use crate::read::ReadError;
use crate::removal::RemovalSettings;
use crate::segment::Segment;
use crate::tier::may_leave_disk;
use crate::{Log, LogError};

impl Log {
    /// Moves the log's start up to `offset`, as requested by DeleteRecords or the leader. Returns whether it moved.
    /// Segments that end below are removed by the next [`Log::delete_old_segments`].
    ///
    /// # Errors
    /// [`ReadError::OffsetOutOfRange`] above the high watermark.
    pub fn maybe_increment_log_start(&self, offset: Offset) -> Result<bool, ReadError> {
        let mut state = self.lock();
        let view = self.view();
        if offset > view.high_watermark {
            let (log_start, log_end) = (view.log_start, view.high_watermark);
            return Err(ReadError::OffsetOutOfRange { requested: offset, log_start, log_end });
        }
        if offset <= view.log_start {
            return Ok(false);
        }
        self.check_not_failed(&state)?;
        self.raise_log_start(&mut state, offset);
        Ok(true)
    }

    pub(crate) fn raise_log_start(&self, state: &mut State, offset: Offset) {
        self.forget_epochs_before(state, offset);
        state.producers.on_log_start_incremented(offset);
        let latest = state.snapshots.latest().unwrap_or(Offset(0));
        state.snapshots.set_last_offset(latest);
        // The recovery point stays: a power failure may restore records below it that are not known to be durable.
        self.publish(state, |view| view.log_start = offset);
    }

    /// The log's start is known from its segments and from `log-start-offset-checkpoint`: the checkpoint of epochs can
    /// wait for the next flush. Otherwise no space could be freed on a full disk.
    fn forget_epochs_before(&self, state: &mut State, start: Offset) {
        self.change_epochs(state, self.log_end_offset(), |epochs| epochs.truncate_from_start(start));
    }

    /// Removes segments that end below the log's start, that exceed `retention.bytes`, or whose largest timestamp is
    /// older than `retention.ms`; the latter two only if `cleanup.policy` contains `delete`. If all segments must be
    /// removed, a new one is created first; the last one stays while there is no space for this. Returns the number of
    /// removed segments.
    ///
    /// A log that is copied to remote storage goes by `local.retention.*` instead, keeps its start, and loses only what is there, after a
    /// flush. If its active segment is due, a new one begins, so that it can be copied.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn delete_old_segments(&self, now_ms: i64) -> Result<usize, LogError> {
        // A cleaning that is about to replace segments relies on them.
        let _turn = self.flush_turn.lock();
        let settings = self.removal_settings();
        // What does not depend on the flush is removed also if it fails, as on a full disk.
        let flushed = self.local_retention(settings).map_or(Ok(()), |_| self.flush_copied());
        let mut state = self.lock();
        self.check_not_failed(&state)?;
        let needed_from = self.needed_from(settings);
        let mut deleted = self.delete_while(&mut state, settings, now_ms, |_, next| {
            Ok(next.is_some_and(|next| next.base_offset <= needed_from))
        })?;
        let kept = self.local_retention(settings).unwrap_or(settings.retention);
        if let Ok(retention_bytes) = u64::try_from(kept.bytes)
            && let Some(surplus) = self.size().checked_sub(retention_bytes)
        {
            let mut surplus = surplus;
            deleted += self.delete_while(&mut state, settings, now_ms, |segment, _| {
                let left = surplus.checked_sub(segment.size());
                surplus = left.unwrap_or(surplus);
                Ok(left.is_some())
            })?;
        }
        if kept.ms >= 0 {
            deleted += self.delete_while(&mut state, settings, now_ms, |segment, _| {
                let newest_ms = match segment.largest_timestamp_ms()? {
                    // A timestamp in the future keeps its records in the log, but not on this disk (KAFKA-20609).
                    future_ms if future_ms > now_ms && self.local_retention(settings).is_some() => {
                        segment.modified_ms()?
                    }
                    largest_ms => largest_ms,
                };
                Ok(now_ms.saturating_sub(newest_ms) > kept.ms)
            })?;
        }
        if state.has_unsynced_removal {
            drop(state);
            self.sync_names()?;
            self.lock().has_unsynced_removal = false;
        }
        flushed.map(|()| deleted)
    }

    /// Removes leading segments while `is_old` holds and they end at or below the high watermark. None if the settings are no longer
    /// those that `is_old` goes by: the next call decides anew.
    pub(crate) fn delete_while(
        &self,
        state: &mut State,
        settings: RemovalSettings,
        now_ms: i64,
        mut is_old: impl FnMut(&Segment, Option<&Segment>) -> Result<bool, LogError>,
    ) -> Result<usize, LogError> {
        let view = self.view();
        let keeps_start = self.local_retention(settings).is_some();
        let mut count = 0;
        for (index, segment) in view.segments.iter().enumerate() {
            let next = view.segments.get(index + 1);
            let is_empty_active = next.is_none() && segment.size() == 0;
            if view.high_watermark < view.end_of_segment(index)
                || !is_old(segment, next.map(Arc::as_ref))?
                || is_empty_active
            {
                break;
            }
            if keeps_start && !may_leave_disk(state, &view, view.end_of_segment(index)) {
                if next.is_none()
                    && let Err(error) = self.begin_segment(state, &self.config.load(), Offset(0), now_ms)
                {
                    tracing::warn!(%error, "an old segment has to wait until it can be copied");
                }
                break;
            }
            // The source of a mirror has to confirm the last batch after each interruption.
            if keeps_start
                && self.config.load().origin == Origin::Mirror
                && view.end_of_segment(index) == view.end.offset
            {
                break;
            }
            count += 1;
        }
        if count == 0 {
            return Ok(0);
        }
        let config = self.config.load();
        if count == view.segments.len()
            && let Err(error) = self.begin_segment(state, &config, Offset(0), now_ms)
        {
            count -= 1;
            if count == 0 {
                return Err(error);
            }
            tracing::warn!(%error, "the last of the old segments has to wait");
        }
        // The disk may have taken its time until here.
        if self.removal_settings() != settings {
            return Ok(0);
        }
        let view = self.view();
        let removed = view.segments[..count].to_vec();
        let kept: Arc<[Arc<Segment>]> = view.segments[count..].into();
        let start = if keeps_start { view.log_start } else { kept[0].base_offset };
        if start > view.log_start {
            self.forget_epochs_before(state, start);
            state.producers.on_log_start_incremented(start);
        }
        state.has_unsynced_removal = true;
        self.publish(state, |view| {
            view.segments = kept;
            view.log_start = view.log_start.max(start);
        });
        self.remove_segments(state, &removed, now_ms.saturating_add(config.file_delete_delay_ms))?;
        let latest = state.snapshots.latest().unwrap_or(Offset(0));
        state.snapshots.set_last_offset(latest);
        Ok(count)
    }

    /// The log's start, unless a recovery finds it in the name of the first segment, even after a power failure.
    pub(crate) fn start_to_checkpoint(&self) -> Option<Offset> {
        let state = self.lock();
        let start = self.log_start_offset();
        (state.has_unsynced_removal || self.is_tiered() || start > self.first_segment_offset())
            .then_some(start)
    }

    /// Whether [`Log::delete_old_segments`] would remove a segment whatever its age: remote storage has taken its place.
    pub fn has_needless_segment(&self) -> bool {
        self.view()
            .segments
            .get(1)
            .is_some_and(|second| second.base_offset <= self.needed_from(self.removal_settings()))
    }

    /// The offset below which no segment has to stay on the disk.
    fn needed_from(&self, settings: RemovalSettings) -> Offset {
        let view = self.view();
        match self.local_retention(settings) {
            Some(_) if self.config.load().storage_mode == StorageMode::Diskless => view.copied_end(),
            Some(_) => view.local_start(),
            None => view.log_start,
        }
    }

    fn local_retention(&self, settings: RemovalSettings) -> Option<Extent> {
        settings.local_retention.filter(|_| self.settings.has_remote_storage)
    }

    /// Marks the files of removed segments for deletion, with the producer snapshots at their beginnings.
    pub(crate) fn remove_segments(
        &self,
        state: &mut State,
        segments: &[Arc<Segment>],
        remove_at_ms: i64,
    ) -> Result<(), LogError> {
        for segment in segments {
            let mut paths = segment.mark_deleted()?;
            paths.extend(state.snapshots.mark_deleted(segment.base_offset)?);
            state.deleted.extend(paths.into_iter().map(|path| DeletedFile { path, remove_at_ms }));
        }
        Ok(())
    }

    /// Removes files that were marked `file.delete.delay.ms` ago. Returns how many.
    ///
    /// # Errors
    /// If the disk fails; the next call tries the file again.
    pub fn remove_expired_files(&self, now_ms: i64) -> Result<usize, LogError> {
        let expired: Vec<DeletedFile> = {
            let mut state = self.lock();
            let deleted = std::mem::take(&mut state.deleted);
            let (expired, waiting) = deleted.into_iter().partition(|file| file.remove_at_ms <= now_ms);
            state.deleted = waiting;
            expired
        };
        let (mut removed, mut result) = (0, Ok(()));
        for file in expired {
            // The directory may have been renamed since.
            let path = file.path.file_name().map_or_else(|| file.path.clone(), |name| self.path().join(name));
            match self.directory.disk.remove_file(&path) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    self.lock().deleted.push(file);
                    result = result.and(Err(LogError::io(&path)(error)));
                }
                _ => removed += 1,
            }
        }
        result.map(|()| removed)
    }

    /// When the next marked file may be removed, in milliseconds.
    pub fn next_file_removal_ms(&self) -> Option<i64> {
        self.lock().deleted.iter().map(|file| file.remove_at_ms).min()
    }
}
