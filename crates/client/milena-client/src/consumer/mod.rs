//! The consumer. It subscribes to topics as a member of a group, with the classic or the consumer protocol
//! (KIP-848), or reads partitions that are assigned manually.
//!
//! ```
//! use std::ops::ControlFlow;
//! use std::time::Duration;
//! use milena_client::consumer::Consumer;
//!
//! #[tokio::main]
//! async fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let servers = "localhost:9092";
//!     # let node = embedded::Milena::builder().start()?;
//!     # let servers = node.bootstrap();
//!     # let producer = milena_client::producer::Producer::builder(servers).build()?;
//!     # let record = milena_client::producer::ProducerRecord { topic: "orders", ..Default::default() };
//!     # producer.send(record).await?.wait().await?;
//!     let consumer =
//!         Consumer::builder(servers).set("group.id", "readers").set("auto.offset.reset", "earliest").build()?;
//!     consumer.subscribe(["orders"])?;
//!     // Until there are no records for a second.
//!     while let Ok(records) = tokio::time::timeout(Duration::from_secs(1), consumer.poll()).await {
//!         let records = records?;
//!         records.for_each(|record| {
//!             println!("{} {}: {:?}", records.partition, record.offset, record.value);
//!             ControlFlow::<()>::Continue(())
//!         })?;
//!     }
//!     consumer.close().await?;
//!     Ok(())
//! }
//! ```
//!
//! [`Consumer::poll`] returns records of one partition, at most `max.poll.records` at a time. As in Kafka's
//! consumer, it also calls the rebalance listener, and a member that does not poll again within
//! `max.poll.interval.ms` loses its partitions. Heartbeats, fetches and the search for the group coordinator
//! run in a background task on the current tokio runtime.

mod aborted_transactions;
mod assignment;
pub(crate) mod assignor;
mod committing;
mod config;
pub(crate) mod consumer_driver;
pub(crate) mod consumer_protocol;
pub(crate) mod coordinator_driver;
mod deserializing;
mod group_metadata;
mod interceptor;
mod listener;
pub(crate) mod machine;
mod offset_lookup;
mod partition_ends;
mod partition_records;
mod record_stream;
mod seeking;
mod single_fetch;
mod topic_ids;

use std::sync::Arc;
use std::time::Duration;

use io::Task;
use protocol::messages::fetch_request::FetchRequest;
use tokio::time::Instant;
use types::Uuid;

use crate::error::ClientError;
use crate::network_client::{AutoCreate, NetworkClient};
use consumer_driver::{ConsumerDriver, Shared};
use listener::NoListener;
use machine::{CallbackKind, ConsumerMachine, PollResult};

pub use crate::builder::ConsumerBuilder;
pub use assignor::Assignor;
pub use committing::Offsets;
pub use config::{ConsumerConfig, GroupProtocol, IsolationLevel, OffsetReset};
pub use deserializing::ConsumerRecord;
pub use group_metadata::ConsumerGroupMetadata;
pub use interceptor::ConsumerInterceptor;
pub use listener::{Callback, RebalanceListener};
pub use machine::OffsetAndMetadata;
pub use offset_lookup::OffsetAndTimestamp;
pub use partition_records::PartitionRecords;
pub use record::{Attributes, BatchHeader, Headers, RecordView, TimestampType};
pub use record_stream::RecordStream;

/// The time limit of [`Consumer::close`] (KIP-102).
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);

/// The part of [`CLOSE_TIMEOUT`] that is reserved for leaving the group after the last commit.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// Reads records from partitions. The records of a partition are returned in the order of its log. There is
/// no order between partitions.
///
/// Only one task may poll at a time; all other methods can be called at any time. If a consumer is dropped
/// without [`close`](Self::close), it stops at once, but its group gives its partitions to other members only
/// after the session timeout.
///
/// Example: [`Consumer::builder`].
pub struct Consumer {
    shared: Arc<Shared>,
    client: NetworkClient,
    config: Arc<ConsumerConfig>,
    /// Locked while a callback of the listener runs.
    listener: tokio::sync::Mutex<Box<dyn RebalanceListener>>,
    task: Task<()>,
}

impl Consumer {
    /// Creates a consumer without subscription. It has its own connections. It must be called in a tokio
    /// runtime, on which the consumer starts a task.
    pub fn new(client: &NetworkClient, config: ConsumerConfig) -> Self {
        Self::with_clock(client, config, io::Clock::System)
    }

    /// Same as [`Self::new`], with a clock for `auto.offset.reset=by_duration`.
    pub fn with_clock(client: &NetworkClient, config: ConsumerConfig, clock: io::Clock) -> Self {
        let client = client.with_own_connections();
        let config = Arc::new(config);
        // If the system has no random numbers, the member id is empty, and brokers reject it.
        let member_id = match config.group_protocol {
            GroupProtocol::Classic => None,
            GroupProtocol::Consumer => io::Entropy::from_system().ok(),
        };
        let member_id = member_id.map(|entropy| Uuid::from_bytes(entropy.bytes16()).to_string());
        let machine = ConsumerMachine::with_member_id(
            Arc::clone(&config),
            client.config().clone(),
            member_id.unwrap_or_default(),
            Instant::now(),
        );
        let shared = Arc::new(Shared::new(machine));
        let auto_create =
            if config.allow_auto_create_topics { AutoCreate::Allowed } else { AutoCreate::Forbidden };
        let driver = ConsumerDriver::new(Arc::clone(&shared), client.clone(), clock, auto_create);
        let task = io::spawn(driver.run());
        Self { shared, client, config, listener: tokio::sync::Mutex::new(Box::new(NoListener)), task }
    }

