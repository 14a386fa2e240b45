//! Produce requests: appending their batches, and waiting until these are acknowledged.

mod appending;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use io::{Blocking, Clock};
use record::AnyHeader;
use record::validate::{self, InvalidBatch, ValidateError};
use tokio::time::Instant;
use transaction_coordinator::Producer;
use types::{LeaderEpoch, Offset, ProducerId};
use waits::WaitingClient;

use crate::delayed::{DelayedProduce, DelayedProduces};
use crate::partition::{
    Acknowledgement, Appended, LeadershipError, Partition, PartitionAppendError, VerificationGuard,
};
use crate::partitions::PartitionListeners;
use crate::ports::Ports;
use crate::schema_validation::SchemaValidator;

use appending::LongAppends;
pub use appending::{Appending, Appends};

/// Appends to partitions, and acknowledges.
#[derive(Debug)]
pub struct ProduceService {
    delayed: DelayedProduces,
    listeners: Arc<PartitionListeners>,
    long_appends: LongAppends,
    schemas: SchemaValidator,
    clock: Clock,
    blocking: Blocking,
}

/// One partition's batch of a Produce request.
#[derive(Debug)]
pub struct ProduceEntry {
    /// The partition.
    pub partition: Arc<Partition>,
    /// One record batch.
    pub records: Bytes,
    /// Shown with the first records of a transaction.
    pub guard: Option<VerificationGuard>,
    /// The batch is only checked, because it goes through [`crate::diskless::Diskless::buffer`].
    pub is_buffered: bool,
}

impl ProduceEntry {
    /// A batch to append.
    pub fn new(partition: Arc<Partition>, records: Bytes, guard: Option<VerificationGuard>) -> Self {
        Self { partition, records, guard, is_buffered: false }
    }
}

/// The outcome for an entry.
#[derive(Debug)]
pub enum ProduceOutcome {
    /// The records are in the log.
    Appended(Appended),
    /// The batch of a buffered entry is valid. This is a copy in its final form.
    Checked(Arc<Partition>, Bytes),
    /// Nothing was appended.
    Refused {
        /// Why.
        error: PartitionAppendError,
        /// First offset of the partition's log.
        log_start: Offset,
    },
}

/// An entry that is appended and not yet acknowledged: the high watermark has to pass it (acks=all), or `flush.messages` requires
/// a flush first, regardless of acks.
#[derive(Debug)]
pub struct Unacknowledged {
    /// The entry's place in the request.
    pub index: usize,
    partition: Arc<Partition>,
    /// With acks=all the high watermark has to reach this.
    end: Offset,
    leader_epoch: LeaderEpoch,
    awaits_high_watermark: bool,
    /// The log has to be flushed to `end`.
    is_flush_due: bool,
}

impl Unacknowledged {
    /// An append, if it has to wait.
    pub(crate) fn of(index: usize, partition: Arc<Partition>, appended: &Appended) -> Option<Self> {
        let (end, leader_epoch) = (appended.info.last_offset.plus(1), appended.leader_epoch);
        Self::new(
            index,
            partition,
            (end, leader_epoch),
            appended.awaits_high_watermark,
            appended.is_acknowledged,
        )
    }

    /// An earlier append that ended at `end` in `leader_epoch`, if it still has to wait.
    pub fn again(
        index: usize,
        partition: Arc<Partition>,
        end: Offset,
        leader_epoch: LeaderEpoch,
        acks: i16,
    ) -> Option<Self> {
        let awaits_high_watermark = partition.leadership().awaits_high_watermark(acks);
        Self::new(index, partition, (end, leader_epoch), awaits_high_watermark, false)
    }

    fn new(
        index: usize,
        partition: Arc<Partition>,
        (end, leader_epoch): (Offset, LeaderEpoch),
        awaits_high_watermark: bool,
        is_acknowledged: bool,
    ) -> Option<Self> {
        let is_pending = awaits_high_watermark
            && !is_acknowledged
            && partition.acknowledgement(end, leader_epoch) != Ok(Acknowledgement::Given);
        let is_flush_due = partition.is_flush_due(end);
        (is_pending || is_flush_due).then_some(Self {
            index,
            partition,
            end,
            leader_epoch,
            awaits_high_watermark,
            is_flush_due,
        })
    }
}

/// Why an appended entry was not acknowledged in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgementError {
    /// `timeout.ms` passed first; the records stay in the log and may be acknowledged later.
    TimedOut,
    /// This broker lost the partition; the records may be lost.
    Leadership(LeadershipError),
    /// The in-sync replicas have the records, and are fewer than `min.insync.replicas` since.
    NotEnoughReplicas,
    /// The disk refused to sync them.
    Storage,
}

/// Why a Produce request's records are not even given to a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordsError {
    /// Not exactly one batch of magic 2.
    Invalid(&'static str),
    /// A batch whose length or header is wrong.
    Corrupt,
    /// zstd before Produce v7 (KIP-110).
    UnsupportedCompression,
}

/// Whether records begin with a batch of a transaction; they need not be valid.
pub fn is_transactional(records: &[u8]) -> bool {
    matches!(AnyHeader::parse(records), Ok(AnyHeader::Batch(header)) if header.attributes.is_transactional())
}

/// The transaction that the records of a partition belong to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InTransaction {
    /// Whose transaction.
    pub producer: Producer,
    /// First sequence of the records.
    pub sequence: i32,
}

