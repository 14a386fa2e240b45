//! The checks and changes of a batch before its append by the leader (Kafka's `LogValidator`), as a pure function.
//!
//! Nothing here depends on the offset that the batch will get, and the checksum covers neither offset nor leader epoch.
//! So the expensive part, [`validate`], can run before the partition is locked, and only [`ValidatedBatch::assign`]
//! needs the log's end. The body of a batch is only copied if its records must be written again; the changed header is
//! separate.
//!
//! Differences from Apache Kafka, all for batches that no correct producer sends: records of an uncompressed batch
//! whose offsets are not consecutive are renumbered, as Kafka does for compressed ones only (it stores the wrong
//! offsets); compressed records whose own length is wrong are refused (Kafka stores them, and consumers fail); a count
//! that contradicts the offsets is always refused (Kafka: only from clients); timestamps before 1970 are also accepted
//! if a batch is written again (then Kafka fails); at most [`REJECTED_MAX`] invalid records of a batch are reported.

mod rejected;
mod work;

use std::time::Duration;

use bytes::Bytes;
use thiserror::Error;
use types::{LeaderEpoch, Offset};

use work::Work;

pub use types::AppendOrigin;

pub use rejected::{REJECTED_MAX, RejectedRecord, RejectedRecords, Rejection, RejectionKind};

use crate::{
    Attributes, BatchBuilder, BatchError, BatchHeader, BatchOptions, Batches, BuildError, Codec, Compression,
    HEADER_SIZE, Limits, RecordBatch, RecordError, RecordView, TimestampType, batches::AnyBatch,
};

/// The compression of the topic's batches (`compression.type`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TargetCompression {
    /// The codec of the producer.
    Producer,
    /// With this codec; a batch with this codec is kept, even with another level.
    Fixed(Compression),
}

/// The rules for a batch. Times in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendRules {
    /// The origin of the append.
    pub origin: AppendOrigin,
    /// The leader's epoch, stamped on the batch.
    pub leader_epoch: LeaderEpoch,
    /// The broker's clock.
    pub now_ms: i64,
    /// `message.timestamp.type`.
    pub timestamp_type: TimestampType,
    /// `message.timestamp.before.max.ms`, `i64::MAX` for no limit.
    pub timestamp_before_max_ms: i64,
    /// `message.timestamp.after.max.ms`, `i64::MAX` for no limit.
    pub timestamp_after_max_ms: i64,
    /// `compression.type`.
    pub compression: TargetCompression,
    /// `cleanup.policy` contains `compact`: every record needs a key.
    pub compacted: bool,
    /// `max.message.bytes`: largest batch in bytes, before and after compression; `None` for no limit.
    pub batch_bytes_max: Option<usize>,
    /// The limits of reading the records. The limit of a single record only applies if records are read one by one: if
    /// the batch is inspected, is written again now, or will be by a cleaning.
    pub limits: Limits,
}

