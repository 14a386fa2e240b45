//! Finds records that Kafka would refuse, before they are sent. A refusal fails a whole batch or transaction, in each attempt.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use client::NetworkClient;
use client::admin::{Admin, ConfigResource, ResourceType};
use client::producer::{Compression, ProducerConfig, ProducerRecord};
use connector::Fault;
use io::Clock;
use record::{BatchBuilder, HEADER_SIZE};
use tokio::time::{Instant, sleep};

use super::lessons::Refused;
use super::running::Running;

const METADATA_INTERVAL: Duration = Duration::from_millis(250);
pub(super) const NO_KEY: &str = "it has no key, and the topic is compacted";

pub(super) struct Refusals<'a> {
    task: Running<'a>,
    producer: &'a ProducerConfig,
    admin: Admin,
    topics: BTreeMap<String, Limits>,
}

/// What a topic takes. Nothing is known if it does not exist yet, or if the producer may not describe it.
struct Limits {
    /// If unknown, the size of the largest record so far.
    size_bytes: usize,
    needs_keys: bool,
    partitions: Option<usize>,
    /// How far a timestamp may be ahead of the clock.
    lead_ms: RangeInclusive<i64>,
}

impl<'a> Refusals<'a> {
    pub(super) fn new(task: Running<'a>) -> Self {
        let (client, producer) = &task.definition.clients.producer;
        Self {
            task,
            producer,
            admin: Admin::new(NetworkClient::new(client.clone())),
            topics: BTreeMap::new(),
        }
    }

    /// The reason for which the record would be refused, if that is certain. `absent` has the partitions that get no further wait.
    pub(super) async fn reason(
        &mut self,
        record: &ProducerRecord<'_>,
        absent: &mut Refused,
    ) -> Result<Option<String>, Fault> {
        let size_at =
            |time, offset| BatchBuilder::record_size(time, offset, record.key, record.value, record.headers);
        // The producer counts the largest size in any batch, and the broker the size of a batch with this record alone.
        let largest = size_at(i64::MAX, i32::MAX);
        if largest > self.producer.max_request_size.min(self.producer.buffer_memory) {
            return Ok(Some(format!(
                "its {largest} bytes exceed the producer's max.request.size or buffer.memory"
            )));
        }
        let least =
            HEADER_SIZE + if self.producer.compression == Compression::None { size_at(0, 0) } else { 0 };
        if self.topics.get(record.topic).is_some_and(|limits| limits.breach(record, least).is_none()) {
            return Ok(None);
        }
        // A known limit may have been raised, and the first record may have created the topic.
        let mut limits = self.describe(record.topic, least).await?;
        let deadline = Instant::now() + self.partition_wait();
        while let Some(partition) = limits.missing_partition(record).map(i64::from)
            && partition >= 0
            && !absent.contains(record.topic, partition)
        {
            let fault = Fault::temporary(format!("{} has no partition {partition}", record.topic));
            self.task.handle.set_fault(&fault);
            self.task.handle.unless_stopped(sleep(METADATA_INTERVAL)).await.ok_or(fault)?;
            if Instant::now() >= deadline {
                absent.insert(record.topic, partition);
            }
            limits = self.describe(record.topic, least).await?;
        }
        let reason = limits.breach(record, least);
        self.topics.insert(record.topic.into(), limits);
        Ok(reason)
    }

    /// The time that brokers get to learn of a new partition, such as one that a mirror has just added. Java's producer also waits
    /// for `max.block.ms`.
    fn partition_wait(&self) -> Duration {
        if self.task.worker.settings.is_exactly_once {
            return self.producer.max_block.min(self.producer.transaction_timeout / 2);
        }
        self.producer.max_block
    }

    async fn describe(&self, topic: &str, record_bytes: usize) -> Result<Limits, Fault> {
        let described = self.admin.describe_topics(&[topic.to_owned()]).await?;
        let configs = self.admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, topic)]).await?;
        let entries = Vec::from_iter(configs.into_values().flatten().flatten());
        let setting = |key: &str| entries.iter().find(|entry| entry.name == key)?.value.as_deref();
        let keeps_times = setting("message.timestamp.type") == Some("CreateTime");
        let limit_ms =
            |key| setting(key).filter(|_| keeps_times).and_then(|it| it.parse().ok()).unwrap_or(i64::MAX);
        Ok(Limits {
            lead_ms: limit_ms("message.timestamp.before.max.ms").saturating_neg()
                ..=limit_ms("message.timestamp.after.max.ms"),
            size_bytes: setting("max.message.bytes").and_then(|it| it.parse().ok()).unwrap_or(record_bytes),
            needs_keys: setting("cleanup.policy").is_some_and(|policy| policy.contains("compact")),
            partitions: described.into_values().flatten().next().map(|it| it.partitions.len()),
        })
    }
}

impl Limits {
    fn breach(&self, record: &ProducerRecord<'_>, size_bytes: usize) -> Option<String> {
        if size_bytes > self.size_bytes {
            return Some(format!("its {size_bytes} bytes exceed max.message.bytes of the topic"));
        }
        if self.needs_keys && record.key.is_none() {
            return Some(NO_KEY.into());
        }
        // -1 stands for no timestamp.
        if let Some(time_ms) = record.timestamp.filter(|ms| *ms != -1)
            && !self.lead_ms.contains(&time_ms.saturating_sub(Clock::System.now_ms()))
        {
            return Some(format!(
                "its timestamp {time_ms} is beyond message.timestamp.*.max.ms of the topic"
            ));
        }
        self.missing_partition(record).map(|partition| format!("the topic has no partition {partition}"))
    }

    fn missing_partition(&self, record: &ProducerRecord<'_>) -> Option<i32> {
        let partition = record.partition?.0;
        let count = self.partitions?;
        let exists = usize::try_from(partition).is_ok_and(|index| index < count);
        (!exists).then_some(partition)
    }
}
