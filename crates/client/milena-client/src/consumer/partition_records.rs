//! The records of one partition from one Fetch response.

use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use record::{AnyBatch, BatchHeader, Batches, Limits, RecordBatch, RecordView, RecordsPosition};
use types::{LeaderEpoch, Mutex, Offset, TopicPartition};

use crate::consumer::aborted_transactions::AbortedTransactions;
use crate::consumer::machine::Position;
use crate::error::ClientError;

/// The limit in bytes for keeping a decompressed batch that several polls return in parts. A larger batch is
/// decompressed again for each part.
const INFLATED_MAX: usize = 64 << 20;

/// Where the next part of a batch begins. It is kept so that the batch is decompressed and decoded only once
/// for all parts.
#[derive(Clone, Debug)]
struct Cursor {
    /// The offset of the first record of the next part.
    offset: Offset,
    /// The batch without compression.
    batch: RecordBatch,
    at: RecordsPosition,
}

/// Records of one partition, in the order of the log.
///
/// Example: [`consumer`](crate::consumer).
#[derive(Clone, Debug)]
pub struct PartitionRecords {
    /// The topic and partition.
    pub partition: TopicPartition,
    /// The offset of the first requested record. The first batch may begin earlier; its earlier records are
    /// skipped.
    pub position: Offset,
    /// The offset after the last record, where the next poll continues.
    pub next_position: Offset,
    /// The high watermark: the first offset that is not yet replicated to all in-sync replicas.
    pub high_watermark: Offset,
    pub(super) batches: Bytes,
    pub(super) aborted: Option<AbortedTransactions>,
    pub(super) check_crcs: bool,
    /// The position after the last part of a batch. All parts of a Fetch response share it.
    pub(super) cursor: SharedCursor,
}

#[derive(Clone, Debug, Default)]
pub(super) struct SharedCursor(Arc<Mutex<Option<Cursor>>>);

impl SharedCursor {
    fn take(&self) -> Option<Cursor> {
        self.0.lock().take()
    }

    fn put(&self, cursor: Cursor) {
        *self.0.lock() = Some(cursor);
    }
}

impl PartitionRecords {
    /// The size of the batches that hold the records, as the broker has sent them.
    pub fn batch_bytes(&self) -> usize {
        self.batches.len()
    }