    /// The settings of this consumer.
    pub fn config(&self) -> &ConsumerConfig {
        &self.config
    }

    /// Returns the next records of one partition, and waits until there are any. The future can be dropped at
    /// any time, for example by a timeout, without losing records.
    ///
    /// # Errors
    /// `NotSubscribed` if there is neither a subscription nor an assignment. Errors of a partition or the
    /// group, such as `NoOffset` or missing access; later polls try again. Fatal errors of the membership,
    /// such as FENCED_INSTANCE_ID, which every later poll returns, too.
    #[io::boxed]
    pub async fn poll(&self) -> Result<PartitionRecords, ClientError> {
        let _polling = Polling::begin(&self.shared);
        let mut changes = self.shared.for_application.subscribe();
        loop {
            let (handed, has_changes) = {
                let mut machine = self.shared.machine();
                (machine.next_for_poll(Instant::now()), machine.take_changes())
            };
            if has_changes {
                self.shared.for_driver.notify_one();
            }
            match handed {
                PollResult::Callback(callback) => self.call_back(callback).await,
                PollResult::Records(records) => {
                    let interceptors = &self.config.interceptors;
                    interceptors.iter().for_each(|interceptor| interceptor.on_consume(&records));
                    return Ok(records);
                }
                PollResult::Error(error) => return Err(error.with_missing_operation("READ")),
                // The channel cannot be closed, because `self` owns its sender.
                PollResult::Nothing => drop(changes.changed().await),
            }
        }
    }

    /// Returns a stream of the results of [`Self::poll`]. The stream has no end and continues after errors.
    ///
    /// ```
    /// use futures_util::StreamExt;
    /// use milena_client::consumer::Consumer;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # let producer = milena_client::producer::Producer::builder(servers).build()?;
    ///     # let record = milena_client::producer::ProducerRecord { topic: "orders", ..Default::default() };
    ///     # producer.send(record).await?.wait().await?;
    ///     let consumer =
    ///         Consumer::builder(servers).set("group.id", "readers").set("auto.offset.reset", "earliest").build()?;
    ///     consumer.subscribe(["orders"])?;
    ///     let mut polls = consumer.stream().take(1);
    ///     while let Some(records) = polls.next().await {
    ///         println!("records of {}", records?.partition);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    pub const fn stream(&self) -> RecordStream<'_> {
        RecordStream::new(self)
    }

    async fn call_back(&self, callback: machine::Callback) {
        {
            let mut listener = self.listener.lock().await;
            match callback.kind {
                CallbackKind::Assigned => listener.assigned(self, &callback.partitions).await,
                CallbackKind::Revoked => listener.revoked(self, &callback.partitions).await,
                CallbackKind::Lost => listener.lost(self, &callback.partitions).await,
            }
        }
        self.shared.machine().callback_done();
        self.shared.for_driver.notify_one();
    }

    /// Closes the consumer: commits the positions (with `enable.auto.commit`), calls the rebalance listener,
    /// and leaves the group. Takes at most 30 seconds. A static member remains in the group until its session
    /// expires (KIP-345).
    ///
    /// # Errors
    /// If the last commit failed. The consumer is closed nevertheless.
    #[io::boxed]
    pub async fn close(self) -> Result<(), ClientError> {
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        let committed = match self.config.commits_automatically() {
            true => self.commit_sync_until(self.positions(), deadline - LEAVE_TIMEOUT).await,
            false => Ok(()),
        };
        let _ = tokio::time::timeout_at(deadline, async {
            self.give_everything_up("the consumer was closed").await;
            self.close_fetch_sessions().await;
        })
        .await;
        committed
    }

    /// Closes the fetch sessions (KIP-227), so that brokers can free their memory. This uses new connections,
    /// because a Fetch request on the existing ones may still wait for records.
    async fn close_fetch_sessions(&self) {
        let requests = self.shared.machine().close_fetch_sessions();
        let client = self.client.with_own_connections();
        for (node, request) in requests {
            let closed = async { client.node(node).await?.call(&request, FetchRequest::MAX_VERSION).await };
            if let Err(error) = closed.await {
                tracing::debug!(%node, %error, "the fetch session is left to the broker");
            }
        }
    }

    /// Calls the rebalance listener, leaves the group, and waits until the coordinator has confirmed it.
    async fn give_everything_up(&self, why: &str) {
        self.shared.machine().begin_leaving();
        let leaving = Leaving { shared: &self.shared, why };
        loop {
            let callback = match self.shared.machine().next_for_poll(Instant::now()) {
                PollResult::Callback(callback) => callback,
                PollResult::Records(_) | PollResult::Error(_) | PollResult::Nothing => break,
            };
            self.call_back(callback).await;
        }
        let mut changes = self.shared.for_application.subscribe();
        drop(leaving);
        while !self.shared.machine().has_left() {
            drop(changes.changed().await);
        }
    }
}

impl Drop for Consumer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A consumer that is leaving its group. The request to leave is sent when this is dropped, even if the
/// application no longer waits. Otherwise later polls would wait forever.
struct Leaving<'a> {
    shared: &'a Shared,
    why: &'a str,
}

impl Drop for Leaving<'_> {
    fn drop(&mut self) {
        self.shared.machine().leave(self.why, Instant::now());
        self.shared.for_driver.notify_one();
    }
}

/// Marks the time in which the application waits in `poll`.
struct Polling<'a>(&'a Shared);

impl<'a> Polling<'a> {
    fn begin(shared: &'a Shared) -> Self {
        shared.machine().poll_began(Instant::now());
        Self(shared)
    }
}

impl Drop for Polling<'_> {
    fn drop(&mut self) {
        self.0.machine().poll_ended(Instant::now());
    }
}
