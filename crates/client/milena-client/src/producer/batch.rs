//! A batch of records of one partition, from its first record until all its records are acknowledged or have
//! failed.

use std::pin::pin;
use std::sync::{Arc, MutexGuard, OnceLock};

use bytes::Bytes;
use record::compression::Compressor;
use record::{
    BatchBuilder, BatchHeader, BatchOptions, BuildError, Compression, HEADER_SIZE, Limits, RecordBatch,
};
use tokio::sync::Notify;
use tokio::time::Instant;
use types::{Mutex, Offset, ProducerEpoch, ProducerId, Sequence, TopicPartition};

use crate::error::ClientError;
use crate::producer::ProducerRecord;
use crate::producer::batch_limit::BatchLimit;

/// The partition and offset of an acknowledged record.
///
/// Example: [`Delivery`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordMetadata {
    /// The topic and partition.
    pub partition: TopicPartition,
    /// The offset; `None` if the broker did not return it: with `acks=0`, or if a retried batch had already
    /// been written.
    pub offset: Option<Offset>,
}

/// The producer id and epoch of a batch, and the sequence number of its first record (KIP-98).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ProducerState {
    pub(crate) id: ProducerId,
    pub(crate) epoch: ProducerEpoch,
    pub(crate) base_sequence: Sequence,
}

/// The result of consecutive records: the index of the first one, and its offset, if it is known.
type Part = (i32, Result<Option<Offset>, ClientError>);

/// The result that the callers of `send` wait for. All parts of a split batch share it.
#[derive(Debug)]
struct ProduceResult {
    partition: TopicPartition,
    /// The results of the parts, in order. There is one part, unless the batch was split.
    outcome: OnceLock<Box<[Part]>>,
    /// Notified when the result is known.
    is_known: Notify,
    pending: Mutex<PendingParts>,
}

#[derive(Debug)]
struct PendingParts {
    open: usize,
    parts: Vec<Part>,
}

/// The pending result of one record. It is known when the batch of the record is acknowledged or has failed.
///
/// ```
/// use milena_client::producer::{Producer, ProducerRecord};
///
/// #[tokio::main]
/// async fn main() -> Result<(), Box<dyn std::error::Error>> {
///     let servers = "localhost:9092";
///     # let node = embedded::Milena::builder().start()?;
///     # let servers = node.bootstrap();
///     let producer = Producer::builder(servers).build()?;
///     let mut deliveries = Vec::new();
///     for value in ["paid", "packed", "sent"] {
///         let value = Some(value.as_bytes());
///         deliveries.push(producer.send(ProducerRecord { topic: "orders", value, ..Default::default() }).await?);
///     }
///     for delivery in deliveries {
///         let written = delivery.wait().await?;
///         println!("{} at {:?}", written.partition, written.offset);
///     }
///     Ok(())
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Delivery {
    result: Arc<ProduceResult>,
    index: i32,
}

impl Delivery {
    /// Waits until the record is acknowledged.
    ///
    /// # Errors
    /// If the record was not acknowledged. It may have been written nevertheless.
    pub async fn wait(self) -> Result<RecordMetadata, ClientError> {
        let parts = self.result.known().await;
        let (first, base) = parts
            .iter()
            .rfind(|(first, _)| *first <= self.index)
            .expect("the first part begins at the first record");
        let offset = base.clone()?.map(|base| base.plus((self.index - first).into()));
        Ok(RecordMetadata { partition: self.result.partition.clone(), offset })
    }

    /// Whether the result is known.
    pub fn is_done(&self) -> bool {
        self.result.outcome.get().is_some()
    }

    /// Waits until the results of all records in the same batch are known. They can differ if the broker
    /// rejected the batch as too large, because it is then sent in several parts.
    ///
    /// # Errors
    /// The first error, if any record of the batch was not acknowledged.
    pub async fn wait_for_batch(self) -> Result<(), ClientError> {
        self.result.known().await.iter().try_for_each(|(_, part)| part.clone().map(drop))
    }

    /// Whether both records are in the same batch, so that their results are known at the same time.
    pub fn shares_batch_with(&self, other: &Delivery) -> bool {
        Arc::ptr_eq(&self.result, &other.result)
    }
}

enum Contents {
    Open(Box<BatchBuilder>),
    Sealed(Bytes),
    /// The state while the batch is being sealed, and after sealing has failed.
    Nothing,
}

/// A batch of a producer; see the module.
pub(crate) struct ProducerBatch {
    pub(crate) partition: TopicPartition,
    contents: Contents,
    /// The number of the batch in its producer. The parts of a split batch have the same number.
    order: u64,
    /// The index of its first record in the batch that it was split from; otherwise 0.
    first_index: i32,
    count: i32,
    /// Whether it is a part of a split batch. A part accepts no more records.
    is_part: bool,
    /// Size in bytes before compression. It is 0 until the batch is sealed.
    pub(crate) uncompressed_size: usize,
    /// The bytes of `buffer.memory` that its records have reserved.
    pub(crate) reserved: usize,
    pub(crate) created_at: Instant,
    /// The end of the retry pause: the batch is not sent earlier.
    pub(crate) not_before: Instant,
    pub(crate) attempts: u32,
    pub(crate) producer: Option<ProducerState>,
    /// An attempt ended without a response. The batch may have been written with its present sequence number.
    pub(crate) may_be_written: bool,
    /// The error of the last attempt.
    pub(crate) last_error: Option<ClientError>,
    result: Arc<ProduceResult>,
    /// The result is set, or the parts of the split batch will set it.
    is_ended: bool,
}

