//! Appending: as the partition's leader, which checks and numbers the records, or as a follower, which appends them
//! unchanged.
//!
//! *Order:* what can be checked without the log's end is checked before the append mutex is taken. Under it: producer
//! state, leader epoch (the next flush writes it down), roll, the index of aborted transactions, the batches, indexes,
//! and the new view for readers. A refused batch changes nothing.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use config::{CompressionSetting, SchemaValidation, TimestampType, TopicConfig};
use record::Pointer;
use record::validate::{self, Inspector, ValidateError, ValidatedBatch};
use record::{Batches, Compression, RecordBatch};
use replication::producer_state::{
    AppendOrigin, AppendRules, BatchContent, BatchMetadata, ProducerBatch, ProducerStateError,
    VerificationGuard,
};
use smallvec::SmallVec;
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use crate::log::State;
use crate::segment::header::{BatchHeader, Parsed};
use crate::transactions::aborted_by;
use crate::{AppendTarget, IoMode, Log, LogError, control, limits};

/// The context of an append as leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendContext {
    /// The origin of the records, which decides which checks apply.
    pub origin: AppendOrigin,
    /// The leader's epoch; stamped on the batches.
    pub leader_epoch: LeaderEpoch,
    /// Wall-clock time in milliseconds: for timestamps and rolls.
    pub now_ms: i64,
    /// Required for the first records of a transaction (KIP-890).
    pub guard: Option<VerificationGuard>,
    /// The `transaction.version` of a marker.
    pub transaction_version: i16,
    /// [`AppendTarget::File`] if the batch is acknowledged before it is durable.
    pub target: AppendTarget,
}

impl AppendContext {
    /// A produce request.
    pub fn client(leader_epoch: LeaderEpoch, now_ms: i64) -> Self {
        let (origin, target) = (AppendOrigin::Client, AppendTarget::Tail);
        Self { origin, leader_epoch, now_ms, guard: None, transaction_version: 0, target }
    }

    /// Not a producer.
    pub fn of(origin: AppendOrigin, leader_epoch: LeaderEpoch, now_ms: i64) -> Self {
        Self { origin, ..Self::client(leader_epoch, now_ms) }
    }
}

/// The result of an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppendInfo {
    /// Offset of the first record appended, or of the earlier copy of a duplicate batch.
    pub first_offset: Offset,
    /// Offset of the last record.
    pub last_offset: Offset,
    /// Largest timestamp in milliseconds; −1 if there is none.
    pub max_timestamp_ms: i64,
    /// First record with it, if the records were decoded.
    pub offset_of_max_timestamp: Option<Offset>,
    /// The broker's time for topics with LogAppendTime, or the original time of a duplicate batch; else −1.
    pub log_append_time_ms: i64,
    /// First offset that can be read.
    pub log_start_offset: Offset,
    /// Bytes appended; 0 for a duplicate batch.
    pub bytes: u64,
    /// Nothing was written: the log already has this batch.
    pub is_duplicate: bool,
    /// A new segment was begun.
    pub has_rolled: bool,
}

