//! Writing batches to the end of a segment, and decides when it is full.

use std::io::IoSlice;
use std::sync::atomic::Ordering;

use ::io::DiskFile;
use bytes::Bytes;
use smallvec::SmallVec;
use types::Offset;

use super::Segment;
use super::header::BatchHeader;
use crate::index::TimestampOffset;
use crate::{IoMode, LogError};

/// The rules of when a segment is full.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RollRules {
    /// `segment.bytes`.
    pub(crate) segment_bytes: u64,
    /// `segment.ms`, or less because of `max.compaction.lag.ms`.
    pub(crate) segment_ms: i64,
    /// `segment.index.bytes`.
    pub(crate) index_bytes: usize,
    pub(crate) now_ms: i64,
}

/// The batches of an append.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Incoming {
    /// Pointers count with the sizes of their batches.
    pub(crate) bytes: u64,
    pub(crate) begins_with_pointer: bool,
    pub(crate) max_timestamp_ms: i64,
    pub(crate) last_offset: Offset,
}

/// Where the batches of an append are when it returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AppendTarget {
    /// They may be only in the memory of this process, see [`crate::OpenFiles::with_tails`].
    Tail,
    /// The operating system has them and all earlier ones, so they survive the end of this process.
    File,
}

impl Segment {
    /// Whether `incoming` belongs into a new segment.
    pub(crate) fn should_roll(&self, rules: RollRules, incoming: Incoming) -> Result<bool, LogError> {
        let size = self.data_bytes();
        Ok(size + incoming.bytes > rules.segment_bytes
            || (size > 0 && incoming.begins_with_pointer && self.pointers().is_none())
            || (size > 0 && self.has_waited(rules, incoming)?)
            || self.offset_index.is_full(rules.index_bytes)?
            || self.time_index.is_full(rules.index_bytes)?
            || !self.can_hold(incoming.last_offset))
    }

    /// Whether the indexes can express `offset`.
    pub(crate) fn can_hold(&self, offset: Offset) -> bool {
        (0..=i64::from(i32::MAX)).contains(&(offset.0 - self.base_offset.0))
    }

    fn has_waited(&self, rules: RollRules, incoming: Incoming) -> Result<bool, LogError> {
        let first = self.first_timestamp_ms()?;
        let progress = self.progress();
        let waited_ms =
            if first >= 0 { incoming.max_timestamp_ms - first } else { rules.now_ms - progress.created_ms };
        Ok(waited_ms > rules.segment_ms.saturating_sub(progress.roll_jitter_ms))
    }

    /// Largest timestamp of the first batch; −1 if it has none.
    pub(crate) fn first_timestamp_ms(&self) -> Result<i64, LogError> {
        let known = self.progress().first_batch_timestamp_ms;
        if let Some(first) = known {
            return Ok(first);
        }
        let first = self.first_batch()?.map_or(-1, |batch| batch.header.max_timestamp_ms);
        self.progress().first_batch_timestamp_ms = Some(first);
        Ok(first)
    }

    /// Appends whole batches, and indexes them. `headers` are those of the batches that the `chunks` form, in order.
    ///
    /// # Errors
    /// After a failed write, the file is truncated to its old size; [`LogError::Failed`] if this failed, too, or an
    /// index could not be written, and the segment must accept no more appends.
    pub(crate) fn append(
        &self,
        chunks: &[Bytes],
        headers: &[BatchHeader],
        index_interval_bytes: u64,
        target: AppendTarget,
    ) -> Result<(), LogError> {
        let start = self.size();
        let file = self.file(IoMode::Blocking)?;
        let mut slices: SmallVec<IoSlice<'_>, 4> = chunks.iter().map(|chunk| IoSlice::new(chunk)).collect();
        let appended = match target {
            AppendTarget::Tail => file.append_to_tail(&mut slices, start),
            AppendTarget::File => file.append(&mut slices, start),
        };
        if let Err(error) = appended {
            let path = self.path();
            return match file.set_len(start) {
                Ok(()) => Err(LogError::io(path)(error)),
                Err(_) => Err(LogError::Failed { path }),
            };
        }
        self.index_batches(headers, start, index_interval_bytes)
            .map_err(|_| LogError::Failed { path: self.path() })?;
        // Both at once: a sync up to the old size closes the file.
        let mut progress = self.progress();
        progress.may_have_reserved |= target == AppendTarget::Tail && matches!(file, DiskFile::Tailed(_));
        progress.unsynced = Some(file);
        self.size
            .store(start + chunks.iter().map(|chunk| chunk.len() as u64).sum::<u64>(), Ordering::Release);
        drop(progress);
        self.newest.lock().add(headers, start);
        self.note_pointers(headers.first()).map_err(|_| LogError::Failed { path: self.path() })
    }

    /// Entries are at the same positions as Apache Kafka's: before a batch, if more than the interval was appended
    /// since the batch of the last entry began.
    fn index_batches(&self, headers: &[BatchHeader], start: u64, interval: u64) -> Result<(), LogError> {
        let mut max_timestamp = self.max_timestamp()?;
        let mut bytes_since = self.progress().bytes_since_index_entry;
        let mut position = start;
        for header in headers {
            if header.max_timestamp_ms > max_timestamp.timestamp_ms {
                max_timestamp =
                    TimestampOffset { timestamp_ms: header.max_timestamp_ms, offset: header.last_offset };
            }
            if bytes_since > interval {
                self.offset_index.append(header.last_offset, position)?;
                self.time_index.maybe_append(max_timestamp)?;
                self.write_due_entries();
                bytes_since = 0;
            }
            position += header.size;
            bytes_since += header.size;
        }
        let mut progress = self.progress();
        progress.max_timestamp = Some(max_timestamp);
        progress.bytes_since_index_entry = bytes_since;
        if start == 0 {
            progress.first_batch_timestamp_ms = headers.first().map(|header| header.max_timestamp_ms);
        }
        Ok(())
    }
}
