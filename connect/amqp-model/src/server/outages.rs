//! Partitions that take no records. Only their own clients wait: producers get no credit, and commits stay out of the shared transaction.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Server;
use super::parts::Unit;
use crate::error::Condition;

/// How long a commit waits for its partitions, as a send does with Kafka's `delivery.timeout.ms`.
const POSTPONED_MS_MAX: i64 = 120_000;

/// The indexes of the unavailable partitions, by topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outages(BTreeMap<Arc<str>, BTreeSet<usize>>);

impl Outages {
    /// Adds a partition that has no leader, or too few in-sync replicas.
    pub fn add(&mut self, topic: &str, partition: usize) {
        self.0.entry(topic.into()).or_default().insert(partition);
    }

    /// `None` stands for any partition.
    pub(super) fn affects(&self, topic: &str, partition: Option<usize>) -> bool {
        self.0.get(topic).is_some_and(|all| partition.is_none_or(|it| all.contains(&it)))
    }

    /// The first topic of the unit that cannot take its message.
    pub(super) fn blocking<'a>(&self, unit: &'a Unit) -> Option<&'a str> {
        unit.sends.iter().find(|it| self.affects(&it.topic, it.partition)).map(|it| &*it.topic)
    }
}

impl Server {
    /// The topics for [`Self::set_outages`].
    pub fn topics(&self) -> Vec<String> {
        let lasting = self.destinations.values().filter(|it| it.owner.is_none());
        lasting.map(|it| it.record.topic.to_string()).collect()
    }

    /// Replaces the unavailable partitions. A pending one remains among them until its offsets are known.
    pub fn set_outages(&mut self, mut outages: Outages) {
        for destination in self.destinations.values() {
            let pending = destination.logs.iter().enumerate().filter(|(_, log)| log.is_pending);
            pending.for_each(|(at, _)| outages.add(&destination.record.topic, at));
        }
        if outages == self.outages {
            return;
        }
        for topic in outages.0.keys().filter(|it| !self.outages.affects(it, None)) {
            self.notices.push(format!(
                "the topic {topic} has a partition without a leader or with too few in-sync replicas, so its producers wait"
            ));
        }
        self.outages = outages;
        self.grant_all();
        for unit in std::mem::take(&mut self.commits.waiting) {
            self.enqueue(unit);
        }
        self.resume_commits();
    }

    /// Whether the running commit writes to an unavailable partition. It should be aborted, unless the brokers have all its records.
    pub fn is_commit_blocked(&self) -> bool {
        self.commits.running_units().iter().any(|unit| self.outages.blocking(unit).is_some())
    }

    /// Adds a unit to the next commit, or postpones it until its partitions are available.
    pub(super) fn enqueue(&mut self, unit: Unit) {
        match self.outages.blocking(&unit) {
            Some(_) => self.commits.postponed.push((unit, self.now_ms + POSTPONED_MS_MAX)),
            None => self.commits.waiting.push_back(unit),
        }
    }

    /// Continues the postponed units whose partitions are available again, and fails those that have waited too long.
    pub(super) fn resume_commits(&mut self) {
        for (unit, end_ms) in std::mem::take(&mut self.commits.postponed) {
            match self.outages.blocking(&unit) {
                None => self.commits.waiting.push_back(unit),
                Some(_) if self.now_ms < end_ms => self.commits.postponed.push((unit, end_ms)),
                Some(topic) => {
                    let error = Condition::InternalError.because(format!("the topic {topic} is unavailable"));
                    self.abort(&unit, &error);
                }
            }
        }
    }
}
