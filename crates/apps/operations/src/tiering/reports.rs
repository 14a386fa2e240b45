//! Combines what the brokers report about the storage of topics.

use std::collections::BTreeMap;

use client::ClientError;
use client::admin::Admin;
use config::{Prices, StorageMode};
use terminal::output::Value;
use tiering::{Bill, Workload};
use types::{ErrorCode, NodeId, PartitionIndex};
use waits::{Explanation, Fact, FactValue, Report};

/// The modes that an operator chooses from.
pub const MODES: [StorageMode; 3] = [StorageMode::Local, StorageMode::Tiered, StorageMode::Diskless];

/// The answers of all brokers.
#[derive(Debug, Default)]
pub struct StorageReports {
    /// One for each cause.
    pub waits: Vec<Explanation>,
    /// The same, as each broker has reported them.
    pub waits_by_node: Vec<(NodeId, Explanation)>,
    /// The brokers that should have answered.
    pub failures: Vec<(NodeId, ClientError)>,
    /// The facts of each broker. Its rates are those of all diskless topics.
    pub(crate) brokers: Facts,
    /// The facts about each topic.
    pub topics: BTreeMap<String, Facts>,
}

/// The facts of several brokers about one subject.
#[derive(Debug, Default)]
pub struct Facts(Vec<(NodeId, Fact)>);

impl Facts {
    pub(crate) fn add(&mut self, node: NodeId, facts: impl IntoIterator<Item = Fact>) {
        self.0.extend(facts.into_iter().map(|fact| (node, fact)));
    }

    pub(crate) fn has_answer_of(&self, node: NodeId) -> bool {
        self.0.iter().any(|(known, _)| *known == node)
    }

    /// The numbers above 0 with this name.
    pub(crate) fn numbers(&self, name: &str) -> Vec<(NodeId, i64)> {
        let number = |(node, fact): &(NodeId, Fact)| match fact.value {
            FactValue::Number(number @ 1..) if fact.name == name => Some((*node, number)),
            _ => None,
        };
        self.0.iter().filter_map(number).collect()
    }

    /// The sum of a number over all brokers.
    pub fn sum(&self, name: &str) -> f64 {
        self.numbers(name).iter().fold(0.0, |sum, (_, number)| sum + *number as f64)
    }

    /// A number that is the same at all brokers.
    fn common(&self, name: &str) -> f64 {
        self.numbers(name).first().map_or(0.0, |(_, number)| *number as f64)
    }

    /// The longest list with this name, or the text.
    pub(crate) fn texts(&self, name: &str) -> &[String] {
        let lists = self.0.iter().filter(|(_, fact)| fact.name == name).map(|(_, fact)| match &fact.value {
            FactValue::List(texts) => texts.as_slice(),
            FactValue::Text(text) => std::slice::from_ref(text),
            FactValue::Number(_) => &[],
        });
        lists.max_by_key(|texts| texts.len()).unwrap_or_default()
    }

    pub(crate) fn has_mode(&self, mode: StorageMode) -> bool {
        self.texts("storage mode") == [mode.name()]
    }
}

impl StorageReports {
    /// See [`Admin::why_storage`]. Brokers of Apache Kafka, and those of earlier releases, add nothing.
    #[io::boxed]
    pub async fn ask(
        admin: &Admin,
        topic: Option<&str>,
        partition: Option<PartitionIndex>,
    ) -> Result<Self, ClientError> {
        let mut all = Self::default();
        for (node, answer) in admin.why_storage(topic, partition).await? {
            match answer {
                Ok(report) => all.add(node, report),
                Err(
                    ClientError::NotMilena { .. }
                    | ClientError::Topic { code: ErrorCode::InvalidRequest, .. },
                ) => {}
                Err(error) => all.failures.push((node, error)),
            }
        }
        Ok(all)
    }

    /// Adds the report of one broker.
    pub fn add(&mut self, node: NodeId, report: Report) {
        let mut subject = &mut self.brokers;
        for fact in report.facts {
            match fact.value {
                FactValue::Text(topic) if fact.name == "topic" => {
                    subject = self.topics.entry(topic).or_default()
                }
                _ => subject.0.push((node, fact)),
            }
        }
        for wait in report.waits {
            self.waits_by_node.push((node, wait.clone()));
            match self.waits.iter_mut().find(|known| known.code == wait.code) {
                Some(known) => known.evidence.extend(wait.evidence),
                None => self.waits.push(wait),
            }
        }
    }

    /// A warning for each broker whose part is missing.
    pub fn gaps(&self) -> impl Iterator<Item = String> {
        self.failures.iter().map(|(node, error)| format!("the report of node {node} is missing: {error}"))
    }

    pub(crate) fn prices(&self) -> Option<Prices> {
        let prices: Vec<f64> = self.brokers.texts("prices").iter().map_while(|it| it.parse().ok()).collect();
        let [storage, writes, reads, download, disk, zones] = *prices.first_chunk()?;
        Some(Prices { storage, writes, reads, download, disk, zones })
    }

    /// A topic's workload, and its bill in each of [`MODES`]; `None` unless the leaders of all its partitions have reported.
    pub fn bills(&self, topic: &str) -> Option<(Workload, [Bill; 3])> {
        let (own, prices) = (self.topics.get(topic)?, self.prices()?);
        let partitions = Some(own.common("partitions")).filter(|all| *all == own.sum("partitions led"))?;
        let of_others = |name| {
            (self.brokers.sum(name) - if own.has_mode(StorageMode::Diskless) { own.sum(name) } else { 0.0 })
                .max(0.0)
        };
        let (writers, mut new_writers) = (self.brokers.numbers("entries"), own.numbers("entries"));
        new_writers.retain(|(node, _)| writers.iter().all(|(writer, _)| writer != node));
        let workload = Workload {
            byte_rate: own.sum("bytes a second"),
            batch_rate: own.sum("batches an hour") / 3600.0,
            other_byte_rate: of_others("bytes a second"),
            other_batch_rate: of_others("batches an hour") / 3600.0,
            bytes: own.sum("bytes"),
            local_bytes: own.sum("local bytes"),
            segment_bytes: own.sum("segment bytes") / partitions,
            partitions,
            replicas: own.sum("replicas") / partitions,
            distant_replicas: own.sum("distant replicas") / partitions,
            served_zones: own.sum("served zones") / partitions,
            zones: self.brokers.common("zones").max(1.0),
            writers: (writers.len() + new_writers.len()) as f64,
            linger_seconds: self.brokers.common("linger ms") / 1000.0,
        };
        Some((workload, MODES.map(|mode| workload.bill(mode, prices))))
    }
}

/// A wait for programs.
pub fn wait_item(wait: &Explanation) -> Value {
    Value::object([
        ("code", wait.code.as_ref().into()),
        ("cause", wait.cause.as_str().into()),
        ("evidence", Value::list(wait.evidence.iter().map(String::as_str))),
    ])
}
