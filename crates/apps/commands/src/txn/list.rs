//! `milena txn list`.

use std::time::Duration;

use clap::Args;
use client::admin::TransactionsFilter;
use operations::arguments::{AskArguments, patterns};
use operations::by_broker;
use operations::caller::Caller;
use record_formats::duration;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] = &[
    column("NAME", "name"),
    column("STATE", "state"),
    column("PRODUCER", "producer_id"),
    column("COORDINATOR", "coordinator"),
];

/// Kafka's states with its spelling. For any other word, a cluster returns an empty list.
const STATES: [&str; 6] =
    ["Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// Only transactional ids that contain this string, or match it as a pattern with * (any characters) or ?
    /// (one).
    pub text: Option<String>,

    /// Only those that completely match this regular expression.
    #[arg(long, value_name = "REGEX")]
    pub pattern: Option<String>,

    /// Only those in one of these states.
    #[arg(long, value_name = "STATE", value_delimiter = ',', value_parser = STATES)]
    pub state: Vec<String>,

    /// Only those of these producers.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    pub producer: Vec<i64>,

    /// Only those whose transaction has been open longer than this, such as 90s or 15m.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    pub longer_than: Option<Duration>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let filter = TransactionsFilter {
        states: arguments.state.clone(),
        producer_ids: arguments.producer.clone(),
        longer_than_ms: arguments.longer_than.map(|it| i64::try_from(it.as_millis()).unwrap_or(i64::MAX)),
        id_pattern: arguments.pattern.clone(),
    };
    let (answers, gap) = caller.ask(&arguments.ask, async |admin| {
        let answers = admin.list_transactions_by_broker(&filter).await?;
        Ok((answers, by_broker::without_coordinator(admin, by_broker::TRANSACTIONS).await))
    })?;
    let (mut listed, failures) = by_broker::split(answers)?;
    listed.sort_by(|one, other| one.transactional_id.cmp(&other.transactional_id));
    // An id whose coordinator has just changed may be listed twice.
    listed.dedup_by(|one, other| one.transactional_id == other.transactional_id);
    let text = arguments.text.as_deref().unwrap_or_default();
    // A transactional id may itself contain * or ?.
    let is_meant = |id: &str| id.contains(text) || patterns::is_meant(text, id);
    let items = listed.into_iter().filter(|it| is_meant(&it.transactional_id)).map(|it| {
        Value::object([
            ("name", it.transactional_id.into()),
            ("state", it.state.into()),
            ("producer_id", it.producer_id.into()),
            ("coordinator", it.coordinator.into()),
        ])
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))?;
    Failure::of_all(failures.into_iter().chain(gap))
}
