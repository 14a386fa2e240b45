//! Creation of new segments.

use std::sync::Arc;

use config::TopicConfig;
use types::Offset;

use crate::log::State;
use crate::segment::{Incoming, RollRules, Segment};
use crate::{Log, LogError};

/// Bounds the scratch file of a segment with pointers.
pub(crate) const DISKLESS_SEGMENT_BYTES_MAX: u64 = 256 << 20;

impl Log {
    /// Begins a new segment independently of the rules, for retention and tests. Returns its base offset.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn roll(&self, now_ms: i64) -> Result<Offset, LogError> {
        let mut state = self.lock();
        self.check_not_failed(&state)?;
        let config = self.config.load();
        self.begin_segment(&mut state, &config, Offset(0), now_ms)?;
        Ok(self.view().active().base_offset)
    }

    /// Begins a new segment if the active one has batches, and is older than `age_max_ms` or than the settings allow. Returns whether it did.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn roll_if_older(&self, age_max_ms: i64, now_ms: i64) -> Result<bool, LogError> {
        let active = self.view().active().clone();
        // The clock of another broker may be ahead.
        let age_ms = now_ms.saturating_sub(active.begun_ms()).saturating_abs();
        Ok(active.size() > 0
            && age_ms >= age_max_ms.min(segment_ms(&self.config.load()))
            && self.roll(now_ms).map(|_| true)?)
    }

    /// Begins a new segment if `incoming` does not belong into the active one. Returns whether it did.
    pub(crate) fn roll_for(
        &self,
        state: &mut State,
        config: &TopicConfig,
        incoming: Incoming,
        first_offset: Offset,
        now_ms: i64,
    ) -> Result<bool, LogError> {
        let view = self.view();
        let is_bounded = config.storage_mode.may_have_pointers() || view.active().pointers().is_some();
        let bytes_max = if is_bounded { DISKLESS_SEGMENT_BYTES_MAX } else { u64::MAX };
        let rules = RollRules {
            segment_bytes: u64::from(config.segment_bytes.unsigned_abs()).min(bytes_max),
            segment_ms: segment_ms(config),
            index_bytes: config.segment_index_bytes.unsigned_abs() as usize,
            now_ms,
        };
        let should_roll = view.active().should_roll(rules, incoming)?;
        if should_roll {
            // Offsets that compaction has removed at the leader are missing between the log's end and the first batch. After a crash,
            // they would look like lost records if no segment contained them.
            let is_far = incoming.last_offset.0 - view.end.offset.0 > i64::from(i32::MAX);
            let expected = if is_far { first_offset } else { view.end.offset };
            self.begin_segment(state, config, expected, now_ms)?;
        }
        Ok(should_roll)
    }

    /// Completes the active segment, begins one at `expected` or the log's end, whichever is larger, and records the
    /// producers there, so that recovery can begin with it. An existing empty segment at this offset stays. If the disk
    /// fails, the log continues with the segment that it has.
    pub(crate) fn begin_segment(
        &self,
        state: &mut State,
        config: &TopicConfig,
        expected: Offset,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let view = self.view();
        let base_offset = expected.max(view.end.offset);
        let active = view.active();
        if active.size() == 0 && active.base_offset >= base_offset {
            return Ok(());
        }
        active.become_inactive()?;
        if config.cleanup_policy.compact && view.recovery_point < view.end.offset {
            // A power failure may leave the new file without the end of an old one. A recovery cannot tell this from the gaps of
            // compaction.
            let unsynced = view.range(view.recovery_point, view.end.offset);
            let synced = unsynced.iter().try_for_each(|segment| segment.sync(view.recovery_point));
            synced.inspect_err(|error| state.has_failed |= !error.is_no_descriptor())?;
        }
        let reflected_until = state.producers.end_offset();
        state.producers.set_end_offset(base_offset);
        // The batches' file comes last: if it exists, a start assumes that the log continues there, and no later step
        // may fail.
        let jitter_ms = self.roll_jitter_ms(config);
        let begun = state
            .take_snapshot()
            .and_then(|()| Segment::create(&self.directory, base_offset, now_ms, jitter_ms));
        let segment = begun.inspect_err(|_| state.producers.set_end_offset(reflected_until))?;
        state.unsynced_indexes.push(active.clone());
        let segments = view.segments.iter().cloned().chain([Arc::new(segment)]).collect();
        self.publish(state, |view| {
            view.segments = segments;
            view.end = Log::end_at(view, view.end.offset);
        });
        Ok(())
    }

    pub(crate) fn roll_jitter_ms(&self, config: &TopicConfig) -> i64 {
        roll_jitter_ms(config, &self.entropy)
    }
}

pub(crate) fn roll_jitter_ms(config: &TopicConfig, entropy: &::io::Entropy) -> i64 {
    let bound = config.segment_jitter_ms.min(config.segment_ms);
    u64::try_from(bound).map_or(0, |bound| entropy.below(bound)).cast_signed()
}

/// Compaction must see segments in time.
fn segment_ms(config: &TopicConfig) -> i64 {
    if config.cleanup_policy.compact && config.max_compaction_lag_ms > 0 {
        config.segment_ms.min(config.max_compaction_lag_ms)
    } else {
        config.segment_ms
    }
}
