//! A replica that begins where remote storage ends.

use std::sync::Arc;

use replication::{LeaderEpochs, ProducerState};
use types::Offset;

use crate::log::State;
use crate::segment::Segment;
use crate::view::LogEnd;
use crate::{Log, LogError, ProducerEntry};

/// What a replica would know if it had read the records in remote storage.
#[derive(Clone, Debug)]
pub struct TierStart {
    /// The log start of its leader.
    pub log_start: Offset,
    /// The offset after a segment in remote storage; above `log_start`.
    pub local_start: Offset,
    /// The epochs of the records below it.
    pub epochs: LeaderEpochs,
    /// The producers there.
    pub producers: Vec<ProducerEntry>,
}

impl Log {
    /// Moves the end of a log that is empty at `start.log_start`. Epochs and producers are durable before the new segment exists, and an
    /// opening removes both unless it does.
    pub(crate) fn skip_tier(&self, start: &TierStart, now_ms: i64) -> Result<(), LogError> {
        let _turn = self.flush_turn.lock();
        let _left = self.leave_journal()?;
        let mut state = self.lock();
        self.check_not_failed(&state)?;
        let (view, offset) = (self.view(), start.local_start);
        assert!(view.size() == 0 && view.end.offset < offset, "only an empty log skips records");
        let expiration_ms = self.settings.producer_id_expiration.ms();
        let producers = ProducerState::from_snapshot(offset, start.producers.clone(), now_ms, expiration_ms);
        let first = match self.prepare_skip(&mut state, start, &producers, now_ms) {
            Ok(first) => first,
            Err(error) => return self.start_over(&mut state, start.log_start, now_ms).and(Err(error)),
        };
        state.producers = producers;
        state.snapshots.set_last_offset(offset);
        self.publish(&state, |view| {
            view.segments = [Arc::new(first)].into();
            (view.tiered_end, view.high_watermark, view.recovery_point) = (Some(offset), offset, offset);
            view.end = LogEnd { offset, base_offset: offset, position: 0 };
        });
        let removed =
            self.remove_segments(&mut state, &view.segments, now_ms).and_then(|()| self.sync_directory());
        state.has_failed |= removed.is_err();
        removed
    }

    fn prepare_skip(
        &self,
        state: &mut State,
        start: &TierStart,
        producers: &ProducerState,
        now_ms: i64,
    ) -> Result<Segment, LogError> {
        self.change_epochs(state, start.log_start, |epochs| {
            epochs.clone_from(&start.epochs);
            epochs.truncate_from_end(start.local_start);
            epochs.truncate_from_start(start.log_start);
            true
        });
        self.write_epochs_at_once(state)?;
        state.snapshots.take_durably(producers)?;
        Segment::create(&self.directory, start.local_start, now_ms, self.roll_jitter_ms(&self.config.load()))
    }
}
