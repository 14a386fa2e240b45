//! A rule that is ready for events.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use bytes::Bytes;
use event_rules::{Condition, Pattern, TYPED, Transform, Trigger};
use serde_json::json;

use crate::error::{Error, Outcome};
use crate::event::{
    Account, BATCH, Decoded, Event, HOPS, JSON, Members, Message, STRUCTURED, TRACE, is_json,
};
use crate::model::{Mode, Rule, Target, View};
use crate::names::{self, NAME_BYTES_MAX, TOPIC_BYTES_MAX};
use crate::schedule::Schedule;
use crate::webhook::Form;

const TARGETS_MAX: usize = 100;
/// How long a result can wait for its topic.
pub(crate) const WAIT_MS_MAX: i64 = 604_800_000;
/// The attribute of a tick that names its bus and its rule.
pub(crate) const TICK: &str = "schedule";

pub(crate) struct Plan {
    pub view: View,
    /// An event has to match one of them: the rule's own, or that of its ticks.
    pub patterns: Vec<(View, Pattern)>,
    pub condition: Option<Condition>,
    pub schedule: Option<Schedule>,
    /// In the order of the rule's targets.
    pub targets: Vec<TargetPlan>,
}

pub(crate) struct TargetPlan {
    body: Body,
    key: Option<Bytes>,
    /// `None` for a topic.
    pub form: Option<Form>,
}

enum Body {
    Whole(Mode),
    Made(Transform),
}

/// An event with its views, each of which is made at most once.
pub(crate) struct Viewed<'a> {
    pub bus: &'a str,
    account: &'a Account,
    /// As the bus has it.
    pub original: &'a Event,
    /// The same, but with JSON in place of a value that has a schema.
    pub decoded: &'a Event,
    /// See [`Decoded::quoted_numbers`].
    pub quoted_numbers: &'a [usize],
    json: OnceCell<String>,
    untyped: OnceCell<String>,
    envelope: OnceCell<Result<String, String>>,
}

impl<'a> Viewed<'a> {
    pub fn new(
        bus: &'a str,
        account: &'a Account,
        original: &'a Event,
        decoded: Option<&'a Decoded>,
    ) -> Self {
        Self {
            bus,
            account,
            original,
            decoded: decoded.map_or(original, |it| &it.event),
            quoted_numbers: decoded.map(|it| &it.quoted_numbers[..]).unwrap_or_default(),
            json: OnceCell::new(),
            untyped: OnceCell::new(),
            envelope: OnceCell::new(),
        }
    }

    pub fn json(&self, view: View) -> Result<&str, String> {
        let json = || self.json.get_or_init(|| self.decoded.json(self.bus));
        let wrap = || self.account.envelope(json(), self.original.ticket.timestamp_ms);
        match view {
            View::TextAttributes if self.decoded.message.header(TYPED).is_some() => {
                Ok(self.untyped.get_or_init(|| {
                    let mut event = self.decoded.clone();
                    event.message.remove(TYPED);
                    event.json(self.bus)
                }))
            }
            View::CloudEvents | View::TextAttributes => Ok(json()),
            View::EventBridge => self.envelope.get_or_init(wrap).as_deref().map_err(String::clone),
        }
    }
}

impl Plan {
    pub fn new(bus: &str, name: &str, rule: &Rule) -> Outcome<Self> {
        let about =
            |part: &str, reason: &dyn ToString| Error::Invalid(format!("{part}: {}", reason.to_string()));
        let schedule = rule.schedule.as_deref().map(Schedule::parse).transpose();
        let condition = rule.condition.as_deref().map(Condition::parse).transpose();
        let view = match (rule.view, rule.text_attributes) {
            (View::CloudEvents, Some(true)) => View::TextAttributes,
            (view, _) => view,
        };
        let mut patterns = Vec::new();
        if let Some(text) = &rule.pattern {
            patterns.push((view, pattern(text)?));
        }
        if rule.schedule.is_some() {
            patterns
                .push((View::CloudEvents, pattern(&json!({ TICK: [format!("{bus}/{name}")] }).to_string())?));
        }
        if patterns.is_empty() {
            patterns.push((view, Pattern::default()));
        }
        if rule.targets.len() > TARGETS_MAX {
            return Err(Error::Limit(format!("a rule has at most {TARGETS_MAX} targets")));
        }
        let (mut ids, mut targets) = (BTreeSet::new(), Vec::new());
        for target in &rule.targets {
            names::check("target", &target.id, NAME_BYTES_MAX)?;
            let plan = match ids.insert(&target.id) {
                true => TargetPlan::new(target, rule.view),
                false => Err("two targets have this id".into()),
            };
            targets.push(plan.map_err(|reason| about(&format!("the target {}", target.id), &reason))?);
        }
        Ok(Self {
            view,
            patterns,
            condition: condition.map_err(|error| about("the condition", &error))?,
            schedule: schedule.map_err(|reason| about("the schedule", &reason))?,
            targets,
        })
    }

