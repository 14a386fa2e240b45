//! A rule, as its author writes it.
//!
//! Workers refuse members that they do not know. So a newer member is stored only if it is set, and earlier workers can read the other rules.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::Notes;

/// Which events go where.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Rule {
    /// For people.
    pub description: String,
    /// Events that are appended while this is false never match.
    pub enabled: bool,
    /// The form in which the pattern, the condition and the transforms see an event.
    pub view: View,
    /// Whether the view of CloudEvents has the attributes of an event from HTTP as strings. `None` keeps what the saved rule has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text_attributes: Option<bool>,
    /// The text of a pattern. Without a pattern and a schedule, every event matches.
    pub pattern: Option<String>,
    /// An expression in CEL, which must hold, too.
    pub condition: Option<String>,
    /// `rate(…)` or `cron(…)`. The rule publishes ticks, and matches them.
    pub schedule: Option<String>,
    /// At most 100.
    pub targets: Vec<Target>,
    /// Kept for programs.
    pub notes: Notes,
}

/// The JSON of an event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum View {
    /// With `type` and `data`.
    #[default]
    CloudEvents,
    /// With `detail-type` and `detail`.
    EventBridge,
    /// What [`Rule::text_attributes`] makes of `CloudEvents`. No request names it.
    #[serde(skip)]
    TextAttributes,
}

/// A topic or a webhook. It has at most one of `mode`, `input`, `input_path` and `template`.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Target {
    /// Unique in its rule. If it is empty, the target keeps the id that its topic or URL has, or gets the first free number from 1.
    pub id: String,
    /// A topic, which can be a bus.
    pub topic: Option<String>,
    /// A service of HTTP.
    pub webhook: Option<Webhook>,
    /// Without it, a rule with [`View::EventBridge`] sends that view, and any other rule `original` to a topic and `structured` to a webhook.
    pub mode: Option<Mode>,
    /// JSON to send in place of the event.
    pub input: Option<String>,
    /// The part of the event to send, such as `$.data`.
    pub input_path: Option<String>,
    /// A text to send, with `<NAME>` for variables.
    pub template: Option<String>,
    /// Names and paths, for the template, and for the URL and the headers of the webhook.
    pub variables: BTreeMap<String, String>,
    /// Whether the template writes `""` in place of `null` for a variable without a value.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub empty_if_missing: bool,
    /// The key of all records, in place of that of each event. Only for topics.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// A result that has waited this long for its topic becomes a dead letter; `None`: a week. Only for topics.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_wait_ms: Option<i64>,
    /// A topic that gets a copy of each dead letter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dead_letter_topic: Option<String>,
    /// Kept for programs.
    pub notes: Notes,
}

/// How a whole event is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// The record as the bus has it. Only for topics.
    Original,
    /// A CloudEvent as one JSON object.
    Structured,
    /// A CloudEvent with its attributes in headers.
    Binary,
    /// An array with one CloudEvent. Only for webhooks.
    Batch,
}

/// How events reach a service of HTTP.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Webhook {
    /// Its path and its query can have variables.
    pub url: String,
    /// GET and HEAD have no body.
    pub method: String,
    /// Their values can have variables.
    pub headers: BTreeMap<String, String>,
    /// Whether variables in headers are percent-encoded; `None`: only the texts that a header cannot carry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encode_headers: Option<bool>,
    /// What the service demands besides the signature.
    pub login: Option<Login>,
    /// `whsec_…`, for signatures. Without it, the target keeps its secret, or gets a random one. It is never returned.
    #[serde(skip_serializing)]
    pub secret: Option<String>,
    /// Which events wait for each other.
    pub order: Order,
    /// The most requests in a second.
    pub rate: Option<f64>,
    /// The most requests at a time.
    pub concurrency: usize,
    /// The time for an answer.
    pub timeout_ms: u64,
    /// An event that still fails this long after its routing becomes a dead letter.
    pub max_age_ms: i64,
    /// An event that has failed this often becomes a dead letter.
    pub max_attempts: Option<u32>,
}

/// Which events of a webhook wait for each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Order {
    /// No event waits for another.
    None,
    /// Events with the same key arrive in the order of the bus. Those without a key count as having the same one.
    Key,
}

