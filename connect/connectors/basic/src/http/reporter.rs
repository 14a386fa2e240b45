//! Writes the service's answers into topics, as Confluent's `reporter.*` does.

use client::NetworkClient;
use client::admin::{Admin, NewTopic};
use client::producer::{Delivery, HeaderRef, Producer, ProducerConfig, ProducerRecord};
use client::settings::ClientKind;
use connect_model::Value;
use connect_model::converters::JsonFormat;
use connect_model::settings::{Problems, Settings};
use connector::clients::create_missing;
use connector::writer::producer_on;
use connector::{Context, Fault, Origin, OwnCluster};

const SERVERS: &str = "reporter.bootstrap.servers";
/// An answer is cut, so that its report fits into a record, also as JSON.
const ANSWER_BYTES_MAX: usize = 128 << 10;

/// Which topic a report goes to.
#[derive(Clone, Copy)]
pub(super) enum Outcome {
    Result,
    Error,
}

#[derive(Clone)]
pub(super) struct ReportSettings {
    admin: OwnCluster,
    producer: OwnCluster,
    /// By [`Outcome`]: the topic, and whether its values are JSON.
    topics: [Option<(NewTopic, bool)>; 2],
}

pub(super) struct Reporter {
    producer: Producer,
    topics: [Option<(NewTopic, bool)>; 2],
    unacknowledged: Vec<Delivery>,
    /// The first report that was not written. It stays, so that no offset behind that report is committed.
    failure: Option<Fault>,
}

impl ReportSettings {
    /// `None` if no setting asks for reports.
    pub(super) fn read(settings: &Settings) -> Result<Option<Self>, Problems> {
        let asks = [SERVERS, "reporter.result.topic.name", "reporter.error.topic.name"];
        if asks.iter().all(|key| settings.text(key).is_none_or(str::is_empty)) {
            return Ok(None);
        }
        let topic = |kind: &str, default: &'static str| {
            let key = |last: &str| format!("reporter.{kind}.topic.{last}");
            let topic = NewTopic {
                name: settings.text(&key("name")).unwrap_or(default).into(),
                partitions: Some(settings.get(&key("partitions"))?),
                replication_factor: settings.optional(&key("replication.factor"))?.filter(|count| *count > 0),
                ..NewTopic::default()
            };
            let is_json = settings.text(&key("value.format")) == Some("json");
            Ok::<_, Problems>((!topic.name.is_empty()).then_some((topic, is_json)))
        };
        let cluster = |family| OwnCluster::read(settings, SERVERS, family, ClientKind::Producer);
        Ok(Some(Self {
            admin: cluster("reporter.admin.")?,
            producer: cluster("reporter.producer.")?,
            topics: [topic("result", "${connector}-success")?, topic("error", "${connector}-error")?],
        }))
    }

    pub(super) async fn open(&self, context: &Context) -> Result<Reporter, Fault> {
        let (admin, mut topics) =
            (Admin::new(NetworkClient::new(self.admin.client(context))), self.topics.clone());
        for (topic, _) in topics.iter_mut().flatten() {
            topic.name = topic.name.replace("${connector}", &context.name);
            if context.worker_topics.contains(&topic.name) {
                return Err(Fault::lasting(
                    format!("{} is a topic of the worker", topic.name),
                    "report into another topic",
                ));
            }
            create_missing(&admin, topic).await.map_err(|fault| fault.about(SERVERS))?;
        }
        let producer =
            producer_on(NetworkClient::new(self.producer.client(context)), ProducerConfig::default());
        Ok(Reporter { producer, topics, unacknowledged: Vec::new(), failure: None })
    }
}

impl Reporter {
    /// Adds a report about a record, without waiting for the brokers.
    pub(super) async fn add(&mut self, outcome: Outcome, origin: &Origin, text: &[u8]) {
        let Some((topic, is_json)) = &self.topics[outcome as usize] else { return };
        let (text, mut json) = (&text[..text.len().min(ANSWER_BYTES_MAX)], Vec::new());
        if *is_json {
            let string = Value::from(&*String::from_utf8_lossy(text));
            JsonFormat::default().write(None, &string, &mut json).expect("JSON holds any string");
        }
        let values = [
            ("input_record_offset", Some(origin.offset.to_string())),
            ("input_record_timestamp", origin.timestamp_ms.map(|ms| ms.to_string())),
            ("input_record_partition", Some(origin.partition.partition.to_string())),
            ("input_record_topic", Some(origin.partition.topic.to_string())),
        ];
        let headers = values.each_ref().map(|(name, value)| HeaderRef {
            key: name.as_bytes(),
            value: value.as_ref().map(String::as_bytes),
        });
        let value = Some(if *is_json { &json[..] } else { text });
        match self
            .producer
            .send(ProducerRecord { topic: &topic.name, value, headers: &headers, ..Default::default() })
            .await
        {
            Ok(delivery) => self.unacknowledged.push(delivery),
            Err(error) => self.fail(error.into()),
        }
    }

    /// Waits until all reports are written.
    pub(super) async fn flush(&mut self) -> Result<(), Fault> {
        for delivery in std::mem::take(&mut self.unacknowledged) {
            if let Err(error) = delivery.wait().await {
                self.fail(error.into());
            }
        }
        self.failure.clone().map_or(Ok(()), Err)
    }

    fn fail(&mut self, fault: Fault) {
        let remedy =
            "correct reporter.* or its cluster, and restart the task; it sends the last records again";
        self.failure
            .get_or_insert(Fault::lasting(format!("a report is not written: {}", fault.cause), remedy));
    }
}