impl ProducerBatch {
    /// Creates an empty batch with memory for `room` bytes.
    pub(crate) fn new(
        partition: TopicPartition,
        order: u64,
        room: usize,
        now: Instant,
    ) -> Result<Self, ClientError> {
        Ok(Self {
            order,
            contents: Contents::Open(open(room)?),
            first_index: 0,
            count: 0,
            is_part: false,
            uncompressed_size: 0,
            reserved: 0,
            created_at: now,
            not_before: now,
            attempts: 0,
            producer: None,
            may_be_written: false,
            last_error: None,
            result: Arc::new(ProduceResult {
                partition: partition.clone(),
                outcome: OnceLock::new(),
                is_known: Notify::new(),
                pending: Mutex::new(PendingParts { open: 1, parts: Vec::new() }),
            }),
            partition,
            is_ended: false,
        })
    }

    /// Whether the batch has room for a record of `size` bytes. An empty batch accepts a record of any size.
    pub(super) fn has_room(&self, size: usize, limit: BatchLimit) -> bool {
        match &self.contents {
            Contents::Open(_) if self.is_part => false,
            Contents::Open(builder) => {
                builder.is_empty() || limit.has_room(builder.uncompressed_size(), size)
            }
            Contents::Sealed(_) | Contents::Nothing => false,
        }
    }

    /// Appends a record, for which `reserved` bytes of `buffer.memory` are reserved.
    pub(crate) fn append(
        &mut self,
        record: &ProducerRecord<'_>,
        timestamp: i64,
        reserved: usize,
    ) -> Result<Delivery, ClientError> {
        let Contents::Open(builder) = &mut self.contents else { return Err(ClientError::Closed) };
        builder.append(timestamp, record.key, record.value, record.headers).map_err(build_error)?;
        let index = self.count;
        self.count += 1;
        self.reserved += reserved;
        Ok(Delivery { result: Arc::clone(&self.result), index })
    }

    /// Seals the batch: sets the producer id and sequence number, and compresses the records. If it is sealed
    /// already, only the producer id and sequence number are replaced where they differ.
    pub(crate) fn seal(
        &mut self,
        producer: Option<ProducerState>,
        is_transactional: bool,
        compression: Compression,
        compressor: &mut Compressor,
    ) -> Result<Bytes, ClientError> {
        match std::mem::replace(&mut self.contents, Contents::Nothing) {
            Contents::Open(mut builder) => {
                if let Some(state) = producer {
                    builder.set_producer(state.id, state.epoch, state.base_sequence, is_transactional);
                }
                self.uncompressed_size = builder.uncompressed_size();
                let batch = builder.build_compressed(compression, compressor).map_err(build_error)?;
                self.contents = Contents::Sealed(batch.unwrap_or_default());
                self.producer = producer;
            }
            contents => {
                self.contents = contents;
                if let Some(state) = producer.filter(|_| self.producer != producer) {
                    self.renumber(state)?;
                }
            }
        }
        self.sealed()
    }

    /// The encoded batch.
    pub(crate) fn sealed(&self) -> Result<Bytes, ClientError> {
        match &self.contents {
            Contents::Sealed(bytes) => Ok(bytes.clone()),
            Contents::Open(_) | Contents::Nothing => Err(ClientError::Closed),
        }
    }

    /// Replaces the producer id and sequence number of a sealed batch. The batch must not have been written
    /// by an earlier attempt.
    fn renumber(&mut self, state: ProducerState) -> Result<(), ClientError> {
        assert!(
            !self.may_be_written,
            "a batch that may be written keeps the sequence it may be written with"
        );
        let Contents::Sealed(bytes) = &self.contents else { return Ok(()) };
        let mut header =
            BatchHeader::parse(bytes).map_err(|error| ClientError::Batch { reason: error.to_string() })?;
        (header.producer_id, header.producer_epoch) = (state.id, state.epoch);
        header.base_sequence = state.base_sequence;
        let records = &bytes[HEADER_SIZE..];
        header.crc = header.compute_crc(records);
        let batch = [&header.to_bytes()[..], records].concat();
        self.contents = Contents::Sealed(batch.into());
        self.producer = Some(state);
        Ok(())
    }

    /// The number of the batch in its producer.
    pub(crate) const fn order(&self) -> u64 {
        self.order
    }

    /// The place of the batch in the queue of its partition: smaller for earlier records.
    pub(crate) const fn place(&self) -> (u64, i32) {
        (self.order, self.first_index)
    }

    /// Whether the batch was sent before, as a whole or in the batch that it was split from.
    pub(crate) const fn was_tried(&self) -> bool {
        self.attempts > 0 || self.may_be_written
    }

