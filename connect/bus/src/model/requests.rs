//! The bodies of the requests that do not carry a rule.

use serde::{Deserialize, Serialize};

use super::{Notes, Route, View};

/// A bus to create.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NewBus {
    /// Also the name of its topic, which may exist.
    pub name: String,
    /// For people.
    pub description: String,
    /// Of a new topic; `None`: the default of the cluster.
    pub partitions: Option<i32>,
    /// Of a new topic; `None`: the default of the cluster.
    pub retention_ms: Option<i64>,
    /// Kept for programs.
    pub notes: Notes,
}

/// Earlier events of a bus, to route again with today's rules.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NewReplay {
    /// Its events carry this name.
    pub name: String,
    /// The first timestamp, in milliseconds since 1970.
    pub from_ms: i64,
    /// The first timestamp that is left out; `None`: all events that the bus has now.
    pub to_ms: Option<i64>,
    /// Empty: all rules that are enabled now.
    pub rules: Vec<String>,
    /// Only events that match this pattern.
    pub pattern: Option<String>,
    /// What that pattern sees.
    pub view: View,
    /// The most events in a second; `None`: 1,000.
    pub rate: Option<f64>,
    /// Kept for programs.
    pub notes: Notes,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewSource {
    pub kind: SourceKind,
    /// `None`: a random one.
    pub secret: Option<String>,
}

/// How another service signs its webhooks.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SourceKind {
    StandardWebhooks,
    Github,
}

/// The dead letters of a bus, of one rule, or of one target.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct LetterChoice {
    pub rule: Option<String>,
    pub target: Option<String>,
    pub rate: Option<f64>,
}

impl LetterChoice {
    pub fn has(&self, route: &Route) -> bool {
        self.rule.as_ref().is_none_or(|rule| *rule == route.rule)
            && self.target.as_ref().is_none_or(|target| *target == route.target)
    }
}
