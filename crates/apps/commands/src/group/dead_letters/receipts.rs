//! Which letters were sent back. The receipts for `dlq.jobs` are the records of `dlq.jobs.sent-back`.
//!
//! In the topic of the letters, they would confuse its other readers. As offsets of a group, they would expire, and could not name
//! single letters. Each has the id of that topic, so that none applies to a later one with its name.

use client::AutoCreate;
use client::admin::{Admin, Effect, NewTopic, TopicDescription};
use client::producer::{Acks, Producer, ProducerRecord};
use operations::log_reader::{self, Reader};
use operations::refusals;
use terminal::failure::Failure;
use types::{ErrorCode, Offset, TopicPartition};

use super::journal::{Journal, Receipt};
use super::letter::TOPIC_LENGTH_MAX;

const SUFFIX: &str = ".sent-back";

/// The receipts for a topic of dead letters, as one group sees them.
pub(super) struct Receipts {
    partition: TopicPartition,
    topic_id: String,
    replicas: Option<i16>,
    group: String,
    /// The offset after the last record that the journal includes.
    pub(super) end: i64,
    /// What the receipts say that were read or written so far.
    pub(super) journal: Journal,
}

impl Receipts {
    pub(super) fn of(letters: &TopicDescription, group: &str) -> Self {
        let name = format!("{:.*}{SUFFIX}", TOPIC_LENGTH_MAX - SUFFIX.len(), letters.name);
        let replicas = letters.partitions.iter().filter_map(|it| it.replicas.len().try_into().ok()).min();
        Self {
            partition: TopicPartition::new(name, 0),
            topic_id: letters.id.to_string(),
            replicas,
            group: group.to_owned(),
            end: 0,
            journal: Journal::default(),
        }
    }

    /// Adds the new receipts to the journal. Records that are no receipts are ignored.
    pub(super) async fn read(&mut self, admin: &Admin, reader: &mut Reader) -> Result<(), Failure> {
        if log_reader::find_topic(admin, &self.partition.topic).await?.is_none() {
            return Ok(());
        }
        let mut left = log_reader::extent(admin, &self.partition).await?;
        left.start = left.start.max(self.end);
        while let Some(record) = reader.first(&self.partition, left.clone()).await? {
            left.start = record.offset + 1;
            let receipt = serde_json::from_slice::<Receipt>(&record.value.unwrap_or_default()).ok();
            if let Some(receipt) = receipt.filter(|it| it.topic_id == self.topic_id) {
                self.journal.replay(record.offset, receipt, &self.group);
            }
        }
        self.end = self.end.max(left.end);
        Ok(())
    }

    /// Creates their topic if it is missing. With [`Effect::ValidateOnly`], checks that this user could create the topic, or write to it.
    pub(super) async fn prepare_topic(&self, admin: &Admin, effect: Effect) -> Result<(), Failure> {
        let name = &self.partition.topic;
        if log_reader::find_topic(admin, name).await?.is_none() {
            let configs = [("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")];
            let topic = NewTopic {
                name: name.to_string(),
                partitions: Some(1),
                // A single replica would count as chosen, and stay single when the cluster grows.
                replication_factor: self.replicas.filter(|count| *count > 1),
                configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
                ..NewTopic::default()
            };
            let refused = admin.create_topics(&[topic], effect).await?.into_values().find_map(Result::err);
            refused
                .filter(|error| error.code() != Some(ErrorCode::TopicAlreadyExists))
                .map_or(Ok(()), Err)?;
            if effect == Effect::Apply {
                // Waits until the brokers know it.
                admin.client().topic(name, AutoCreate::Allowed).await?;
            }
        } else if effect == Effect::ValidateOnly {
            refusals::of_writing(admin, name, Some(self.partition.partition), Acks::All).await?;
        }
        Ok(())
    }

    /// Writes a receipt, and replays it. A dry run has no `producer`, and only replays it.
    ///
    /// Returns false if another run has written in between. The receipt is then not replayed: [`Self::read`] replays all in their order.
    pub(super) async fn write(
        &mut self,
        receipt: Receipt,
        producer: Option<&Producer>,
    ) -> Result<bool, Failure> {
        let receipt = Receipt { topic_id: self.topic_id.clone(), group: Some(self.group.clone()), ..receipt };
        if let Some(producer) = producer {
            let value = serde_json::to_vec(&receipt).expect("it has only texts and numbers");
            let (topic, partition) = (&*self.partition.topic, Some(self.partition.partition));
            let record = ProducerRecord { topic, partition, value: Some(&value), ..Default::default() };
            if producer.send(record).await?.wait().await?.offset != Some(Offset(self.end)) {
                return Ok(false);
            }
        }
        self.journal.replay(self.end, receipt, &self.group);
        self.end += 1;
        Ok(true)
    }
}
