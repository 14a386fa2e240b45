//! `milena node list`.

use clap::Args;
use client::admin::FencedBrokers;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::{reached, replicas};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] = &[
    column("NODE", "name"),
    column("ADDRESS", "address"),
    column("RACK", "rack"),
    column("STATE", "state"),
    column("LEADERS", "leaders"),
    column("REPLICAS", "replicas"),
    column("IN-SYNC", "in_sync_replicas"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (cluster, reached, topics) = caller.ask(&arguments.ask, async |admin| {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        let reached = reached::brokers(admin, &cluster).await;
        Ok((cluster, reached, replicas::of_cluster(admin).await?))
    })?;
    let shares = replicas::shares(&topics);
    let items = cluster.nodes.into_iter().map(|node| {
        let share = shares.get(&node.id).copied().unwrap_or_default();
        Value::object([
            ("name", node.id.into()),
            ("address", node.address().into()),
            ("rack", node.rack.clone().into()),
            ("state", reached::state(&node, &reached).into()),
            ("leaders", share.leaders.into()),
            ("replicas", share.replicas.into()),
            ("in_sync_replicas", share.in_sync.into()),
        ])
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}
