//! `milena topic empty`.

use std::collections::BTreeMap;

use clap::Args;
use client::admin::OffsetSpec;
use client::consumer::IsolationLevel;
use operations::arguments::{ChangeArguments, patterns};
use operations::caller::Caller;
use operations::extent::{self, Extent};
use operations::{completion, loss, missing};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use types::{Offset, TopicPartition};

#[derive(Args, Clone, Debug)]
pub struct EmptyArguments {
    /// The topics.
    #[arg(required = true, value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    /// Only the records before the first one at or after this time, such as 2026-11-21T15:00:00Z.
    #[arg(long, value_name = "TIME", value_parser = record_formats::datetime::parse_ms)]
    pub before: Option<i64>,

    /// Do not ask for confirmation at a terminal.
    #[arg(long)]
    pub yes: bool,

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
            // `None` is the end, wherever it is by then.
            let mut kept_from: BTreeMap<_, _> = partitions().map(|partition| (partition, None)).collect();
            if let Some(ms) = arguments.before {
                let queries =
                    partitions().map(|partition| (partition, OffsetSpec::Timestamp(ms.max(0)))).collect();
                for (partition, listed) in
                    admin.list_offsets(&queries, IsolationLevel::ReadUncommitted).await?
                {
                    // Records that have come since the end was asked for stay.
                    let kept = listed?.offset.or(extents.get(&partition).map(|extent| extent.end));
                    kept_from.insert(partition, kept.or(Some(Offset(0))));
                }
            }
            let deleted = |(partition, extent): (_, &Extent)| Extent {
                end: kept_from[partition].unwrap_or(extent.end),
                ..*extent
            };
            let records = extents.iter().map(deleted).map(Extent::records).sum::<i64>();
            let outcomes =
                loss::delete_records(admin, caller, &kept_from, &arguments.change, arguments.yes).await?;
            if missing::done(admin, outcomes, &mut failures).await.len() < kept_from.len() {
                continue;
            }
            // A sum that lacks a partition would look like the total.
            let records = (extents.len() == kept_from.len()).then_some(records);
            items.push(Value::object([
                ("name", name.as_str().into()),
                (
                    "outcome",
                    arguments
                        .change
                        .done(if arguments.before.is_some() { "shortened" } else { "emptied" })
                        .into(),
                ),
                ("records", records.into()),
            ]));
        }
        Ok((items, failures))
    })?;
    let view = View::Sentences("topic {name} {outcome}, records: {records}");
    caller.show(&arguments.change.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}