    /// Whether the rule is tried for every event, because the index cannot file it.
    pub fn is_costly(&self) -> bool {
        self.patterns.iter().any(|(_, pattern)| !pattern.is_indexed())
    }

    pub fn condition_holds(&self, event: &Viewed<'_>) -> Result<bool, String> {
        let Some(condition) = &self.condition else { return Ok(true) };
        condition.holds(event.json(self.view)?).map_err(|error| format!("the condition: {error}"))
    }

    /// What the target with this number gets.
    pub fn message(&self, rule_name: &str, target: usize, event: &Viewed<'_>) -> Result<Message, String> {
        let (Event { message: original, ticket }, cloud_event) =
            (event.original, || event.json(View::CloudEvents));
        let mut message = match &self.targets[target].body {
            Body::Whole(Mode::Original) => original.clone(),
            Body::Whole(Mode::Structured) => Message::of(STRUCTURED, cloud_event()?.to_owned()),
            Body::Whole(Mode::Batch) => Message::of(BATCH, format!("[{}]", cloud_event()?)),
            // The way through JSON would not keep the exact bytes of the data.
            Body::Whole(Mode::Binary) => match event.decoded.message.clone().checked() {
                Ok(binary) => binary,
                Err(_) => Members::parse(cloud_event()?)?.binary()?,
            },
            Body::Made(transform) => {
                let rule_arn = &event.account.rule_arn(event.bus, rule_name);
                let trigger = Trigger { rule_name, rule_arn, ingested_ms: ticket.timestamp_ms };
                let text = transform.apply(event.json(self.view)?, trigger).map_err(|it| it.to_string())?;
                Message::of(
                    if is_json(text.as_bytes()) { JSON } else { "text/plain; charset=utf-8" },
                    text.into_owned(),
                )
            }
        };
        message.key = self.targets[target].key.as_ref().or(original.key.as_ref()).cloned().or(message.key);
        message = message.with_trace(original.header_text(TRACE));
        if let Some(name) = &ticket.replay {
            let is_binary = message.header("ce_specversion").is_some();
            message = message.with(if is_binary { "ce_replayname" } else { "replay-name" }, name);
        }
        Ok(message.with(HOPS, original.hops().saturating_add(1).to_string()))
    }
}

impl TargetPlan {
    pub fn is_whole(&self) -> bool {
        matches!(self.body, Body::Whole(_))
    }

    fn new(target: &Target, view: View) -> Result<Self, String> {
        if target.topic.is_none() && (target.key.is_some() || target.max_wait_ms.is_some()) {
            return Err("key and max_wait_ms are only for topics".into());
        }
        if target.max_wait_ms.is_some_and(|ms| !(0..=WAIT_MS_MAX).contains(&ms)) {
            return Err(format!("max_wait_ms: from 0 to {WAIT_MS_MAX}, which is a week"));
        }
        for topic in target.topic.iter().chain(&target.dead_letter_topic) {
            names::check("topic", topic, TOPIC_BYTES_MAX).map_err(|it| it.to_string())?;
        }
        let form = match (&target.topic, &target.webhook, target.mode) {
            (Some(_), None, Some(Mode::Batch)) => return Err("the mode batch is only for webhooks".into()),
            (None, Some(_), Some(Mode::Original)) => {
                return Err("the mode original is only for topics".into());
            }
            (Some(_), None, _) => None,
            (None, Some(webhook), _) => Some(Form::new(webhook, &target.variables)?),
            _ => return Err("it needs either a topic or a webhook".into()),
        };
        let variables = Vec::from_iter(target.variables.iter().map(|(name, path)| (&name[..], &path[..])));
        // The variables of a URL have the limits of those in a template.
        Transform::template("null", &variables).map_err(|error| error.to_string())?;
        let body = match (target.mode, &target.input, &target.input_path, &target.template) {
            (Some(mode), None, None, None) => Ok(Body::Whole(mode)),
            (None, Some(json), None, None) => Transform::constant(json).map(Body::Made),
            (None, None, Some(path), None) => Transform::part(path).map(Body::Made),
            (None, None, None, Some(text)) => Transform::template(text, &variables)
                .map(|it| Body::Made(if target.empty_if_missing { it.with_empty_if_missing() } else { it })),
            (None, None, None, None) if view == View::EventBridge => Ok(Body::Made(Transform::default())),
            (None, None, None, None) => {
                Ok(Body::Whole(if form.is_some() { Mode::Structured } else { Mode::Original }))
            }
            _ => return Err("it can have only one of mode, input, input_path and template".into()),
        };
        Ok(Self {
            body: body.map_err(|error| error.to_string())?,
            key: target.key.clone().map(Into::into),
            form,
        })
    }
}

pub(crate) fn pattern(text: &str) -> Outcome<Pattern> {
    Pattern::parse(text).map_err(|error| Error::Pattern(error.to_string()))
}
