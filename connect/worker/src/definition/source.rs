//! The settings that all sources have: transactions (KIP-618), and rules for new topics (KIP-158).

use std::time::Duration;

use client::admin::NewTopic;
use connect_model::DataError;
use connect_model::java::Pattern;
use connect_model::settings::{Config, FromSetting, Problems, Settings};
use connector::Connector;
use connector::clients::topic_template;

use super::table_topics::{RETENTION_CHOICES, Retention, TableTopics};
use crate::settings::WorkerSettings;

const CREATION: &str = "topic.creation.";
const RULES_MAX: usize = 32;

pub(crate) struct SourceSettings {
    pub(crate) boundary: Boundary,
    pub(crate) offset_topic: Option<String>,
    /// `None` if the worker may not create topics.
    pub(crate) tables: Option<TableTopics>,
    /// Empty without `topic.creation.*`.
    rules: Vec<Rule>,
}

/// When records and offsets are committed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Boundary {
    Batch,
    Interval(Duration),
    Connector,
}

struct Rule {
    included: Pattern,
    excluded: Pattern,
    template: NewTopic,
}

impl SourceSettings {
    pub(super) fn read(
        settings: &Settings,
        written: &Config,
        worker: &WorkerSettings,
        connector: &dyn Connector,
    ) -> Result<Self, Problems> {
        const SUPPORT: &str = "exactly.once.support";
        match settings.text(SUPPORT) == Some("required") {
            true if !worker.is_exactly_once => {
                return Err(Problems::of(SUPPORT, "needs exactly.once.source.support=enabled in the worker"));
            }
            true if !connector.is_exactly_once() => {
                return Err(Problems::of(SUPPORT, "the class cannot promise that with these settings"));
            }
            _ => {}
        }
        let interval = settings
            .optional("transaction.boundary.interval.ms")?
            .map_or(worker.flush_interval, Duration::from_millis);
        let boundary = match settings.text("transaction.boundary") {
            Some("connector") if !connector.marks_boundaries() => {
                return Err(Problems::of("transaction.boundary", "the class marks no boundaries"));
            }
            Some("interval") => Boundary::Interval(interval),
            _ if !worker.is_exactly_once => Boundary::Interval(worker.flush_interval),
            Some("connector") => Boundary::Connector,
            _ => Boundary::Batch,
        };
        let rules = rules(settings)?;
        if !rules.is_empty() && !worker.creates_topics {
            return Err(Problems::of("topic.creation.*", "the worker has topic.creation.enable=false"));
        }
        let tables = worker.creates_topics.then(|| TableTopics::read(written));
        Ok(Self { boundary, offset_topic: settings.optional("offsets.storage.topic")?, tables, rules })
    }

    /// Whether the user has set `topic.creation.*`.
    pub(crate) fn has_rules(&self) -> bool {
        !self.rules.is_empty()
    }

    /// What a missing topic is created as; `None` leaves that to the brokers. The topic of a table has a `retention`.
    pub(crate) fn new_topic(
        &self,
        name: &str,
        retention: Option<Retention>,
    ) -> Result<Option<NewTopic>, DataError> {
        let template = self.template(name)?.cloned().or_else(|| retention.map(|_| NewTopic::default()));
        let Some(mut topic) = template else { return Ok(None) };
        let is_set = |key: &str| topic.configs.iter().any(|(own, _)| own == key);
        let defaults = retention
            .filter(|_| !RETENTION_CHOICES.into_iter().any(is_set))
            .map_or(&[][..], Retention::configs);
        let missing = Vec::from_iter(defaults.iter().filter(|(key, _)| !is_set(key)));
        topic.configs.extend(missing.into_iter().map(|&(key, value)| (key.to_owned(), value.to_owned())));
        Ok(Some(NewTopic { name: name.to_owned(), ..topic }))
    }

    fn template(&self, name: &str) -> Result<Option<&NewTopic>, DataError> {
        for rule in &self.rules {
            if rule.included.matches(name)? && !rule.excluded.matches(name)? {
                return Ok(Some(&rule.template));
            }
        }
        Ok(None)
    }
}

fn rules(settings: &Settings) -> Result<Vec<Rule>, Problems> {
    let (mut keys, mut names) =
        (settings.family(CREATION), settings.get::<Vec<String>>("topic.creation.groups")?);
    keys.remove("groups");
    if keys.is_empty() {
        return Ok(Vec::new());
    }
    if names.len() > RULES_MAX {
        return Err(Problems::of("topic.creation.groups", format!("has more than {RULES_MAX} entries")));
    }
    names.retain(|name| name != "default");
    names.push("default".into());
    if let Some(key) = keys.keys().find(|key| {
        !names.iter().any(|name| key.strip_prefix(name).is_some_and(|rest| rest.starts_with('.')))
    }) {
        return Err(Problems::stray(key, "has no effect, because its rule is not in topic.creation.groups")
            .prefixed(CREATION));
    }
    let rule = |name: &String| {
        let prefix = format!("{CREATION}{name}.");
        let mut own = settings.family(&prefix);
        for inherited in ["partitions", "replication.factor"] {
            own.entry(inherited.into()).or_insert_with(|| {
                keys.get(&format!("default.{inherited}")).map_or("-1", |text| text).into()
            });
        }
        let mut pattern = |key: &str, default: &str| {
            let entries = Vec::<String>::from_setting(own.remove(key).as_deref().unwrap_or(default));
            entries
                .and_then(|entries| Pattern::from_setting(&entries.join("|")))
                .map_err(|reason| Problems::of(key, reason).prefixed(&prefix))
        };
        let (included, excluded) =
            (pattern("include", if name == "default" { ".*" } else { "" })?, pattern("exclude", "")?);
        Ok(Rule { included, excluded, template: topic_template(&prefix, own)? })
    };
    names.iter().map(rule).collect()
}
