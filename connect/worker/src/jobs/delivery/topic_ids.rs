//! Notices a topic that is created again. The consumer would keep its positions, and so skip the first records of the new topic.

use std::collections::BTreeMap;

use client::{AutoCreate, NetworkClient, TopicName, TopicPartition, Uuid};
use connector::{Fault, Notices};

pub(super) struct TopicIds {
    /// Shares its metadata with the consumer.
    client: NetworkClient,
    notices: Notices,
    /// As of the first assignment of each topic.
    pub(super) known: BTreeMap<TopicName, Uuid>,
}

impl TopicIds {
    pub(super) fn new(client: NetworkClient, notices: Notices) -> Self {
        Self { client, notices, known: BTreeMap::new() }
    }

    pub(super) async fn learn(&mut self, partitions: &[TopicPartition]) -> Result<(), Fault> {
        for TopicPartition { topic, .. } in partitions {
            let id = self.client.topic(topic, AutoCreate::Forbidden).await?.id;
            self.known.entry(topic.clone()).or_insert(id);
        }
        self.check(partitions)
    }

    /// After the fault, a new consumer and a new sink begin at the group's offsets, which Kafka has deleted with the old topic.
    pub(super) fn check<'a>(
        &self,
        partitions: impl IntoIterator<Item = &'a TopicPartition>,
    ) -> Result<(), Fault> {
        let is_new = |TopicPartition { topic, .. }: &&TopicPartition| {
            self.client.known_topic(topic).zip(self.known.get(topic)).is_some_and(|(now, id)| now.id != *id)
        };
        let Some(TopicPartition { topic, .. }) = partitions.into_iter().find(is_new) else { return Ok(()) };
        self.notices.warn(topic, "the topic was recreated, so any unread records of the old one are lost");
        Err(Fault::temporary(format!("{topic} was deleted and recreated")))
    }
}
