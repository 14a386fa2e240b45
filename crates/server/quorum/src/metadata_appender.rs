//! Writes to the metadata log, on a thread that may block.

use std::sync::Arc;

use bytes::Bytes;
use raft::{ControlRecord, OffsetAndEpoch};
use record::{AnyBatch, BatchHeader, Batches};
use storage::{AppendContext, AppendError, AppendOrigin, Log};
use types::{LeaderEpoch, Offset};

use crate::metadata_batch::{BatchContent, MetadataBatch, MetadataBatchError};
use crate::metadata_log::MetadataLogError;
use crate::own_features::LastLowering;

/// Why a leader's batches were not all appended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReceivedBatchError {
    /// The records are invalid: they may be intact when they are fetched again.
    #[error("offset {offset}: {source}")]
    Damaged {
        /// The offset in the log.
        offset: Offset,
        /// What is wrong.
        source: MetadataBatchError,
    },
    /// A batch does not follow the local log.
    #[error("a batch begins at offset {found} where {expected} is expected")]
    Gap {
        /// Its first offset.
        found: Offset,
        /// The end of the local log.
        expected: Offset,
    },
    /// A batch is from an older epoch than the record before it: it comes from another log.
    #[error("a batch of epoch {found} follows one of epoch {last}")]
    OlderEpoch {
        /// Its epoch.
        found: LeaderEpoch,
        /// The epoch of the last record before it.
        last: LeaderEpoch,
    },
    /// The append to the local log failed.
    #[error(transparent)]
    Log(#[from] AppendError),
}

/// Appends to the metadata log and flushes it; cheap to clone.
#[derive(Clone, Debug)]
pub struct MetadataAppender {
    log: Arc<Log>,
    lowering: LastLowering,
}

impl MetadataAppender {
    pub(crate) fn new(log: Arc<Log>, lowering: LastLowering) -> Self {
        Self { log, lowering }
    }

    /// Appends batches of `epoch`, whose offsets follow the log's end, and makes each element of `flushes` durable
    /// before the next. Returns the durable end.
    ///
    /// A flush contains one batch, and the first of an epoch also the control batch before it. So the next start can
    /// distinguish damage from a write that a crash interrupted.
    ///
    /// # Errors
    /// If the disk fails; then it is unknown which batches are on disk, so the leader must resign.
    pub fn append_and_flush(
        &self,
        flushes: Vec<Vec<Bytes>>,
        epoch: LeaderEpoch,
        now_ms: i64,
    ) -> Result<Offset, MetadataLogError> {
        for batches in flushes {
            for batch in batches {
                // Brokers know their registration by its offset, and controllers have replayed the records already.
                let staged_at = BatchHeader::parse(&batch).map(|header| header.base_offset);
                assert_eq!(
                    staged_at,
                    Ok(self.log.log_end_offset()),
                    "records get the offsets that were decided"
                );
                let context = AppendContext::of(AppendOrigin::RaftLeader, epoch, now_ms);
                self.lowering.search(batch.clone());
                self.log.append_as_leader(batch, context)?;
            }
            self.log.flush()?;
        }
        Ok(self.log.log_end_offset())
    }

    /// Appends batches from the leader unchanged, except a truncated last one and those of an epoch above `epoch`,
    /// which this replica does not know yet. Returns their control records.
    ///
    /// # Errors
    /// See [`ReceivedBatchError`], if the first batch is invalid. If a later one is, those before it are appended.
    pub(crate) fn append_as_follower(
        &self,
        records: &Bytes,
        epoch: LeaderEpoch,
        now_ms: i64,
    ) -> Result<Vec<(Offset, ControlRecord)>, ReceivedBatchError> {
        let append_bytes_max = usize::try_from(self.log.config().segment_bytes).unwrap_or(0);
        let mut control_records = Vec::new();
        let mut last =
            OffsetAndEpoch::new(self.log.log_end_offset(), self.log.latest_epoch().unwrap_or_default());
        // Nothing larger than a segment can be appended at once.
        let mut appends = vec![(0, 0)];
        for batch in Batches::new(records.clone()) {
            let batch = match check_received(batch.map_err(Into::into), last) {
                Ok(batch) => batch,
                Err(error) if appends == [(0, 0)] => return Err(error),
                // The next request returns it as the first.
                Err(_) => break,
            };
            if batch.epoch > epoch {
                break;
            }
            last = OffsetAndEpoch::new(batch.next_offset, batch.epoch);
            let (from, to) = appends.last_mut().expect("there is one from the start");
            if *to - *from + batch.size_bytes > append_bytes_max && from < to {
                let next = (*to, *to + batch.size_bytes);
                appends.push(next);
            } else {
                *to += batch.size_bytes;
            }
            if let BatchContent::Control(records) = batch.content {
                control_records.extend(records);
            }
        }
        for (from, to) in appends.into_iter().filter(|(from, to)| from < to) {
            self.log.append_as_follower(records.slice(from..to), epoch, now_ms)?;
            self.lowering.search(records.slice(from..to));
        }
        Ok(control_records)
    }

    /// Truncates the log at `offset`.
    ///
    /// # Errors
    /// If the disk fails.
    pub(crate) fn truncate_to(&self, offset: Offset, now_ms: i64) -> Result<(), MetadataLogError> {
        self.check_uncommitted(offset);
        self.log.truncate_to(offset, now_ms)?;
        Ok(())
    }

    /// Removes all records; the next one gets `offset`.
    ///
    /// # Errors
    /// If the disk fails.
    pub(crate) fn begin_at(&self, offset: Offset, now_ms: i64) -> Result<(), MetadataLogError> {
        self.check_uncommitted(offset);
        Ok(self.log.truncate_fully_and_start_at(offset, now_ms)?)
    }

    /// The consensus machine refuses a leader that lacks committed records: this is the other end of that path. After a start, it knows
    /// of none, and follows every leader; until then, the high watermark is the log's start.
    fn check_uncommitted(&self, offset: Offset) {
        let high_watermark = self.log.high_watermark();
        assert!(
            offset >= high_watermark || high_watermark <= self.log.log_start_offset(),
            "records below {high_watermark} are committed, and stay"
        );
    }

    /// Makes all appended batches durable.
    ///
    /// # Errors
    /// If the disk fails.
    pub(crate) fn flush(&self) -> Result<(), MetadataLogError> {
        Ok(self.log.flush()?)
    }

    /// Makes everything durable for a clean stop.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn close(&self) -> Result<(), MetadataLogError> {
        Ok(self.log.close()?)
    }
}

/// Checks a received batch, which must follow `last`.
fn check_received(
    batch: Result<AnyBatch, MetadataBatchError>,
    last: OffsetAndEpoch,
) -> Result<MetadataBatch, ReceivedBatchError> {
    let damaged = |source| ReceivedBatchError::Damaged { offset: last.offset, source };
    let batch = MetadataBatch::read(&batch.map_err(damaged)?).map_err(damaged)?;
    if batch.base_offset != last.offset {
        return Err(ReceivedBatchError::Gap { found: batch.base_offset, expected: last.offset });
    }
    if batch.epoch < last.epoch {
        return Err(ReceivedBatchError::OlderEpoch { found: batch.epoch, last: last.epoch });
    }
    Ok(batch)
}
