//! A segment that comes back from remote storage, and goes before the first segment of the log. It is written like a cleaned segment that
//! replaces nothing, so a crash leaves all of it or none.

use std::ops::Range;
use std::sync::Arc;

use replication::producer_state::ProducerState;
use types::Offset;

use super::error::CleanError;
use super::replace::Replacement;
use crate::{AbortedTransaction, Log, ProducerEntry, Window};

/// A segment while it is downloaded. Its methods wait for the disk. If it is dropped, its files are removed.
#[derive(Debug)]
pub struct RecalledSegment {
    replacement: Replacement,
    offsets: Range<Offset>,
    cuts: u64,
    held: HeldLog,
}

/// Keeps cleanings and moves to another directory away.
#[derive(Debug)]
struct HeldLog(Arc<Log>);

impl Drop for HeldLog {
    fn drop(&mut self) {
        self.0.cleaner.release();
    }
}

impl RecalledSegment {
    /// Begins the segment with these offsets, which end where the first segment of `log` begins.
    ///
    /// # Errors
    /// If the disk fails; [`CleanError::Overtaken`] while the log moves to another directory.
    pub fn begin(log: Arc<Log>, offsets: Range<Offset>, now_ms: i64) -> Result<Self, CleanError> {
        let held = log.cleaner.try_hold().then(|| HeldLog(log)).ok_or(CleanError::Overtaken)?;
        let cuts = held.0.lock().cuts;
        Ok(Self { replacement: Replacement::begin(&held.0, offsets.start, now_ms)?, offsets, cuts, held })
    }

    /// Adds the batches at the next offsets.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn add(&mut self, window: &Window, offsets: Range<Offset>) -> Result<(), CleanError> {
        let interval_bytes = self.held.0.config().index_interval_bytes.unsigned_abs().into();
        let append = &mut |batch: record::AnyBatch| {
            self.replacement.append(batch.bytes().to_vec(), interval_bytes).map(|()| true)
        };
        window.each_batch(offsets, append).map(drop)
    }

    /// Makes the segment a durable part of the log. `aborted` is the index of the remote segment, and `producers` are those at the end of
    /// this segment, if they are known.
    ///
    /// # Errors
    /// If the disk fails; [`CleanError::Overtaken`] if the log no longer begins at the end of the segment.
    pub fn complete(
        self,
        aborted: &[AbortedTransaction],
        producers: Option<Vec<ProducerEntry>>,
        now_ms: i64,
    ) -> Result<(), CleanError> {
        let Self { replacement, offsets, cuts, held } = self;
        let log = &held.0;
        let mut ended_here = aborted.iter().filter(|it| offsets.contains(&it.last_offset));
        ended_here.try_for_each(|entry| replacement.segment().transaction_index.append(*entry))?;
        let completed = replacement.complete(&[], now_ms, |state| {
            if state.cuts != cuts
                || log.first_segment_offset() != offsets.end
                || log.log_start_offset() >= offsets.end
            {
                return Err(CleanError::Overtaken);
            }
            state.first_dirty = None;
            if let Some(producers) = producers.filter(|_| !state.snapshots.offsets().contains(&offsets.end)) {
                state.snapshots.take_durably(&ProducerState::from_snapshot(
                    offsets.end,
                    producers,
                    0,
                    i64::MAX,
                ))?;
            }
            Ok(())
        });
        completed.map(drop)
    }
}
