//! `milena topic empty`.

use std::collections::BTreeMap;

use clap::Args;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::TopicPartition;

use super::extent;
use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::{completion, missing, patterns};

#[derive(Args, Clone, Debug)]
pub struct EmptyArguments {
    /// The topics.
    #[arg(required = true, value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn empty(arguments: &EmptyArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    if let Some(pattern) = arguments.topics.iter().find(|name| patterns::is_pattern(name)) {
        return Err(Failure::usage(
            "topic",
            format!("{pattern} is a pattern: name each topic that is to be emptied"),
        ));
    }
    let (items, failures) = caller.ask(&arguments.change.ask, async |admin| {
        let described = admin.describe_topics(&arguments.topics).await?;
        let (topics, mut failures) = missing::settle(admin, described).await;
        let mut items = Vec::new();
        for (name, topic) in topics {
            let partitions = || {
                let indexes = topic.partitions.iter().map(|partition| partition.index);
                indexes.map(|index| TopicPartition::new(name.as_str(), index))
            };
            let extents = extent::of_partitions(admin, partitions()).await?;
            let records = extents.values().map(|extent| extent.records()).sum::<i64>();
            if !arguments.change.dry_run {
                let everything: BTreeMap<_, _> = partitions().map(|partition| (partition, None)).collect();
                let before = failures.len();
                missing::done(admin, admin.delete_records(&everything).await?, &mut failures).await;
                if failures.len() > before {
                    continue;
                }
            }
            items.push(Value::object([
                ("name", name.as_str().into()),
                ("outcome", arguments.change.done("emptied").into()),
                ("records", records.into()),
            ]));
        }
        Ok((items, failures))
    })?;
    let view = View::Sentences("topic {name} {outcome}, records: {records}");
    caller.show(&arguments.change.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}
