//! `milena node list`.

use std::collections::BTreeSet;

use clap::Args;
use client::admin::FencedBrokers;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::connect::with_short_timeouts;
use operations::reached::Reached;
use operations::{reached, replicas};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use types::NodeId;

use super::{facts, votes};

const COLUMNS: &[Column] = &[
    column("NODE", "name"),
    column("ADDRESS", "address"),
    column("RACK", "rack"),
    column("STATE", "state"),
    column("LEADERS", "leaders"),
    column("REPLICAS", "replicas"),
    column("IN-SYNC", "in_sync_replicas"),
    column("VERSION", "version"),
];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let items = caller.ask(&arguments.ask, async |admin| {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        let reached = reached::brokers(admin, &cluster).await;
        let shares = replicas::shares(&replicas::of_cluster(admin).await?);
        let share = |node: NodeId| shares.get(&node).copied().unwrap_or_default();
        let running =
            cluster.nodes.iter().filter(|it| !it.is_fenced && reached.get(&it.id) == Some(&Reached::Answers));
        let facts = facts::of(admin, &running.map(|node| node.id).collect::<Vec<_>>()).await;
        let drained = facts.iter().filter(|(node, facts)| facts.is_cordoned && share(**node).replicas == 0);
        let drained: BTreeSet<NodeId> = drained.map(|(node, _)| *node).collect();
        let quorum = match drained.is_empty() {
            true => None,
            false => with_short_timeouts(admin).describe_quorum().await.ok(),
        };
        let items = cluster.nodes.iter().map(|node| {
            let (share, is_drained) = (share(node.id), drained.contains(&node.id));
            let can_stop =
                quorum.as_ref().filter(|_| is_drained).map(|it| votes::can_stop(it, &drained, node.id));
            let state = reached::state(node, &reached);
            let words = match can_stop {
                Some(true) => "drained, can be stopped",
                Some(false) => "drained, needed as a controller",
                None if is_drained => "drained",
                None if facts.get(&node.id).is_some_and(|it| it.is_cordoned) => "cordoned",
                None => state,
            };
            Value::object([
                ("name", node.id.into()),
                ("address", node.address().into()),
                ("rack", node.rack.clone().into()),
                ("state", Value::from(state).in_words(words.to_owned())),
                ("leaders", share.leaders.into()),
                ("replicas", share.replicas.into()),
                ("in_sync_replicas", share.in_sync.into()),
                ("version", facts.get(&node.id).and_then(|facts| facts.version.clone()).into()),
                ("drained", facts.contains_key(&node.id).then_some(is_drained).into()),
                ("can_stop", can_stop.into()),
            ])
        });
        Ok(items.collect())
    })?;
    caller.show(&arguments.ask, Report::many(items, View::Table(COLUMNS)))
}
