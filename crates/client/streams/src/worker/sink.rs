//! Where the tasks of a worker send their records, from one commit to the next.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::pin::pin;
use std::task::Waker;

use client::consumer::Offsets;
use client::producer::{Delivery, HeaderRef, ProducerRecord};
use client::{AutoCreate, ClientError, NetworkClient};
use record::BatchBuilder;
use tokio::time::Instant;
use topology::BoxError;
use topology::runtime::{Destination, Dropped, Output, RawRecord, SendError};
use types::{ErrorCode, PartitionIndex, TopicName};

use super::Worker;
use super::bell::at_once;
use super::deliveries::{Deliveries, slot};
use super::writer::{Writer, Writes};
use crate::error::Fault;
use crate::group::Member;
use crate::metrics::{Waiting, log_drop};
use crate::rules::bounded::PartitionOffsets;
use crate::rules::changelog_limits::Measures;
use crate::rules::lifecycle::Role;
use crate::rules::refusals::{Refusals, is_refusal};
use crate::rules::topics::own_changelogs;
use crate::shared::Shared;

pub(super) struct Sink<'a> {
    worker: &'a Worker,
    shared: &'a Shared,
    client: NetworkClient,
    writes: Writes<'a>,
    pub refusals: &'a mut Refusals,
    deliveries: Deliveries,
    by_name: BTreeMap<TopicName, KnownTopic>,
    /// The same by [`Destination::index`].
    by_index: Vec<Option<KnownTopic>>,
}

#[derive(Clone, Copy)]
struct KnownTopic {
    number: usize,
    partitions: i32,
}

impl<'a> Sink<'a> {
    pub fn begin(
        worker: &'a Worker,
        writer: &'a mut Writer,
        refusals: &'a mut Refusals,
    ) -> Result<Self, Fault> {
        let (shared, client) = (&*worker.shared, writer.client.clone());
        let writes = shared.block_on(writer.begin())??;
        let (deliveries, by_name, by_index) = Default::default();
        refusals.sent = 0;
        Ok(Self { worker, shared, client, writes, refusals, deliveries, by_name, by_index })
    }

    /// Fails if a record is known to have failed.
    pub fn check(&mut self) -> Result<(), Fault> {
        Ok(self.deliveries.check()?)
    }

    /// Waits until all records are acknowledged.
    pub async fn flush(&mut self) -> Result<(), ClientError> {
        self.writes.flush().await;
        self.deliveries.acknowledged().await
    }

    /// Commits the flushed records with these input offsets. Returns the offset after the last record of each partition.
    pub async fn commit(self, offsets: Offsets, member: &Member) -> Result<PartitionOffsets, Fault> {
        let ends = self.deliveries.ends().await?;
        self.writes.commit(offsets, member).await?;
        self.refusals.committed();
        Ok(ends)
    }

    #[inline]
    fn append(&self, record: ProducerRecord<'_>) -> Result<Delivery, Fault> {
        let mut sent = pin!(self.writes.send(record));
        at_once(sent.as_mut(), Waker::noop()).unwrap_or_else(|| self.shared.block_on(sent)?)
    }

