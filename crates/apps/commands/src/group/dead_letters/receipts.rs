//! Which letters were sent back. The receipts for `dlq.jobs` are the records of `dlq.jobs.sent-back`.
//!
//! In the topic of the letters, they would confuse its other readers. As offsets of a group, they would expire, and could not name
//! single letters. Each has the id of that topic, so that none applies to a later one with its name.

use client::AutoCreate;
use client::admin::{Admin, Effect, NewTopic, TopicDescription};
use serde::{Deserialize, Serialize};
use terminal::failure::Failure;
use types::{ErrorCode, TopicPartition};

use super::letter::TOPIC_LENGTH_MAX;
use super::letter_set::LetterSet;
use super::log::{self, Reader, Record, Writer};

const SUFFIX: &str = ".sent-back";

/// The value of a record, as JSON.
#[derive(Serialize, Deserialize)]
struct Receipt {
    topic_id: String,
    letters: Vec<String>,
}

/// The receipts for a topic of dead letters, of all its groups.
pub(super) struct Receipts {
    partition: TopicPartition,
    topic_id: String,
    replicas: Option<i16>,
}

impl Receipts {
    pub(super) fn of(letters: &TopicDescription) -> Self {
        let name = format!("{:.*}{SUFFIX}", TOPIC_LENGTH_MAX - SUFFIX.len(), letters.name);
        let replicas = letters.partitions.iter().filter_map(|it| it.replicas.len().try_into().ok()).min();
        Self { partition: TopicPartition::new(name, 0), topic_id: letters.id.to_string(), replicas }
    }

    /// The letters that were sent back. Records that are no receipts are ignored.
    pub(super) async fn read(&self, admin: &Admin, reader: &mut Reader) -> Result<LetterSet, Failure> {
        let mut sent = LetterSet::default();
        if log::find_topic(admin, &self.partition.topic).await?.is_none() {
            return Ok(sent);
        }
        let mut left = log::extent(admin, &self.partition).await?;
        while let Some(record) = reader.first(&self.partition, left.clone()).await? {
            left.start = record.offset + 1;
            let receipt = serde_json::from_slice::<Receipt>(&record.value.unwrap_or_default()).ok();
            let names =
                receipt.filter(|it| it.topic_id == self.topic_id).into_iter().flat_map(|it| it.letters);
            names.filter_map(|name| name.parse().ok()).for_each(|range| sent.insert(range));
        }
        Ok(sent)
    }

    /// Creates their topic and writes an empty receipt: a user who may not do that must not send records.
    pub(super) async fn prepare(&self, admin: &Admin, writer: &mut Writer<'_>) -> Result<(), Failure> {
        let name = &self.partition.topic;
        if log::find_topic(admin, name).await?.is_none() {
            let configs = [("cleanup.policy", "delete"), ("retention.ms", "-1"), ("retention.bytes", "-1")];
            let topic = NewTopic {
                name: name.to_string(),
                partitions: Some(1),
                replication_factor: self.replicas,
                configs: configs.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
                ..NewTopic::default()
            };
            let refused =
                admin.create_topics(&[topic], Effect::Apply).await?.into_values().find_map(Result::err);
            refused
                .filter(|error| error.code() != Some(ErrorCode::TopicAlreadyExists))
                .map_or(Ok(()), Err)?;
            // Waits until the brokers know it.
            admin.client().topic(name, AutoCreate::Allowed).await?;
        }
        self.write(&LetterSet::default(), writer).await
    }

    pub(super) async fn write(&self, sent: &LetterSet, writer: &mut Writer<'_>) -> Result<(), Failure> {
        let receipt = Receipt { topic_id: self.topic_id.clone(), letters: sent.names() };
        let record = Record {
            value: Some(serde_json::to_vec(&receipt).expect("it has only texts")),
            ..Record::default()
        };
        writer.send(&self.partition.topic, Some(self.partition.partition), &record).await?.wait().await?;
        Ok(())
    }
}
