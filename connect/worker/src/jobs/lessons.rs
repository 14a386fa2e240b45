//! What a source has learnt by trial. It outlasts the attempts of the task, because a trial can end one.
//!
//! A broker refuses a whole batch for one timestamp. If the topic's settings have not foretold that, the next attempt of a
//! tolerant source sends each record alone whose timestamp is outside those that the topic has taken. After a compacted topic has
//! refused a record without a key, the source sends such records alone, too, or skips them in a transaction.

use std::collections::{BTreeMap, BTreeSet};

use connect_model::Text;
use connector::Fault;
use connector::clients::{INVALID_TIMESTAMP, KEY_REQUIRED};

/// Partitions and timestamps come from data.
const REFUSED_MAX: usize = 10_000;

#[derive(Default)]
pub(super) struct Lessons {
    /// The partitions for which the task has waited in vain.
    pub(super) partitions: Refused,
    /// The timestamps that have aborted a transaction.
    pub(super) timestamps: Refused,
    /// The topics that have refused a record without a key.
    pub(super) compacted: BTreeSet<Box<str>>,
    /// The topics that the task leaves out, each with its refusal.
    pub(super) topics: BTreeMap<Box<str>, Fault>,
    /// When the job began to wait for the cluster to know a schema registry.
    pub(super) lacks_registry_since: Option<tokio::time::Instant>,
    /// By topic; `None` until a batch is refused.
    taken: Option<BTreeMap<Text, Taken>>,
}

/// Numbers, each with its topic.
#[derive(Default)]
pub(super) struct Refused(BTreeSet<(Text, i64)>);

/// The timestamps that a topic has taken.
struct Taken {
    /// Not an age, or a source that falls behind would send each record alone.
    oldest_ms: i64,
    /// How far ahead of the clock.
    lead_ms: i64,
}

impl Lessons {
    /// Turns the refusal of a timestamp or of a missing key into a temporary fault. Other faults stay as they are.
    pub(super) fn learn_from(&mut self, fault: Fault) -> Fault {
        match &fault.topic {
            _ if fault.has_code(INVALID_TIMESTAMP) => self.taken = Some(BTreeMap::new()),
            Some(topic) if fault.has_code(KEY_REQUIRED) && self.compacted.insert(topic.clone()) => {}
            _ => return fault,
        }
        Fault::temporary(format!(
            "{}; the task starts again to skip this record, which is faster with the DescribeConfigs permission",
            fault.cause
        ))
    }

    /// Turns the first refusal by each topic into a temporary fault. A second one means that the source cannot leave it out.
    pub(super) fn leave_out(&mut self, fault: Fault) -> Fault {
        match &fault.topic {
            Some(topic) if self.topics.insert(topic.clone(), fault.clone()).is_none() => {
                Fault::temporary(format!("{}; the task starts again without this topic", fault.cause))
            }
            _ => fault,
        }
    }

    /// Whether a record with this timestamp has to be sent alone. One without any gets the time of the worker.
    pub(super) fn doubts(&self, topic: &str, time_ms: Option<i64>, now_ms: impl FnOnce() -> i64) -> bool {
        let Some(taken) = &self.taken else { return false };
        let Some(time_ms) = time_ms else { return !taken.contains_key(topic) };
        // -1 stands for no timestamp.
        time_ms != -1
            && taken
                .get(topic)
                .is_none_or(|it| time_ms < it.oldest_ms || time_ms.saturating_sub(now_ms()) > it.lead_ms)
    }

    /// The topic has taken this timestamp, and so takes all between it and the present.
    pub(super) fn confirm(&mut self, topic: &str, time_ms: i64, now_ms: i64) {
        let topics = self.taken.get_or_insert_default();
        let taken = topics.entry(topic.into()).or_insert(Taken { oldest_ms: now_ms, lead_ms: 0 });
        taken.oldest_ms = taken.oldest_ms.min(time_ms);
        taken.lead_ms = taken.lead_ms.max(time_ms.saturating_sub(now_ms));
    }
}

impl Refused {
    pub(super) fn contains(&self, topic: &str, number: i64) -> bool {
        self.0.contains(&(topic.into(), number))
    }

    pub(super) fn insert(&mut self, topic: &str, number: i64) {
        if self.0.len() == REFUSED_MAX {
            self.0.clear();
        }
        self.0.insert((topic.into(), number));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_topic_that_refuses_a_record_costs_one_attempt() {
        let mut lessons = Lessons::default();
        let goes_on = ["a-b-0", "c-0", "a-b-1"].map(|partition| {
            let code = client::ErrorCode::InvalidTimestamp;
            let error = client::ClientError::topic(partition.into(), code, None);
            lessons.leave_out(error.into()).is_temporary()
        });
        assert_eq!(goes_on, [true, true, false]);
    }

    #[test]
    fn records_go_alone_only_after_a_refusal_and_outside_what_was_taken() {
        let doubts =
            |lessons: &Lessons| [9, 10, 205, 206].map(|time| lessons.doubts("a", Some(time), || 200));
        let refusal = Fault::lasting("cause", "remedy");
        let mut lessons = Lessons::default();
        assert!(!lessons.learn_from(refusal.clone()).is_temporary());
        assert_eq!(doubts(&lessons), [false; 4]);
        for _ in 0..2 {
            assert!(lessons.learn_from(refusal.clone().with_code(INVALID_TIMESTAMP)).is_temporary());
            assert_eq!(doubts(&lessons), [true; 4]);
            lessons.confirm("a", 10, 100);
            lessons.confirm("a", 105, 100);
            assert_eq!(doubts(&lessons), [true, false, false, true]);
        }
    }
}
