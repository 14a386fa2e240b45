//! Where the tasks of a worker send their records, from one commit to the next.

use std::collections::BTreeMap;
use std::pin::pin;
use std::task::Waker;

use client::consumer::Offsets;
use client::group::streams::Member;
use client::producer::{HeaderRef, ProducerRecord};
use client::{AutoCreate, ClientError, NetworkClient};
use record::BatchBuilder;
use topology::TaskError;
use topology::runtime::{Destination, Output, RawRecord, SendError};
use types::{ErrorCode, PartitionIndex, TopicName};

use super::bell::at_once;
use super::deliveries::{Deliveries, slot};
use super::writer::{Writer, Writes};
use crate::error::Fault;
use crate::rules::bounded::PartitionOffsets;
use crate::shared::Shared;

pub(super) struct Sink<'a> {
    shared: &'a Shared,
    client: NetworkClient,
    writes: Writes<'a>,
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
    pub fn begin(shared: &'a Shared, writer: &'a mut Writer) -> Result<Self, Fault> {
        let client = writer.client.clone();
        let writes = shared.block_on(writer.begin())??;
        let (deliveries, by_name, by_index) = Default::default();
        Ok(Self { shared, client, writes, deliveries, by_name, by_index })
    }

    /// Fails if a record is known to have failed.
    pub fn check(&mut self) -> Result<(), Fault> {
        Ok(self.deliveries.check()?)
    }

    /// Commits the records with these input offsets. Returns the offset after the last record of each partition.
    pub async fn commit(self, offsets: Offsets, member: &Member) -> Result<PartitionOffsets, Fault> {
        self.writes.flush().await;
        let ends = self.deliveries.acknowledged().await?;
        self.writes.commit(offsets, member).await?;
        Ok(ends)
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
        let headers = &Vec::from_iter(
            record.headers.iter().map(|it| HeaderRef { key: &it.key, value: it.value.as_deref() }),
        );
        // The producer would refuse the record too, but only together with its transaction.
        let config = &self.shared.settings.clients.producer.1;
        let size = BatchBuilder::record_size(i64::MAX, i32::MAX, key, value, headers);
        let limit = config.max_request_size.min(config.buffer_memory);
        if size > limit {
            return Err(SendError::Refused(ClientError::RecordTooLarge { size, limit }.into()));
        }
        let mut sent = pin!(self.writes.send(ProducerRecord {
            topic: &to.topic,
            partition,
            timestamp,
            key,
            value,
            headers
        }));
        let delivery = match at_once(sent.as_mut(), Waker::noop()) {
            Some(delivery) => delivery?,
            None => self.shared.block_on(sent)??,
        };
        self.deliveries.add(topic.number, partition, delivery);
        Ok(())
    }

    fn wait_for_codec(&mut self, attempts: u32) -> bool {
        self.shared.wait_for_codec(attempts)
    }

    fn skipped(&mut self, error: &TaskError) {
        tracing::warn!(%error, "the task continues without the record");
    }
}

impl From<Fault> for SendError {
    fn from(fault: Fault) -> Self {
        Self::Fatal(fault.into())
    }
}
