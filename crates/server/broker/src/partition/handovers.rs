//! Which leaderships this broker wants to give away, and its attempts; [`crate::handover_driver`] makes them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::MutexGuard;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;
use types::{Mutex, NodeId, TopicIdPartition};

/// How long no further attempt is made for a partition: the disk of the next leader may be full, too.
const PAUSE: Duration = Duration::from_secs(5 * 60);

/// How long after an attempt that failed comes the next.
const RETRY_PAUSE: Duration = Duration::from_secs(10);

/// Leaderships that this broker wants to give away, and those that it tried to.
#[derive(Debug, Default)]
pub(crate) struct Handovers {
    state: Mutex<State>,
    added: Notify,
}

#[derive(Debug, Default)]
struct State {
    due: BTreeSet<TopicIdPartition>,
    tried: BTreeMap<TopicIdPartition, Attempt>,
}

/// The state of a transfer.
#[derive(Clone, Debug)]
struct Attempt {
    at: Instant,
    /// Who is to lead.
    successor: NodeId,
    outcome: Outcome,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Asked,
    Elected,
    Refused(String),
}

impl Handovers {
    /// The disk takes no records of a partition that this broker leads.
    pub(crate) fn add(&self, id: TopicIdPartition) {
        let mut state = self.lock();
        let is_left_alone = state.tried.get(&id).is_some_and(|attempt| {
            attempt.at.elapsed() < if let Outcome::Refused(_) = attempt.outcome { RETRY_PAUSE } else { PAUSE }
        });
        if !is_left_alone && state.due.insert(id) {
            self.added.notify_one();
        }
    }

    /// The outcome of the last attempt for a partition, for as long as no other attempt is made.
    pub(crate) fn last_attempt(&self, id: &TopicIdPartition) -> Option<String> {
        let state = self.lock();
        let Attempt { at, successor, outcome } = state.tried.get(id)?;
        let ago_ms = at.elapsed().as_millis();
        Some(match outcome {
            Outcome::Asked => format!("{ago_ms} ms ago node {successor} was proposed as leader"),
            Outcome::Elected => format!("{ago_ms} ms ago node {successor} was elected instead"),
            Outcome::Refused(why) => {
                format!("{ago_ms} ms ago node {successor} was not elected instead: {why}")
            }
        })
    }

    /// The next ones, as soon as there are any.
    pub(crate) async fn take(&self) -> BTreeSet<TopicIdPartition> {
        loop {
            let due = std::mem::take(&mut self.lock().due);
            if !due.is_empty() {
                return due;
            }
            self.added.notified().await;
        }
    }

    /// An attempt begins.
    pub(crate) fn begin(&self, id: TopicIdPartition, successor: NodeId) {
        let mut state = self.lock();
        state.tried.retain(|_, attempt| attempt.at.elapsed() < PAUSE);
        state.tried.insert(id, Attempt { at: Instant::now(), successor, outcome: Outcome::Asked });
    }

    /// An attempt has ended.
    pub(crate) fn end(&self, id: &TopicIdPartition, outcome: Outcome) {
        if let Some(attempt) = self.lock().tried.get_mut(id) {
            attempt.outcome = outcome;
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}