    /// Calls `visit` with each record in order, until it returns `Break`. Records of aborted transactions are
    /// skipped with `read_committed`.
    ///
    /// # Errors
    /// If the batches are damaged.
    pub fn for_each<B>(
        &self,
        mut visit: impl FnMut(RecordView<'_>) -> ControlFlow<B>,
    ) -> Result<ControlFlow<B>, ClientError> {
        self.for_each_with_batch(|_, record| visit(record))
    }

    /// Same as [`Self::for_each`], but also passes the header of the record's batch. It is `None` for the old
    /// formats with magic 0 or 1, which have neither producer ids nor leader epochs.
    ///
    /// # Errors
    /// If the batches are damaged.
    pub fn for_each_with_batch<B>(
        &self,
        mut visit: impl FnMut(Option<&BatchHeader>, RecordView<'_>) -> ControlFlow<B>,
    ) -> Result<ControlFlow<B>, ClientError> {
        let limits = Limits::default();
        let mut aborted = self.aborted.clone();
        for batch in Batches::new(self.batches.clone()) {
            let batch = batch.map_err(|error| self.corrupt(&error))?;
            // The records of this batch were returned by an earlier poll, but it may begin or end a
            // transaction.
            let is_behind = batch.last_offset() < self.position;
            if is_behind && aborted.is_none() {
                continue;
            }
            let header = batch.header();
            let base = header.base_offset();
            if base.is_some_and(|base| base >= self.next_position) {
                break;
            }
            let begins_inside = base.is_none_or(|base| base < self.position);
            let is_part = !is_behind && (begins_inside || batch.last_offset() >= self.next_position);
            let cursor = if is_part { self.cursor.take() } else { None }.filter(|cursor| {
                cursor.offset == self.position && Some(cursor.batch.header().base_offset) == base
            });
            if self.check_crcs && cursor.is_none() {
                batch.verify_crc().map_err(|error| self.corrupt(&error))?;
            }
            if let AnyBatch::Batch(batch) = &batch {
                let hidden = match &mut aborted {
                    Some(aborted) => aborted.hide(batch, limits).map_err(|error| self.corrupt(&error))?,
                    None => batch.header().attributes.is_control(),
                };
                if hidden || is_behind {
                    continue;
                }
            }
            if let AnyBatch::Batch(batch) = &batch
                && is_part
            {
                if let ControlFlow::Break(with) = self.visit_part(batch, cursor, limits, &mut visit)? {
                    return Ok(ControlFlow::Break(with));
                }
                continue;
            }
            let mut records = batch.records(limits).map_err(|error| self.corrupt(&error))?;
            while let Some(record) = records.next().map_err(|error| self.corrupt(&error))? {
                if record.offset >= self.next_position {
                    return Ok(ControlFlow::Continue(()));
                }
                if record.offset >= self.position
                    && let ControlFlow::Break(with) = visit(header.as_batch(), record)
                {
                    return Ok(ControlFlow::Break(with));
                }
            }
        }
        Ok(ControlFlow::Continue(()))
    }

    /// Copies the batches, so that they no longer keep their whole Fetch response in memory.
    #[doc(hidden)]
    pub fn detach(&mut self) {
        self.batches = Bytes::copy_from_slice(&self.batches);
    }

    /// Removes and returns the next batch that is neither aborted nor a marker, for readers that merge
    /// partitions. It may have records outside `position..next_position`, which the caller has to skip.
    ///
    /// # Errors
    /// If the batch is damaged.
    #[doc(hidden)]
    pub fn take_batch(&mut self) -> Result<Option<AnyBatch>, ClientError> {
        while let Some(batch) = Batches::new(self.batches.clone()).next() {
            let batch = batch.map_err(|error| self.corrupt(&error))?;
            self.batches = self.batches.slice(batch.size()..);
            if self.check_crcs {
                batch.verify_crc().map_err(|error| self.corrupt(&error))?;
            }
            let is_hidden = match (&batch, &mut self.aborted) {
                (AnyBatch::Batch(batch), Some(aborted)) => aborted.hide(batch, Limits::default()),
                (AnyBatch::Batch(batch), None) => Ok(batch.header().attributes.is_control()),
                _ => Ok(false),
            };
            if !is_hidden.map_err(|error| self.corrupt(&error))? {
                return Ok(Some(batch));
            }
        }
        Ok(None)
    }

    /// Calls `visit` with the records of a batch that belong to this part, and saves where the next part
    /// begins.
    fn visit_part<B>(
        &self,
        batch: &RecordBatch,
        cursor: Option<Cursor>,
        limits: Limits,
        visit: &mut impl FnMut(Option<&BatchHeader>, RecordView<'_>) -> ControlFlow<B>,
    ) -> Result<ControlFlow<B>, ClientError> {
        let corrupt = |error| self.corrupt(&error);
        let (plain, from) = match cursor {
            Some(cursor) => (Some(cursor.batch), Some(cursor.at)),
            None => (batch.inflated(limits, INFLATED_MAX).map_err(corrupt)?, None),
        };
        let plain = plain.as_ref().unwrap_or(batch);
        let records = match from {
            Some(at) => plain.records_from(at, limits),
            None => plain.records(limits),
        };
        let mut records = records.map_err(corrupt)?;
        loop {
            let at = records.position();
            let Some(record) = records.next().map_err(corrupt)? else { return Ok(ControlFlow::Continue(())) };
            if record.offset >= self.next_position {
                if let Some(at) = at {
                    self.cursor.put(Cursor { offset: self.next_position, batch: plain.clone(), at });
                }
                return Ok(ControlFlow::Continue(()));
            }
            if record.offset >= self.position
                && let ControlFlow::Break(with) = visit(Some(batch.header()), record)
            {
                return Ok(ControlFlow::Break(with));
            }
        }
    }

    /// Splits off the first records, at most `max`: whole batches, or a part of the first batch if it has
    /// more records. Returns them with the leader epoch of the last record. Returns `None` if all records
    /// fit, and then changes nothing.
    pub(super) fn part_front(&mut self, max: usize) -> Option<(Self, LeaderEpoch)> {
        let max = i64::try_from(max.max(1)).unwrap_or(i64::MAX);
        let (mut count, mut bytes) = (0, 0);
        let mut end = None;
        for batch in Batches::new(self.batches.clone()).map_while(Result::ok) {
            let epoch = epoch_of(&batch);
            let next = batch.last_offset().plus(1);
            if next > self.position {
                let first =
                    batch.header().base_offset().map_or(self.position, |base| base.max(self.position));
                // Offsets increase, so that there are at most this many records.
                count += next.0 - first.0;
                if count > max {
                    end = end.or(Some((first.plus(max), epoch, bytes)));
                    break;
                }
                end = Some((next, epoch, bytes + batch.size()));
            }
            bytes += batch.size();
        }
        let (end, epoch, bytes) = end.filter(|(end, ..)| *end < self.next_position)?;
        let front = Self { next_position: end, ..self.clone() };
        self.position = end;
        if self.aborted.is_none() {
            self.batches = self.batches.slice(bytes..);
        }
        Some((front, epoch))
    }

    /// The leader epoch of the batch that contains this offset.
    pub(super) fn epoch_at(&self, offset: Offset) -> LeaderEpoch {
        let mut batches = Batches::new(self.batches.clone()).map_while(Result::ok);
        let batch = batches.find(|batch| batch.last_offset() >= offset);
        batch.as_ref().map_or(LeaderEpoch::NONE, epoch_of)
    }

    fn corrupt(&self, error: &dyn std::fmt::Display) -> ClientError {
        corrupt(&self.partition, self.position, error)
    }
}

/// The position after the last complete batch.
///
/// # Errors
/// `CorruptRecords` if a batch is damaged, or if none is complete. Brokers always return the first batch
/// completely, however large it is (KIP-74).
pub(super) fn next_position(
    partition: &TopicPartition,
    position: Offset,
    batches: &Bytes,
) -> Result<Position, ClientError> {
    let mut next = None;
    for batch in Batches::new(batches.clone()) {
        let batch = batch.map_err(|error| corrupt(partition, position, &error))?;
        next = Some(Position { offset: batch.last_offset().plus(1), epoch: epoch_of(&batch) });
    }
    next.ok_or_else(|| corrupt(partition, position, &"the broker has sent no complete batch"))
}

fn epoch_of(batch: &AnyBatch) -> LeaderEpoch {
    match batch {
        AnyBatch::Batch(batch) => batch.header().partition_leader_epoch,
        _ => LeaderEpoch::NONE,
    }
}

fn corrupt(partition: &TopicPartition, position: Offset, error: &dyn std::fmt::Display) -> ClientError {
    ClientError::CorruptRecords {
        subject: partition.to_string(),
        offset: position.0,
        reason: error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use record::{BatchBuilder, BatchOptions, Codec, Compression};

    use super::*;

    fn batch(base: i64, count: i64) -> Bytes {
        let compression = Compression::of(Codec::Zstd);
        let options = BatchOptions { base_offset: Offset(base), compression, ..BatchOptions::default() };
        let mut builder = BatchBuilder::new(options).expect("a level of the codec");
        for offset in base..base + count {
            builder.append(0, None, Some(offset.to_string().as_bytes()), &[]).expect("fits");
        }
        builder.build().expect("builds").expect("has records")
    }

    fn two_batches() -> PartitionRecords {
        PartitionRecords {
            partition: TopicPartition::new("t", 0),
            position: Offset(0),
            next_position: Offset(20),
            high_watermark: Offset(20),
            batches: [batch(0, 10), batch(10, 10)].concat().into(),
            aborted: None,
            check_crcs: true,
            cursor: SharedCursor::default(),
        }
    }

    #[test]
    fn every_record_comes_with_the_header_of_its_batch() {
        let mut rest = two_batches();
        let (front, _) = rest.part_front(4).expect("there are more");
        let mut read = Vec::new();
        for part in [front, rest] {
            let whole = part.for_each_with_batch(|batch, record| {
                let header = batch.expect("of magic 2");
                assert_eq!(header.attributes.codec(), Ok(Codec::Zstd), "as it was sent, not as it is held");
                read.push((record.offset.0, header.base_offset.0));
                ControlFlow::<()>::Continue(())
            });
            assert_eq!(whole, Ok(ControlFlow::Continue(())));
        }
        assert_eq!(read, (0..20).map(|offset| (offset, offset / 10 * 10)).collect::<Vec<(i64, i64)>>());
    }

    #[test]
    fn each_part_of_a_batch_goes_on_where_the_one_before_ended() {
        let mut rest = two_batches();
        let mut read = Vec::new();
        let mut cuts = Vec::new();
        loop {
            let part = rest.part_front(4).map(|(front, _)| front);
            let part = part.as_ref().unwrap_or(&rest);
            let whole = part.for_each(|record| {
                read.push(record.offset.0);
                ControlFlow::<()>::Continue(())
            });
            assert_eq!(whole, Ok(ControlFlow::Continue(())));
            let cursor = part.cursor.take();
            cuts.push(cursor.as_ref().map(|cursor| (cursor.offset.0, cursor.batch.header().base_offset.0)));
            cursor.into_iter().for_each(|cursor| part.cursor.put(cursor));
            if part.next_position == Offset(20) {
                break;
            }
        }
        assert_eq!(read, (0..20).collect::<Vec<i64>>());
        let inside = |offset, base| Some((offset, base));
        assert_eq!(cuts, [inside(4, 0), inside(8, 0), None, inside(14, 10), inside(18, 10), None]);
    }
}
