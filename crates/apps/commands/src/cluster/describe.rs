//! `milena cluster describe`.

use std::collections::BTreeMap;

use clap::Args;
use client::admin::{FencedBrokers, NodeDescription};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::reached::{self, Reached};
use operations::replicas;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use types::NodeId;

const FACTS: &[Column] = &[
    column("cluster", "name"),
    column("controller", "controller"),
    column("brokers", "brokers"),
    column("partitions", "partitions"),
    column("under-replicated", "under_replicated"),
    column("under min.insync.replicas", "under_min_in_sync"),
    column("offline", "offline"),
];

const NODES: &[Column] =
    &[column("NODE", "node"), column("ADDRESS", "address"), column("RACK", "rack"), column("STATE", "state")];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (cluster, reached, topics) = caller.ask(&arguments.ask, async |admin| {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        let reached = reached::brokers(admin, &cluster).await;
        Ok((cluster, reached, replicas::of_cluster(admin).await?))
    })?;
    let counts = replicas::count(&topics);
    let item = Value::object([
        ("name", cluster.cluster_id.into()),
        ("controller", cluster.controller.into()),
        ("brokers", cluster.nodes.len().into()),
        ("partitions", counts.partitions.into()),
        ("under_replicated", counts.under_replicated.into()),
        ("under_min_in_sync", counts.under_min_in_sync.into()),
        ("offline", counts.offline.into()),
        ("nodes", Value::List(cluster.nodes.iter().map(|it| node(it, &reached)).collect())),
    ]);
    let view = View::Pages { facts: FACTS, tables: &[("nodes", NODES)] };
    caller.show(&arguments.ask, Report::one(item, view))
}

fn node(node: &NodeDescription, reached: &BTreeMap<NodeId, Reached>) -> Value {
    Value::object([
        ("node", node.id.into()),
        ("address", node.address().into()),
        ("rack", node.rack.clone().into()),
        ("state", reached::state(node, reached).into()),
    ])
}
