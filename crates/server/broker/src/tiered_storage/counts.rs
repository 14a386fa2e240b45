//! The counters of remote storage, by topic.

use std::collections::BTreeMap;
use std::sync::MutexGuard;

use types::{Mutex, TopicName};

/// The kinds of counters.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Counted {
    Copies,
    FailedCopies,
    CopiedBytes,
    Reads,
    FailedReads,
    SentBytes,
    Deletions,
    FailedDeletions,
    Cleanings,
    Rebuilds,
    FailedRebuilds,
}

/// The value of each [`Counted`] counter, by topic. The entry with the empty topic name holds the totals, which include deleted topics.
type ByTopic = BTreeMap<TopicName, [u64; Counted::FailedRebuilds as usize + 1]>;

#[derive(Debug)]
pub(crate) struct Counts(Mutex<ByTopic>);

impl Default for Counts {
    fn default() -> Self {
        Self(Mutex::new([("".into(), Default::default())].into()))
    }
}

impl Counts {
    pub(super) fn add(&self, topic: &TopicName, counted: Counted, number: u64) {
        let mut counts = self.lock();
        counts.entry(topic.clone()).or_default()[counted as usize] += number;
        counts.get_mut("").into_iter().for_each(|all| all[counted as usize] += number);
    }

    pub(super) fn keep(&self, exists: impl Fn(&str) -> bool) {
        self.lock().retain(|topic, _| topic.is_empty() || exists(topic));
    }

    pub(crate) fn by_topic(&self) -> ByTopic {
        self.lock().clone()
    }

    fn lock(&self) -> MutexGuard<'_, ByTopic> {
        self.0.lock()
    }
}
