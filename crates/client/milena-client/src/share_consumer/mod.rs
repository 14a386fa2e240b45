//! The share consumer (KIP-932). The members of a share group take the records of topics as a queue: each record is locked for one
//! of them until it is acknowledged, and is delivered again if that does not happen.
//!
//! ```
//! use milena_client::share_consumer::{AcknowledgeType, ShareConsumer};
//!
//! async fn work(servers: &str) -> Result<(), Box<dyn std::error::Error>> {
//!     let mut queue = ShareConsumer::builder(servers).set("group.id", "workers").build()?;
//!     queue.subscribe(["jobs"]);
//!     for job in queue.poll().await? {
//!         let outcome = if job.value.is_some() { AcknowledgeType::Accept } else { AcknowledgeType::Reject };
//!         queue.acknowledge(&job, outcome)?;
//!     }
//!     Ok(queue.close().await?)
//! }
//! ```
//!
//! Records are fetched only while the application polls. Heartbeats run in the background, on the current tokio runtime.

mod acknowledgements;
mod config;
mod machine;
mod member_driver;
mod records;
mod session_driver;

use std::collections::BTreeMap;
use std::sync::Arc;

use io::TaskSet;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, timeout};
use types::{NodeId, TopicName, TopicPartition, Uuid};

use crate::admin::Outcomes;
use crate::error::ClientError;
use crate::network_client::NetworkClient;
use machine::ShareMachine;
use machine::heartbeats::Subscription;
use machine::session::{Command, Report};
use member_driver::Member;

pub use crate::builder::ShareConsumerBuilder;
pub use acknowledgements::AcknowledgeType;
pub use config::{AcknowledgementMode, AcquireMode, ShareConsumerConfig};
pub use records::ShareRecord;

/// A member of a share group. If it is dropped without [`close`](Self::close), acknowledgements that are not sent yet are lost, and
/// their records are delivered again.
///
/// Example: [`share_consumer`](crate::share_consumer).
pub struct ShareConsumer {
    member: Arc<Member>,
    subscription: watch::Sender<Subscription>,
    tasks: TaskSet<()>,
    machine: ShareMachine,
    sessions: BTreeMap<NodeId, mpsc::UnboundedSender<Command>>,
    reporter: mpsc::UnboundedSender<Report>,
    reports: mpsc::UnboundedReceiver<Report>,
}

impl ShareConsumer {
    /// Creates a share consumer without subscription. It has its own connections. It must be called in a tokio runtime, on which the
    /// consumer starts its tasks.
    pub fn new(client: &NetworkClient, config: ShareConsumerConfig) -> Self {
        // If the system has no random numbers, the member id is empty, and brokers reject it.
        let id = io::Entropy::from_system().map(|entropy| Uuid::from_bytes(entropy.bytes16()).to_string());
        let member = Arc::new(Member {
            config,
            id: id.unwrap_or_default(),
            client: client.with_own_connections(),
            fetching: client.with_own_connections(),
            view: watch::Sender::default(),
            is_stale: Notify::new(),
        });
        let ((subscription, subscribed), (reporter, reports)) =
            (watch::channel(Subscription::new()), mpsc::unbounded_channel());
        let (mut tasks, running) = (TaskSet::new(), member.clone());
        tasks.spawn(async move { running.run(subscribed).await });
        let machine = ShareMachine::new(member.config.clone());
        Self { member, subscription, tasks, machine, sessions: BTreeMap::new(), reporter, reports }
    }

    /// The settings of this consumer.
    pub fn config(&self) -> &ShareConsumerConfig {
        &self.member.config
    }

    /// Replaces the topics that this member reads. With none, it leaves its group.
    pub fn subscribe<T: Into<TopicName>>(&mut self, topics: impl IntoIterator<Item = T>) {
        self.subscription.send_replace(topics.into_iter().map(Into::into).collect());
        self.member.is_stale.notify_one();
    }

    /// Sends the acknowledgements so far, and waits until there are records. The future can be dropped at any time, for example by a
    /// timeout, without losing records.
    ///
    /// # Errors
    /// `NotSubscribed`; `CorruptRecords`; refusals such as missing rights or GROUP_MAX_SIZE_REACHED. Later polls try again.
    #[io::boxed(Sync)]
    pub async fn poll(&mut self) -> Result<Vec<ShareRecord>, ClientError> {
        if self.subscription.borrow().is_empty() {
            return Err(ClientError::NotSubscribed);
        }
        let mut view = self.member.view.subscribe();
        loop {
            while let Ok(report) = self.reports.try_recv() {
                self.machine.handle(report);
            }
            let delivered =
                self.machine.poll(|| self.member.wanted(&self.subscription.borrow()), Instant::now());
            self.send_commands();
            if let Some(delivered) = delivered {
                return delivered;
            }
            tokio::select! {
                biased;
                Some(report) = self.reports.recv() => self.machine.handle(report),
                _ = view.changed() => {}
            }
        }
    }

    /// Says what has become of a record. That is sent with the next poll, commit or close.
    ///
    /// # Errors
    /// INVALID_RECORD_STATE if the record is already accepted, released or rejected.
    pub fn acknowledge(&mut self, record: &ShareRecord, kind: AcknowledgeType) -> Result<(), ClientError> {
        self.machine.acknowledge(record, kind)
    }

    /// Sends the acknowledgements so far, and waits until the brokers have stored them. Returns the result for each partition with
    /// acknowledgements since the last commit; after an error, their records may be delivered again.
    #[io::boxed(Sync)]
    pub async fn commit(&mut self) -> Outcomes<TopicPartition, ()> {
        self.machine.commit();
        self.run_while(ShareMachine::is_committing).await;
        self.machine.take_results()
    }

    /// Sends the acknowledgements that were made, releases all other records, and leaves the group. Waits for `default.api.timeout.ms`
    /// at most.
    ///
    /// # Errors
    /// The first error of an acknowledgement since the last commit, or `CallTimeout`. The consumer is closed nevertheless.
    #[io::boxed(Sync)]
    pub async fn close(mut self) -> Result<(), ClientError> {
        let after = self.member.client.config().metadata_timeout;
        self.machine.close();
        let closed = timeout(after, async move {
            self.run_while(ShareMachine::is_busy).await;
            drop((self.sessions, self.subscription));
            self.tasks.join_all().await;
            self.machine.take_results().into_values().collect()
        });
        closed.await.unwrap_or(Err(ClientError::CallTimeout { what: "closing the share consumer", after }))
    }

    async fn run_while(&mut self, is_busy: fn(&ShareMachine) -> bool) {
        self.send_commands();
        while is_busy(&self.machine)
            && let Some(report) = self.reports.recv().await
        {
            self.machine.handle(report);
        }
    }

    /// Passes the machine's commands to the sessions. The task of a session starts with its first command.
    fn send_commands(&mut self) {
        while let Some((node, command)) = self.machine.poll_command() {
            let session = self.sessions.entry(node).or_insert_with(|| {
                let (commands, received) = mpsc::unbounded_channel();
                self.tasks.spawn(session_driver::run(
                    self.member.clone(),
                    node,
                    received,
                    self.reporter.clone(),
                ));
                commands
            });
            // Fails only if the runtime shuts down.
            let _ = session.send(command);
        }
    }
}
