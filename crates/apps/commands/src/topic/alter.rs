//! `milena topic alter`.

use std::collections::BTreeMap;

use clap::Args;
use client::admin::{Admin, ConfigChange, ConfigOperation, ConfigResource, Effect, ResourceType};
use config::KeyFamily;
use operations::arguments::{ChangeArguments, value};
use operations::caller::Caller;
use operations::{completion, loss, missing};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::replication_factor;
use crate::config::resource::refuse_slips;

#[derive(Args, Clone, Debug)]
#[command(group(clap::ArgGroup::new("changes").required(true).multiple(true).args(["partitions", "replication_factor", "set", "unset"])))]
pub struct AlterArguments {
    /// The topics.
    #[arg(required = true, value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    /// The new number of partitions of each topic. New records may then be in another partition than older
    /// ones with the same key.
    #[arg(short, long, value_name = "NUMBER")]
    pub partitions: Option<i32>,

    /// The new number of replicas of each partition. They are copied in the background: milena partition
    /// list-moves shows the progress.
    #[arg(short, long, value_name = "NUMBER", value_parser = clap::value_parser!(u16).range(1..))]
    pub replication_factor: Option<u16>,

    /// Set a property, such as retention.ms=7d or segment.bytes=1GiB; may be repeated.
    #[arg(
        short = 'c',
        long = "config",
        value_name = "KEY=VALUE",
        value_parser = value::parse_setting,
        add = completion::keys(KeyFamily::Topic, "=")
    )]
    pub set: Vec<(String, String)>,

    /// Reset a property to its default; may be repeated.
    #[arg(long, value_name = "KEY", add = completion::keys(KeyFamily::Topic, ""))]
    pub unset: Vec<String>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn alter(arguments: &AlterArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (items, failures) = caller.ask(&arguments.change.ask, async |admin| {
        for name in &arguments.topics {
            let topic = ConfigResource::new(ResourceType::Topic, name);
            refuse_slips(admin, &topic, &changes(arguments)).await?;
        }
        let mut failures = Vec::new();
        // The change needs several requests, so all of them are validated before the first one is applied.
        let calls = [
            arguments.partitions.is_some(),
            !changes(arguments).is_empty(),
            arguments.replication_factor.is_some(),
        ];
        if calls.into_iter().filter(|call| *call).count() > 1 {
            failures = carry_out(arguments, admin, Effect::ValidateOnly).await?;
        }
        if failures.is_empty() {
            let topics = arguments.topics.iter().map(|name| ConfigResource::new(ResourceType::Topic, name));
            loss::warn_of_settings(admin, caller, &Vec::from_iter(topics), &changes(arguments)).await?;
            failures = carry_out(arguments, admin, arguments.change.effect()).await?;
        }
        let outcome = arguments.change.done("altered");
        let items = arguments.topics.iter().filter(|_| failures.is_empty()).map(|name| {
            Value::object([("name", name.as_str().into()), ("outcome", outcome.as_str().into())])
        });
        Ok((items.collect(), failures))
    })?;
    let view = View::Sentences("topic {name} {outcome}");
    caller.show(&arguments.change.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

async fn carry_out(
    arguments: &AlterArguments,
    admin: &Admin,
    effect: Effect,
) -> Result<Vec<Failure>, Failure> {
    let mut failures = Vec::new();
    if let Some(count) = arguments.partitions {
        let counts = arguments.topics.iter().map(|name| (name.clone(), count)).collect();
        let grown = admin.create_partitions(&counts, effect).await?;
        missing::done(admin, grown, &mut failures).await;
    }
    let changes = changes(arguments);
    if !changes.is_empty() {
        let resources: BTreeMap<_, _> = arguments
            .topics
            .iter()
            .map(|name| (ConfigResource::new(ResourceType::Topic, name), changes.clone()))
            .collect();
        let altered = admin.incremental_alter_configs(&resources, effect).await?;
        missing::done(admin, altered, &mut failures).await;
    }
    if let Some(factor) = arguments.replication_factor {
        let altered = replication_factor::alter(
            admin,
            &arguments.topics,
            factor.into(),
            effect,
            arguments.change.dry_run,
        );
        failures.extend(altered.await?);
    }
    Ok(failures)
}

fn changes(arguments: &AlterArguments) -> Vec<ConfigChange> {
    let set = arguments.set.iter().map(|(name, value)| ConfigChange {
        name: name.clone(),
        operation: ConfigOperation::Set(value.clone()),
    });
    let unset = arguments
        .unset
        .iter()
        .map(|name| ConfigChange { name: name.clone(), operation: ConfigOperation::Delete });
    set.chain(unset).collect()
}