/// Why a batch is not appended. The protocol's error code is in parentheses.
#[derive(Debug, Error)]
pub enum ValidateError {
    /// The batch as a whole breaks a rule (INVALID_RECORD).
    #[error(transparent)]
    Batch(#[from] InvalidBatch),
    /// Single records break rules, see [`RejectedRecords::kind`] (INVALID_RECORD or INVALID_TIMESTAMP, KIP-467).
    #[error(transparent)]
    Rejected(#[from] RejectedRecords),
    /// Header or checksum are wrong (CORRUPT_MESSAGE).
    #[error("corrupt batch")]
    Corrupt(#[from] BatchError),
    /// The records contradict the header, or cannot be decompressed (INVALID_RECORD).
    #[error("broken records")]
    Records(#[from] RecordError),
    /// Larger than `max.message.bytes`, as sent or after recompression; or larger than [`AppendRules::limits`] when it
    /// is decompressed (MESSAGE_TOO_LARGE, so that producers split it).
    #[error("{size} bytes in one batch are over the limit of {limit}")]
    TooLarge {
        /// Bytes of the batch, or of its records.
        size: usize,
        /// [`AppendRules::batch_bytes_max`], or that of the records.
        limit: usize,
    },
    /// A Produce request before version 7 with zstd (UNSUPPORTED_COMPRESSION_TYPE, KIP-110).
    #[error("zstd needs Produce version 7, this is {version}")]
    ZstdTooEarly {
        /// The request's version.
        version: i16,
    },
    /// The records could not be written again (UNKNOWN_SERVER_ERROR).
    #[error("the batch cannot be rebuilt")]
    Rebuild(#[from] BuildError),
}

/// The rule that a whole batch breaks.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum InvalidBatch {
    /// The records field has no complete batch.
    #[error("no record batch")]
    None,
    /// The records field has a second batch.
    #[error("more than one record batch")]
    Several,
    /// A message in one of the read-only formats.
    #[error("record batch of magic {magic}, only 2 is accepted")]
    Magic {
        /// 0 or 1.
        magic: u8,
    },
    /// A producer's batch does not start at offset 0.
    #[error("base offset {base_offset} where 0 is expected")]
    BaseOffset {
        /// As sent.
        base_offset: Offset,
    },
    /// Count, last offset delta and the records do not agree, or there is none.
    #[error("{count} records declared for the offsets up to delta {last_offset_delta}")]
    Count {
        /// As sent.
        count: i32,
        /// As sent.
        last_offset_delta: i32,
    },
    /// A producer sent control records.
    #[error("clients cannot write control records")]
    Control,
    /// An idempotent producer's batch has no sequence.
    #[error("sequence {base_sequence} of producer {producer_id}")]
    Sequence {
        /// As sent.
        base_sequence: types::Sequence,
        /// As sent.
        producer_id: types::ProducerId,
    },
    /// The quorum's leader appends a batch of another epoch.
    #[error("batch of epoch {batch} appended by the leader of epoch {leader}")]
    Epoch {
        /// The batch's.
        batch: LeaderEpoch,
        /// The leader's.
        leader: LeaderEpoch,
    },
}

/// The one batch of magic 2 in a records field; the bytes after it must be too few for another batch and are dropped.
pub fn single_batch(records: Bytes) -> Result<RecordBatch, ValidateError> {
    let mut batches = Batches::new(records);
    let first = batches.next().ok_or(InvalidBatch::None)??;
    let batch = match first {
        AnyBatch::Batch(batch) => batch,
        AnyBatch::Legacy(batch) => return Err(InvalidBatch::Magic { magic: batch.header().magic }.into()),
    };
    match batches.next() {
        None => Ok(batch),
        Some(Ok(_)) => Err(InvalidBatch::Several.into()),
        Some(Err(error)) => Err(error.into()),
    }
}

/// [`single_batch`] of a Produce request of this version.
pub fn single_produced_batch(records: Bytes, version: i16) -> Result<RecordBatch, ValidateError> {
    let batch = single_batch(records)?;
    // An unknown codec is detected when the records are read.
    if version < 7 && batch.codec() == Ok(Codec::Zstd) {
        return Err(ValidateError::ZstdTooEarly { version });
    }
    Ok(batch)
}

/// A batch that can be appended after its offset is assigned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValidatedBatch {
    header: BatchHeader,
    body: Bytes,
    /// Position in the batch of the first record with the largest timestamp.
    max_timestamp_index: Option<i32>,
    rebuilt: bool,
}

/// A batch in its final form for the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppendableBatch {
    /// The header, final.
    pub header: BatchHeader,
    /// The records as stored, usually the same bytes as in the request.
    pub body: Bytes,
    /// Offset of the first record with the largest timestamp; `None` if no record has a timestamp.
    pub offset_of_max_timestamp: Option<Offset>,
    /// The records were written again: with another compression, or renumbered.
    pub rebuilt: bool,
}

/// [`single_batch`], [`validate`] and [`ValidatedBatch::assign`] in one step.
pub fn validate_and_assign(
    records: Bytes,
    rules: &AppendRules,
    first_offset: Offset,
) -> Result<AppendableBatch, ValidateError> {
    Ok(validate(&single_batch(records)?, rules)?.assign(first_offset, rules.leader_epoch))
}

/// Checks a batch against the rules, and rewrites it if necessary.
///
/// One pass for the checksum, one over the records; a second one over the body only if the records are written again,
/// or the header's timestamp was wrong.
pub fn validate(batch: &RecordBatch, rules: &AppendRules) -> Result<ValidatedBatch, ValidateError> {
    Ok(validate_inspected(batch, rules, None, None)?.expect("there is no limit on time"))
}

/// As [`validate`], if this takes at most about `time`; else `None`.
pub fn validate_within(
    batch: &RecordBatch,
    rules: &AppendRules,
    time: Duration,
) -> Result<Option<ValidatedBatch>, ValidateError> {
    validate_inspected(batch, rules, Some(time), None)
}

/// Sees each record once, in order, while its batch is validated. So further rules need no second decompression.
pub type Inspector<'a> = &'a mut dyn FnMut(&RecordView<'_>);

/// As [`validate_within`], or as [`validate`] without a `time`. The inspector has seen all records if a batch is returned.
pub fn validate_inspected(
    batch: &RecordBatch,
    rules: &AppendRules,
    time: Option<Duration>,
    inspector: Option<Inspector<'_>>,
) -> Result<Option<ValidatedBatch>, ValidateError> {
    let limits = |work| time.map_or(Some(rules.limits), |time| work::limits_within(batch, rules, work, time));
    match check(batch, rules, &limits, inspector) {
        Err(Unchecked::Refused(ValidateError::Records(RecordError::TooLarge { size, limit }))) => {
            match time {
                // A batch may exceed these limits only because of the time. A call with more time will decide.
                Some(_) => Ok(None),
                None => Err(ValidateError::TooLarge { size, limit }),
            }
        }
        Err(Unchecked::Refused(error)) => Err(error),
        Err(Unchecked::TooLong) => Ok(None),
        Ok(validated) => Ok(Some(validated)),
    }
}

/// Why a check has no result.
enum Unchecked {
    Refused(ValidateError),
    TooLong,
}

impl<E: Into<ValidateError>> From<E> for Unchecked {
    fn from(error: E) -> Self {
        Self::Refused(error.into())
    }
}

/// `limits` returns the limits of the work, `None` if it would take too long.
fn check(
    batch: &RecordBatch,
    rules: &AppendRules,
    limits: &dyn Fn(Work) -> Option<Limits>,
    inspector: Option<Inspector<'_>>,
) -> Result<ValidatedBatch, Unchecked> {
    let limits_to_read = limits(Work::Read).ok_or(Unchecked::TooLong)?;
    check_batch(batch, rules)?;
    let source = batch.codec().map_err(RecordError::from)?;
    let target = match rules.compression {
        TargetCompression::Producer => Compression::of(source),
        // Control records are only compressed if they were sent compressed.
        TargetCompression::Fixed(_) if source == Codec::None && batch.header().attributes.is_control() => {
            Compression::None
        }
        TargetCompression::Fixed(compression) => compression,
    };
    let rebuild = |inspector: Option<Inspector<'_>>| {
        let limits = limits(Work::Rewrite(target)).ok_or(Unchecked::TooLong)?;
        rebuild(batch, rules, target, limits, inspector).map_err(Unchecked::Refused)
    };
    if target.codec() != source {
        return rebuild(inspector);
    }
    let mut tally = Tally::new(batch.header(), rules);
    if let Some(inspect) = inspector {
        let mut records = batch.records(limits_to_read)?;
        while let Some(record) = records.next()? {
            tally.see(record.offset, record.timestamp, record.key.is_some())?;
            inspect(&record);
        }
    } else {
        let is_read_later = rules.compacted && source != Codec::None;
        let record_bytes_max = if is_read_later { rules.limits.record_bytes_max } else { usize::MAX };
        for summary in batch.summaries(limits_to_read)? {
            let summary = summary?;
            if summary.size > record_bytes_max {
                return Err(ValidateError::TooLarge { size: summary.size, limit: record_bytes_max }.into());
            }
            tally.see(summary.offset, summary.timestamp, summary.key_size.is_some())?;
        }
    }
    if !tally.consecutive {
        return rebuild(None);
    }
    let (max_timestamp, max_timestamp_index) = tally.finish()?;
    let header = with_timestamps(batch, rules.timestamp_type, max_timestamp);
    Ok(ValidatedBatch { header, body: batch.body_bytes(), max_timestamp_index, rebuilt: false })
}

/// The rules that the header alone can break, in Kafka's order; the checksum is checked in between.
fn check_batch(batch: &RecordBatch, rules: &AppendRules) -> Result<(), ValidateError> {
    let header = batch.header();
    if rules.origin == AppendOrigin::RaftLeader && header.partition_leader_epoch != rules.leader_epoch {
        let (batch, leader) = (header.partition_leader_epoch, rules.leader_epoch);
        return Err(InvalidBatch::Epoch { batch, leader }.into());
    }
    if rules.origin == AppendOrigin::Client && header.base_offset != Offset(0) {
        return Err(InvalidBatch::BaseOffset { base_offset: header.base_offset }.into());
    }
    check_size(header.size(), rules)?;
    batch.verify_crc()?;
    if header.count <= 0 || header.last_offset_delta != header.count - 1 {
        let (count, last_offset_delta) = (header.count, header.last_offset_delta);
        return Err(InvalidBatch::Count { count, last_offset_delta }.into());
    }
    if rules.origin != AppendOrigin::Client {
        return Ok(());
    }
    if header.attributes.is_control() {
        return Err(InvalidBatch::Control.into());
    }
    if header.has_producer_id() && header.base_sequence.0 < 0 {
        let (base_sequence, producer_id) = (header.base_sequence, header.producer_id);
        return Err(InvalidBatch::Sequence { base_sequence, producer_id }.into());
    }
    Ok(())
}

fn check_size(size: usize, rules: &AppendRules) -> Result<(), ValidateError> {
    match rules.batch_bytes_max {
        Some(limit) if size > limit => Err(ValidateError::TooLarge { size, limit }),
        _ => Ok(()),
    }
}

/// The header with the timestamps for the log; the checksum is only computed again if one changes.
fn with_timestamps(batch: &RecordBatch, timestamp_type: TimestampType, max_timestamp: i64) -> BatchHeader {
    let mut header = *batch.header();
    if header.attributes.timestamp_type() == timestamp_type && header.max_timestamp == max_timestamp {
        return header;
    }
    header.attributes = header.attributes.known().with_timestamp_type(timestamp_type);
    header.max_timestamp = max_timestamp;
    header.crc = header.compute_crc(batch.body());
    header
}

/// Writes the records again, numbered from 0, as a stream from one codec to the other.
fn rebuild(
    batch: &RecordBatch,
    rules: &AppendRules,
    target: Compression,
    limits: Limits,
    mut inspector: Option<Inspector<'_>>,
) -> Result<ValidatedBatch, ValidateError> {
    let header = batch.header();
    // A growing buffer would be in memory twice each time it grows.
    let capacity = if batch.codec() == Ok(Codec::None) { header.size() } else { HEADER_SIZE };
    let options = BatchOptions {
        base_offset: Offset(0),
        compression: target,
        timestamp_type: rules.timestamp_type,
        log_append_time: rules.now_ms,
        producer_id: header.producer_id,
        producer_epoch: header.producer_epoch,
        base_sequence: header.base_sequence,
        transactional: header.attributes.is_transactional(),
        control: header.attributes.is_control(),
        ..BatchOptions::default()
    };
    let mut builder = BatchBuilder::with_capacity(options, capacity)?;
    let mut tally = Tally::new(header, rules);
    let mut records = batch.records(limits)?;
    while let Some(record) = records.next()? {
        tally.see(record.offset, record.timestamp, record.key.is_some())?;
        if let Some(inspect) = &mut inspector {
            inspect(&record);
        }
        if tally.rejected.is_empty() {
            builder.append_view(builder.next_offset(), &record)?;
            // Else a few bytes that decompress to gigabytes would be written before their size is noticed.
            check_size(builder.written_size(), rules)?;
        }
    }
    let (_, max_timestamp_index) = tally.finish()?;
    let bytes = builder.build()?.ok_or(InvalidBatch::None)?;
    let header = BatchHeader::parse(&bytes)?;
    check_size(header.size(), rules)?;
    Ok(ValidatedBatch { header, body: bytes.slice(HEADER_SIZE..), max_timestamp_index, rebuilt: true })
}

/// The data collected during the iteration over the records.
struct Tally<'a> {
    rules: &'a AppendRules,
    attributes: Attributes,
    first_offset: Offset,
    next_index: i32,
    consecutive: bool,
    max_timestamp: i64,
    max_timestamp_index: Option<i32>,
    rejected: RejectedRecords,
}

impl<'a> Tally<'a> {
    fn new(header: &BatchHeader, rules: &'a AppendRules) -> Self {
        Self {
            rules,
            attributes: header.attributes,
            first_offset: header.base_offset,
            next_index: 0,
            consecutive: true,
            max_timestamp: -1,
            max_timestamp_index: None,
            rejected: RejectedRecords::default(),
        }
    }

