//! The node of a test, and what its topics contain. Every topic has one partition.

use std::ops::ControlFlow;

use client::admin::{Admin, NewTopic};
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, RecordView};
use client::producer::ProducerConfig;
use client::{Offset, TopicPartition};
use connect_model::topics::{Encoded, State, Status, StatusRecord};
use connector::clients::create_missing;
use connector::writer::{producer_on, write_all};
use embedded::{Api, Builder, ErrorCode, Milena, Scripted};

use crate::patience::awaited;
use crate::scripted::{TOPIC, Tasks};

pub const DEAD_LETTERS: &str = "dead-letters";

pub struct Cluster {
    pub node: Milena,
    pub tasks: Tasks,
}

impl Cluster {
    pub async fn start() -> Self {
        Self::start_with(Milena::builder()).await
    }

    pub async fn start_with(node: Builder) -> Self {
        let node = node
            .set("offsets.topic.num.partitions", 1)
            .set("transaction.state.log.num.partitions", 1)
            .start()
            .expect("the node starts");
        let cluster = Self { tasks: Tasks::of_cluster(node.cluster_id()), node };
        for name in [TOPIC, DEAD_LETTERS] {
            cluster.create(name, &[]).await;
        }
        cluster
    }

    pub async fn create(&self, name: &str, settings: &[(&str, &str)]) {
        let configs = settings.iter().map(|&(key, value)| (key.to_owned(), value.to_owned())).collect();
        let topic = NewTopic { name: name.into(), configs, ..NewTopic::default() };
        create_missing(&Admin::new(self.node.client("test")), &topic).await.expect("the topic is created");
    }

    /// Refuses these requests of the producers of the connector `shop`, until the rule is lifted.
    pub fn refuse(&self, api: Api, error: ErrorCode) -> Scripted {
        self.node.on(api).of_client("connector-producer-shop").always().answer_with(error)
    }

    /// Writes records for a sink. `None` is a tombstone.
    pub async fn produce(&self, values: &[Option<&str>]) {
        let producer = producer_on(self.node.client("test"), ProducerConfig::default());
        let records = values.iter().map(|value| Encoded { key: Vec::new(), value: value.map(Vec::from) });
        write_all(&producer, TOPIC, &Vec::from_iter(records)).await.expect("the records are written");
    }

    /// Follows the committed records of a topic from its beginning, until `find` returns something.
    pub async fn find<T>(&self, topic: &str, mut find: impl FnMut(&RecordView<'_>) -> Option<T>) -> T {
        let config = ConsumerConfig::default().isolation_level(IsolationLevel::ReadCommitted);
        let consumer = Consumer::new(&self.node.client("test"), config);
        consumer.assign_at([(TopicPartition::new(topic, 0), Offset(0))]).expect("the consumer is new");
        let mut found = None;
        loop {
            let polled = awaited(&format!("a record in {topic}"), consumer.poll()).await;
            let visited = polled.expect("the topic can be read").for_each(|record| {
                found = find(&record);
                if found.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            _ = visited.expect("the records are intact");
            if let Some(found) = found {
                return found;
            }
        }
    }

    /// Waits for the first `count` values of a topic.
    pub async fn values(&self, topic: &str, count: usize) -> Vec<String> {
        let mut values = Vec::new();
        self.find(topic, |record| {
            values.push(text(record.value));
            (values.len() == count).then(|| values.clone())
        })
        .await
    }

    /// As [`Self::find`], for the statuses of jobs. The name of a job is `CONNECTOR` or `CONNECTOR-TASK`.
    pub async fn find_status(&self, mut is_wanted: impl FnMut(&str, &Status) -> bool) -> Status {
        self.find("connect-status", |record| {
            match StatusRecord::decode(record.key?, record.value).expect("workers write valid statuses") {
                StatusRecord::Connector(name, status) => status.filter(|it| is_wanted(&name, it)),
                StatusRecord::Task(id, status) => status.filter(|it| is_wanted(&id.to_string(), it)),
                StatusRecord::Topic { .. } | StatusRecord::Fact { .. } => None,
            }
        })
        .await
    }

    /// Waits for a notice that begins with `start`.
    pub async fn notice(&self, start: &str) -> String {
        let wanted = |status: &Status| status.notices.iter().find(|line| line.starts_with(start)).cloned();
        wanted(&self.find_status(|_, status| wanted(status).is_some()).await).expect("it was found").into()
    }

    /// Waits for the first failure of a job, and returns its trace.
    pub async fn failure(&self, job: &str) -> String {
        let status = self.find_status(|name, status| name == job && status.state == State::Failed).await;
        status.trace.expect("a failure has a trace").to_string()
    }
}

/// Null is the empty text.
pub fn text(bytes: Option<&[u8]>) -> String {
    String::from_utf8_lossy(bytes.unwrap_or_default()).into()
}