    /// Fails if the record is too large. The producer would refuse it too, but only together with its transaction.
    #[inline]
    fn measure(
        &self,
        to: &Destination,
        record: &RawRecord<'_>,
        headers: &[HeaderRef<'_>],
    ) -> Result<Measures, BoxError> {
        let config = &self.shared.settings.clients.producer.1;
        let size = BatchBuilder::record_size(i64::MAX, i32::MAX, record.key, record.value, headers);
        let limit = config.max_request_size.min(config.buffer_memory);
        if size > limit {
            return Err(format!("{}: {}", to.topic, ClientError::record_too_large(size, limit)).into());
        }
        Ok(Measures { bytes: size, timestamp: record.timestamp })
    }

    /// Whether a refusal shows a new limit of a changelog. The store already has the row, so the worker has to repeat its work.
    fn learn(&mut self, topic: &str, record: Measures, error: &ClientError) -> bool {
        let mut changelogs = self.shared.topology.describe().subtopologies.iter().flat_map(own_changelogs);
        changelogs.any(|changelog| *changelog.name == *topic)
            && self.refusals.changelogs.learn(
                topic,
                record,
                error,
                Instant::now(),
                io::Clock::System.now_ms(),
            )
    }

    #[cold]
    fn send_alone(&mut self, record: ProducerRecord<'_>, measures: Measures) -> Result<Delivery, SendError> {
        let topic = record.topic;
        let hash = hash_of(&record);
        if let Some(error) = self.refusals.known(hash) {
            return Err(SendError::Refused(error.clone().into()));
        }
        let delivery = self.append(record)?;
        self.shared.block_on(self.writes.flush())?;
        let Err(error) = self.shared.block_on(delivery.clone().wait())? else { return Ok(delivery) };
        if is_refusal(&error) && !self.learn(topic, measures, &error) {
            self.refusals.found(hash, error.clone());
            if !self.writes.are_atomic() {
                return Err(SendError::Refused(error.into()));
            }
        }
        Err(Fault::from(error).into())
    }

    fn topic(&mut self, to: &Destination) -> Result<KnownTopic, SendError> {
        let known = match to.index {
            Some(index) => *slot(&mut self.by_index, index),
            None => self.by_name.get(&to.topic).copied(),
        };
        known.map_or_else(|| self.find_topic(to), Ok)
    }

    #[cold]
    fn find_topic(&mut self, to: &Destination) -> Result<KnownTopic, SendError> {
        let found = self.shared.block_on(self.client.topic(&to.topic, AutoCreate::Allowed))?;
        let found = found.map_err(|error| match error.code() {
            // Only a topic that was chosen for this record is the fault of this record.
            Some(ErrorCode::UnknownTopicOrPartition | ErrorCode::InvalidTopicException)
                if to.index.is_none() =>
            {
                SendError::Refused(error.into())
            }
            _ => Fault::from(error).into(),
        })?;
        let known = KnownTopic { number: self.by_name.len(), partitions: found.partitions.len() as i32 };
        let known = *self.by_name.entry(to.topic.clone()).or_insert(known);
        if let Some(index) = to.index {
            *slot(&mut self.by_index, index) = Some(known);
        }
        Ok(known)
    }
}

impl Output for Sink<'_> {
    fn partitions(&mut self, to: &Destination) -> Result<i32, SendError> {
        Ok(self.topic(to)?.partitions)
    }

    fn send(
        &mut self,
        to: &Destination,
        partition: Option<PartitionIndex>,
        record: &RawRecord<'_>,
    ) -> Result<(), SendError> {
        let topic = self.topic(to)?;
        let (key, value, timestamp) = (record.key, record.value, Some(record.timestamp));
        let headers = &headers_of(record);
        let measures = self.measure(to, record, headers).map_err(SendError::Refused)?;
        let record = ProducerRecord { topic: &to.topic, partition, timestamp, key, value, headers };
        self.refusals.sent += 1;
        let delivery = if self.refusals.sends_alone() {
            self.send_alone(record, measures)?
        } else {
            self.append(record)?
        };
        self.deliveries.add(topic.number, partition, delivery);
        Ok(())
    }

    fn wait_for_codec(&mut self, attempts: u32, reason: &str) -> bool {
        self.worker.report(|report| {
            for task in report.tasks.iter_mut().filter(|task| task.role == Role::Active) {
                task.waiting = Some(Waiting::Codec(reason.to_owned()));
            }
        });
        self.shared.wait_for_codec(attempts)
    }

    fn admit(&self, changelog: &Destination, record: &RawRecord<'_>) -> Result<(), BoxError> {
        let measures = self.measure(changelog, record, &headers_of(record))?;
        let objection = self.refusals.changelogs.objection(&changelog.topic, measures, Instant::now);
        objection.map_or(Ok(()), |error| Err(error.clone().into()))
    }

    fn dropped(&mut self, record: &Dropped<'_>) {
        log_drop(record);
    }
}

#[inline]
fn headers_of<'a>(record: &'a RawRecord<'_>) -> Vec<HeaderRef<'a>> {
    record.headers.iter().map(|it| HeaderRef { key: &it.key, value: it.value.as_deref() }).collect()
}

fn hash_of(record: &ProducerRecord<'_>) -> u64 {
    let mut hasher = DefaultHasher::new();
    (record.topic, record.timestamp, record.key, record.value).hash(&mut hasher);
    record.headers.iter().for_each(|header| (header.key, header.value).hash(&mut hasher));
    hasher.finish()
}

impl From<Fault> for SendError {
    fn from(fault: Fault) -> Self {
        Self::Fatal(fault.into())
    }
}
