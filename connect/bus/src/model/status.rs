//! The records of `_bus_status`, which each router writes in its transactions.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// With the id of the bus.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum StatusKey {
    Route(String, Route),
    /// And the id of the replay.
    Replay(String, String),
}

/// A target. Without the target it means a rule, and without both the bus.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Route {
    pub rule: String,
    pub target: String,
}

impl Route {
    pub fn new(rule: &str, target: &str) -> Self {
        Self { rule: rule.into(), target: target.into() }
    }
}

/// What has happened on a route.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Tally {
    /// The number of the last dead letter, from 1.
    pub letters: u64,
    /// The letters up to this number were sent back or discarded.
    pub settled: u64,
    /// The reason of the last letter.
    pub letter_error: String,
    /// The events in the topic for retries.
    pub retrying: u64,
    /// The offsets that retention has deleted before they were read.
    pub lost: u64,
    /// The time of the last tick.
    pub tick_ms: i64,
    pub trouble: Option<Trouble>,
    /// By the topic for which they wait.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub held: BTreeMap<String, Held>,
}

/// The results of one route for one topic that wait in `_bus.BUS.held`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Held {
    pub count: u64,
    /// None lies before this offset, in the topic with this id.
    pub offset: i64,
    pub topic_id: String,
    /// None was routed before this time.
    pub routed_ms: i64,
    /// `None` while the topic catches up.
    pub trouble: Option<Trouble>,
}

impl Tally {
    pub fn held_count(&self) -> u64 {
        self.held.values().map(|held| held.count).sum()
    }

    /// The events that wait outside a queue.
    pub fn waiting(&self) -> u64 {
        self.retrying + self.held_count()
    }

    /// Why a topic takes no results.
    pub fn outage(&self) -> Option<&Trouble> {
        self.held.values().find_map(|held| held.trouble.as_ref())
    }

    pub fn open_letters(&self) -> u64 {
        self.letters.saturating_sub(self.settled)
    }
}

/// Why events do not pass.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Trouble {
    pub kind: TroubleKind,
    pub error: String,
    pub since_ms: i64,
    /// That of the rule. A change of the rule ends a pause.
    pub revision: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum TroubleKind {
    /// Single events fail.
    Failing,
    /// The queue waits, and one request at a time probes the target; or a topic takes no records.
    Down,
    /// The target has answered 410.
    Paused,
    /// The author of the rule has lost a right.
    Revoked,
}

/// How far a replay is.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    pub positions: Vec<i64>,
    pub events: u64,
    /// The offsets that were deleted before the replay reached them.
    pub lost: u64,
    /// The timestamp of the last event.
    pub last_ms: Option<i64>,
    pub completed_ms: Option<i64>,
}
