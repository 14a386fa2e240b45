//! The share consumer (KIP-932). The members of a share group take the records of topics as a queue: each record is locked for one
//! of them until it is acknowledged, and is delivered again if that does not happen.
//!
//! ```
//! # use client as milena_client;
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
mod membership;
mod records;
mod session;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use io::TaskSet;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, timeout};
use types::{ColdCollect, ErrorCode, NodeId, TopicIdPartition, TopicName, TopicPartition, Uuid};

use crate::admin::Outcomes;
use crate::error::ClientError;
use crate::network_client::{NetworkClient, topic_error};
use acknowledgements::Acknowledgements;
use membership::{Member, Subscription};
use session::{Command, Delivery, Next, Partitions, Report, Session};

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
    brokers: BTreeMap<NodeId, Broker>,
    /// The broker that was asked for records last.
    asked_last: NodeId,
    reporter: mpsc::UnboundedSender<Report>,
    reports: mpsc::UnboundedReceiver<Report>,
    /// What the next polls return; one for each broker at most.
    deliveries: VecDeque<(NodeId, Delivery)>,
    /// The records that the application has, and their brokers.
    held: BTreeMap<(TopicIdPartition, i64), NodeId>,
    /// Those that the next poll or commit accepts, if they are still held.
    implied: Vec<(TopicIdPartition, i64)>,
    /// The names of the partitions that have delivered records.
    names: Partitions,
    /// The results of acknowledgements since the last commit.
    results: Outcomes<TopicPartition, ()>,
}

/// The consumer's side of a [`Session`].
struct Broker {
    commands: mpsc::UnboundedSender<Command>,
    unsent: Acknowledgements,
    /// For each command without a report, whether it has acknowledgements.
    pending: VecDeque<bool>,
    is_fetching: bool,
}

