//! Copies of bad records, with the headers of Java's workers (KIP-298).

use std::time::Duration;

use client::admin::Admin;
use client::producer::{Compression, HeaderRef, Producer, ProducerRecord};
use client::{ClientError, NetworkClient};
use connector::clients::{create_missing, is_about_record};
use connector::writer::producer_on;
use connector::{Fault, Origin};
use types::ErrorCode;

use super::running::{Running, SKIPPED};
use crate::conversion::BadRecord;
use crate::definition::SinkSettings;
use crate::handle::Counter;

const KEPT: &str = "a bad record, kept as a dead letter";
const OFFSET: &str = "__connect.errors.offset";
/// Stands for [`OFFSET`] in a letter without a copy, so that no tool sends such a letter back in place of the record.
const OMITTED_OFFSET: &str = "__connect.errors.omitted.offset";
const OMITTED_HEADER_BYTES_MAX: usize = 300;

pub(super) struct DeadLetters<'a> {
    task: Running<'a>,
    /// If the sink has a topic for dead letters.
    target: Option<Target<'a>>,
    has_context_headers: bool,
}

struct Target<'a> {
    topic: &'a str,
    producer: Producer,
    /// For large letters. A record can have fitted into its own topic only because it was compressed.
    compressing: Producer,
}

impl<'a> DeadLetters<'a> {
    pub(super) async fn open(task: Running<'a>, settings: &'a SinkSettings) -> Result<Self, Fault> {
        let (clients, mut target) = (&task.definition.clients, None);
        if let Some(topic) = &settings.dead_letter_topic {
            task.check_writable(&topic.name).await?;
            create_missing(&Admin::new(NetworkClient::new(clients.admin.clone())), topic).await?;
            let (client, config) = clients.producer.clone();
            let client = NetworkClient::new(client);
            let mut config = config.linger(Duration::ZERO);
            let producer = producer_on(client.clone(), config.clone());
            config.compression = Compression::Gzip { level: -1 };
            // This limit counts the bytes before compression.
            config.max_request_size = config.buffer_memory;
            target = Some(Target { topic: &topic.name, producer, compressing: producer_on(client, config) });
        }
        Ok(Self { task, target, has_context_headers: settings.has_context_headers })
    }

    /// Succeeds if the task may commit behind the record: it may skip the record, and the dead letter is acknowledged.
    pub(super) async fn report(&self, origin: &Origin, bad: &BadRecord) -> Result<(), Fault> {
        let place = format!("the record at offset {} of {}", origin.offset, origin.partition);
        let fate = self
            .write(origin, bad)
            .await
            .map_err(|error| Fault::from(error).about(format!("the dead letter for {place}")))?;
        self.task.tolerate(fate, bad, place, || {
            String::from_utf8_lossy(origin.value.as_deref().unwrap_or_default()).into()
        })
    }

    /// Returns the fate of the record. A letter that is too large is compressed, then loses the context, and at last only names the
    /// record.
    async fn write(&self, origin: &Origin, bad: &BadRecord) -> Result<&'static str, ClientError> {
        const EXCEPTION: &str = "org.apache.kafka.connect.errors.DataException";
        let Some(Target { topic, producer, compressing }) = &self.target else { return Ok(SKIPPED) };
        let message = self.task.definition.secrets.hide_in(&bad.error.to_string());
        let context = [
            ("__connect.errors.topic", origin.partition.topic.to_string()),
            ("__connect.errors.partition", origin.partition.partition.to_string()),
            (OFFSET, origin.offset.to_string()),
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
        let letter = ProducerRecord {
            topic,
            partition: None,
            timestamp: origin.timestamp_ms,
            key: origin.key.as_deref(),
            value: origin.value.as_deref(),
            headers: &headers,
        };
        let bare = ProducerRecord { headers: &headers[..origin.headers.len()], ..letter };
        let forms = [(producer, letter), (compressing, letter), (producer, bare), (compressing, bare)];
        for (producer, letter) in &forms[..if self.has_context_headers { 4 } else { 2 }] {
            match self.send(producer, *letter).await {
                Err(error) if is_about_record(&error) => {}
                sent => return sent.map(|()| KEPT),
            }
        }
        let headers = context.each_ref().map(|(key, value)| HeaderRef {
            key: if *key == OFFSET { OMITTED_OFFSET } else { key }.as_bytes(),
            value: Some(&value.as_bytes()[..value.floor_char_boundary(OMITTED_HEADER_BYTES_MAX)]),
        });
        // A compacted topic needs a key, and would remove a letter without a value.
        let name = format!("{}@{}", origin.partition, origin.offset);
        let name = Some(name.as_bytes());
        let reference =
            ProducerRecord { topic, key: name, value: name, headers: &headers, ..Default::default() };
        self.send(compressing, reference).await?;
        Ok("a bad record, too large to be copied into its dead letter")
    }

    /// A letter whose timestamp the topic refuses gets the present time.
    async fn send(&self, producer: &Producer, mut letter: ProducerRecord<'_>) -> Result<(), ClientError> {
        while let Err(error) = producer.send(letter).await?.wait().await {
            if error.code() != Some(ErrorCode::InvalidTimestamp) || letter.timestamp.take().is_none() {
                return Err(error);
            }
        }
        self.task.handle.add(Counter::DeadLetters, 1);
        Ok(())
    }
}
