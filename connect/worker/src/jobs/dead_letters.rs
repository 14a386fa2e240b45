//! Copies of bad records, with the headers of Java's workers (KIP-298).

use std::time::Duration;

use client::NetworkClient;
use client::admin::Admin;
use client::producer::{HeaderRef, Producer, ProducerRecord};
use connector::clients::{create_missing, is_about_record};
use connector::{Fault, Origin};
use types::ErrorCode;

use super::running::{Running, SKIPPED};
use crate::conversion::BadRecord;
use crate::definition::SinkSettings;
use crate::handle::Counter;
use crate::topics::new_producer;

pub(super) struct DeadLetters<'a> {
    task: Running<'a>,
    /// The topic and its producer, if the sink has such a topic.
    target: Option<(&'a str, Producer)>,
    has_context_headers: bool,
}

impl<'a> DeadLetters<'a> {
    pub(super) async fn open(task: Running<'a>, settings: &'a SinkSettings) -> Result<Self, Fault> {
        let (clients, mut target) = (&task.definition.clients, None);
        if let Some(topic) = &settings.dead_letter_topic {
            task.check_writable(&topic.name).await?;
            create_missing(&Admin::new(NetworkClient::new(clients.admin.clone())), topic).await?;
            let (client, config) = clients.producer.clone();
            target = Some((topic.name.as_str(), new_producer((client, config.linger(Duration::ZERO)))));
        }
        Ok(Self { task, target, has_context_headers: settings.has_context_headers })
    }

    /// Succeeds if the task may commit behind the record: it may skip the record, and the dead letter is acknowledged or too large.
    pub(super) async fn report(&self, origin: &Origin, bad: &BadRecord) -> Result<(), Fault> {
        let place = format!("the record at offset {} of {}", origin.offset, origin.partition);
        let fate = self
            .write(origin, bad)
            .await
            .map_err(|fault| fault.about(format!("the dead letter for {place}")))?;
        self.task.tolerate(fate, bad, place, || {
            String::from_utf8_lossy(origin.value.as_deref().unwrap_or_default()).into()
        })
    }

    /// Returns the fate of the record. A letter that the topic refuses goes without its timestamp, or without the context.
    async fn write(&self, origin: &Origin, bad: &BadRecord) -> Result<&'static str, Fault> {
        const EXCEPTION: &str = "org.apache.kafka.connect.errors.DataException";
        let Some((topic, producer)) = &self.target else { return Ok(SKIPPED) };
        let message = self.task.definition.secrets.hide_in(&bad.error.to_string());
        let context = [
            ("__connect.errors.topic", origin.partition.topic.to_string()),
            ("__connect.errors.partition", origin.partition.partition.to_string()),
            ("__connect.errors.offset", origin.offset.to_string()),
            ("__connect.errors.connector.name", self.task.handle.job.connector.to_string()),
            ("__connect.errors.task.id", self.task.number.to_string()),
            ("__connect.errors.stage", bad.stage.into()),
            ("__connect.errors.class.name", bad.class.into()),
            ("__connect.errors.exception.class.name", EXCEPTION.into()),
            ("__connect.errors.exception.message", message.clone()),
            ("__connect.errors.exception.stacktrace", format!("{EXCEPTION}: {message}")),
        ];
        let mut headers = Vec::from_iter(
            origin.headers.iter().map(|(key, value)| HeaderRef { key, value: value.as_deref() }),
        );
        if self.has_context_headers {
            headers.extend(
                context
                    .iter()
                    .map(|(key, value)| HeaderRef { key: key.as_bytes(), value: Some(value.as_bytes()) }),
            );
        }
        let mut letter = ProducerRecord {
            topic,
            partition: None,
            timestamp: origin.timestamp_ms,
            key: origin.key.as_deref(),
            value: origin.value.as_deref(),
            headers: &headers,
        };
        while let Err(error) = async { producer.send(letter).await?.wait().await }.await {
            if error.code() == Some(ErrorCode::InvalidTimestamp) && letter.timestamp.is_some() {
                letter.timestamp = None;
            } else if !is_about_record(&error) {
                return Err(error.into());
            } else if letter.headers.len() > origin.headers.len() {
                letter.headers = &headers[..origin.headers.len()];
            } else {
                // A letter without its value would be a tombstone when it is sent back.
                return Ok("a bad record, too large for a dead letter");
            }
        }
        self.task.handle.add(Counter::DeadLetters, 1);
        Ok("a bad record, kept as a dead letter")
    }
}
