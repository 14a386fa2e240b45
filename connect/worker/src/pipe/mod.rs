//! Pipes: connectors that copy one topic to another, exactly once. To the REST API a pipe is a sink, with a consumer group.
//!
//! | file | content |
//! |---|---|
//! | `passage` | from a record of the input to its records for the output; the steps are in `connect_model::transforms::pipe` |
//! | `schemas`, `avro`, `json_schema` | the schemas of both topics in the registry |
//! | `input`, `sample` | the configs of the input, and records from both of its ends |
//! | `cycle` | the check that no record returns to the input |
//! | `../jobs/pipe` | the task, with its transactions |
//! | `../rest/preview` | the dry run |

mod avro;
pub(crate) mod cycle;
mod input;
mod json_schema;
mod passage;
pub(crate) mod sample;
mod schemas;

use std::time::Duration;

use connect_model::converters::Role;
use connect_model::settings::{Config, Plugin, Problems, Settings, below};
use connect_model::transforms::pipe::Pipe;
use connect_model::transforms::{Mask, SaltedHash};
use connect_model::{Text, Value};
use connector::{Class, Connector, Kind, Step, Task, TaskContext};
pub(crate) use input::InputTopic;
pub(crate) use passage::{Copied, Halt, Passage};

use crate::settings::Clients;

const BYTES: &str = "ByteArrayConverter";

/// The class of pipes.
pub static PIPE: Class = Class {
    plugin: Plugin {
        class: "milena.PipeConnector",
        summary: "Copies one topic to another exactly once, and filters, sets and hides fields. `milena pipe create` creates such a [pipe](pipes.md). `topics` is its input, and it takes no converters.",
        keys: Pipe::KEYS,
        create: |_| Ok(Box::new(PipeConnector)),
    },
    kind: Kind::Sink,
    task_class: "milena.PipeTask",
    defaults: &[("key.converter", BYTES), ("value.converter", BYTES), ("header.converter", BYTES)],
};

struct PipeConnector;

impl Connector for PipeConnector {
    fn open<'a>(&'a self, _: &'a TaskContext<'a>) -> Step<'a, Task> {
        unreachable!("the worker runs the tasks of pipes itself")
    }

    fn copies_topics(&self) -> bool {
        true
    }

    fn batch_records(&self) -> Option<usize> {
        Some(10_000)
    }
}

/// The checked settings of a pipe.
pub(crate) struct PipeSettings {
    pub(crate) from: Text,
    pub(crate) to: Text,
    pub(crate) commit_interval: Duration,
    /// Whether the input's `cleanup.policy` decides what becomes of rejected records.
    follows_compaction: bool,
    /// The keys of a registry's client; empty for the registry that the cluster knows.
    registry: Config,
    /// The settings of the consumer, whose credentials go to the cluster's registry.
    login: Config,
    settings: Settings,
    config: Config,
}

impl PipeSettings {
    /// `converters` are the worker's, which can name a registry.
    pub(crate) fn read(
        settings: &Settings,
        config: &Config,
        converters: &Config,
        (clients, login): (&Clients, Config),
    ) -> Result<Self, Problems> {
        let Ok([from]) = <[Text; 1]>::try_from(settings.get::<Vec<Text>>("topics")?) else {
            return Err(Problems::of("topics", "a pipe reads exactly one topic"));
        };
        let to: Text = settings.filled("to")?;
        if to == from || settings.text("errors.deadletterqueue.topic.name") == Some(&to) {
            return Err(Problems::of(
                "to",
                "must differ from the input topic, and from the topic of dead letters",
            ));
        }
        if !connector::clients::is_topic_name(&to) {
            return Err(Problems::of("to", "Kafka allows no topic with this name"));
        }
        let mut roles = [Role::Key, Role::Value, Role::Header].map(Role::key).into_iter();
        if let Some(key) = roles.find(|key| settings.text(key) != Some(BYTES)) {
            return Err(Problems::of(
                key,
                "a pipe keeps the format of each record, so it takes no converter",
            ));
        }
        if clients.consumer.0.bootstrap_servers != clients.producer.0.bootstrap_servers {
            return Err(Problems::of("to", "a transaction needs both topics in one cluster"));
        }
        let of_registry = |mut keys: Config| {
            keys.retain(|key, _| registry_client::Settings::knows(key));
            keys
        };
        let own = of_registry(config.clone());
        if !own.is_empty() && !own.contains_key(registry_client::Settings::URL) {
            let reason = "needs a value: the pipe's own credentials go only to an address that it names";
            return Err(Problems::of(registry_client::Settings::URL, reason));
        }
        let inherited = of_registry(below(converters, "value.converter."));
        let named =
            [own, inherited].into_iter().find(|keys| keys.contains_key(registry_client::Settings::URL));
        let read = Self {
            from,
            to,
            commit_interval: Duration::from_millis(settings.get("commit.interval.ms")?),
            follows_compaction: settings.text("where").is_some()
                && settings.text("where.tombstones").is_none(),
            registry: named.unwrap_or_default(),
            login,
            settings: settings.clone(),
            config: config.clone(),
        };
        read.steps()?;
        Ok(read)
    }

    /// A few digits that change with the secret of the hashes; `None` without one.
    pub(crate) fn secret_mark(&self) -> Option<String> {
        let mut mark = Value::from(PIPE.plugin.class);
        Mask::Hash(SaltedHash::new("SHA-256", self.settings.text("hash.secret")?)?).apply(&mut mark).ok()?;
        Some(format!("{:.6}", mark.as_str()?))
    }

    fn steps(&self) -> Result<Pipe, Problems> {
        Pipe::new(&self.from, &self.settings, &self.config)
    }
}
