//! `milena perf produce`.

use std::time::Duration;

use clap::Args;
use client::admin::Admin;
use client::producer::{Producer, ProducerConfig};
use operations::arguments::ChangeArguments;
use operations::arguments::delivery::DeliveryArguments;
use operations::{completion, connect, missing};
use record_formats::duration;
use record_loops::perf::{Latencies, Load, Payloads};
use terminal::failure::Failure;
use terminal::logging;

use super::dry_run;
use super::figures::Stopwatch;

#[derive(Args, Clone, Debug)]
pub struct ProduceArguments {
    /// The topic; it is created if the brokers allow this.
    #[arg(add = completion::topics())]
    pub topic: String,

    /// The number of records.
    #[arg(short, long, value_name = "NUMBER", default_value = "1000000")]
    pub count: u64,

    /// The size of each value in bytes.
    #[arg(short = 's', long, value_name = "BYTES", default_value = "100")]
    pub record_size: usize,

    /// The maximum number of records per second [default: no limit].
    #[arg(short, long, value_name = "NUMBER", value_parser = clap::value_parser!(u64).range(1..))]
    pub rate: Option<u64>,

    /// The size of a batch in bytes (batch.size).
    #[arg(long, value_name = "BYTES", default_value = "16384")]
    pub batch_size: usize,

    /// How long an incomplete batch waits for more records (linger.ms).
    #[arg(long, value_name = "DURATION", default_value = "5ms", value_parser = duration::parse)]
    pub linger: Duration,

    /// Acknowledgement and compression.
    #[command(flatten)]
    pub delivery: DeliveryArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn produce(arguments: &ProduceArguments) -> Result<(), Failure> {
    logging::start(&arguments.change.ask.log, "warn")?;
    let config = ProducerConfig::default()
        .acks(arguments.delivery.acks())
        .compression(arguments.delivery.compression())
        .batch_size(arguments.batch_size)
        .linger(arguments.linger);
    let client = connect::client(&arguments.change.ask.cluster, "milena-perf")?;
    connection::block_on(&connection::runtime()?, async {
        if arguments.change.dry_run {
            missing::expect_topic(&client, &arguments.topic).await?;
            let (admin, acks) = (Admin::new(client), arguments.delivery.acks());
            return dry_run::preview(&admin, &arguments.topic, arguments.count, acks, &arguments.change)
                .await;
        }
        // The metadata request is not part of the measurement.
        if !missing::exists_for_writer(&client, &arguments.topic).await? {
            missing::create_by_use(&client, &arguments.topic).await?;
        }
        let producer = Producer::new(client, config, io::Clock::System, connection::entropy()?);
        let payloads = Payloads::new(arguments.record_size, 1);
        let mut load =
            Load { topic: &arguments.topic, count: arguments.count, rate: arguments.rate, payloads };
        let mut latencies = Latencies::default();
        let watch = Stopwatch::start();
        load.send(&producer, watch.begun(), &mut latencies).await?;
        let figures = watch.stop(arguments.count, arguments.count * arguments.record_size as u64);
        producer.close().await;
        figures.print(&arguments.topic, Some(&latencies), &arguments.change.ask.output.output)
    })
}
