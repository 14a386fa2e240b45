//! `milena txn describe`.

use clap::Args;
use client::admin::TransactionDescription;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use types::TopicPartition;

const FACTS: &[Column] = &[
    column("transactional id", "name"),
    column("state", "state"),
    column("coordinator", "coordinator"),
    column("producer", "producer_id"),
    column("epoch", "producer_epoch"),
    column("timeout", "timeout_ms"),
    column("began at", "started_at_ms"),
];

const PARTITIONS: &[Column] = &[column("TOPIC", "topic"), column("PARTITION", "partition")];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// The transactional ids.
    #[arg(required = true, value_name = "TRANSACTIONAL-ID", add = completion::transactional_ids())]
    pub transactional_ids: Vec<String>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (found, failures) = caller.ask(&arguments.ask, async |admin| {
        let described = admin.describe_transactions(&arguments.transactional_ids).await?;
        Ok(missing::settle(admin, described).await)
    })?;
    let items = found.iter().map(|(_, described)| item(described)).collect();
    let view = View::Pages { facts: FACTS, tables: &[("partitions", PARTITIONS)] };
    caller.show(&arguments.ask, Report::many(items, view))?;
    Failure::of_all(failures)
}

fn item(described: &TransactionDescription) -> Value {
    let partition = |TopicPartition { topic, partition }: &TopicPartition| {
        Value::object([("topic", topic.as_ref().into()), ("partition", partition.0.into())])
    };
    Value::object([
        ("name", described.transactional_id.as_str().into()),
        ("state", described.state.as_str().into()),
        ("coordinator", described.coordinator.into()),
        ("producer_id", described.producer_id.into()),
        ("producer_epoch", i32::from(described.producer_epoch).into()),
        ("timeout_ms", Value::duration_ms(described.timeout_ms)),
        ("started_at_ms", described.started_at_ms.map(Value::time_ms).into()),
        ("partitions", Value::List(described.partitions.iter().map(partition).collect())),
    ])
}
