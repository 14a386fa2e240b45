//! `milena partition producers`.

use clap::Args;
use client::admin::ProducerDescription;
use operations::arguments::{AskArguments, topic_partition};
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use types::TopicPartition;

use super::known;

const COLUMNS: &[Column] = &[
    column("PARTITION", "name"),
    column("PRODUCER", "producer_id"),
    column("EPOCH", "epoch"),
    column("SEQUENCE", "last_sequence"),
    column("WROTE AT", "last_timestamp_ms"),
    column("TRANSACTION FROM", "transaction_start"),
];

#[derive(Args, Clone, Debug)]
pub struct ProducersArguments {
    /// The partitions, such as orders-0.
    #[arg(
        required = true,
        value_name = "TOPIC-PARTITION",
        value_parser = topic_partition::parse,
        add = completion::partitions("")
    )]
    pub partitions: Vec<TopicPartition>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn producers(arguments: &ProducersArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (found, failures) = caller.ask(&arguments.ask, async |admin| {
        let (known, mut failures) = known::split(admin, &arguments.partitions).await?;
        let described = admin.describe_producers(&known).await?;
        let found = missing::done(admin, described, &mut failures).await;
        Ok((found, failures))
    })?;
    let items =
        found.iter().flat_map(|(partition, producers)| producers.iter().map(|it| item(partition, it)));
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))?;
    Failure::of_all(failures)
}

fn item(partition: &TopicPartition, producer: &ProducerDescription) -> Value {
    Value::object([
        ("name", partition.to_string().into()),
        ("producer_id", producer.producer_id.into()),
        ("epoch", producer.epoch.into()),
        ("last_sequence", producer.last_sequence.into()),
        ("last_timestamp_ms", Value::time_ms(producer.last_timestamp_ms)),
        ("transaction_start", producer.transaction_start.map(|start| start.0).into()),
    ])
}
