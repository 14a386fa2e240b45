//! Checks a segment after an unclean stop: every batch's checksum, and new indexes.

use std::ops::Range;

use bytes::Bytes;
use replication::producer_state::EndTransactionMarker;
use types::Offset;

use super::Segment;
use super::header::{BatchHeader, LENGTH};
use super::scan::{CHECK_BYTES, HeaderScan, Located, WALK_BYTES};
use crate::index::{AbortedTransaction, TimestampOffset};
use crate::{IoMode, LogError, control};

/// The last index entry below the recovery point, where checking begins.
#[derive(Clone, Copy, Debug)]
struct Trusted {
    /// First offset of its batch.
    first_offset: Offset,
    /// Last offset of its batch, which is in the entry.
    entry_offset: Offset,
    position: u64,
    /// The largest timestamp up to there.
    max_timestamp: TimestampOffset,
}

/// The progress of the checks.
#[derive(Clone, Copy, Debug)]
struct Reached {
    position: u64,
    max_timestamp: TimestampOffset,
    bytes_since_index_entry: u64,
}

/// Called for every intact batch, with the decision in a control batch; returns the aborted transaction that it ends.
pub(crate) type Observer<'a> =
    dyn FnMut(&BatchHeader, Option<EndTransactionMarker>) -> Option<AbortedTransaction> + 'a;

impl Segment {
    /// Where the checks must begin to include everything at or above `recovery_point`: at the last index entry below
    /// it, if that entry points to its batch; else at the start. Returns the offset from which batches will be passed
    /// to the observer.
    pub(crate) fn check_start(&self, recovery_point: Offset) -> Result<Option<Offset>, LogError> {
        Ok(self.trusted(recovery_point)?.map(|trusted| trusted.first_offset))
    }

    /// The position of the batch at [`Segment::check_start`], in bytes.
    pub(crate) fn check_position(&self, recovery_point: Offset) -> Result<u64, LogError> {
        Ok(self.trusted(recovery_point)?.map_or(0, |trusted| trusted.position))
    }

    /// The position of the first damaged batch from `position` on that has some of `offsets`, or whose header cannot be read.
    pub(crate) fn first_damage(
        &self,
        mut position: u64,
        offsets: Range<Offset>,
    ) -> Result<Option<u64>, LogError> {
        let (mut scan, mut next_offset) = (self.scan(position, CHECK_BYTES), self.base_offset);
        while position < self.size() && next_offset < offsets.end {
            let header = match scan.next() {
                Ok(Some(batch)) if batch.header.last_offset < offsets.start || scan.is_intact(&batch)? => {
                    batch.header
                }
                Ok(_) | Err(LogError::Corrupt { .. }) => return Ok(Some(position)),
                Err(error) => return Err(error),
            };
            position += header.size;
            next_offset = header.last_offset.plus(1);
        }
        Ok(None)
    }

    fn trusted(&self, recovery_point: Offset) -> Result<Option<Trusted>, LogError> {
        // The last segment's indexes are not durable; after a power failure they may be wrong.
        self.offset_index.truncate_unless_ascending()?;
        self.time_index.truncate_unless_ascending()?;
        let entry = self.offset_index.lookup_below(recovery_point)?;
        let is_sound = (1..self.size()).contains(&entry.position) && entry.offset < recovery_point;
        if !is_sound || self.transaction_index.check().is_err() {
            return Ok(None);
        }
        let mut scan = self.scan(entry.position, LENGTH);
        let batch = match scan.next() {
            Ok(Some(batch)) if batch.header.base_offset <= entry.offset => batch,
            Err(error @ LogError::Io { .. }) => return Err(error),
            _ => return Ok(None),
        };
        // An entry that was written in part points into a record, whose bytes may look like a header.
        if !scan.is_intact(&batch)? {
            return Ok(None);
        }
        // With each entry of the offset index, the largest timestamp up to there was added to the time index.
        let max_timestamp = self.time_index.last_up_to(entry.offset)?;
        if batch.header.max_timestamp_ms > max_timestamp.timestamp_ms {
            return Ok(None);
        }
        let first_offset = batch.header.base_offset;
        Ok(Some(Trusted {
            first_offset,
            entry_offset: entry.offset,
            position: entry.position,
            max_timestamp,
        }))
    }

    /// Checks all batches from [`Segment::check_start`] on, truncates the file after the last intact one and completes
    /// the indexes. `observe` is called for every intact batch, with the decision in a control batch, and returns the
    /// aborted transaction that it ends. The transaction index is kept up to `producers_end`, the offset up to which
    /// the observer knew the producers. It is idempotent. Returns the number of removed bytes.
    ///
    /// # Errors
    /// Only errors of the file system: damaged parts are removed, not reported.
    pub(crate) fn recover(
        &self,
        recovery_point: Offset,
        producers_end: Offset,
        index_interval_bytes: u64,
        observe: &mut Observer<'_>,
    ) -> Result<u64, LogError> {
        let mut reached = self.cut_indexes(self.trusted(recovery_point)?, producers_end)?;
        let first_position = reached.position;
        let mut scan = self.scan(reached.position, CHECK_BYTES);
        let mut last_offset = None;
        loop {
            let located = match scan.next() {
                Ok(Some(located)) => located,
                Ok(None) | Err(LogError::Corrupt { .. }) => break,
                Err(error) => return Err(error),
            };
            let header = located.header;
            if !self.follows(&header, last_offset) || !scan.is_intact(&located)? {
                break;
            }
            self.index_recovered(&mut reached, &located, first_position, index_interval_bytes)?;
            if let Some(aborted) = observe(&header, marker(&mut scan, &located)?) {
                self.transaction_index.append(aborted)?;
            }
            last_offset = Some(header.last_offset);
        }
        let truncated_bytes = self.cut(reached.position, recovery_point)?;
        self.time_index.maybe_append(reached.max_timestamp)?;
        self.offset_index.write_out()?;
        self.time_index.write_out()?;
        let mut progress = self.progress();
        progress.max_timestamp = Some(reached.max_timestamp);
        progress.bytes_since_index_entry = 0;
        progress.first_batch_timestamp_ms = None;
        progress.may_have_reserved = true;
        Ok(truncated_bytes)
    }

