//! `milena topic list`.

use clap::Args;
use operations::arguments::{AskArguments, patterns};
use operations::caller::Caller;
use operations::teams;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

use super::is_of_services;

const COLUMNS: &[Column] = &[
    column("NAME", "name"),
    column("PARTITIONS", "partitions"),
    column("REPLICAS", "replication_factor"),
    column("SIZE", "stored_bytes"),
    column("TEAM", "team"),
    wide("ID", "id"),
    wide("INTERNAL", "internal"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// Only topics whose names contain this string, or match it as a pattern with * (any characters) or ?
    /// (one).
    pub text: Option<String>,

    /// Include internal topics, such as __consumer_offsets.
    #[arg(short, long)]
    pub internal: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (mut topics, sizes) = caller
        .ask(&arguments.ask, async |admin| Ok((admin.list_topics().await?, teams::sizes(admin).await)))?;
    topics.sort_by_key(|topic| is_of_services(&topic.name));
    let text = arguments.text.as_deref().unwrap_or_default();
    let items = topics
        .into_iter()
        .filter(|topic| (arguments.internal || !topic.is_internal) && patterns::is_meant(text, &topic.name))
        .map(|topic| {
            let usage = teams::of_topic(&sizes, &topic.name);
            Value::object([
                ("name", topic.name.into()),
                ("partitions", topic.partitions.into()),
                ("replication_factor", topic.replication_factor.into()),
                ("stored_bytes", usage.and_then(teams::stored_bytes).map(Value::bytes).into()),
                ("team", usage.map(|it| &*it.team).filter(|team| !team.is_empty()).into()),
                ("id", topic.id.to_string().into()),
                ("internal", topic.is_internal.into()),
            ])
        });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}
