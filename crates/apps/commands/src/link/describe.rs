//! `milena link list` and `describe`.

use std::time::Duration;

use clap::Args;
use client::admin::links::{LINKING_FEATURE, LinkAction, LinkRequest, LinkState};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::mirrors;
use terminal::failure::Failure;
use terminal::output::{Column, Report, View, column, wide};
use tokio::time::{Instant, sleep};

use super::{ask, named, shown};

/// The time left is estimated from the fall of the lag within this time.
const SAMPLE: Duration = Duration::from_secs(2);

const COLUMNS: &[Column] = &[
    column("LINK", "name"),
    column("STATE", "state"),
    column("SOURCE", "source"),
    wide("CLUSTER", "source_cluster_id"),
    column("TOPICS", "topic_count"),
    column("LAG", "lag"),
    column("BEHIND", "lag_ms"),
    column("PROBLEMS", "problems"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// The name of the link.
    pub name: String,

    /// Also show each partition, each group and the settings.
    #[arg(long)]
    pub all: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let links = caller.ask(&arguments.ask, async |admin| {
        Ok(match admin.describe_features().await?.contains_key(LINKING_FEATURE) {
            true => admin.link(LinkAction::Describe, LinkRequest::default()).await?.links,
            false => Vec::new(),
        })
    })?;
    caller.show(
        &arguments.ask,
        Report::many(links.iter().map(|link| shown::item(link, None)).collect(), View::Table(COLUMNS)),
    )
}

pub(super) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (link, left_ms) = caller.ask(&arguments.ask, async |admin| {
        let (first, asked_at) =
            (ask(admin, LinkAction::Describe, named(&arguments.name)).await?, Instant::now());
        let before = mirrors::lag(&first.mirrors).filter(|_| first.state == LinkState::Mirroring.code());
        let Some(before @ 1..) = before else { return Ok((first, before)) };
        sleep(SAMPLE).await;
        let second = ask(admin, LinkAction::Describe, named(&arguments.name)).await?;
        let falling = mirrors::lag(&second.mirrors).filter(|lag| *lag < before);
        let left_ms = falling
            .map(|lag| (lag as f64 / (before - lag) as f64 * asked_at.elapsed().as_millis() as f64) as i64);
        Ok((second, left_ms))
    })?;
    caller.show(&arguments.ask, shown::page(&link, left_ms, arguments.all))
}
