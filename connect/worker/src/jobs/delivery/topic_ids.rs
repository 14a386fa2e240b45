//! Notices a topic that is created again. The consumer would keep its positions, and so skip the first records of the new topic.

use std::collections::BTreeMap;

use client::{AutoCreate, NetworkClient, TopicName, TopicPartition, Uuid};
use connector::Fault;

pub(super) struct TopicIds {
    /// Shares its metadata with the consumer.
    client: NetworkClient,
    /// As of the first assignment of each topic.
    pub(super) known: BTreeMap<TopicName, Uuid>,
}

impl TopicIds {
    pub(super) fn new(client: NetworkClient) -> Self {
        Self { client, known: BTreeMap::new() }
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
        match partitions.into_iter().find(is_new) {
            Some(each) => Err(Fault::temporary(format!("{} was deleted and created again", each.topic))),
            None => Ok(()),
        }
    }
}
