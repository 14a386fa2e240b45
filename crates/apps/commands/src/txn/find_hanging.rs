//! `milena txn find-hanging`.

use std::time::Duration;

use clap::Args;
use connection::hanging::{OpenTransaction, hanging};
use io::Clock;
use operations::arguments::{AskArguments, patterns};
use operations::caller::Caller;
use operations::{completion, missing};
use record_formats::duration;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};
use types::TopicPartition;

const COLUMNS: &[Column] = &[
    column("PARTITION", "name"),
    column("START OFFSET", "start_offset"),
    column("PRODUCER", "producer_id"),
    column("EPOCH", "epoch"),
    column("COORDINATOR EPOCH", "coordinator_epoch"),
    column("WROTE AT", "last_timestamp_ms"),
];

#[derive(Args, Clone, Debug)]
pub struct FindHangingArguments {
    /// The topics; * matches any characters, and ? matches one [default: all].
    #[arg(value_name = "TOPIC", add = completion::topics())]
    pub topics: Vec<String>,

    /// Only producers that have been inactive for this time; it must not be shorter than
    /// transaction.max.timeout.ms of the brokers.
    #[arg(long, value_name = "DURATION", default_value = "15m", value_parser = duration::parse)]
    pub silent_for: Duration,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn find_hanging(arguments: &FindHangingArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (found, failures) = caller.ask(&arguments.ask, async |admin| {
        let mut topics = patterns::resolve(admin, &arguments.topics).await?;
        if topics.is_empty() {
            let listed = admin.list_topics().await?;
            topics.extend(listed.into_iter().map(|topic| topic.name));
        }
        let described = admin.describe_topics(&topics).await?;
        let (described, failures) = missing::settle(admin, described).await;
        let partitions: Vec<TopicPartition> = (described.iter())
            .flat_map(|(name, topic)| {
                topic.partitions.iter().map(|it| TopicPartition::new(name.as_str(), it.index))
            })
            .collect();
        let found = hanging(admin, &partitions, None, Clock::System.now_ms(), arguments.silent_for).await;
        Ok((found?, failures))
    })?;
    let items = found.iter().map(item).collect();
    caller.show(&arguments.ask, Report::many(items, View::Table(COLUMNS)))?;
    Failure::of_all(failures)
}

fn item(OpenTransaction { partition, producer }: &OpenTransaction) -> Value {
    Value::object([
        ("name", partition.to_string().into()),
        ("start_offset", producer.transaction_start.map(|start| start.0).into()),
        ("producer_id", producer.producer_id.into()),
        ("epoch", producer.epoch.into()),
        ("coordinator_epoch", producer.coordinator_epoch.into()),
        ("last_timestamp_ms", Value::time_ms(producer.last_timestamp_ms)),
    ])
}
