//! A broker with the topics `lines` and `out`, and the word count.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use client::admin::{Admin, Effect, GroupMember, NewTopic};
use client::consumer::Consumer;
use client::producer::{Producer, ProducerRecord};
use client::{AutoCreate, TopicMetadata};
use embedded::Milena;
use milena_streams::*;
use tempfile::TempDir;

pub type Outcome<T = ()> = Result<T, BoxError>;

pub const PROTOCOLS: [&str; 2] = ["streams", "classic"];

/// Turns a hang into a failure.
pub trait InTime: Future + Sized {
    async fn in_time(self) -> Self::Output {
        tokio::time::timeout(Duration::from_secs(120), self).await.expect("it ends within two minutes")
    }
}

impl<F: Future> InTime for F {}

pub struct Fixture {
    pub node: Milena,
    pub admin: Admin,
    state: TempDir,
}

impl Fixture {
    pub async fn new() -> Outcome<Self> {
        Self::with(&[]).await
    }

    pub async fn with(settings: &[(&str, &str)]) -> Outcome<Self> {
        let quick = [
            ("group.streams.initial.rebalance.delay.ms", "0"),
            ("group.streams.assignment.interval.ms", "0"),
            ("group.streams.min.heartbeat.interval.ms", "100"),
            ("group.streams.heartbeat.interval.ms", "100"),
            ("group.initial.rebalance.delay.ms", "0"),
            ("offsets.topic.num.partitions", "1"),
            ("transaction.state.log.num.partitions", "1"),
        ];
        let node =
            quick.iter().chain(settings).fold(Milena::builder(), |it, (key, value)| it.set(*key, value));
        let node = node.start()?;
        let fixture = Self { admin: Admin::new(node.client("test")), node, state: TempDir::new()? };
        fixture.create("lines", 2).await?;
        fixture.create("out", 1).await?;
        Ok(fixture)
    }

    pub async fn create(&self, topic: &str, partitions: i32) -> Outcome {
        let new = NewTopic { name: topic.into(), partitions: Some(partitions), ..NewTopic::default() };
        let id = self.admin.create_topics(&[new], Effect::Apply).await?[topic].clone()?.id;
        self.await_topic(topic, |known| known.id == id).await
    }

    /// Waits until the broker knows what its controller has decided about a topic.
    pub async fn await_topic(&self, topic: &str, holds: impl Fn(&TopicMetadata) -> bool) -> Outcome {
        let client = self.admin.client();
        let ask = async {
            while !client.known_topic(topic).is_some_and(|known| holds(&known)) {
                client.refresh_topics(&[topic.into()], AutoCreate::Forbidden).await?;
            }
            Ok(())
        };
        ask.in_time().await
    }

    /// An application with the state directory `instance`, and at least once unless the test asks for more.
    pub fn connect(&self, app: Builder, instance: &str) -> Outcome<Application> {
        let application = app.build()?.connect(self.node.bootstrap()).set("transaction.timeout.ms", 120_000);
        let application = application.set("processing.guarantee", "at_least_once");
        Ok(application.set("state.dir", self.state.path().join(instance).display()))
    }

    /// As [`Self::connect`], with a `group.protocol`.
    pub fn join(&self, protocol: &str, app: Builder, instance: &str) -> Outcome<Application> {
        let application = self.connect(app, instance)?.set("group.protocol", protocol);
        Ok(match protocol {
            "classic" => application.set("heartbeat.interval.ms", 100).set("session.timeout.ms", 600_000),
            _ => application,
        })
    }

    /// The members of the classic group.
    pub async fn members(&self) -> Outcome<Vec<GroupMember>> {
        Ok(self.admin.describe_groups(&["app".into()]).await?["app"].clone()?.members)
    }

    /// Writes texts to partition 0. Each is its own key.
    pub async fn send(&self, topic: &str, texts: &[&str]) -> Outcome {
        self.send_to(topic, 0, texts).await
    }

