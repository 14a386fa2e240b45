//! `milena team list`.

use std::collections::BTreeMap;

use clap::Args;
use client::admin::teams::{TopicUsage, Usage};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::teams::{limit_value, of_cluster, stored_bytes};
use teams::{Limit, Team, Teams};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

const COLUMNS: &[Column] = &[
    column("TEAM", "name"),
    column("PREFIX", "prefix"),
    column("MEMBERS", "members"),
    column("PARTITIONS", "partitions"),
    column("PARTITION-LIMIT", "limits.partitions"),
    column("STORED", "stored_bytes"),
    column("STORAGE-LIMIT", "limits.storage"),
    column("WRITE-LIMIT", "limits.write"),
    column("READ-LIMIT", "limits.read"),
    wide("MIN-REPLICATION", "limits.min-replication"),
    wide("MAX-RETENTION", "limits.max-retention"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    #[command(flatten)]
    ask: AskArguments,
}

pub(super) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (teams, usage) = read(&arguments.ask, caller)?;
    let mut topics = BTreeMap::<&str, Vec<_>>::new();
    usage.topics.iter().for_each(|topic| topics.entry(&topic.team).or_default().push(topic));
    let visible = teams.iter().filter(|team| !team.prefix().is_empty());
    let items = visible
        .map(|team| Value::Object(fields(&teams, team, &topics.remove(team.name()).unwrap_or_default())));
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}

/// The teams that the user may see, and the sizes of their topics.
pub(super) fn read(ask: &AskArguments, caller: &Caller<'_>) -> Result<(Teams, Usage), Failure> {
    caller.ask(ask, async |admin| Ok((of_cluster(admin).await?.0, admin.describe_usage(None).await?)))
}

/// A team with these topics.
pub(super) fn fields(teams: &Teams, team: &Team, topics: &[&TopicUsage]) -> Vec<(String, Value)> {
    let limits = teams.limits(team.name());
    let limits = Limit::ALL.map(|limit| (limit.name(), limit_value(limit, limits.get(limit))));
    let member = |member: &str| {
        Value::from(member).in_words(member.strip_prefix("User:").unwrap_or(member).to_owned())
    };
    let fields = [
        ("name", team.name().into()),
        ("prefix", team.prefix().into()),
        ("members", Value::list(team.members().map(member))),
        ("topics", topics.len().into()),
        ("partitions", topics.iter().map(|topic| i64::from(topic.partitions)).sum::<i64>().into()),
        (
            "stored_bytes",
            topics.iter().map(|topic| stored_bytes(topic)).sum::<Option<i64>>().map(Value::bytes).into(),
        ),
        ("limits", Value::object(limits)),
    ];
    fields.map(|(key, value)| (key.to_owned(), value)).into()
}