impl Broker {
    fn send(&mut self, next: Next) {
        if !self.unsent.0.is_empty() || !matches!(next, Next::Nothing) {
            self.pending.push_back(!self.unsent.0.is_empty());
            self.is_fetching |= matches!(next, Next::Fetch(_));
            // Fails only if the runtime shuts down.
            let _ = self.commands.send((std::mem::take(&mut self.unsent), next));
        }
    }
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
        Self {
            member,
            subscription,
            tasks,
            brokers: BTreeMap::new(),
            asked_last: NodeId(-1),
            reporter,
            reports,
            deliveries: VecDeque::new(),
            held: BTreeMap::new(),
            implied: Vec::new(),
            names: Partitions::new(),
            results: Outcomes::new(),
        }
    }

    /// The settings of this consumer.
    pub fn config(&self) -> &ShareConsumerConfig {
        &self.member.config
    }

    /// Replaces the topics that this member reads. With none, it leaves its group.
    pub fn subscribe<T: Into<TopicName>>(&mut self, topics: impl IntoIterator<Item = T>) {
        self.subscription.send_replace(topics.into_iter().map(Into::into).cold_collect());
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
        self.accept_implied();
        let mut view = self.member.view.subscribe();
        loop {
            while let Ok(report) = self.reports.try_recv() {
                self.note(report);
            }
            let delivered = self.next_delivery();
            if delivered.is_none() {
                self.fetch();
            }
            self.brokers.values_mut().for_each(|broker| broker.send(Next::Nothing));
            if let Some(delivered) = delivered {
                return delivered;
            }
            tokio::select! {
                biased;
                Some(report) = self.reports.recv() => self.note(report),
                _ = view.changed() => {}
            }
        }
    }

    /// Says what has become of a record. That is sent with the next poll, commit or close.
    ///
    /// # Errors
    /// INVALID_RECORD_STATE if the record is already accepted, released or rejected.
    pub fn acknowledge(&mut self, record: &ShareRecord, kind: AcknowledgeType) -> Result<(), ClientError> {
        let place = (record.id, record.offset.0);
        if kind == AcknowledgeType::Renew {
            self.implied.retain(|implied| *implied != place);
        }
        self.settle(place, kind)
            .ok_or_else(|| topic_error(&record.partition.to_string(), ErrorCode::InvalidRecordState))
    }

    /// Sends the acknowledgements so far, and waits until the brokers have stored them. Returns the result for each partition with
    /// acknowledgements since the last commit; after an error, their records may be delivered again.
    #[io::boxed(Sync)]
    pub async fn commit(&mut self) -> Outcomes<TopicPartition, ()> {
        self.accept_implied();
        self.brokers.values_mut().for_each(|broker| broker.send(Next::Nothing));
        self.wait_while(|broker| broker.pending.contains(&true)).await;
        std::mem::take(&mut self.results)
    }

    /// Sends the acknowledgements that were made, releases all other records, and leaves the group. Waits for `default.api.timeout.ms`
    /// at most.
    ///
    /// # Errors
    /// The first error of an acknowledgement since the last commit, or `CallTimeout`. The consumer is closed nevertheless.
    #[io::boxed(Sync)]
    pub async fn close(mut self) -> Result<(), ClientError> {
        let after = self.member.client.config().metadata_timeout;
        self.brokers.values_mut().for_each(|broker| broker.send(Next::Close));
        let closed = timeout(after, async move {
            self.wait_while(|broker| !broker.pending.is_empty()).await;
            drop((self.brokers, self.subscription));
            self.tasks.join_all().await;
            self.results.into_values().collect()
        });
        closed.await.unwrap_or(Err(ClientError::CallTimeout { what: "closing the share consumer", after }))
    }

    fn accept_implied(&mut self) {
        for place in std::mem::take(&mut self.implied) {
            self.settle(place, AcknowledgeType::Accept);
        }
    }

    /// `None` if the record is not held.
    fn settle(&mut self, place @ (id, offset): (TopicIdPartition, i64), kind: AcknowledgeType) -> Option<()> {
        let node = if kind == AcknowledgeType::Renew {
            self.held.get(&place).copied()
        } else {
            self.held.remove(&place)
        };
        self.brokers.get_mut(&node?).map(|broker| broker.unsent.add(id, offset, offset, kind as i8))
    }

    async fn wait_while(&mut self, is_busy: fn(&Broker) -> bool) {
        while self.brokers.values().any(is_busy)
            && let Some(report) = self.reports.recv().await
        {
            self.note(report);
        }
    }

    fn note(&mut self, Report { node, acknowledged, delivery }: Report) {
        if let Some(broker) = self.brokers.get_mut(&node) {
            broker.pending.pop_front();
            broker.is_fetching &= delivery.is_none();
        }
        self.deliveries.extend(delivery.map(|delivery| (node, delivery)));
        for (id, result) in acknowledged {
            let Some(partition) = self.names.get(&id) else { continue };
            if let Err(error) = &result {
                tracing::warn!(%partition, %error, "acknowledged records may be delivered again");
            }
            let first = self.results.entry(partition.clone()).or_insert(Ok(()));
            *first = first.clone().and(result);
        }
    }

    /// What the poll returns now. Records whose locks have expired belong to others.
    fn next_delivery(&mut self) -> Option<Result<Vec<ShareRecord>, ClientError>> {
        let config = &self.member.config;
        while let Some((node, delivery)) = self.deliveries.pop_front() {
            let (mut records, mut error) = (Vec::new(), delivery.error);
            let is_locked = delivery.locked_until.is_none_or(|until| Instant::now() < until);
            for fetched in delivery.partitions.into_iter().filter(|_| is_locked) {
                let unsent = &mut self.brokers.get_mut(&node)?.unsent;
                error = error.or(fetched.decode(config.check_crcs, &mut records, unsent).err());
                self.names.insert(fetched.id, fetched.partition);
            }
            if records.is_empty() {
                let Some(error) = error else { continue };
                return Some(Err(error));
            }
            if error.is_some() {
                self.deliveries.push_front((node, Delivery { error, ..Delivery::default() }));
            }
            let places = records.iter().map(|record| (record.id, record.offset.0));
            self.held.extend(places.clone().map(|place| (place, node)));
            self.implied
                .extend(places.filter(|_| config.acknowledgement_mode == AcknowledgementMode::Implicit));
            return Some(Ok(records));
        }
        let mut refusal = None;
        self.member.view.send_if_modified(|view| {
            refusal = view.error.take();
            false
        });
        refusal.map(Err)
    }

    /// Asks the leaders of the assigned partitions that are not asked yet.
    fn fetch(&mut self) {
        let mut wanted = self.by_leader();
        if self.member.config.acquire_mode == AcquireMode::RecordLimit {
            let next = wanted.keys().find(|node| **node > self.asked_last).or(wanted.keys().next()).copied();
            let is_idle = !self.brokers.values().any(|broker| broker.is_fetching);
            wanted.retain(|node, _| is_idle && Some(*node) == next);
        }
        for (node, partitions) in wanted {
            let broker = self.brokers.entry(node).or_insert_with(|| {
                let (commands, received) = mpsc::unbounded_channel();
                self.tasks
                    .spawn(Session::new(self.member.clone(), node).run(received, self.reporter.clone()));
                Broker {
                    commands,
                    unsent: Acknowledgements::default(),
                    pending: VecDeque::new(),
                    is_fetching: false,
                }
            });
            if !broker.is_fetching {
                broker.send(Next::Fetch(partitions));
                self.asked_last = node;
            }
        }
    }

    fn by_leader(&self) -> BTreeMap<NodeId, Partitions> {
        let (metadata, mut leaders) = (self.member.client.snapshot(), BTreeMap::<_, Partitions>::new());
        let topics: BTreeMap<_, _> = metadata.topics.values().map(|topic| (topic.id, topic)).cold_collect();
        for id in &self.member.view.borrow().assigned {
            match topics
                .get(&id.topic_id)
                .and_then(|topic| Some((topic.partition(id.partition)?.leader?, &topic.name)))
            {
                Some((leader, topic)) if self.subscription.borrow().contains(topic) => {
                    leaders
                        .entry(leader)
                        .or_default()
                        .insert(*id, TopicPartition { topic: topic.clone(), partition: id.partition });
                }
                Some(_) => {}
                None => self.member.is_stale.notify_one(),
            }
        }
        leaders
    }
}