    /// Whether a batch may follow one that ends with `last_offset`. Its offset is outside its checksum.
    fn follows(&self, header: &BatchHeader, last_offset: Option<Offset>) -> bool {
        last_offset.is_none_or(|last| header.base_offset > last)
            && self.can_hold(header.base_offset)
            && self.can_hold(header.last_offset)
    }

    /// Keeps only the trusted entries of the indexes; the batch of the last one is checked again, its entry stays.
    fn cut_indexes(&self, trusted: Option<Trusted>, producers_end: Offset) -> Result<Reached, LogError> {
        let Some(trusted) = trusted else {
            self.offset_index.reset()?;
            self.time_index.reset()?;
            self.transaction_index.reset()?;
            let none = TimestampOffset { timestamp_ms: -1, offset: self.base_offset };
            return Ok(Reached { position: 0, max_timestamp: none, bytes_since_index_entry: 0 });
        };
        self.offset_index.truncate_to(trusted.entry_offset.plus(1))?;
        self.time_index.truncate_to(trusted.entry_offset.plus(1))?;
        self.transaction_index.truncate_to(trusted.first_offset.max(producers_end))?;
        Ok(Reached {
            position: trusted.position,
            max_timestamp: trusted.max_timestamp,
            bytes_since_index_entry: 0,
        })
    }

    fn index_recovered(
        &self,
        reached: &mut Reached,
        located: &Located,
        first_position: u64,
        interval: u64,
    ) -> Result<(), LogError> {
        let header = &located.header;
        if header.max_timestamp_ms > reached.max_timestamp.timestamp_ms {
            reached.max_timestamp =
                TimestampOffset { timestamp_ms: header.max_timestamp_ms, offset: header.last_offset };
        }
        let is_new = located.position > first_position;
        if is_new && reached.bytes_since_index_entry > interval {
            self.offset_index.append(header.last_offset, located.position)?;
            self.time_index.maybe_append(reached.max_timestamp)?;
            self.write_due_entries();
            reached.bytes_since_index_entry = 0;
        }
        reached.bytes_since_index_entry += header.size;
        reached.position = located.position + header.size;
        Ok(())
    }

    /// Whether the last entries of both indexes match the file. Only a quick check of the ends, not a proof.
    pub(crate) fn has_sound_indexes(&self) -> Result<bool, LogError> {
        let is_sound = self.have_sound_ends()?;
        self.offset_index.release()?;
        self.time_index.release()?;
        Ok(is_sound)
    }

    fn have_sound_ends(&self) -> Result<bool, LogError> {
        let last = self.offset_index.last()?;
        let time = self.time_index.last()?;
        if last.offset < self.base_offset || time.offset < self.base_offset {
            return Ok(false);
        }
        if last.position == 0 {
            return Ok(last.offset == self.base_offset);
        }
        match self.scan(last.position, LENGTH).next() {
            Ok(Some(batch)) => Ok(batch.header.base_offset <= last.offset),
            Ok(None) | Err(LogError::Corrupt { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Creates the offset and the time index again from the headers of the batches.
    pub(crate) fn rebuild_indexes(&self, index_interval_bytes: u64) -> Result<(), LogError> {
        self.offset_index.reset()?;
        self.time_index.reset()?;
        let none = TimestampOffset { timestamp_ms: -1, offset: self.base_offset };
        let mut reached = Reached { position: 0, max_timestamp: none, bytes_since_index_entry: 0 };
        let mut scan = self.scan(0, WALK_BYTES);
        let mut last_offset = None;
        loop {
            match scan.next() {
                Ok(Some(located)) if self.follows(&located.header, last_offset) => {
                    self.index_recovered(&mut reached, &located, 0, index_interval_bytes)?;
                    last_offset = Some(located.header.last_offset);
                }
                Ok(_) | Err(LogError::Corrupt { .. }) => break,
                Err(error) => return Err(error),
            }
        }
        self.time_index.maybe_append(reached.max_timestamp)?;
        self.offset_index.write_out()?;
        self.time_index.write_out()?;
        self.progress().max_timestamp = Some(reached.max_timestamp);
        Ok(())
    }

    fn cut(&self, size: u64, recovery_point: Offset) -> Result<u64, LogError> {
        let file = self.file(IoMode::Blocking)?;
        let surplus = file.len().map_err(LogError::io(self.path()))?.saturating_sub(size);
        if surplus > 0 {
            // Durably: if the next power failure restored the removed end, it might overlap with a newer segment.
            file.set_len(size).map_err(LogError::io(self.path()))?;
            self.file.sync(&file, Some(recovery_point))?;
        }
        self.set_size(size);
        Ok(surplus)
    }
}

/// The end of a transaction in a control batch; `None` for control batches of other kinds.
pub(crate) fn marker(
    scan: &mut HeaderScan<'_>,
    located: &Located,
) -> Result<Option<EndTransactionMarker>, LogError> {
    if !located.header.is_control() || !located.header.has_producer() {
        return Ok(None);
    }
    let bytes = scan.bytes(located)?;
    Ok(bytes.and_then(|bytes| control::end_transaction_marker(Bytes::copy_from_slice(bytes))))
}
