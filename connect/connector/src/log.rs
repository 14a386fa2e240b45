//! A compacted topic, replayed into a table. Unlike `client::follower`, it has many partitions and skips aborted transactions.

use std::ops::ControlFlow;
use std::time::Duration;

use client::admin::{Admin, ConfigResource, FencedBrokers, NewTopic, OffsetSpec, ResourceType};
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset, RecordView};
use client::{AutoCreate, ClientError, ErrorCode, Offset, TopicPartition, Uuid};
use connect_model::DataError;
use io::TaskSet;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::clients::{create_missing, growing_factor, is_missing};
use crate::{Fault, Positions};

/// How long a reader may stand still before the wait for it fails.
const STALL_TIME_MAX: Duration = Duration::from_secs(30);

/// The tasks that follow topics. One ends only if its table no longer matches its topic.
pub type Readers = TaskSet<Fault>;

/// What the records of a topic add up to.
pub trait Table: Default + Send + Sync + 'static {
    /// Applies a record.
    ///
    /// # Errors
    /// The record cannot be read. It is skipped with a warning.
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError>;
}

/// A topic that is being followed. Its methods fail if the cluster refuses, or does not answer.
#[allow(missing_docs, reason = "the names say it")]
pub struct Log<T> {
    pub topic: String,
    pub table: watch::Receiver<T>,
    pub partitions: Vec<TopicPartition>,
    applied: watch::Receiver<Positions>,
    admin: Admin,
}

impl<T: Table> Log<T> {
    /// Creates the topic if it is missing, and reads it to its end. A task in `readers` goes on reading.
    pub async fn open(admin: &Admin, topic: &NewTopic, readers: &mut Readers) -> Result<Self, Fault> {
        let log = Self::follow(admin, topic, readers).await?;
        tokio::select! {
            biased;
            ended = readers.join_next() => Err(ended.and_then(Result::ok).unwrap_or_else(|| Fault::temporary("a reader has panicked"))),
            synced = log.sync() => synced,
        }?;
        Ok(log)
    }

    /// As [`Self::open`], but the table is complete only after [`Self::sync`].
    pub async fn follow(admin: &Admin, topic: &NewTopic, readers: &mut Readers) -> Result<Self, Fault> {
        prepare(admin, topic).await?;
        let metadata = admin.client().topic(&topic.name, AutoCreate::Forbidden).await?;
        let partitions = Vec::from_iter(
            metadata.partitions.iter().map(|it| TopicPartition::new(metadata.name.clone(), it.index)),
        );
        let mut config = ConsumerConfig::default()
            .isolation_level(IsolationLevel::ReadCommitted)
            .auto_offset_reset(OffsetReset::Fail);
        config.allow_auto_create_topics = false;
        let consumer = Consumer::new(admin.client(), config);
        consumer.assign_at(partitions.iter().map(|partition| (partition.clone(), Offset(0))))?;
        consumer.seek_to_beginning(&partitions)?;
        let (table, applied) = (watch::Sender::default(), watch::Sender::default());
        let log = Self {
            topic: topic.name.clone(),
            table: table.subscribe(),
            partitions,
            applied: applied.subscribe(),
            admin: admin.clone(),
        };
        let identity = (metadata.id, log.partitions.len());
        readers.spawn(
            Reader { topic: topic.name.clone(), identity, admin: admin.clone(), consumer, table, applied }
                .run(),
        );
        Ok(log)
    }

    /// Waits until the table has all that was committed before this call. So it also waits for the transactions that are open now.
    pub async fn sync(&self) -> Result<(), Fault> {
        self.reach_end(IsolationLevel::ReadUncommitted).await
    }

    /// Waits until the table has all that any reader could have seen before this call. No open transaction delays it.
    pub async fn sync_stable(&self) -> Result<(), Fault> {
        self.reach_end(IsolationLevel::ReadCommitted).await
    }

    async fn reach_end(&self, level: IsolationLevel) -> Result<(), Fault> {
        let asked = self.partitions.iter().map(|partition| (partition.clone(), OffsetSpec::Latest)).collect();
        let mut applied = self.applied.clone();
        for (partition, listed) in self.admin.list_offsets(&asked, level).await? {
            let end = listed?.offset.ok_or_else(|| Fault::temporary(format!("{partition} has no end")))?;
            while applied.borrow_and_update().get(&partition).map_or(Offset(0), |position| *position) < end {
                if !matches!(timeout(STALL_TIME_MAX, applied.changed()).await, Ok(Ok(()))) {
                    return Err(Fault::temporary(format!(
                        "{partition} cannot be read to its end; a transaction may be open there"
                    )));
                }
            }
        }
        Ok(())
    }
}