    pub async fn send_to(&self, topic: &str, partition: i32, texts: &[&str]) -> Outcome {
        let producer = Producer::builder(self.node.bootstrap()).build()?;
        for text in texts.iter().map(|text| Some(text.as_bytes())) {
            let partition = Some(PartitionIndex(partition));
            let record = ProducerRecord { topic, partition, key: text, value: text, ..Default::default() };
            producer.send(record).await?.wait().await?;
        }
        Ok(())
    }

    /// Writes keys and values to partition 0, with these timestamps.
    pub async fn send_timed(
        &self,
        topic: &str,
        records: impl IntoIterator<Item = (&str, &str, i64)>,
    ) -> Outcome {
        let (producer, mut deliveries) = (Producer::builder(self.node.bootstrap()).build()?, Vec::new());
        for (key, value, time) in records {
            let (key, value, partition) =
                (Some(key.as_bytes()), Some(value.as_bytes()), Some(PartitionIndex(0)));
            let record = ProducerRecord { topic, partition, timestamp: Some(time), key, value, headers: &[] };
            deliveries.push(producer.send(record).await?);
        }
        for delivery in deliveries {
            delivery.wait().await?;
        }
        Ok(())
    }

    /// The committed keys and values of partition 0, up to its present end.
    pub async fn read(&self, topic: &str) -> Outcome<Vec<(String, String)>> {
        let consumer = Consumer::builder(self.node.bootstrap());
        let partitions = [TopicPartition::new(topic, 0)];
        let end = consumer.clone().build()?.end_offsets(&partitions).await?[&partitions[0]];
        let consumer = consumer.set("isolation.level", "read_committed").build()?;
        consumer.assign_at([(partitions[0].clone(), Offset(0))])?;
        let text = |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or_default()).into_owned();
        let mut all = Vec::new();
        while consumer.position(&partitions[0]).await? < end {
            let _ = consumer.poll().in_time().await?.for_each(|record| {
                all.push((text(record.key), text(record.value)));
                ControlFlow::<()>::Continue(())
            })?;
        }
        Ok(all)
    }

    /// All values in `out`, with spaces between them.
    pub async fn values(&self) -> Outcome<String> {
        Ok(Vec::from_iter(self.read("out").await?.into_iter().map(|(_, value)| value)).join(" "))
    }

    /// Compares [`Self::values`] after each commit, until they are complete.
    pub async fn await_values(&self, instance: &Instance, expected: &str) -> Outcome {
        let commits = || instance.metrics().workers[0].commits;
        loop {
            let (before, values) = (commits(), self.values().await?);
            assert!(expected.starts_with(&values), "{values:?} does not become {expected:?}");
            if values == expected {
                return Ok(());
            }
            until(instance, || commits() > before).await?;
        }
    }

    /// The last value of each key in `out`, as `a=1 b=2`.
    pub async fn results(&self) -> Outcome<String> {
        let last = BTreeMap::from_iter(self.read("out").await?);
        Ok(Vec::from_iter(last.iter().map(|(key, value)| format!("{key}={value}"))).join(" "))
    }
}

pub fn copy() -> Builder {
    let app = Builder::new("app");
    app.stream::<String, String>("lines").to("out");
    app
}

pub fn word_count() -> Builder {
    let app = Builder::new("app");
    app.stream::<String, String>("lines")
        .flat_map_values(|line| line.split_whitespace().map(str::to_lowercase).collect::<Vec<_>>())
        .group_by("by-word", |_, word| word.clone())
        .count("counts")
        .to_stream()
        .map_values(|count| count.unwrap_or(0).to_string())
        .to("out");
    app
}

/// The count of a word; `None` also if the query fails.
pub fn count(instance: &Instance, query: impl Into<Query>, word: &str) -> Option<i64> {
    instance.store(query).ok()?.get(&word.to_owned()).ok()?
}

/// Waits for a condition. Fails if the instance stops first.
pub async fn until(instance: &Instance, holds: impl Fn() -> bool) -> Outcome {
    for _ in 0..12_000 {
        if holds() {
            return Ok(());
        }
        if let Ok(stopped) = tokio::time::timeout(Duration::from_millis(10), instance.stopped()).await {
            return Err(format!("the instance has stopped: {stopped:?}").into());
        }
    }
    Err(format!("the condition does not hold: {:?}", instance.metrics()).into())
}
