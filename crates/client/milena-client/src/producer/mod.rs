//! The producer. It collects records in batches, sends the batches, and reports the result of each record.
//!
//! ```
//! use milena_client::producer::{Producer, ProducerRecord};
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let servers = "localhost:9092";
//!     # let node = embedded::Milena::builder().start()?;
//!     # let servers = node.bootstrap();
//!     let producer = Producer::builder(servers).build()?;
//!     let record = ProducerRecord { topic: "orders", key: Some(b"7"), value: Some(b"paid"), ..Default::default() };
//!     let written = producer.send(record).await?.wait().await?;
//!     println!("{} at {:?}", written.partition, written.offset);
//!     producer.close().await;
//!     Ok(())
//! }
//! ```
//!
//! `send` → partitioner → [`accumulator`] (a queue of batches for each partition, limited by `buffer.memory`)
//! → [`sender`] (one task) → brokers.

mod accumulator;
mod background_calls;
mod batch;
mod batch_limit;
mod batch_results;
mod broker_sender;
mod config;
mod drain;
mod in_flight;
mod interceptor;
mod leaders;
pub mod partitioner;
mod produce_call;
mod produce_requests;
#[doc(hidden)]
pub mod repeatable;
mod response_handler;
mod round_robin;
mod sender;
mod sequences;
mod topic_queue;
mod transaction;
mod typed;
mod verdict;

use std::sync::Arc;

use io::Task;
use tokio::time::{Instant, timeout_at};
use types::{ErrorCode, PartitionIndex};

use crate::error::ClientError;
use crate::metadata::TopicMetadata;
use crate::network_client::{AutoCreate, NetworkClient};
use accumulator::{AppendError, RecordAccumulator};
use sender::Sender;
use transaction::{TransactionMachine, Transactions};

pub use crate::builder::ProducerBuilder;
pub use batch::{Delivery, RecordMetadata};
pub use config::{Acks, ProducerConfig};
pub use interceptor::{OwnedRecord, ProducerInterceptor};
pub use partitioner::Partitioner;
pub use record::{Codec, Compression, HeaderRef};
pub(crate) use round_robin::RoundRobin;
pub use transaction::{InitTransactionsError, Transaction, TransactionError, TransactionalProducer};
pub use typed::{TypedProducer, TypedRecord};

/// A record to send. [`Producer::send`] copies its bytes.
///
/// ```
/// use milena_client::producer::{HeaderRef, Producer, ProducerRecord};
///
/// #[tokio::main]
/// async fn main() -> Result<(), Box<dyn std::error::Error>> {
///     let servers = "localhost:9092";
///     # let node = embedded::Milena::builder().start()?;
///     # let servers = node.bootstrap();
///     let producer = Producer::builder(servers).build()?;
///     let headers = [HeaderRef { key: b"source", value: Some(b"shop") }];
///     let record = ProducerRecord {
///         topic: "orders",
///         key: Some(b"7"),
///         value: Some(b"paid"),
///         headers: &headers,
///         ..ProducerRecord::default()
///     };
///     producer.send(record).await?.wait().await?;
///     Ok(())
/// }
/// ```
#[derive(Clone, Copy, Debug, Default)]
pub struct ProducerRecord<'a> {
    /// The topic.
    pub topic: &'a str,
    /// The partition; `None`: the partitioner chooses it, by default from the key.
    pub partition: Option<PartitionIndex>,
    /// The timestamp in milliseconds since 1970; `None`: the current time.
    pub timestamp: Option<i64>,
    /// The key; `None` is a null key.
    pub key: Option<&'a [u8]>,
    /// The value; `None` is a null value, which deletes the key in a compacted topic.
    pub value: Option<&'a [u8]>,
    /// The headers in this order. Keys may occur more than once.
    pub headers: &'a [HeaderRef<'a>],
}

/// Sends records to a cluster. With [`Acks::All`] and `enable.idempotence`, which are the defaults, the
/// records of a partition are written once and in the order of the calls to `send`, even if batches are
/// retried. Without them, as in Kafka, a retried batch may be written twice; it may also be written after
/// later batches, unless `max.in.flight.requests.per.connection` is 1.
///
/// If a producer is dropped without [`close`](Self::close), it still sends its records, but nothing waits for
/// the result.
///
/// Example: [`Producer::builder`].
pub struct Producer {
    client: NetworkClient,
    config: ProducerConfig,
    clock: io::Clock,
    entropy: io::Entropy,
    accumulator: Arc<RecordAccumulator>,
    sender: Task<()>,
}

impl Producer {
    /// Creates a producer that uses `client`. It must be called in a tokio runtime, on which the producer
    /// starts a task.
    pub fn new(
        client: NetworkClient,
        config: ProducerConfig,
        clock: io::Clock,
        entropy: io::Entropy,
    ) -> Self {
        let config = config.of_transactions();
        let transactions = config.transactional_id.as_ref().map(|id| {
            let (timeout, client) = (config.transaction_timeout, client.config().clone());
            let machine = TransactionMachine::new(id.clone(), timeout, client);
            Arc::new(Transactions::new(machine))
        });
        let accumulator = Arc::new(RecordAccumulator::new(config.clone(), transactions));
        let sender = Sender::new(client.clone(), config.clone(), Arc::clone(&accumulator));
        let sender = io::spawn(sender.run());
        Self { client, config, clock, entropy, accumulator, sender }
    }

