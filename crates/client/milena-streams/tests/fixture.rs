//! A broker with the topics `lines` and `out`, and the word count.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use client::admin::{Admin, Effect, NewTopic};
use client::consumer::Consumer;
use client::producer::{Producer, ProducerRecord};
use embedded::Milena;
use milena_streams::*;
use tempfile::TempDir;

pub type Outcome<T = ()> = Result<T, BoxError>;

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
        self.admin
            .create_topics(&[new], Effect::Apply)
            .await?
            .into_values()
            .try_for_each(|it| it.map(drop))?;
        self.admin.client().topic(topic, client::AutoCreate::Allowed).await?;
        Ok(())
    }

    /// An application with the state directory `instance`.
    pub fn connect(&self, app: Builder, instance: &str) -> Outcome<Application> {
        let application = app.build()?.connect(self.node.bootstrap()).set("transaction.timeout.ms", 120_000);
        Ok(application.set("state.dir", self.state.path().join(instance).display()))
    }

    /// Writes texts to partition 0. Each is its own key.
    pub async fn send(&self, topic: &str, texts: &[&str]) -> Outcome {
        let producer = Producer::builder(self.node.bootstrap()).build()?;
        for text in texts.iter().map(|text| Some(text.as_bytes())) {
            let partition = Some(PartitionIndex(0));
            let record = ProducerRecord { topic, partition, key: text, value: text, ..Default::default() };
            producer.send(record).await?.wait().await?;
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

    /// The last value of each key in `out`, as `a=1 b=2`.
    pub async fn results(&self) -> Outcome<String> {
        let last = BTreeMap::from_iter(self.read("out").await?);
        Ok(Vec::from_iter(last.iter().map(|(key, value)| format!("{key}={value}"))).join(" "))
    }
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