/// Checks what a Produce request of this version may hold for one partition, and returns the transaction that the records
/// belong to.
///
/// # Errors
/// See [`RecordsError`].
pub fn check_records(records: &Bytes, version: i16) -> Result<Option<InTransaction>, RecordsError> {
    match validate::single_produced_batch(records.clone(), version) {
        Ok(batch) => {
            let header = batch.header();
            let producer = Producer { id: header.producer_id, epoch: header.producer_epoch };
            let is_of_producer = header.attributes.is_transactional() && producer.id > ProducerId::NONE;
            Ok(is_of_producer.then_some(InTransaction { producer, sequence: header.base_sequence.0 }))
        }
        Err(ValidateError::ZstdTooEarly { .. }) => Err(RecordsError::UnsupportedCompression),
        Err(ValidateError::Corrupt(_)) => Err(RecordsError::Corrupt),
        Err(ValidateError::Batch(InvalidBatch::None)) => {
            Err(RecordsError::Invalid("a partition needs a record batch"))
        }
        Err(ValidateError::Batch(InvalidBatch::Several)) => {
            Err(RecordsError::Invalid("a partition takes one record batch"))
        }
        Err(_) => Err(RecordsError::Invalid("a record batch has to be of magic 2")),
    }
}

impl ProduceService {
    pub(crate) fn new(listeners: Arc<PartitionListeners>, schemas_topic: String, ports: &Ports) -> Self {
        Self {
            delayed: listeners.delayed_produces().clone(),
            listeners,
            long_appends: LongAppends::new(ports.blocking),
            schemas: SchemaValidator::new(schemas_topic),
            clock: ports.clock.clone(),
            blocking: ports.blocking,
        }
    }

    pub(crate) fn schemas(&self) -> &SchemaValidator {
        &self.schemas
    }

    /// Requests that wait for their acknowledgement.
    pub fn delayed(&self) -> &DelayedProduces {
        &self.delayed
    }

    /// The task that answers waiting produces when their time is over. It runs until it is dropped.
    pub fn deadlines(&self) -> io::BoxFuture<'static, ()> {
        let delayed = self.delayed().clone();
        Box::pin(async move { delayed.run().await })
    }

    /// Starts the flushes that are due, and waits until each entry of `client` is acknowledged or `timeout` has passed. The
    /// flushes continue if the future is dropped, as with acks=0.
    pub fn acknowledge(
        &self,
        unacknowledged: Vec<Unacknowledged>,
        timeout: Duration,
        client: WaitingClient,
    ) -> impl Future<Output = Vec<(usize, Result<(), AcknowledgementError>)>> + Send + use<> {
        let (client, since) = (Arc::new(client), Instant::now());
        let begin = |entry: Unacknowledged| {
            let deadline = since + entry.partition.leadership().produce_timeout(timeout);
            let note = DelayedProduce {
                client: client.clone(),
                end: entry.end,
                is_flush_due: entry.is_flush_due,
                since,
                deadline,
            };
            let (keys, check) = ([entry.partition.id()], check_acknowledged(&entry));
            let committed = self.delayed.wait_noted(keys, deadline, note, check);
            let (index, awaits_high_watermark) = (entry.index, entry.awaits_high_watermark);
            (index, awaits_high_watermark, deadline, self.begin_flush(entry), committed)
        };
        let waits: Vec<_> = unacknowledged.into_iter().map(begin).collect();
        async move {
            let mut results = Vec::with_capacity(waits.len());
            for (index, awaits_high_watermark, deadline, flush, committed) in waits {
                let flushed = await_flush(flush, deadline).await;
                let result = match flushed {
                    Ok(Flushed::Yes) if !awaits_high_watermark => Ok(()),
                    Ok(_) => committed.await.unwrap_or(Err(AcknowledgementError::TimedOut)),
                    Err(error) => Err(error),
                };
                results.push((index, result));
            }
            results
        }
    }

    /// Starts the flush that an entry's acknowledgement needs, if it needs one.
    fn begin_flush(&self, entry: Unacknowledged) -> Option<Flush> {
        if !entry.is_flush_due {
            return None;
        }
        let (listeners, partition, end) = (self.listeners.clone(), entry.partition, entry.end);
        Some(self.blocking.spawn(move || {
            let moved = partition.flush_for_acknowledgement(end).map_err(|error| {
                tracing::error!(code = "disk-error", partition = %partition.name(), %error, "flush before acknowledgement failed");
            })?;
            if moved {
                listeners.high_watermark_moved(&partition);
            }
            Ok(())
        }))
    }
}

type Flush = io::Task<Result<(), ()>>;

/// Whether an entry was flushed for its acknowledgement.
enum Flushed {
    Yes,
    /// No flush is needed.
    NotDue,
}

async fn await_flush(flush: Option<Flush>, deadline: Instant) -> Result<Flushed, AcknowledgementError> {
    let Some(flush) = flush else { return Ok(Flushed::NotDue) };
    match tokio::time::timeout_at(deadline, flush).await {
        Ok(Ok(Ok(()))) => Ok(Flushed::Yes),
        Ok(_) => Err(AcknowledgementError::Storage),
        Err(_elapsed) => Err(AcknowledgementError::TimedOut),
    }
}

/// Looks whether the high watermark has passed an entry.
fn check_acknowledged(
    entry: &Unacknowledged,
) -> impl FnMut() -> Option<Result<(), AcknowledgementError>> + Send + use<> {
    let (partition, end, epoch) = (entry.partition.clone(), entry.end, entry.leader_epoch);
    move || match partition.acknowledgement(end, epoch) {
        Ok(Acknowledgement::Given) => Some(Ok(())),
        Ok(Acknowledgement::Pending) => None,
        Ok(Acknowledgement::TooFewInSync) => Some(Err(AcknowledgementError::NotEnoughReplicas)),
        Ok(Acknowledgement::Refused) => Some(Err(AcknowledgementError::Storage)),
        Err(error) => Some(Err(AcknowledgementError::Leadership(error))),
    }
}