    /// Adds a record to a batch, which is sent later. The call waits for at most `max.block.ms`: for the
    /// metadata of the topic, if it is not known yet, and for memory while `buffer.memory` is used up. If the
    /// topic does not exist, it is created where the brokers allow this (`auto.create.topics.enable`).
    ///
    /// # Errors
    /// If the record cannot be added to a batch. Later errors are returned by the [`Delivery`]. With
    /// `transactional.id`, records can be sent in transactions only, and this method returns
    /// `NotInTransaction`: see [`Self::init_transactions`].
    pub async fn send(&self, record: ProducerRecord<'_>) -> Result<Delivery, ClientError> {
        if self.config.interceptors.is_empty() {
            return self.append(&record).await;
        }
        // A separate future on the heap, so that the future of `send` without interceptors is small.
        Box::pin(self.intercepted(&record)).await
    }

    async fn intercepted(&self, record: &ProducerRecord<'_>) -> Result<Delivery, ClientError> {
        let mut owned = OwnedRecord::from(record);
        self.config.interceptors.iter().for_each(|interceptor| interceptor.on_send(&mut owned));
        let headers = owned.header_refs();
        let sent = self.append(&owned.borrowed(&headers)).await;
        if let Err(error) = &sent {
            let (topic, partition) = (owned.topic.as_str(), owned.partition);
            for interceptor in &self.config.interceptors {
                interceptor.on_acknowledgement(topic, partition, Err(error));
            }
        }
        sent
    }

    async fn append(&self, record: &ProducerRecord<'_>) -> Result<Delivery, ClientError> {
        // The clock is read only if the call has to wait, because reading it takes time.
        let mut deadline = None;
        let mut deadline = || *deadline.get_or_insert_with(|| Instant::now() + self.config.max_block);
        let named = match (record.partition, &self.config.partitioner) {
            (None, Some(partitioner)) => {
                let topic = match self.client.known_topic(record.topic) {
                    Some(known) => known,
                    None => Box::pin(self.find_topic(record, deadline())).await?,
                };
                Some(partitioner.partition(record, &topic))
            }
            (named, _) => named,
        };
        let size = RecordAccumulator::size_of(record);
        let timestamp = record.timestamp.unwrap_or_else(|| self.clock.now_ms());
        let mut was_refreshed = false;
        loop {
            self.accumulator.reserve(size, &mut deadline).await?;
            let refusal = match self.try_append(record, named, timestamp, size) {
                Ok(delivery) => return Ok(delivery),
                Err(refusal) => refusal,
            };
            self.accumulator.release(size);
            match refusal {
                AppendError::UnknownTopic => drop(Box::pin(self.find_topic(record, deadline())).await?),
                // Partitions may have been added since the last refresh of the metadata.
                AppendError::NoSuchPartition(_) if !was_refreshed => {
                    was_refreshed = true;
                    let topic = [record.topic.into()];
                    let found = self.client.refresh(&topic, AutoCreate::Forbidden);
                    Box::pin(self.in_time(deadline(), found)).await?;
                }
                AppendError::NoSuchPartition(error) | AppendError::Final(error) => return Err(error),
            }
        }
    }

    fn try_append(
        &self,
        record: &ProducerRecord<'_>,
        named: Option<PartitionIndex>,
        timestamp: i64,
        size: usize,
    ) -> Result<Delivery, AppendError> {
        self.accumulator.append(record, named, timestamp, size, &self.client, &self.entropy)
    }

    async fn find_topic(
        &self,
        record: &ProducerRecord<'_>,
        deadline: Instant,
    ) -> Result<Arc<TopicMetadata>, ClientError> {
        let time_limit = self.config.max_block;
        let found = self.client.topic_within(record.topic, AutoCreate::Allowed, time_limit);
        let denied = match self.in_time(deadline, found).await {
            Err(error) if error.code() == Some(ErrorCode::TopicAuthorizationFailed) => error,
            found => return found,
        };
        // Brokers send the same code to a user who may not see the topic, and to one who may not create it.
        // Only the second user is told that the topic is missing.
        let existing = self.client.topic_within(record.topic, AutoCreate::Forbidden, time_limit);
        self.in_time(deadline, existing).await.map_err(|error| {
            let is_missing = error.code() == Some(ErrorCode::UnknownTopicOrPartition);
            denied.with_missing_operation(if is_missing { "CREATE" } else { "WRITE" })
        })
    }

    async fn in_time<T>(
        &self,
        deadline: Instant,
        found: impl Future<Output = Result<T, ClientError>>,
    ) -> Result<T, ClientError> {
        let after = self.config.max_block;
        let timed_out = ClientError::CallTimeout { what: "finding the topic", after };
        timeout_at(deadline, found).await.unwrap_or(Err(timed_out))
    }

    /// Sends all records without waiting for `linger.ms`, and waits until each is acknowledged or has failed.
    /// Records that are sent after the call begins are not waited for.
    #[io::boxed(Sync)]
    pub async fn flush(&self) {
        self.accumulator.flush().await;
    }

    /// Sends the remaining records, waits for their results, and closes the producer.
    #[io::boxed(Sync)]
    pub async fn close(mut self) {
        self.accumulator.close();
        if let Err(error) = (&mut self.sender).await {
            // The task is never aborted, so it can only have panicked. The panic continues in the caller.
            std::panic::resume_unwind(error.into_panic());
        }
    }
}

impl std::fmt::Debug for Producer {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Producer").field("config", &self.config).finish_non_exhaustive()
    }
}

impl Drop for Producer {
    fn drop(&mut self) {
        self.accumulator.close();
    }
}