    /// Whether it is a part of a split batch.
    pub(crate) const fn is_part(&self) -> bool {
        self.is_part
    }

    /// The number of records.
    pub(crate) const fn count(&self) -> i32 {
        self.count
    }

    /// Splits the batch into parts of at most `size` uncompressed bytes, for a broker that rejected it as too
    /// large. A record that is larger than `size` gets a part of its own. If `size` is smaller than the
    /// batch, there are at least two parts. Each record keeps its sequence number (KIP-126): those of later
    /// batches remain valid, and a broker that has the records already does not write them again. Without
    /// idempotence there are no sequence numbers, and records that an earlier attempt wrote may be written
    /// twice, as in Kafka.
    pub(crate) fn split(mut self, size: usize) -> Result<Vec<Self>, SplitError> {
        match self.repack(size) {
            Ok(parts) => {
                self.is_ended = true;
                Ok(parts)
            }
            Err(error) => Err(SplitError { batch: Box::new(self), error }),
        }
    }

    fn repack(&mut self, size: usize) -> Result<Vec<Self>, ClientError> {
        let corrupt = |error: &dyn std::fmt::Display| ClientError::Batch { reason: error.to_string() };
        let whole = RecordBatch::new(self.sealed()?).map_err(|error| corrupt(&error))?;
        let mut records = whole.records(Limits::default()).map_err(|error| corrupt(&error))?;
        let mut builders = vec![open(size)?];
        while let Some(record) = records.next().map_err(|error| corrupt(&error))? {
            let headers: Vec<_> = record.headers.iter().collect();
            let added = BatchBuilder::record_size(i64::MAX, i32::MAX, record.key, record.value, &headers);
            let is_full = builders
                .last()
                .is_some_and(|last| !last.is_empty() && last.uncompressed_size() + added > size);
            if is_full {
                builders.push(open(size)?);
            }
            let last = builders.last_mut().expect("there is always one");
            last.append_view(last.next_offset(), &record).map_err(build_error)?;
        }
        let (mut first_index, mut reserved) = (self.first_index, self.reserved);
        let mut producer = self.producer;
        let share = self.reserved / self.count.max(1) as usize;
        let last = builders.len() - 1;
        let parts: Vec<Self> = builders
            .into_iter()
            .enumerate()
            .map(|(number, builder)| {
                let count = builder.count();
                let part_reserved = if number == last { reserved } else { share * count as usize };
                let part = Self {
                    partition: self.partition.clone(),
                    order: self.order,
                    contents: Contents::Open(builder),
                    first_index,
                    count,
                    is_part: true,
                    uncompressed_size: 0,
                    reserved: part_reserved,
                    created_at: self.created_at,
                    not_before: self.created_at,
                    attempts: 0,
                    producer,
                    may_be_written: self.may_be_written,
                    last_error: None,
                    result: Arc::clone(&self.result),
                    is_ended: false,
                };
                producer = producer
                    .map(|state| ProducerState { base_sequence: state.base_sequence.plus(count), ..state });
                first_index += count;
                reserved -= part_reserved;
                part
            })
            .collect();
        self.result.lock().open += parts.len() - 1;
        Ok(parts)
    }

    /// Sets the result of this batch. If it is a part of a split batch, the callers get the result when all
    /// parts have one.
    pub(crate) fn complete(&mut self, outcome: Result<Option<Offset>, ClientError>) {
        self.is_ended = true;
        self.result.end_part(self.first_index, outcome);
    }
}

impl Drop for ProducerBatch {
    /// Sets the result `Closed` if there is none, because the producer's task has ended.
    fn drop(&mut self) {
        if !self.is_ended {
            self.complete(Err(ClientError::Closed));
        }
    }
}

impl ProduceResult {
    fn end_part(&self, first_index: i32, outcome: Result<Option<Offset>, ClientError>) {
        let mut pending = self.lock();
        pending.parts.push((first_index, outcome));
        pending.open -= 1;
        if pending.open == 0 {
            let mut parts = std::mem::take(&mut pending.parts);
            parts.sort_unstable_by_key(|(first, _)| *first);
            // Only this line sets the result, and only once.
            let _ = self.outcome.set(parts.into());
            self.is_known.notify_waiters();
        }
    }

    async fn known(&self) -> &[Part] {
        loop {
            let mut rung = pin!(self.is_known.notified());
            rung.as_mut().enable();
            if let Some(parts) = self.outcome.get() {
                return parts;
            }
            rung.await;
        }
    }

    fn lock(&self) -> MutexGuard<'_, PendingParts> {
        self.pending.lock()
    }
}

/// The error if the records of a batch cannot be decoded in order to split it.
pub(crate) struct SplitError {
    pub(crate) batch: Box<ProducerBatch>,
    pub(crate) error: ClientError,
}

/// Creates a builder that stores records without compression. The whole batch is compressed when it is
/// sealed.
fn open(room: usize) -> Result<Box<BatchBuilder>, ClientError> {
    BatchBuilder::with_capacity(BatchOptions::default(), room).map(Box::new).map_err(build_error)
}

fn build_error(error: BuildError) -> ClientError {
    ClientError::Batch { reason: error.to_string() }
}
