//! The two producers of the active server.
//!
//! Messages outside transactions need no fence: if a deposed server writes one, it is in its topic, as that server will say.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use amqp_model::{Commit, Outgoing, Record, Sending, Server, Written};
use client::producer::{
    Delivery, HeaderRef, Producer, ProducerConfig, ProducerRecord, TransactionError, TransactionalProducer,
};
use client::{AutoCreate, ClientError, ErrorCode, NetworkClient, PartitionIndex, TopicName, Uuid};
use connector::Fault;
use connector::clients::create_missing;
use connector::writer::producer_on;
use io::TaskSet;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{Instant, sleep, timeout};

use crate::hub::Hub;
use crate::settings::{Settings, record_bytes_max};
use crate::topics::{Topics, own_client, refused};

/// The brokers forget a transactional id that is not used for a week.
const IDLE_MAX: Duration = Duration::from_secs(3600);
/// As Kafka's `linger.ms`, for producers that do not wait for each answer. Each request costs the broker a sync.
const LINGER_TIME: Duration = Duration::from_millis(4);
/// How often an idle task looks around.
const LOOK_TIME: Duration = Duration::from_secs(2);
/// How long the messages for all other topics wait for one that is missing.
const METADATA_TIME: Duration = Duration::from_secs(2);
const RETRY_TIME: Duration = Duration::from_millis(20);
const UNKNOWN: ErrorCode = ErrorCode::UnknownTopicOrPartition;

fn producer(settings: &Settings, transactional_id: Option<String>) -> (NetworkClient, Producer) {
    let (client, mut config) = (own_client(settings), ProducerConfig::default());
    (config.linger, config.batch_size, config.transactional_id) =
        (Duration::ZERO, 256 << 10, transactional_id);
    config.max_request_size = record_bytes_max(&settings.limits);
    // More than the machine ever hands over, so that `send` does not wait.
    config.buffer_memory = 2 * config.max_request_size + (128 << 20);
    (client.clone(), producer_on(client, config))
}

