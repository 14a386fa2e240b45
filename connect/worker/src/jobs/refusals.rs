//! Finds records that Kafka would refuse, before they are sent. A refusal fails a whole batch or transaction, in each attempt.

use std::collections::BTreeMap;

use client::NetworkClient;
use client::admin::{Admin, ConfigResource, ResourceType};
use client::producer::{Compression, ProducerConfig, ProducerRecord};
use connector::Fault;
use record::{BatchBuilder, HEADER_SIZE};

use crate::settings::Clients;

pub(super) struct Refusals<'a> {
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
}

impl<'a> Refusals<'a> {
    pub(super) fn new(clients: &'a Clients) -> Self {
        let (client, producer) = &clients.producer;
        Self { producer, admin: Admin::new(NetworkClient::new(client.clone())), topics: BTreeMap::new() }
    }

    /// The reason for which the record would be refused, if that is certain.
    pub(super) async fn reason(&mut self, record: &ProducerRecord<'_>) -> Result<Option<String>, Fault> {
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
        let limits = self.describe(record.topic, least).await?;
        let reason = limits.breach(record, least);
        self.topics.insert(record.topic.into(), limits);
        Ok(reason)
    }

    async fn describe(&self, topic: &str, record_bytes: usize) -> Result<Limits, Fault> {
        let described = self.admin.describe_topics(&[topic.to_owned()]).await?;
        let configs = self.admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, topic)]).await?;
        let entries = Vec::from_iter(configs.into_values().flatten().flatten());
        let setting = |key: &str| entries.iter().find(|entry| entry.name == key)?.value.as_deref();
        Ok(Limits {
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
            return Some("it has no key, and the topic is compacted".into());
        }
        let partition = record.partition?.0;
        let count = self.partitions?;
        let exists = usize::try_from(partition).is_ok_and(|index| index < count);
        (!exists).then(|| format!("the topic has no partition {partition}"))
    }
}