/// The login at a webhook.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Login {
    Basic {
        user: String,
        password: String,
    },
    Header {
        name: String,
        value: String,
    },
    /// The grant `client_credentials` of RFC 6749. `parameters`, such as `scope`, go into its form, or into JSON if `headers` declare that.
    OAuth {
        url: String,
        client_id: String,
        client_secret: String,
        #[serde(default)]
        parameters: BTreeMap<String, String>,
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        headers: BTreeMap<String, String>,
    },
}

impl Login {
    pub(crate) fn secret_mut(&mut self) -> &mut String {
        match self {
            Self::Basic { password: secret, .. }
            | Self::Header { value: secret, .. }
            | Self::OAuth { client_secret: secret, .. } => secret,
        }
    }
}

impl Target {
    /// The ARN that EventBridge's API has noted, unless the own routes have since aimed the target at something else.
    pub fn arn(&self) -> Option<&str> {
        let note = self.notes.get("eventbridge")?;
        note["Arn"].as_str().filter(|arn| match &self.webhook {
            Some(webhook) => !arn.is_empty() && note["Url"] == webhook.url,
            None => arn.rsplit([':', '/']).next() == self.topic.as_deref(),
        })
    }
}

impl Rule {
    /// Takes [`Self::text_attributes`] from the saved rule, so that a file without that member does not change what a pattern means.
    pub(crate) fn adopt_text_attributes(&mut self, present: &Rule) {
        self.text_attributes = self.text_attributes.or(present.text_attributes).filter(|it| *it);
    }

    /// Gives each target without an id that of the same destination, so that a webhook keeps its queue when others are removed.
    pub(crate) fn adopt_ids(&mut self, present: &Rule) {
        fn destination(target: &Target) -> Option<&String> {
            target.topic.as_ref().or(target.webhook.as_ref().map(|webhook| &webhook.url))
        }
        for known in &present.targets {
            if self.targets.iter().all(|target| target.id != known.id)
                && let Some(same) = self
                    .targets
                    .iter_mut()
                    .find(|it| it.id.is_empty() && destination(it) == destination(known))
            {
                same.id.clone_from(&known.id);
            }
        }
    }

    /// Whether both send the same events to the same places, if they are enabled.
    pub(crate) fn acts_like(&self, other: &Rule) -> bool {
        let Rule { enabled, description, notes, .. } = other.clone();
        Rule { enabled, description, notes, ..self.clone() } == *other
    }

    pub(crate) fn number_targets(&mut self) {
        let taken = BTreeSet::from_iter(self.targets.iter().map(|target| target.id.clone()));
        let free = (1..).map(|number: u32| number.to_string()).filter(|id| !taken.contains(id));
        self.targets
            .iter_mut()
            .filter(|target| target.id.is_empty())
            .zip(free)
            .for_each(|(target, id)| target.id = id);
    }

    pub(crate) fn webhook(&self, target: &str) -> Option<&Webhook> {
        self.targets.iter().find(|it| it.id == target)?.webhook.as_ref()
    }

    pub(crate) fn webhooks_mut(&mut self) -> impl Iterator<Item = (&String, &mut Webhook)> {
        self.targets.iter_mut().filter_map(|target| Some((&target.id, target.webhook.as_mut()?)))
    }

    /// All that the rule writes to.
    pub(crate) fn topics(&self) -> impl Iterator<Item = &str> {
        self.targets.iter().flat_map(|it| [&it.topic, &it.dead_letter_topic]).filter_map(Option::as_deref)
    }
}

impl Default for Rule {
    fn default() -> Self {
        let (description, view, pattern, condition, schedule, targets, notes) = Default::default();
        Self {
            enabled: true,
            text_attributes: None,
            description,
            view,
            pattern,
            condition,
            schedule,
            targets,
            notes,
        }
    }
}

impl Default for Webhook {
    fn default() -> Self {
        Self {
            url: String::new(),
            method: "POST".into(),
            headers: BTreeMap::new(),
            encode_headers: None,
            login: None,
            secret: None,
            order: Order::None,
            rate: None,
            concurrency: 16,
            timeout_ms: 15_000,
            max_age_ms: 86_400_000,
            max_attempts: None,
        }
    }
}
