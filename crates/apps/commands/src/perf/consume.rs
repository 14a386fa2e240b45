//! `milena perf consume`.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Args;
use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset};
use operations::arguments::AskArguments;
use operations::{completion, connect};
use record_formats::duration;
use record_loops::perf;
use terminal::failure::{Failure, FailureClass};
use terminal::logging;
use terminal::output::words;
use tokio::time::timeout;
use types::{Offset, TopicPartition};

use super::figures::{Figures, Stopwatch};
use super::partitions;

#[derive(Args, Clone, Debug)]
pub struct ConsumeArguments {
    /// The topic; it is read from its first record.
    #[arg(add = completion::topics())]
    pub topic: String,

    /// The number of records [default: all].
    #[arg(short, long, value_name = "NUMBER")]
    pub count: Option<u64>,

    /// How long to wait for the next record.
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse)]
    pub patience: Duration,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn consume(arguments: &ConsumeArguments) -> Result<(), Failure> {
    logging::start(&arguments.ask.log, "warn")?;
    let client = connect::client(&arguments.ask.cluster, "milena-perf")?;
    connection::block_on(&connection::runtime()?, async {
        let partitions = partitions(&client, &arguments.topic).await?;
        // The measurement covers all stored records, also those of open and aborted transactions.
        let config = ConsumerConfig::default()
            .auto_offset_reset(OffsetReset::Earliest)
            .isolation_level(IsolationLevel::ReadUncommitted);
        let consumer = Consumer::new(&client, config);
        let figures = read(arguments, &consumer, &partitions).await?;
        consumer.close().await?;
        figures.print(&arguments.topic, None, &arguments.ask.output.output)
    })
}

async fn read(
    arguments: &ConsumeArguments,
    consumer: &Consumer,
    partitions: &[TopicPartition],
) -> Result<Figures, Failure> {
    let beginnings = consumer.beginning_offsets(partitions).await?;
    let ends = consumer.end_offsets(partitions).await?;
    let mut open: BTreeMap<TopicPartition, Offset> = ends
        .into_iter()
        .filter(|(partition, end)| beginnings.get(partition).is_some_and(|first| first < end))
        .collect();
    let wanted = arguments.count.unwrap_or(u64::MAX);
    let is_bounded = arguments.count.is_none();
    consumer.assign_at(beginnings)?;
    let watch = Stopwatch::start();
    let (mut records, mut bytes) = (0u64, 0u64);
    while records < wanted && !(is_bounded && open.is_empty()) {
        let Ok(polled) = timeout(arguments.patience, consumer.poll()).await else {
            let records = words::counted(records, "record");
            let message =
                format!("after {records}, no other arrived within {} ms", arguments.patience.as_millis());
            return Err(Failure::new(FailureClass::Unanswered, "too-few-records", message));
        };
        let polled = polled?;
        let amount = perf::count(&polled, wanted - records)?;
        records += amount.records;
        bytes += amount.bytes;
        if open.get(&polled.partition).is_some_and(|end| polled.next_position >= *end) {
            open.remove(&polled.partition);
        }
    }
    Ok(watch.stop(records, bytes))
}
