//! Truncation of the log where it has diverged from its leader's.

use std::sync::Arc;

use replication::ProducerState;
use types::Offset;

use crate::log::State;
use crate::open::load_producers;
use crate::segment::Segment;
use crate::view::{LogEnd, View};
use crate::{IoMode, Log, LogError};

impl Log {
    /// Removes records at and above `offset`, in whole batches. Returns whether there were any. Epochs that began at or
    /// above the log's end are always removed. The checkpoints of a data directory are written by
    /// [`crate::log_dirs::LogDirs::truncate_to`].
    ///
    /// # Errors
    /// If the disk fails. If it is only full, the records are removed, and nothing may be appended before a retry has succeeded:
    /// removed epochs would return after a crash.
    pub fn truncate_to(&self, offset: Offset, now_ms: i64) -> Result<bool, LogError> {
        // Otherwise a flush in progress would consider later appends as synced.
        let _turn = self.flush_turn.lock();
        let _left = self.leave_journal()?;
        let mut state = self.lock();
        self.check_not_failed(&state)?;
        let view = View::clone(&self.view());
        if offset >= view.end.offset {
            self.change_epochs(&mut state, view.end.offset, |epochs| {
                epochs.truncate_from_end(view.end.offset)
            });
            self.write_epochs_at_once(&mut state)?;
            return Ok(false);
        }
        if offset < view.high_watermark {
            tracing::warn!(path = %self.path().display(), %offset, high_watermark = %view.high_watermark,
                "truncating below the high watermark");
        }
        if view.segments[0].base_offset > offset {
            // A tiered log must not forget where it starts: its leader has the rest.
            self.start_over(&mut state, offset.min(view.log_start), now_ms)?;
            return Ok(true);
        }
        let kept = view.segments.partition_point(|segment| segment.base_offset <= offset);
        let active = &view.segments[kept - 1];
        let position = active.find(offset, IoMode::Blocking)?.map_or(active.size(), |batch| batch.position);
        let end = LogEnd { offset, base_offset: active.base_offset, position };
        let result = self.cut(&mut state, &view, end, now_ms);
        state.has_failed |= result.is_err();
        result?;
        self.write_epochs_at_once(&mut state)?;
        Ok(true)
    }

    fn cut(&self, state: &mut State, view: &View, end: LogEnd, now_ms: i64) -> Result<(), LogError> {
        let offset = end.offset;
        note_truncation(state, offset);
        let kept = view.segments.partition_point(|segment| segment.base_offset <= offset);
        let active = view.segments[kept - 1].clone();
        let removed = view.segments[kept..].to_vec();
        // It becomes the active segment again: its indexes are no longer complete.
        state.unsynced_indexes.retain(|completed| completed.base_offset < active.base_offset);
        let mut next = View {
            segments: view.segments[..kept].into(),
            log_start: view.log_start.min(offset),
            tiered_end: view.tiered_end.map(|tiered_end| tiered_end.min(offset)),
            end,
            ..view.clone()
        };
        next.high_watermark = next.high_watermark.min(offset);
        next.recovery_point = next.recovery_point.min(offset);
        // Readers must not use the bytes any more before they are removed.
        self.publish(state, |view| *view = next.clone());
        let delay_ms = self.config.load().file_delete_delay_ms;
        self.remove_segments(state, &removed, now_ms.saturating_add(delay_ms))?;
        active.truncate_to(offset, now_ms)?;
        // The removed records may have been durable: after a power failure they must not reappear below later appends.
        active.sync(next.recovery_point)?;
        self.sync_directory()?;
        self.change_epochs(state, offset, |epochs| epochs.truncate_from_end(offset));
        state.note_origin(&self.config.load(), &self.epochs());
        load_producers(state, &next.segments, offset, now_ms, self.settings.producer_id_expiration.ms())?;
        // Transactions that ended below it must not block readers, even if the high watermark does not move again.
        state.producers.on_high_watermark_updated(next.high_watermark);
        self.publish(state, |_| ());
        Ok(())
    }

    /// Removes all records; the next one gets `offset`.
    ///
    /// # Errors
    /// If the disk fails. If it is only full, either nothing has changed, or as for [`Log::truncate_to`].
    pub fn truncate_fully_and_start_at(&self, offset: Offset, now_ms: i64) -> Result<(), LogError> {
        let _turn = self.flush_turn.lock();
        let _left = self.leave_journal()?;
        let mut state = self.lock();
        self.check_not_failed(&state)?;
        self.start_over(&mut state, offset, now_ms)
    }

    pub(crate) fn start_over(&self, state: &mut State, offset: Offset, now_ms: i64) -> Result<(), LogError> {
        let view = self.view();
        // It comes before anything is removed: where it cannot be created, the log stays as it is. After a crash in between, recovery
        // keeps either it or the others.
        let first = match view.segments.iter().find(|segment| segment.base_offset == offset) {
            Some(existing) => existing.clone(),
            None => {
                let jitter_ms = self.roll_jitter_ms(&self.config.load());
                Arc::new(Segment::create(&self.directory, offset, now_ms, jitter_ms)?)
            }
        };
        let result = self.replace_all(state, &view, &first, now_ms);
        state.has_failed |= result.is_err();
        result?;
        self.write_epochs_at_once(state)
    }

    /// Leaves the log with `first` alone, and empties that.
    fn replace_all(
        &self,
        state: &mut State,
        view: &View,
        first: &Arc<Segment>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let offset = first.base_offset;
        note_truncation(state, offset);
        state.unsynced_indexes.clear();
        state.producers = ProducerState::starting_at(offset);
        // Readers must not use the bytes any more before they are removed.
        self.publish(state, |view| {
            view.segments = [first.clone()].into();
            view.log_start = offset;
            view.tiered_end = None;
            view.high_watermark = offset;
            view.recovery_point = view.recovery_point.min(offset);
            view.end = LogEnd { offset, base_offset: offset, position: 0 };
        });
        let removed: Vec<_> =
            view.segments.iter().filter(|segment| segment.base_offset != offset).cloned().collect();
        let delay_ms = self.config.load().file_delete_delay_ms;
        self.remove_segments(state, &removed, now_ms.saturating_add(delay_ms))?;
        first.truncate_to(offset, now_ms)?;
        first.sync(first.base_offset)?;
        self.change_epochs(state, Offset(0), |epochs| {
            epochs.clear();
            true
        });
        state.snapshots.remove_where(|_| true)?;
        state.snapshots.set_last_offset(Offset(0));
        if let Err(error) = state.snapshots.take(&state.producers) {
            tracing::warn!(%error, "producers not recorded, a restart may have to replay more");
        }
        self.sync_directory()
    }
}

/// Later records at `offset` and above are not cleaned.
fn note_truncation(state: &mut State, offset: Offset) {
    state.cuts += 1;
    state.first_dirty = state.first_dirty.map(|first_dirty| first_dirty.min(offset));
}