/// By default, a topic gets 3 replicas, or as many as there are brokers. One that restarts counts, if the cluster lists it (KIP-1073).
async fn prepare(admin: &Admin, topic: &NewTopic) -> Result<(), Fault> {
    let brokers = admin.describe_cluster(FencedBrokers::Included).await?.nodes.len();
    if is_missing(admin, &topic.name).await? {
        let replication_factor = match topic.replication_factor {
            None => growing_factor(admin, &topic.name, brokers.clamp(1, 3) as i16).await?,
            chosen => chosen,
        };
        create_missing(admin, &NewTopic { replication_factor, ..topic.clone() }).await?;
    }
    let described = admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, &topic.name)]).await?;
    let entries = match described.into_values().next().transpose() {
        // Java's workers need no right for this check either.
        Err(error) if !error.is_retriable() => {
            tracing::warn!(topic = topic.name, %error, "cannot check that the topic is compacted");
            return Ok(());
        }
        entries => entries?.unwrap_or_default(),
    };
    match entries.into_iter().find(|entry| entry.name == "cleanup.policy").and_then(|entry| entry.value) {
        Some(policy) if policy.trim() != "compact" => Err(Fault::lasting(
            format!("{} has cleanup.policy={policy}, so its records expire", topic.name),
            "set cleanup.policy=compact",
        )),
        _ => Ok(()),
    }
}

struct Reader<T> {
    topic: String,
    /// The id of the topic, and the number of its partitions.
    identity: (Uuid, usize),
    admin: Admin,
    consumer: Consumer,
    table: watch::Sender<T>,
    applied: watch::Sender<Positions>,
}

impl<T: Table> Reader<T> {
    async fn run(self) -> Fault {
        loop {
            let stepped = self.step().await;
            let is_other = self
                .admin
                .client()
                .known_topic(&self.topic)
                .is_some_and(|now| (now.id, now.partitions.len()) != self.identity);
            if is_other || stepped.as_ref().is_err_and(is_cut) {
                let cause =
                    format!("{} was cut, replaced or given more partitions while it was read", self.topic);
                return Fault::lasting(cause, "start the worker again, and check its connectors");
            }
            if stepped == Err(ClientError::Closed) {
                return Fault::lasting(
                    format!("the consumer of {} has ended", self.topic),
                    "start the worker again, and report its log",
                );
            }
            match stepped.map_err(Fault::from) {
                Ok(()) => {}
                Err(fault) if fault.is_temporary() => {
                    tracing::warn!(
                        topic = self.topic,
                        cause = fault.cause,
                        "a topic of the worker cannot be read"
                    );
                    sleep(Duration::from_secs(1)).await;
                }
                Err(fault) => return fault,
            }
        }
    }

    async fn step(&self) -> Result<(), ClientError> {
        let reached = tokio::select! {
            biased;
            polled = self.consumer.poll() => {
                let (polled, mut replayed) = (polled?, Ok(ControlFlow::Continue(())));
                self.table.send_modify(|table| replayed = polled.for_each(|record| replay(table, &polled.partition, &record)));
                replayed.map(|_| vec![(polled.partition, polled.next_position)])?
            }
            // The last offsets may have no records, because of compaction or transactions.
            ends = self.consumer.reached_ends(|partition, end| self.applied.borrow().get(partition) < Some(&end)) => ends,
        };
        self.applied.send_modify(|applied| applied.extend(reached));
        Ok(())
    }
}

/// Whether the position of a reader no longer exists.
pub fn is_cut(error: &ClientError) -> bool {
    matches!(error, ClientError::NoOffset { .. } | ClientError::LogTruncated { .. })
        || error.code() == Some(ErrorCode::OffsetOutOfRange)
}

fn replay(table: &mut impl Table, partition: &TopicPartition, record: &RecordView<'_>) -> ControlFlow<()> {
    if let Err(error) = table.replay(record.key.unwrap_or_default(), record) {
        tracing::warn!(%partition, offset = %record.offset, %error, "a record in a topic of the worker is skipped");
    }
    ControlFlow::Continue(())
}
