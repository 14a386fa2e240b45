//! The task that reads partitions of the other cluster.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use bytes::Bytes;
use client::consumer::{Consumer, OffsetReset, PartitionRecords};
use client::{NetworkClient, Offset, TopicPartition, Uuid};
use connect_model::{Data, Header, Map, Record, Schema, Text, Type, Value};
use connector::{Batch, Fault, Outlet, Source, Step, TaskContext};
use tokio::time::timeout;

use super::naming::Naming;
use super::{ASSIGNED, Mirror};

/// A batch can be a transaction, so it collects what the consumer has ready, up to about this size in memory.
const BATCH_BYTES: usize = 4 << 20;

pub(super) struct Copier {
    client: NetworkClient,
    consumer: Consumer,
    /// The id that the topic of each partition had when it was first read. Offsets keep it as `topic_id`, which Java ignores.
    topic_ids: BTreeMap<TopicPartition, Uuid>,
    naming: Naming,
    schema: Schema,
}

impl Copier {
    pub(super) fn new(mirror: &Mirror, task: &TaskContext<'_>) -> Result<Self, Fault> {
        let parse = |text: &str| {
            let (topic, index) = text.trim().rsplit_once('-')?;
            Some(TopicPartition::new(topic, index.parse::<i32>().ok()?))
        };
        let partitions: Option<Vec<_>> =
            task.share.get(ASSIGNED).and_then(|list| list.split(',').map(parse).collect());
        let partitions = partitions
            .ok_or_else(|| Fault::lasting(format!("{ASSIGNED} is invalid"), "restart the connector"))?;
        let (client, config) = mirror.consumer.clone();
        let client = NetworkClient::new(client);
        let mut copier = Self {
            consumer: Consumer::new(&client, config),
            client,
            topic_ids: BTreeMap::new(),
            naming: mirror.naming.clone(),
            schema: Schema::from(Type::Bytes).optional(),
        };
        let mut positions = Vec::new();
        let mut new = Vec::new();
        for partition in &partitions {
            let key = copier.key_of(partition);
            let id = task
                .offsets
                .get(&key)
                .and_then(|offset| offset.get("topic_id")?.as_str()?.parse::<Uuid>().ok());
            copier.topic_ids.extend(id.map(|id| (partition.clone(), id)));
            match task.offsets.number(&key, "offset")? {
                Some(last) => positions.push((partition.clone(), Offset(last + 1))),
                None => new.push(partition.clone()),
            }
        }
        // Without a position, even for a moment, a partition would fail by `auto.offset.reset=none`.
        let begins_at_start = copier.consumer.config().offset_reset == OffsetReset::Fail;
        new.retain(|_| begins_at_start);
        copier.consumer.assign_at(
            positions.into_iter().chain(new.iter().map(|partition| (partition.clone(), Offset(0)))),
        )?;
        copier.consumer.seek_to_beginning(&new)?;
        copier.consumer.assign(partitions)?;
        Ok(copier)
    }

    fn key_of(&self, partition: &TopicPartition) -> Map {
        let (topic, cluster) = (Value::from(&*partition.topic), self.naming.source_alias.clone().into());
        Map::from_iter([("topic", topic), ("partition", partition.partition.0.into()), ("cluster", cluster)])
    }

    /// Returns about the memory of the added records.
    fn add(&mut self, polled: &PartitionRecords, batch: &mut Batch) -> Result<usize, Fault> {
        let (topic, mut size_bytes) = (Text::from(self.naming.copy_of(&polled.partition.topic)), 0);
        let mut data = |bytes: Option<&[u8]>| {
            size_bytes += size_of::<Record>() / 2 + bytes.map_or(0, <[u8]>::len);
            Data::new(self.schema.clone(), bytes.map(Bytes::copy_from_slice))
        };
        let _ = polled.for_each(|view| {
            let headers = view
                .headers
                .iter()
                .map(|it| Header { name: String::from_utf8_lossy(it.key).into(), data: data(it.value) });
            batch.records.push(Record {
                headers: headers.collect(),
                topic: topic.clone(),
                partition: Some(polled.partition.partition.0),
                offset: None,
                timestamp_ms: Some(view.timestamp).filter(|ms| *ms >= 0),
                key: data(view.key),
                value: data(view.value),
            });
            ControlFlow::<()>::Continue(())
        })?;
        self.note(&polled.partition, polled.next_position, batch)?;
        Ok(size_bytes)
    }

    /// Java's connector stores the last offset that was read.
    fn note(&mut self, partition: &TopicPartition, next: Offset, batch: &mut Batch) -> Result<(), Fault> {
        // The consumer keeps its position in a new topic with the same name, and so skips the first records. Old brokers have no ids.
        if let Some(topic) = self.client.known_topic(&partition.topic).filter(|topic| topic.id != Uuid::ZERO)
            && *self.topic_ids.entry(partition.clone()).or_insert(topic.id) != topic.id
        {
            return Err(Fault::lasting(
                format!("{} was deleted and created again", partition.topic),
                "stop the connector, delete its offsets for this topic, and resume it",
            ));
        }
        let id = self.topic_ids.get(partition).map(|id| ("topic_id", id.to_string().into()));
        let offset = [("offset", Value::from(next.0 - 1))].into_iter().chain(id).collect();
        batch.offsets.set(self.key_of(partition), Some(offset));
        Ok(())
    }
}

impl Source for Copier {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async move {
            let mut noted = connector::Positions::new();
            loop {
                let (mut batch, mut size_bytes) = (Batch::default(), 0);
                let mut ready = tokio::select! {
                    biased;
                    polled = self.consumer.poll() => Some(polled?),
                    // A partition can end with markers of transactions. Their deletion must not look like lost records.
                    ends = self.consumer.reached_ends(|partition, end| end.0 > 0 && noted.get(partition) < Some(&end)) => {
                        ends.iter().try_for_each(|(partition, end)| self.note(partition, *end, &mut batch))?;
                        noted.extend(ends);
                        None
                    }
                };
                while let Some(polled) = ready.take() {
                    size_bytes += self.add(&polled, &mut batch)?;
                    noted.insert(polled.partition.clone(), polled.next_position);
                    if size_bytes < BATCH_BYTES {
                        ready = timeout(Duration::ZERO, self.consumer.poll()).await.ok().transpose()?;
                    }
                }
                outlet.send(batch).await;
            }
        })
    }
}
