//! The records of `_bus_rules`, which requests write.

use std::collections::BTreeMap;

use connect_model::topics::Encoded;
use serde::{Deserialize, Serialize};

use super::{NewReplay, Notes, Route, Rule, SourceKind, View, to_json};
use crate::event::{Ticket, names_extension};
use crate::rights::Author;

/// With the name of the bus, and then the own name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Key {
    Bus(String),
    Rule(String, String),
    Source(String, String),
    Replay(String, String),
    /// With a kind in place of the bus.
    Object(String, String),
}

impl Key {
    pub fn with(&self, value: &impl Serialize) -> Encoded {
        Encoded { key: to_json(self), value: Some(to_json(value)) }
    }

    pub fn removed(&self) -> Encoded {
        Encoded { key: to_json(self), value: None }
    }
}

/// A moment in the topic of a bus. Unlike a time, it needs no clocks that agree.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Mark {
    pub topic_id: String,
    /// For each partition, the first offset after that moment.
    pub offsets: Vec<i64>,
    /// For each partition, the leader epoch of that moment.
    #[serde(default)]
    pub epochs: Vec<Option<i32>>,
}

impl Mark {
    /// A partition or a topic that was created after the mark is behind it as a whole.
    pub fn offset(&self, topic_id: &str, partition: usize) -> i64 {
        self.offsets.get(partition).filter(|_| self.topic_id == topic_id).copied().unwrap_or(0)
    }

    /// After a log was cut, a later event can have a lower offset. It then has a higher epoch.
    pub fn precedes(&self, event: &Ticket) -> bool {
        let at = event.partition as usize;
        self.offset(&event.run, at) <= event.offset
            || self.epochs.get(at).is_some_and(|own| own.is_some() && *own < event.leader_epoch)
    }

    pub fn is_reached_by(&self, other: &Mark) -> bool {
        other.offsets.iter().enumerate().all(|(at, offset)| *offset >= self.offset(&other.topic_id, at))
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct BusEntry {
    /// Random. It keeps a bus apart from an earlier one of its name.
    pub id: String,
    /// The `group.id` of the workers that route the bus.
    pub workers: String,
    pub since: Mark,
    pub created_ms: i64,
    pub description: String,
    pub notes: Notes,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct RuleEntry {
    /// Random, and new with each change.
    pub revision: String,
    /// The last one is in force. The others are kept for the events that the router has not reached.
    pub versions: Vec<Version>,
    /// The last version is then disabled.
    pub is_deleted: bool,
    /// For each webhook of the last version, by the id of its target.
    pub queues: BTreeMap<String, Queue>,
    /// When the schedule was set or enabled.
    pub scheduled_ms: i64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Version {
    pub since: Mark,
    pub author: Author,
    pub rule: Rule,
    /// False in the records of 0.1.0, which knew neither `encode_headers` nor `text_attributes`, and acted as if both were true.
    #[serde(default)]
    pub is_explicit: bool,
}

impl Version {
    pub fn new(since: Mark, author: Author, rule: Rule) -> Self {
        Self { since, author, rule, is_explicit: true }
    }

    /// Spells out what a record of 0.1.0 meant, because its receivers still decode their headers, and its pattern compares with strings.
    pub fn upgrade(&mut self) {
        if self.is_explicit {
            return;
        }
        let Rule { view, pattern, condition, text_attributes, .. } = &mut self.rule;
        if *view == View::CloudEvents
            && (condition.is_some() || pattern.as_deref().is_some_and(names_extension))
        {
            text_attributes.get_or_insert(true);
        }
        for (_, webhook) in self.rule.webhooks_mut() {
            if webhook.headers.values().any(|text| text.contains('<')) {
                webhook.encode_headers.get_or_insert(true);
            }
        }
    }
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Queue {
    pub topic: String,
    pub secret: String,
    /// The secret before a rotation, and until when it signs, too.
    pub former: Option<(String, i64)>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SourceEntry {
    pub kind: SourceKind,
    pub secret: String,
    pub author: Author,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct ReplayEntry {
    /// Random.
    pub id: String,
    pub request: NewReplay,
    pub user: Option<String>,
    pub created_ms: i64,
    pub start: Mark,
    pub end: Mark,
    /// If there are any, the replay reads dead letters in place of the bus: those of each route up to this number.
    pub letters: Vec<(Route, u64)>,
    /// How many of those were open.
    pub letter_count: u64,
    /// Whether retention had deleted the records before `start`.
    pub begins_late: bool,
    pub is_cancelled: bool,
}