/// Why nothing was appended.
#[derive(Debug, thiserror::Error)]
pub enum AppendError {
    /// The records are invalid.
    #[error(transparent)]
    Invalid(#[from] ValidateError),
    /// They contradict the producer's state.
    #[error(transparent)]
    Producer(#[from] ProducerStateError),
    /// Larger than the maximum size of a segment (RECORD_LIST_TOO_LARGE).
    #[error("{size} bytes do not fit into a segment of {limit}")]
    SegmentTooSmall {
        /// Bytes to append.
        size: u64,
        /// `segment.bytes`.
        limit: u64,
    },
    /// Records with existing offsets do not follow the end of the log.
    #[error("offset {first} where {expected} or more is expected")]
    UnexpectedOffset {
        /// First offset to append.
        first: Offset,
        /// Offset of the next record, or the one after the previous batch.
        expected: Offset,
    },
    /// The topic is not diskless, or the pointer's object is so old that it may be deleted. The whole batch can be appended instead.
    #[error("the log does not take this pointer")]
    PointerRefused,
    /// The disk failed, now or earlier.
    #[error(transparent)]
    Log(#[from] LogError),
}

/// A producer's batch that may be appended, see [`Log::check`].
#[derive(Debug)]
pub struct CheckedBatch {
    batch: ValidatedBatch,
    /// The settings with which it was checked.
    config: Arc<TopicConfig>,
    /// If set, the batch is appended only at this offset; otherwise the error is [`AppendError::UnexpectedOffset`].
    pub only_at: Option<Offset>,
}

impl CheckedBatch {
    /// A copy of the batch, for [`Log::check_relayed`] at the leader.
    pub fn into_bytes(self) -> Bytes {
        self.batch.assign(Offset(0), LeaderEpoch::NONE).to_bytes()
    }

    /// The header, without its final offset and leader epoch.
    pub const fn header(&self) -> &record::BatchHeader {
        self.batch.header()
    }
}

/// Batches in their final form, not yet written.
struct Ready {
    chunks: SmallVec<Bytes, 2>,
    headers: SmallVec<BatchHeader, 1>,
    producers: SmallVec<ProducerBatch, 1>,
    /// Their size, in which pointers count as their batches.
    data_bytes: u64,
}

impl Log {
    /// Appends the one batch in `records` as leader of the partition.
    ///
    /// # Errors
    /// See [`AppendError`]; then nothing was appended.
    pub fn append_as_leader(
        &self,
        records: Bytes,
        context: AppendContext,
    ) -> Result<AppendInfo, AppendError> {
        if context.origin == AppendOrigin::RaftLeader {
            return self.append_as_raft_leader(records, context);
        }
        self.append_batch_as_leader(&validate::single_batch(records)?, context)
    }

    /// Appends a batch as leader of the partition.
    ///
    /// # Errors
    /// See [`AppendError`]; then nothing was appended.
    pub fn append_batch_as_leader(
        &self,
        batch: &RecordBatch,
        context: AppendContext,
    ) -> Result<AppendInfo, AppendError> {
        let config = self.config.load_full();
        let batch = validate::validate(batch, &validation_rules(&config, context))?;
        self.append_checked(CheckedBatch { batch, config, only_at: None }, context)
    }

    /// Checks the one batch in `records`, and recompresses it if the topic requires it, without a lock. `None` if this
    /// would take longer than `time_max`.
    ///
    /// # Errors
    /// [`AppendError::Invalid`].
    pub fn check(
        &self,
        records: Bytes,
        context: AppendContext,
        time_max: Option<Duration>,
        inspector: Option<Inspector<'_>>,
    ) -> Result<Option<CheckedBatch>, AppendError> {
        let config = self.config.load_full();
        let (batch, rules) = (validate::single_batch(records)?, validation_rules(&config, context));
        let checked = validate::validate_inspected(&batch, &rules, time_max, inspector)?;
        Ok(checked.map(|batch| CheckedBatch { batch, config, only_at: None }))
    }

    /// Takes a batch that a replica has checked, or its pointer, without reading its records again.
    ///
    /// # Errors
    /// [`AppendError::Invalid`].
    pub fn check_relayed(&self, batch: Bytes, now_ms: i64) -> Result<CheckedBatch, AppendError> {
        let batch = ValidatedBatch::relayed(&validate::single_batch(batch)?, now_ms)?;
        Ok(CheckedBatch { batch, config: self.config.load_full(), only_at: None })
    }

    /// Whether an append of so many bytes would wait for a write of the log's tail, which takes as long as the disk does.
    pub fn would_wait(&self, bytes: usize, target: AppendTarget) -> bool {
        let file = self.view.read().active().file(IoMode::NonBlocking);
        file.is_ok_and(|file| file.would_wait(bytes, target == AppendTarget::Tail))
    }

    /// Which parts of records need a schema id. The log does not check that itself.
    pub fn schema_validation(&self) -> SchemaValidation {
        self.config.load().schema_validation
    }

    /// Whether a producer's batch is a retry, which [`Log::append_checked`] answers without writing it.
    pub fn is_duplicate(&self, checked: &CheckedBatch) -> bool {
        let header = parse(&checked.header().to_bytes()).ok();
        let Some(batch) = header.and_then(|header| producer_batch(&header, || None)) else { return false };
        self.lock()
            .producers
            .producer(batch.producer_id)
            .is_some_and(|known| known.duplicate_of(&batch).is_some())
    }

    /// Whether a producer's batch is committed, and too old for [`Log::is_duplicate`].
    pub fn is_old_duplicate(&self, batch: &[u8]) -> bool {
        if self.config.load().origin.own_epoch().is_some() {
            // It may be the batch of another cluster's producer with the same id.
            return false;
        }
        let Some(batch) = parse(batch).ok().and_then(|header| producer_batch(&header, || None)) else {
            return false;
        };
        self.lock()
            .producers
            .producer(batch.producer_id)
            .is_some_and(|known| known.has_forgotten(&batch, self.high_watermark()))
    }

    /// Appends a batch that was checked for this log with the same `context`, but that the leader's epoch may have changed.
    ///
    /// # Errors
    /// See [`AppendError`]; then nothing was appended.
    pub fn append_checked(
        &self,
        checked: CheckedBatch,
        context: AppendContext,
    ) -> Result<AppendInfo, AppendError> {
        let CheckedBatch { batch, config, only_at } = checked;
        let mut state = self.lock();
        let batch = batch.assign(self.log_end_offset(), context.leader_epoch);
        if let Some(first) = only_at.filter(|offset| *offset != batch.header.base_offset) {
            return Err(AppendError::UnexpectedOffset { first, expected: batch.header.base_offset });
        }
        let data_bytes = match batch.header.attributes.is_pointer() {
            true => Pointer::parse(&batch.to_bytes())
                .filter(|it| self.takes_pointer(&state, it))
                .ok_or(AppendError::PointerRefused)?
                .bytes
                .into(),
            false => batch.size() as u64,
        };
        let log_append_time_ms = match batch.header.attributes.timestamp_type() {
            TimestampType::LogAppendTime => context.now_ms,
            TimestampType::CreateTime => -1,
        };
        let offset_of_max_timestamp = batch.offset_of_max_timestamp;
        let chunks = SmallVec::from(batch.chunks());
        let header = parse_v2(&chunks[0])?;
        let producers = producer_batch(&header, || control::end_transaction_marker(batch.to_bytes()));
        let ready = Ready {
            chunks,
            headers: SmallVec::from([header]),
            producers: producers.into_iter().collect(),
            data_bytes,
        };
        let info = self.write(&mut state, ready, context, &config)?;
        if info.is_duplicate {
            return Ok(info);
        }
        Ok(AppendInfo { offset_of_max_timestamp, log_append_time_ms, ..info })
    }

    /// Appends batches that already have their offsets and epochs, as copied from the leader. A partial batch at the
    /// end is dropped, and so are batches of an epoch above `leader_epoch`: the replica does not know it yet
    /// (KAFKA-17686).
    ///
    /// # Errors
    /// See [`AppendError`]; then nothing was appended.
    pub fn append_as_follower(
        &self,
        records: Bytes,
        leader_epoch: LeaderEpoch,
        now_ms: i64,
    ) -> Result<AppendInfo, AppendError> {
        let is_ahead =
            |header: &BatchHeader| header.leader_epoch != -1 && header.leader_epoch > leader_epoch.0;
        let context = AppendContext::of(AppendOrigin::Replication, leader_epoch, now_ms);
        let own_epoch = self.config.load().origin.own_epoch();
        let first = self.append_numbered(ready(records.clone(), own_epoch, is_ahead)?, context)?;
        let rest = ready(records.slice(first.bytes as usize..), own_epoch, is_ahead);
        // After an error, the next fetch brings the rest again, and its append reports the error.
        let appended = rest
            .ok()
            .filter(|it| !it.headers.is_empty())
            .and_then(|it| self.append_numbered(it, context).ok());
        Ok(appended.map_or(first, |last| AppendInfo {
            first_offset: first.first_offset,
            max_timestamp_ms: first.max_timestamp_ms.max(last.max_timestamp_ms),
            bytes: first.bytes + last.bytes,
            has_rolled: first.has_rolled || last.has_rolled,
            ..last
        }))
    }

    fn append_as_raft_leader(
        &self,
        records: Bytes,
        context: AppendContext,
    ) -> Result<AppendInfo, AppendError> {
        let ready = ready(records, None, |_| false)?;
        if let Some(header) =
            ready.headers.iter().find(|header| header.leader_epoch != context.leader_epoch.0)
        {
            let (batch, leader) = (LeaderEpoch(header.leader_epoch), context.leader_epoch);
            return Err(ValidateError::from(validate::InvalidBatch::Epoch { batch, leader }).into());
        }
        self.append_numbered(ready, context)
    }

    fn append_numbered(&self, ready: Ready, context: AppendContext) -> Result<AppendInfo, AppendError> {
        let config = self.config.load();
        let mut state = self.lock();
        let end = self.log_end_offset();
        let Some(first) = ready.headers.first() else {
            return Ok(AppendInfo {
                first_offset: end,
                last_offset: Offset(end.0 - 1),
                max_timestamp_ms: -1,
                offset_of_max_timestamp: None,
                log_append_time_ms: -1,
                log_start_offset: self.log_start_offset(),
                bytes: 0,
                is_duplicate: false,
                has_rolled: false,
            });
        };
        if first.base_offset < end {
            return Err(AppendError::UnexpectedOffset { first: first.base_offset, expected: end });
        }
        self.write(&mut state, ready, context, &config)
    }

    fn write(
        &self,
        state: &mut State,
        ready: Ready,
        context: AppendContext,
        config: &TopicConfig,
    ) -> Result<AppendInfo, AppendError> {
        self.check_not_failed(state)?;
        self.enter_epoch(state, config, LeaderEpoch(ready.headers[0].leader_epoch));
        let rules = AppendRules {
            origin: context.origin,
            guard: context.guard,
            requires_verification: self.settings.transaction_verification.is_on(),
            transaction_version: context.transaction_version,
        };
        let prepared = state.producers.prepare(&ready.producers, rules)?;
        if let Some(duplicate) = prepared.duplicate {
            if config.origin.own_epoch().is_some()
                && config.message_timestamp_type == TimestampType::CreateTime
            {
                ready.producers.iter().try_for_each(|batch| duplicate.check_retry(batch))?;
            }
            return Ok(self.repeated(&duplicate));
        }
        if context.origin == AppendOrigin::Client {
            ready.producers.iter().try_for_each(|batch| state.producers.check_first_batch(batch))?;
        }
        let size: u64 = ready.headers.iter().map(|header| header.size).sum();
        let limit = u64::from(config.segment_bytes.unsigned_abs());
        // Followers accept every batch that the leader has appended: `segment.bytes` may have been lowered since.
        if ready.data_bytes > limit && context.origin != AppendOrigin::Replication {
            return Err(AppendError::SegmentTooSmall { size: ready.data_bytes, limit });
        }
        for header in &ready.headers {
            self.note_epoch(state, header);
        }
        let (first, last) = (ready.headers[0], ready.headers[ready.headers.len() - 1]);
        let max_timestamp_ms = ready.headers.iter().map(|header| header.max_timestamp_ms).max().unwrap_or(-1);
        let incoming = crate::segment::Incoming {
            bytes: ready.data_bytes,
            begins_with_pointer: first.is_pointer(),
            max_timestamp_ms,
            last_offset: last.last_offset,
        };
        let rolled = self.roll_for(state, config, incoming, first.base_offset, context.now_ms)?;
        let segment = self.view().active().clone();
        let interval = u64::from(config.index_interval_bytes.unsigned_abs());
        let aborted = aborted_by(&state.producers, &prepared);
        // Held until the end, so that the new entries can be removed after an error.
        let _index = (!aborted.is_empty()).then(|| segment.transaction_index.hold()).transpose()?;
        // The index first: readers must never find an aborted transaction that is not in the index.
        let written = (aborted.iter().try_for_each(|entry| segment.transaction_index.append(*entry)))
            .and_then(|()| segment.append(&ready.chunks, &ready.headers, interval, context.target));
        if let Err(error) = written {
            let is_undone =
                aborted.is_empty() || segment.transaction_index.truncate_to(first.base_offset).is_ok();
            state.has_failed |= !is_undone || matches!(error, LogError::Failed { .. });
            return Err(error.into());
        }
        state.producers.apply(&prepared);
        for completed in &prepared.completed {
            state.producers.complete_transaction(completed);
        }
        state.producers.set_end_offset(last.next_offset());
        state.bytes_since_snapshot += size;
        state.unflushed_since_ms.get_or_insert(context.now_ms);
        self.unflushed_bytes.fetch_add(size, Ordering::Relaxed);
        self.publish(state, |view| view.end = Log::end_at(view, last.next_offset()));
        Ok(AppendInfo {
            first_offset: first.base_offset,
            last_offset: last.last_offset,
            max_timestamp_ms,
            offset_of_max_timestamp: None,
            log_append_time_ms: -1,
            log_start_offset: self.log_start_offset(),
            bytes: size,
            is_duplicate: false,
            has_rolled: rolled,
        })
    }

    fn note_epoch(&self, state: &mut State, header: &BatchHeader) {
        if header.magic >= 2 {
            return self.assign_epoch(state, LeaderEpoch(header.leader_epoch), header.base_offset);
        }
        // Formats without epochs: the known epochs no longer describe the log's end.
        self.change_epochs(state, header.base_offset, |epochs| {
            let changed = epochs.latest().is_some();
            epochs.clear();
            changed
        });
    }

    fn repeated(&self, duplicate: &BatchMetadata) -> AppendInfo {
        AppendInfo {
            first_offset: duplicate.first_offset(),
            last_offset: duplicate.last_offset,
            max_timestamp_ms: duplicate.timestamp_ms,
            offset_of_max_timestamp: None,
            log_append_time_ms: duplicate.timestamp_ms,
            log_start_offset: self.log_start_offset(),
            bytes: 0,
            is_duplicate: true,
            has_rolled: false,
        }
    }
}

/// The batches of `records` that are whole, each with a correct checksum and ascending offsets, up to the first for
/// which `stops` is true. Unless they begin with a pointer, they end before the first pointer, which may need a new segment.
/// Copies from another cluster end before `own_epoch`, where their producers are forgotten.
fn ready(
    records: Bytes,
    own_epoch: Option<LeaderEpoch>,
    stops: impl Fn(&BatchHeader) -> bool,
) -> Result<Ready, AppendError> {
    let mut ready = Ready {
        chunks: SmallVec::new(),
        headers: SmallVec::new(),
        producers: SmallVec::new(),
        data_bytes: 0,
    };
    let mut length = 0;
    for batch in Batches::new(records.clone()) {
        let batch = batch.map_err(ValidateError::from)?;
        let header = parse(batch.bytes())?;
        let is_own = |header: &BatchHeader| own_epoch.is_some_and(|own| header.leader_epoch >= own.0);
        let follows = |first: &BatchHeader| {
            (first.is_pointer() || !header.is_pointer()) && is_own(first) == is_own(&header)
        };
        if stops(&header) || !ready.headers.first().is_none_or(follows) {
            break;
        }
        batch.verify_crc().map_err(ValidateError::from)?;
        if let Some(before) = ready.headers.last()
            && header.base_offset <= before.last_offset
        {
            let expected = before.next_offset();
            return Err(AppendError::UnexpectedOffset { first: header.base_offset, expected });
        }
        length += batch.size();
        ready.data_bytes += match header.is_pointer() {
            true => Pointer::parse(batch.bytes())
                .ok_or_else(|| invalid("a pointer of an unknown version"))?
                .bytes
                .into(),
            false => header.size,
        };
        ready
            .producers
            .extend(producer_batch(&header, || control::end_transaction_marker(batch.bytes().clone())));
        ready.headers.push(header);
    }
    ready.chunks.push(records.slice(..length));
    Ok(ready)
}

fn parse(batch: &[u8]) -> Result<BatchHeader, AppendError> {
    match BatchHeader::parse(batch) {
        Parsed::Header(header) => Ok(header),
        Parsed::NeedsBytes(_) => Err(invalid("a batch shorter than its header")),
        Parsed::Corrupt(reason) => Err(invalid(reason)),
    }
}

fn parse_v2(header: &[u8]) -> Result<BatchHeader, AppendError> {
    parse(header)
}

fn invalid(reason: &'static str) -> AppendError {
    LogError::corrupt("records to append", 0, reason).into()
}

/// The data for the producer rules; `None` for batches without a producer id.
pub(crate) fn producer_batch(
    header: &BatchHeader,
    marker: impl FnOnce() -> Option<replication::producer_state::EndTransactionMarker>,
) -> Option<ProducerBatch> {
    if !header.has_producer() {
        return None;
    }
    let content = match header.is_control() {
        false => BatchContent::Data,
        true => marker().map_or(BatchContent::EmptyControl, BatchContent::Marker),
    };
    Some(ProducerBatch {
        producer_id: ProducerId(header.producer_id),
        producer_epoch: ProducerEpoch(header.producer_epoch),
        base_sequence: header.base_sequence,
        base_offset: header.base_offset,
        last_offset: header.last_offset,
        max_timestamp_ms: header.max_timestamp_ms,
        is_transactional: header.is_transactional(),
        content,
    })
}

fn validation_rules(config: &TopicConfig, context: AppendContext) -> validate::AppendRules {
    validate::AppendRules {
        origin: context.origin,
        leader_epoch: context.leader_epoch,
        now_ms: context.now_ms,
        timestamp_type: config.message_timestamp_type,
        timestamp_before_max_ms: config.message_timestamp_before_max_ms,
        timestamp_after_max_ms: config.message_timestamp_after_max_ms,
        compression: target_compression(config.compression),
        compacted: config.cleanup_policy.compact,
        batch_bytes_max: usize::try_from(config.max_message_bytes).ok(),
        limits: limits::of_appended(config),
    }
}

fn target_compression(setting: CompressionSetting) -> validate::TargetCompression {
    use validate::TargetCompression::Fixed;
    match setting {
        CompressionSetting::Producer => validate::TargetCompression::Producer,
        CompressionSetting::Uncompressed => Fixed(Compression::None),
        CompressionSetting::Gzip { level } => Fixed(Compression::Gzip { level }),
        CompressionSetting::Snappy => Fixed(Compression::Snappy),
        CompressionSetting::Lz4 { level } => Fixed(Compression::Lz4 { level }),
        CompressionSetting::Zstd { level } => Fixed(Compression::Zstd { level }),
    }
}
