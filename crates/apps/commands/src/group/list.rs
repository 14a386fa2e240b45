//! `milena group list`.

use clap::Args;
use client::admin::GroupsFilter;
use operations::arguments::{AskArguments, patterns};
use operations::by_broker;
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] = &[
    column("NAME", "name"),
    column("STATE", "state"),
    column("TYPE", "type"),
    column("PROTOCOL", "protocol_type"),
];

/// The states of all types of groups in Kafka. For any other word, a cluster returns an empty list.
const STATES: [&str; 8] = [
    "Stable",
    "Empty",
    "PreparingRebalance",
    "CompletingRebalance",
    "Assigning",
    "Reconciling",
    "NotReady",
    "Dead",
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// Only groups whose names contain this string, or match it as a pattern with * (any characters) or ?
    /// (one).
    pub text: Option<String>,

    /// Only those in one of these states.
    #[arg(long, value_name = "STATE", value_delimiter = ',', ignore_case = true, value_parser = STATES)]
    pub state: Vec<String>,

    /// Only those of one of these types.
    #[arg(
        long = "type",
        value_name = "TYPE",
        value_delimiter = ',',
        ignore_case = true,
        value_parser = ["classic", "consumer", "share", "streams"]
    )]
    pub group_type: Vec<String>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let filter = GroupsFilter { states: arguments.state.clone(), types: arguments.group_type.clone() };
    let (answers, gap) = caller.ask(&arguments.ask, async |admin| {
        let answers = admin.list_groups_by_broker(&filter).await?;
        Ok((answers, by_broker::without_coordinator(admin, by_broker::GROUPS).await))
    })?;
    let (mut groups, failures) = by_broker::split(answers)?;
    groups.sort_by(|one, other| one.group.cmp(&other.group));
    // A group whose coordinator has just changed may be listed twice.
    groups.dedup_by(|one, other| one.group == other.group);
    let text = arguments.text.as_deref().unwrap_or_default();
    let items = groups.into_iter().filter(|group| patterns::is_meant(text, &group.group)).map(|group| {
        Value::object([
            ("name", group.group.into()),
            ("state", group.state.into()),
            ("type", group.group_type.into()),
            ("protocol_type", group.protocol_type.into()),
        ])
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))?;
    Failure::of_all(failures.into_iter().chain(gap))
}
