//! `milena node describe`.

use clap::Args;
use client::admin::{LogDirDescription, ReplicaFilter};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use types::NodeId;

const FACTS: &[Column] = &[column("node", "name")];

const DIRECTORIES: &[Column] = &[
    column("DIRECTORY", "directory"),
    column("STATE", "state"),
    column("PARTITIONS", "partition_count"),
    column("SIZE", "bytes"),
    column("FREE", "free_bytes"),
    wide("TOTAL", "total_bytes"),
];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// The broker's id.
    #[arg(add = completion::nodes())]
    pub node: i32,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let directories = caller.ask(&arguments.ask, async |admin| {
        let node = NodeId(arguments.node);
        missing::expect_broker(admin, node).await?;
        Ok(admin.describe_log_dirs(node, ReplicaFilter::All).await?)
    })?;
    let item = Value::object([
        ("name", arguments.node.into()),
        ("directories", Value::List(directories.iter().map(directory).collect())),
    ]);
    let view = View::Pages { facts: FACTS, tables: &[("directories", DIRECTORIES)] };
    caller.show(&arguments.ask, Report::one(item, view))
}

fn directory(directory: &LogDirDescription) -> Value {
    let partitions = directory.partitions.iter().map(|(partition, replica)| {
        Value::object([
            ("partition", partition.to_string().into()),
            ("bytes", Value::bytes(replica.bytes)),
            ("offset_lag", replica.offset_lag.into()),
            ("future", replica.is_future.into()),
        ])
    });
    Value::object([
        ("directory", directory.path.as_str().into()),
        ("state", directory.error.map_or("online", types::ErrorCode::name).into()),
        ("bytes", Value::bytes(directory.partitions.iter().map(|(_, replica)| replica.bytes).sum::<i64>())),
        ("free_bytes", directory.usable_bytes.map(Value::bytes).into()),
        ("total_bytes", directory.total_bytes.map(Value::bytes).into()),
        ("partition_count", directory.partitions.len().into()),
        ("partitions", Value::List(partitions.collect())),
    ])
}
