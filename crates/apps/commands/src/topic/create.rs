//! `milena topic create`.

use clap::Args;
use client::ClientError;
use client::admin::{CreatedTopic, NewTopic};
use config::KeyFamily;
use operations::arguments::{ChangeArguments, value};
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::ErrorCode;

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The topics.
    #[arg(required = true, value_name = "TOPIC")]
    pub topics: Vec<String>,

    /// The number of partitions of each topic [default: num.partitions of the brokers].
    #[arg(short, long, value_name = "NUMBER")]
    pub partitions: Option<i32>,

    /// The number of replicas of each partition [default: default.replication.factor of the brokers].
    #[arg(short, long, value_name = "NUMBER")]
    pub replication_factor: Option<i16>,

    /// Set a topic property, such as retention.ms=7d or segment.bytes=1GiB; may be repeated.
    #[arg(
        short,
        long = "config",
        value_name = "KEY=VALUE",
        value_parser = value::parse_setting,
        add = completion::keys(KeyFamily::Topic, "=")
    )]
    pub configs: Vec<(String, String)>,

    /// Do not change existing topics, and report no error for them.
    #[arg(long)]
    pub if_not_exists: bool,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn create(arguments: &CreateArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let topics: Vec<NewTopic> = arguments.topics.iter().map(|name| new_topic(arguments, name)).collect();
    let (items, failures) = caller.ask(&arguments.change.ask, async |admin| {
        let created = admin.create_topics(&topics, arguments.change.effect()).await?;
        let (existing, others): (Vec<_>, Vec<_>) = created.into_iter().partition(|(_, outcome)| {
            arguments.if_not_exists
                && matches!(outcome, Err(ClientError::Topic { code: ErrorCode::TopicAlreadyExists, .. }))
        });
        let (created, failures) = missing::settle(admin, others.into_iter().collect()).await;
        if !created.is_empty() {
            warn_of_short_retention(arguments, caller);
        }
        let outcome = arguments.change.done("created");
        let created = created.into_iter().map(|(name, topic)| item(&name, &outcome, Some(topic)));
        let existing = existing.into_iter().map(|(name, _)| item(&name, "exists", None));
        Ok((created.chain(existing).collect(), failures))
    })?;
    let view = View::Sentences("topic {name} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

/// Someone who types `retention.ms=7` most likely means days.
fn warn_of_short_retention(arguments: &CreateArguments, caller: &Caller<'_>) {
    let retention = arguments.configs.iter().rfind(|(key, _)| key == "retention.ms");
    if let Some(ms @ 1..1000) = retention.and_then(|(_, value)| value.trim().parse::<i64>().ok()) {
        caller
            .warn(format!("records are kept for only {ms} milliseconds; for days, write retention.ms={ms}d"));
    }
}

fn new_topic(arguments: &CreateArguments, name: &str) -> NewTopic {
    NewTopic {
        name: name.to_owned(),
        partitions: arguments.partitions,
        replication_factor: arguments.replication_factor,
        assignments: Vec::new(),
        configs: arguments.configs.clone(),
    }
}

fn item(name: &str, outcome: &str, created: Option<CreatedTopic>) -> Value {
    let id = created.map(|topic| topic.id).filter(|id| *id != types::Uuid::default());
    Value::object([
        ("name", name.into()),
        ("outcome", outcome.into()),
        ("id", id.map(|id| id.to_string()).into()),
        ("partitions", created.and_then(|topic| topic.partitions).into()),
        ("replication_factor", created.and_then(|topic| topic.replication_factor).map(i32::from).into()),
    ])
}
