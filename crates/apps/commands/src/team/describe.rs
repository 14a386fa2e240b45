//! `milena team describe`.

use clap::Args;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::completion;
use teams::Share;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

use super::alter::existing;
use super::list::{fields, read};

const FACTS: &[Column] = &[
    column("team", "name"),
    column("prefix", "prefix"),
    column("members", "members"),
    column("topics", "topics"),
    column("partitions", "partitions"),
    column("stored", "stored_bytes"),
    column("partition limit", "limits.partitions"),
    column("storage limit", "limits.storage"),
    column("write limit", "limits.write"),
    column("read limit", "limits.read"),
    column("min replication", "limits.min-replication"),
    column("max retention", "limits.max-retention"),
];

const SHARES: &[Column] = &[
    column("SHARED TOPIC", "name"),
    column("OWNER", "owner"),
    column("WITH", "team"),
    column("ACCESS", "access"),
];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// The team.
    #[arg(add = completion::teams())]
    team: String,

    #[command(flatten)]
    ask: AskArguments,
}

pub(super) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let ((teams, usage), name) = (read(&arguments.ask, caller)?, arguments.team.as_str());
    let topics = Vec::from_iter(usage.topics.iter().filter(|topic| topic.team == name));
    let mut fields = fields(&teams, existing(&teams, name)?, &topics);
    let item = |owner: &str, Share { topic, team, access }| {
        Value::object([
            ("name", topic.into()),
            ("owner", owner.into()),
            ("team", team.into()),
            ("access", access.name().into()),
        ])
    };
    let shares = teams.iter().flat_map(|owner| {
        let shares = owner.shares().filter(move |share| [owner.name(), share.team].contains(&name));
        shares.map(move |share| item(owner.name(), share))
    });
    fields.push(("shares".to_owned(), Value::list(shares)));
    let view = View::Pages { facts: FACTS, tables: &[("shares", SHARES)] };
    caller.show(&arguments.ask, Report::one(Value::Object(fields), view))
}
