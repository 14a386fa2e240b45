//! Finds records that are too large before they are sent. A refusal would abort the whole transaction, in each attempt.

use std::collections::BTreeMap;

use client::NetworkClient;
use client::admin::{Admin, ConfigResource, ResourceType};
use client::producer::{Compression, ProducerRecord};
use connector::Fault;
use record::{BatchBuilder, HEADER_SIZE};

use crate::settings::Clients;

const TOPIC_LIMIT: &str = "max.message.bytes";

pub(super) struct SizeLimits<'a> {
    clients: &'a Clients,
    /// The last known limit of each topic, or else the size of its largest record.
    topics: BTreeMap<String, usize>,
}

impl<'a> SizeLimits<'a> {
    pub(super) fn new(clients: &'a Clients) -> Self {
        Self { clients, topics: BTreeMap::new() }
    }

    /// The reason for which the record would be refused, if that is certain.
    pub(super) async fn excess(&mut self, record: &ProducerRecord<'_>) -> Result<Option<String>, Fault> {
        let (producer, topic) = (&self.clients.producer.1, record.topic);
        let size_at =
            |time, offset| BatchBuilder::record_size(time, offset, record.key, record.value, record.headers);
        // The producer counts the largest size in any batch, and the broker the size of a batch with this record alone.
        let (largest, alone) = (size_at(i64::MAX, i32::MAX), HEADER_SIZE + size_at(0, 0));
        if largest > producer.max_request_size.min(producer.buffer_memory) {
            return Ok(Some(format!(
                "its {largest} bytes exceed the producer's max.request.size or buffer.memory"
            )));
        }
        if producer.compression != Compression::None
            || self.topics.get(topic).is_some_and(|limit| alone <= *limit)
        {
            return Ok(None);
        }
        // A known limit may have been raised, and the first record may have created the topic.
        let limit = self.of_topic(topic).await?.unwrap_or(alone);
        self.topics.insert(topic.into(), limit);
        Ok((alone > limit).then(|| format!("its {alone} bytes exceed {TOPIC_LIMIT} of the topic")))
    }

    /// `None` if the topic does not exist yet, or the producer may not describe it.
    async fn of_topic(&self, topic: &str) -> Result<Option<usize>, Fault> {
        let admin = Admin::new(NetworkClient::new(self.clients.producer.0.clone()));
        let described = admin.describe_configs(&[ConfigResource::new(ResourceType::Topic, topic)]).await?;
        let entry = described.into_values().flatten().flatten().find(|entry| entry.name == TOPIC_LIMIT);
        Ok(entry.and_then(|entry| entry.value?.parse().ok()))
    }
}
