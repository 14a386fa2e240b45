//! The settings that all sinks have.

use client::admin::NewTopic;
use connect_model::java::Pattern;
use connect_model::settings::{Problems, Settings};
use connector::{Catalog, Wrap};

pub(crate) struct SinkSettings {
    pub(crate) subscription: Subscription,
    pub(crate) dead_letter_topic: Option<NewTopic>,
    pub(crate) has_context_headers: bool,
    pub(crate) wraps: Vec<Wrap>,
}

#[derive(Clone)]
pub(crate) enum Subscription {
    Topics(Vec<String>),
    Pattern(Pattern),
}

impl SinkSettings {
    pub(super) fn read(settings: &Settings, catalog: &Catalog) -> Result<Self, Problems> {
        const DEAD_LETTERS: &str = "errors.deadletterqueue.topic.name";
        let subscription = match (settings.optional("topics")?, settings.optional("topics.regex")?) {
            (Some(topics), None) => Subscription::Topics(topics),
            (None, Some(pattern)) => Subscription::Pattern(pattern),
            _ => return Err(Problems::of("topics", "a sink needs either topics or topics.regex")),
        };
        let name: Option<String> = settings.optional(DEAD_LETTERS)?;
        if name.as_ref().is_some_and(|name| subscription.contains(name)) {
            return Err(Problems::of(DEAD_LETTERS, "the sink would read its own dead letters"));
        }
        let replication_factor = Some(settings.get("errors.deadletterqueue.topic.replication.factor")?);
        Ok(Self {
            subscription,
            dead_letter_topic: name.map(|name| NewTopic {
                name,
                partitions: Some(1),
                replication_factor,
                ..NewTopic::default()
            }),
            has_context_headers: settings.get("errors.deadletterqueue.context.headers.enable")?,
            wraps: catalog
                .wrappers
                .iter()
                .filter_map(|wrapper| (wrapper.create)(settings).transpose())
                .collect::<Result<_, _>>()?,
        })
    }
}

impl Subscription {
    pub(crate) fn contains(&self, topic: &str) -> bool {
        match self {
            Self::Topics(topics) => topics.iter().any(|own| own == topic),
            Self::Pattern(pattern) => pattern.matches(topic).unwrap_or_else(|error| {
                tracing::warn!(topic, %error, "a topic is not read, because topics.regex is too complex");
                false
            }),
        }
    }
}
