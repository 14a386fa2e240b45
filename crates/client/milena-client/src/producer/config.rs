//! Settings of a producer. Names and defaults are Kafka's.

use std::sync::Arc;
use std::time::Duration;

use record::Compression;

use crate::config::setters;
use crate::producer::interceptor::ProducerInterceptor;
use crate::producer::partitioner::Partitioner;

/// Which acknowledgement the producer waits for (`acks`).
///
/// Example: [`ProducerConfig`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acks {
    /// `acks=0`: none. Whether a record was written is unknown.
    None,
    /// `acks=1`: the leader has written the record.
    Leader,
    /// `acks=all`: all in-sync replicas have written the record. Idempotence requires this value.
    All,
}

impl Acks {
    /// The value in Produce requests.
    pub(crate) const fn number(self) -> i16 {
        match self {
            Self::None => 0,
            Self::Leader => 1,
            Self::All => -1,
        }
    }
}

/// Settings of a producer.
///
/// ```
/// use std::time::Duration;
/// use milena_client::producer::{Acks, Compression, ProducerConfig};
///
/// let config = ProducerConfig::default()
///     .acks(Acks::Leader)
///     .compression(Compression::Zstd { level: 3 })
///     .linger(Duration::from_millis(20));
/// assert_eq!(config.buffer_memory, 32 << 20);
/// ```
#[derive(Clone, Debug)]
pub struct ProducerConfig {
    /// `acks`. Default: `all`.
    pub acks: Acks,
    /// `enable.idempotence` (KIP-98): retries never write a record twice. It has no effect unless `acks` is
    /// `All`. Default: true.
    pub enable_idempotence: bool,
    /// `compression.type` and the compression level. Default: no compression.
    pub compression: Compression,
    /// `batch.size`: the size in bytes, after compression, at which a batch is full. Default: 16,384.
    pub batch_size: usize,
    /// `linger.ms`: how long a batch that is not full waits for more records. Default: 5 ms.
    pub linger: Duration,
    /// `max.request.size` in bytes: the limit for a record, and approximately for a request. Default: 1 MiB.
    pub max_request_size: usize,
    /// `buffer.memory` in bytes: the limit for all records that are not yet acknowledged. While it is
    /// reached, `send` waits. Default: 32 MiB.
    pub buffer_memory: usize,
    /// `delivery.timeout.ms`: a record that is not acknowledged within this time has failed. Default: 2
    /// minutes.
    pub delivery_timeout: Duration,
    /// `max.in.flight.requests.per.connection`: the limit for requests to a broker that are not yet answered.
    /// With idempotence, the batches of a partition stay in order, and at most five of them are in flight.
    /// Without it, they stay in order only if this is 1. Default: 5.
    pub max_in_flight: usize,
    /// `retries`: how often a batch is retried within `delivery.timeout.ms`. Default: no practical limit.
    pub retries: u32,
    /// `max.block.ms`: how long `send` waits for metadata and memory, and how long calls about transactions
    /// wait. Default: 60 seconds.
    pub max_block: Duration,
    /// `partitioner.ignore.keys`: chooses the partition of records with a key as if they had none. Default:
    /// false.
    pub partitioner_ignore_keys: bool,
    /// `partitioner.adaptive.partitioning.enable` (KIP-794): partitions with many waiting batches get fewer
    /// records. Default: true.
    pub partitioner_adaptive: bool,
    /// `partitioner.availability.timeout.ms` (KIP-794): if a batch could not be sent to a broker for this
    /// time, the partitions of this broker get no records without a key while others are available. Zero, the
    /// default, disables this.
    pub partitioner_availability_timeout: Duration,
    /// `partitioner.class`: replaces the default partitioner. Default: `None`.
    pub partitioner: Option<Arc<dyn Partitioner>>,
    /// `transactional.id`: the producer sends records in transactions only, and only one producer with this
    /// id can be active: see [`Producer::init_transactions`](crate::producer::Producer::init_transactions).
    /// It implies [`Acks::All`] and idempotence, whatever their settings are. Default: `None`.
    pub transactional_id: Option<String>,
    /// `transaction.timeout.ms`: the coordinator aborts a transaction that takes longer. Default: 60 seconds.
    pub transaction_timeout: Duration,
    /// `interceptor.classes`: the interceptors, in the order in which they are called.
    pub interceptors: Vec<Arc<dyn ProducerInterceptor>>,
}

impl Default for ProducerConfig {
    fn default() -> Self {
        Self {
            acks: Acks::All,
            enable_idempotence: true,
            compression: Compression::None,
            batch_size: 16_384,
            linger: Duration::from_millis(5),
            max_request_size: 1_048_576,
            buffer_memory: 32 << 20,
            delivery_timeout: Duration::from_secs(120),
            max_in_flight: 5,
            retries: i32::MAX as u32,
            max_block: Duration::from_secs(60),
            partitioner_ignore_keys: false,
            partitioner_adaptive: true,
            partitioner_availability_timeout: Duration::ZERO,
            partitioner: None,
            transactional_id: None,
            transaction_timeout: Duration::from_secs(60),
            interceptors: Vec::new(),
        }
    }
}

impl ProducerConfig {
    setters! {
        /// Sets `acks`.
        acks: Acks,
        /// Sets `enable.idempotence`.
        enable_idempotence: bool,
        /// Sets `compression.type` and level.
        compression: Compression,
        /// Sets `batch.size`.
        batch_size: usize,
        /// Sets `linger.ms`.
        linger: Duration,
        /// Sets `max.request.size`.
        max_request_size: usize,
        /// Sets `buffer.memory`.
        buffer_memory: usize,
        /// Sets `delivery.timeout.ms`.
        delivery_timeout: Duration,
        /// Sets `max.in.flight.requests.per.connection`.
        max_in_flight: usize,
        /// Sets `retries`.
        retries: u32,
        /// Sets `max.block.ms`.
        max_block: Duration,
        /// Sets `partitioner.ignore.keys`.
        partitioner_ignore_keys: bool,
        /// Sets `partitioner.adaptive.partitioning.enable`.
        partitioner_adaptive: bool,
        /// Sets `transaction.timeout.ms`.
        transaction_timeout: Duration,
        /// Sets `partitioner.availability.timeout.ms`.
        partitioner_availability_timeout: Duration,
    }

    /// Sets `transactional.id`.
    #[must_use]
    pub fn transactional_id(mut self, id: impl Into<String>) -> Self {
        self.transactional_id = Some(id.into());
        self
    }

    /// Replaces the default partitioner, as `partitioner.class` does in Kafka.
    #[must_use]
    pub fn partitioner(mut self, partitioner: impl Partitioner + 'static) -> Self {
        self.partitioner = Some(Arc::new(partitioner));
        self
    }

    /// Adds an interceptor, as `interceptor.classes` does in Kafka.
    #[must_use]
    pub fn interceptor(mut self, interceptor: impl ProducerInterceptor + 'static) -> Self {
        self.interceptors.push(Arc::new(interceptor));
        self
    }

    /// Applies the settings that transactions require.
    pub(crate) fn of_transactions(mut self) -> Self {
        if self.transactional_id.is_some() {
            (self.acks, self.enable_idempotence) = (Acks::All, true);
        }
        self
    }

    /// Whether batches have sequence numbers.
    pub(crate) fn is_idempotent(&self) -> bool {
        self.enable_idempotence && self.acks == Acks::All
    }
}