/// Calls `send` with the record of a message, unless its topic is missing. `missing` remembers that for the next messages.
async fn write<E>(
    topics: &Topics,
    client: &NetworkClient,
    outgoing: &Outgoing,
    missing: &mut Option<(Arc<str>, ClientError)>,
    send: impl AsyncFnOnce(ProducerRecord<'_>) -> Result<Delivery, E>,
) -> Result<Result<Delivery, E>, ClientError> {
    let topic = &outgoing.topic;
    if client.known_topic(topic).is_none() {
        if let Some((_, error)) = missing.as_ref().filter(|(known, _)| known == topic) {
            return Err(error.clone());
        }
        let late = ClientError::call_timeout("finding the topic", METADATA_TIME);
        let found = timeout(METADATA_TIME, Box::pin(find(topics, client, topic))).await;
        found.unwrap_or(Err(late)).inspect_err(|error| *missing = Some((topic.clone(), error.clone())))?;
    }
    let Record { timestamp_ms, key, value, headers } = outgoing.message.record(topic);
    let headers =
        &Vec::from_iter(headers.iter().map(|(key, value)| HeaderRef { key, value: value.as_deref() }));
    let partition = outgoing.partition.map(|index| PartitionIndex(index as i32));
    Ok(send(ProducerRecord { topic, partition, timestamp: Some(timestamp_ms), key, value, headers }).await)
}

/// Loads a topic into the cache of a producer's client, whose broker may not know a new topic yet.
async fn find(topics: &Topics, client: &NetworkClient, topic: &str) -> Result<(), ClientError> {
    loop {
        match client.topic(topic, AutoCreate::Forbidden).await {
            Err(error) if error.code() == Some(UNKNOWN) && topics.exists(topic).await => {
                sleep(RETRY_TIME).await
            }
            found => return found.map(drop),
        }
    }
}

async fn place(delivery: Delivery) -> Result<Written, ClientError> {
    let written = delivery.wait().await?;
    // A broker does not tell the offset of a batch that it has had for long. The reader finds it by itself.
    Ok((written.partition.partition.0 as usize, written.offset.map_or(-1, |offset| offset.0)))
}

pub(crate) async fn send(hub: Arc<Hub>, topics: Arc<Topics>) -> Fault {
    let ((client, producer), mut waits) = (producer(&topics.settings, None), TaskSet::new());
    loop {
        while let Some(ended) = waits.try_join_next() {
            if let Err(panic) = ended {
                return Fault::panicked(panic);
            }
        }
        match hub.look(Server::has_urgent_sendings) {
            None => {
                _ = timeout(LOOK_TIME, hub.sendings.notified()).await;
                continue;
            }
            Some(false) => _ = timeout(LINGER_TIME, hub.sendings.notified()).await,
            Some(true) => {}
        }
        // Each partition is answered separately, so that none waits for one that is unavailable.
        let (mut lanes, mut missing) = (BTreeMap::<_, Vec<_>>::new(), None);
        for sending in hub.with(Server::take_sendings) {
            let outgoing = &sending.1;
            let delivery =
                write(&topics, &client, outgoing, &mut missing, async |record| producer.send(record).await)
                    .await;
            lanes
                .entry((outgoing.topic.clone(), outgoing.partition))
                .or_default()
                .push((sending, delivery.flatten()));
        }
        lanes.into_values().for_each(|lane| _ = waits.spawn(answer(hub.clone(), lane)));
    }
}

async fn answer(hub: Arc<Hub>, lane: Vec<(Sending, Result<Delivery, ClientError>)>) {
    let mut results = Vec::with_capacity(lane.len());
    for (sending, delivery) in lane {
        let written = async { place(delivery?).await }.await;
        // The next message then creates the topic again.
        if written.as_ref().is_err_and(|error| error.code() == Some(UNKNOWN)) {
            hub.with(|server| server.miss_topic(&sending.1.topic));
        }
        results.push((sending, written.map_err(|error| refused(&error))));
    }
    hub.with(|server| server.sent(results));
}

pub(crate) struct Committer {
    client: NetworkClient,
    producer: TransactionalProducer,
    topics: Arc<Topics>,
    /// The id of the topic that has the whole state.
    state_id: Option<Uuid>,
    /// Whether that topic has been created again since the last commit.
    is_state_new: bool,
}

impl Committer {
    /// Fences all earlier servers of the group, and ends their transaction.
    pub(crate) async fn fencing(topics: Arc<Topics>) -> Result<Self, Fault> {
        let settings = &topics.settings;
        let (client, producer) = producer(settings, Some(settings.member.group_id.clone()));
        let producer = producer.init_transactions().await.map_err(|failed| failed.error)?;
        Ok(Self { client, producer, topics, state_id: None, is_state_new: false })
    }

    pub(crate) async fn run(mut self, hub: Arc<Hub>, mut queue: UnboundedReceiver<Commit>) -> Fault {
        let Err(cause) = self.commit_all(&hub, &mut queue).await;
        unstored(cause)
    }

    /// Commits a record that changes nothing.
    pub(crate) async fn touch(&mut self) -> Result<(), String> {
        let alive = Commit { sends: Vec::new(), records: vec![("alive".to_owned(), None)] };
        self.commit(&alive, &|| false).await.map(drop).map_err(|error| error.to_string())
    }

    async fn commit_all(
        &mut self,
        hub: &Hub,
        queue: &mut UnboundedReceiver<Commit>,
    ) -> Result<Infallible, String> {
        let (mut looked_at, mut used_at) = (None::<Instant>, Instant::now());
        loop {
            if looked_at.is_none_or(|at| at.elapsed() > LOOK_TIME) {
                _ = timeout(METADATA_TIME, Box::pin(self.keep_state_topic(hub))).await;
                looked_at = Some(Instant::now());
            }
            if used_at.elapsed() > IDLE_MAX {
                self.touch().await?;
                used_at = Instant::now();
            }
            let patience = hub.with(|server| server.gathering_ms()).map_or(LOOK_TIME, Duration::from_millis);
            let Ok(Some(mut commit)) = timeout(patience, queue.recv()).await else { continue };
            if std::mem::take(&mut self.is_state_new) {
                hub.with(|server| server.add_later_changes(&mut commit));
            }
            if !commit.sends.is_empty() || !commit.records.is_empty() {
                used_at = Instant::now();
            }
            let result = match self.commit(&commit, &|| hub.look(Server::is_commit_blocked)).await {
                Ok(written) => Ok(written),
                Err(TransactionError::Abortable(error)) => {
                    looked_at = None;
                    if error.code() == Some(UNKNOWN) {
                        let names = Box::pin(missing(&self.topics, &commit.sends)).await;
                        hub.with(|server| names.iter().for_each(|name| server.miss_topic(name)));
                    }
                    Err(refused(&error))
                }
                // Only the next term, which reads the state, can know whether it was committed.
                Err(unknown) => return Err(unknown.to_string()),
            };
            hub.with(|server| server.committed(result)).map_err(|error| error.text)?;
            hub.committed.notify_waiters();
        }
    }

    /// If somebody has deleted the topic with the state, the server still has that state.
    async fn keep_state_topic(&mut self, hub: &Hub) -> Result<(), Fault> {
        let name = self.topics.settings.state_topic();
        if self.topics.look_up(&name).await?.is_none() {
            create_missing(&self.topics.admin, &self.topics.for_state().await?).await?;
        }
        let Some(topic) = self.topics.look_up(&name).await? else { return Ok(()) };
        if self.state_id.replace(topic.id).is_some_and(|known| known != topic.id) {
            tracing::warn!(topic = name, "the topic with the state was deleted, and is written again");
            hub.with(Server::store_all);
            self.is_state_new = true;
            self.client.refresh(std::slice::from_ref(&topic.name), AutoCreate::Forbidden).await?;
        }
        Ok(())
    }

    async fn commit(
        &mut self,
        Commit { sends, records }: &Commit,
        is_blocked: &(dyn Fn() -> bool + Sync),
    ) -> Result<Vec<Written>, TransactionError> {
        if sends.is_empty() && records.is_empty() {
            return Ok(Vec::new());
        }
        let (transaction, mut deliveries) = (self.producer.begin().await?, Vec::new());
        let state_topic = self.topics.settings.state_topic();
        for outgoing in sends {
            let sent = write(&self.topics, &self.client, outgoing, &mut None, async |record| {
                transaction.send(record).await
            })
            .await;
            deliveries.push(sent.map_err(TransactionError::Abortable)??);
        }
        for (key, value) in records {
            let record = ProducerRecord {
                topic: &state_topic,
                key: Some(key.as_bytes()),
                value: value.as_deref(),
                ..Default::default()
            };
            transaction.send(record).await?;
        }
        tokio::select! {
            biased;
            () = transaction.flush() => {}
            error = Box::pin(obstacle(&self.topics, sends, is_blocked)) => return Err(TransactionError::Abortable(error)),
        }
        transaction.commit().await?;
        let mut written = Vec::new();
        for delivery in deliveries {
            written.push(place(delivery).await.map_err(TransactionError::Fatal)?);
        }
        Ok(written)
    }
}

pub(crate) fn unstored(cause: String) -> Fault {
    Fault::temporary(format!("its state cannot be stored: {cause}"))
}

/// Returns if a topic of a commit is missing or unavailable. The producer would wait two minutes for it, and all other commits behind it.
async fn obstacle(
    topics: &Topics,
    sends: &[Outgoing],
    is_blocked: &(dyn Fn() -> bool + Sync),
) -> ClientError {
    loop {
        sleep(METADATA_TIME / 4).await;
        if is_blocked() {
            return ClientError::TransactionAborted;
        }
        if let Some(topic) = missing(topics, sends).await.first() {
            return ClientError::topic(topic.to_string(), UNKNOWN, None);
        }
    }
}

/// Of the topics of these messages, and that of the state.
async fn missing(topics: &Topics, sends: &[Outgoing]) -> Vec<TopicName> {
    let names = sends.iter().map(|it| TopicName::from(&*it.topic)).chain([topics
        .settings
        .state_topic()
        .as_str()
        .into()]);
    let names = Vec::from_iter(std::collections::BTreeSet::from_iter(names));
    let errors =
        topics.admin.client().refresh_topics(&names, AutoCreate::Forbidden).await.unwrap_or_default();
    let mut missing = Vec::new();
    for (name, code) in errors {
        if code == UNKNOWN && !topics.exists(&name).await {
            missing.push(name);
        }
    }
    missing
}
