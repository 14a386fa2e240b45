//! The table of the status topic. The state RESTARTING is also the request to the worker of a job to restart it.

use std::collections::{BTreeMap, BTreeSet};

use client::TopicPartition;
use client::consumer::RecordView;
use connect_model::assignment::Job;
use connect_model::topics::{State, Status, StatusRecord, TaskId};
use connect_model::{DataError, Text};
use connector::log::Table;

#[derive(Default)]
pub(crate) struct Statuses {
    pub(crate) jobs: BTreeMap<Job, Status>,
    /// The topics that each connector has used.
    pub(crate) topics: BTreeMap<Text, BTreeSet<Text>>,
    /// For each connector, the ids of the fields to hide that have matched, and of the partitions with a committed offset.
    pub(crate) facts: BTreeMap<Text, BTreeSet<Text>>,
    /// How often this worker has read RESTARTING for a job.
    pub(crate) restarts: BTreeMap<Job, u64>,
}

impl Statuses {
    /// The status of a connector, and then those of its tasks.
    pub(crate) fn of(&self, connector: &str) -> impl Iterator<Item = (&Job, &Status)> + use<'_> {
        self.jobs.range(Job::new(connector, None)..=Job::new(connector, Some(u32::MAX)))
    }

    pub(crate) fn has_fact(&self, connector: &str, id: &str) -> bool {
        self.facts.get(connector).is_some_and(|ids| ids.contains(id))
    }

    /// The records that make the table forget the facts of a connector whose ids begin with `prefix`.
    pub(crate) fn forgetting_facts(&self, connector: &str, prefix: &str) -> Vec<StatusRecord> {
        let ids = self.facts.get(connector).into_iter().flatten().filter(|id| id.starts_with(prefix));
        ids.map(|id| StatusRecord::Fact { connector: connector.into(), id: id.clone(), holds: false })
            .collect()
    }

    /// The records that make the table forget the topics of a connector.
    pub(crate) fn forgetting_topics(&self, connector: &str) -> Vec<StatusRecord> {
        let topics = self.topics.get(connector).into_iter().flatten();
        topics
            .map(|topic| StatusRecord::Topic {
                topic: topic.clone(),
                connector: connector.into(),
                used: None,
            })
            .collect()
    }
}

impl Table for Statuses {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        let (job, status) = match StatusRecord::decode(key, record.value)? {
            StatusRecord::Connector(connector, status) => (Job { connector, task: None }, status),
            StatusRecord::Task(TaskId { connector, task }, status) => {
                (Job { connector, task: Some(task) }, status)
            }
            StatusRecord::Topic { topic, connector, used } => {
                set_member(&mut self.topics, connector, topic, used.is_some());
                return Ok(());
            }
            StatusRecord::Fact { connector, id, holds } => {
                set_member(&mut self.facts, connector, id, holds);
                return Ok(());
            }
        };
        if status.as_ref().is_some_and(|status| status.state == State::Restarting) {
            *self.restarts.entry(job.clone()).or_default() += 1;
        }
        match status {
            Some(status) => self.jobs.insert(job, status),
            None => self.jobs.remove(&job),
        };
        Ok(())
    }
}

/// The start of the id of the fact that a sink has committed an offset: in this partition, or in any.
pub(crate) fn commit_prefix(partition: Option<&TopicPartition>) -> String {
    partition.map_or_else(|| "committed:".to_owned(), |partition| format!("committed:{partition}:"))
}

fn set_member(sets: &mut BTreeMap<Text, BTreeSet<Text>>, connector: Text, member: Text, is_present: bool) {
    let set = sets.entry(connector.clone()).or_default();
    _ = if is_present { set.insert(member) } else { set.remove(&member) };
    if set.is_empty() {
        sets.remove(&connector);
    }
}

pub(crate) fn status_record(job: &Job, status: Option<Status>) -> StatusRecord {
    let connector = job.connector.clone();
    match job.task {
        None => StatusRecord::Connector(connector, status),
        Some(task) => StatusRecord::Task(TaskId { connector, task }, status),
    }
}
