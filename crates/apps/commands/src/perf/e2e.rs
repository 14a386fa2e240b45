//! `milena perf e2e`.

use std::ops::ControlFlow;
use std::time::Duration;

use clap::Args;
use client::ClientError;
use client::admin::Admin;
use client::consumer::{Consumer, ConsumerConfig};
use client::producer::{Producer, ProducerConfig, ProducerRecord};
use operations::arguments::ChangeArguments;
use operations::arguments::delivery::DeliveryArguments;
use operations::{completion, connect, rights};
use record_formats::{duration, for_each_record, sending};
use record_loops::perf::{Latencies, Payloads};
use terminal::failure::{Failure, FailureClass};
use terminal::logging;
use tokio::time::{Instant, timeout};

use super::dry_run;
use super::figures::Stopwatch;
use super::partitions;

#[derive(Args, Clone, Debug)]
pub struct E2eArguments {
    /// The topic. No other producer should write to it during the test.
    #[arg(add = completion::topics())]
    pub topic: String,

    /// The number of records.
    #[arg(short, long, value_name = "NUMBER", default_value = "10000")]
    pub count: u64,

    /// The size of each value in bytes.
    #[arg(short = 's', long, value_name = "BYTES", default_value = "100")]
    pub record_size: usize,

    /// How long to wait for a record.
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse)]
    pub patience: Duration,

    /// Acknowledgement and compression.
    #[command(flatten)]
    pub delivery: DeliveryArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn e2e(arguments: &E2eArguments) -> Result<(), Failure> {
    logging::start(&arguments.change.ask.log, "warn")?;
    let client = connect::client(&arguments.change.ask.cluster, "milena-perf")?;
    connection::block_on(&connection::runtime()?, async {
        let partitions = partitions(&client, &arguments.topic).await?;
        if arguments.change.dry_run {
            let (admin, acks) = (Admin::new(client), arguments.delivery.acks());
            rights::on_topics(&admin, std::slice::from_ref(&arguments.topic), rights::READ).await?;
            return dry_run::preview(&admin, &arguments.topic, arguments.count, acks, &arguments.change)
                .await;
        }
        let consumer = Consumer::new(&client, ConsumerConfig::default());
        consumer.assign_at(consumer.end_offsets(&partitions).await?)?;
        // One record at a time, and no linger: the time that a batch waits for more records would be measured, too.
        let config = ProducerConfig::default()
            .acks(arguments.delivery.acks())
            .compression(arguments.delivery.compression())
            .linger(Duration::ZERO);
        let producer = Producer::new(client, config, io::Clock::System, connection::entropy()?);
        let mut payloads = Payloads::new(arguments.record_size, 1);
        let mut latencies = Latencies::default();
        let watch = Stopwatch::start();
        for number in 1..=arguments.count {
            let value = payloads.next_value();
            let begun = Instant::now();
            let record =
                ProducerRecord { topic: &arguments.topic, value: Some(value), ..ProducerRecord::default() };
            let delivery = sending::send(&producer, record).await?;
            match timeout(arguments.patience, is_next(&consumer, value)).await {
                Ok(Ok(true)) => latencies.record(begun.elapsed()),
                Ok(Ok(false)) => {
                    let message = format!(
                        "another record arrived instead of record {number}: another producer writes to the topic, too"
                    );
                    return Err(Failure::new(FailureClass::Failed, "other-record", message));
                }
                Ok(Err(error)) => return Err(error.into()),
                Err(_) => {
                    // The delivery error may explain why the record is missing.
                    delivery.wait().await?;
                    let message = format!(
                        "record {number} did not arrive within {} ms",
                        arguments.patience.as_millis()
                    );
                    return Err(Failure::new(FailureClass::Unanswered, "too-few-records", message));
                }
            }
        }
        let figures = watch.stop(arguments.count, arguments.count * arguments.record_size as u64);
        producer.close().await;
        consumer.close().await?;
        figures.print(&arguments.topic, Some(&latencies), &arguments.change.ask.output.output)
    })
}

/// Waits for the next record, and returns whether it is the expected one.
async fn is_next(consumer: &Consumer, value: &[u8]) -> Result<bool, ClientError> {
    loop {
        let mut found = None;
        let visited = for_each_record(&consumer.poll().await?, |_, record| {
            found = Some(found.is_none() && record.value == Some(value));
            ControlFlow::<()>::Continue(())
        });
        // The stream never ends.
        let _ = visited?;
        if let Some(found) = found {
            return Ok(found);
        }
    }
}