    /// Adds the next record. Fails early if there are too many rejections.
    fn see(&mut self, offset: Offset, timestamp: i64, has_key: bool) -> Result<(), RejectedRecords> {
        let index = self.next_index;
        self.next_index += 1;
        self.consecutive &= offset == self.first_offset.plus(i64::from(index));
        if timestamp > self.max_timestamp {
            self.max_timestamp = timestamp;
            self.max_timestamp_index = Some(index);
        }
        match rejected::reject(self.rules, self.attributes, timestamp, has_key) {
            Some(reason) => self.rejected.push(RejectedRecord { batch_index: index, reason }),
            None => Ok(()),
        }
    }

    /// The batch's largest timestamp in its final form, and the first record that has it.
    fn finish(self) -> Result<(i64, Option<i32>), RejectedRecords> {
        if !self.rejected.is_empty() {
            return Err(self.rejected);
        }
        Ok(match self.rules.timestamp_type {
            TimestampType::CreateTime => (self.max_timestamp, self.max_timestamp_index),
            TimestampType::LogAppendTime => (self.rules.now_ms, Some(0)),
        })
    }
}

impl ValidatedBatch {
    /// A batch that another broker has validated, or its pointer. With LogAppendTime, the batch gets the time `now_ms`.
    ///
    /// # Errors
    /// If the checksum is wrong.
    pub fn relayed(batch: &RecordBatch, now_ms: i64) -> Result<Self, ValidateError> {
        batch.verify_crc()?;
        let header = match batch.header().log_append_time() {
            Some(_) => with_timestamps(batch, TimestampType::LogAppendTime, now_ms),
            None => *batch.header(),
        };
        Ok(Self { header, body: batch.body_bytes(), max_timestamp_index: None, rebuilt: false })
    }

    /// The header, its offset and leader epoch not assigned yet.
    pub const fn header(&self) -> &BatchHeader {
        &self.header
    }

    /// Assigns the offset; cheap, so it can be called while the partition is locked.
    pub fn assign(self, first_offset: Offset, leader_epoch: LeaderEpoch) -> AppendableBatch {
        let mut header = self.header;
        header.base_offset = first_offset;
        header.partition_leader_epoch = leader_epoch;
        AppendableBatch {
            header,
            body: self.body,
            offset_of_max_timestamp: self
                .max_timestamp_index
                .map(|index| first_offset.plus(i64::from(index))),
            rebuilt: self.rebuilt,
        }
    }
}

impl AppendableBatch {
    /// Bytes of the whole batch.
    pub const fn size(&self) -> usize {
        self.header.size()
    }

    /// Header and body, to be written one after the other.
    pub fn chunks(&self) -> [Bytes; 2] {
        [Bytes::copy_from_slice(&self.header.to_bytes()), self.body.clone()]
    }

    /// The whole batch in one piece; copies the body.
    pub fn to_bytes(&self) -> Bytes {
        [&self.header.to_bytes()[..], &self.body].concat().into()
    }
}
