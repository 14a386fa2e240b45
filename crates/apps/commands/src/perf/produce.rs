//! `milena perf produce`.

use std::time::Duration;

use clap::Args;
use client::ClientError;
use client::admin::Admin;
use client::producer::{Delivery, Producer, ProducerConfig, ProducerRecord};
use io::Task;
use record_formats::duration;
use record_formats::sending::UnderWay;
use terminal::failure::Failure;
use terminal::logging;
use tokio::time::{Instant, sleep_until};

use super::dry_run;
use super::figures::{Latencies, Stopwatch};
use super::payload::Payloads;
use crate::arguments::ChangeArguments;
use crate::delivery_arguments::DeliveryArguments;
use crate::{completion, connect, missing};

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
        let mut payloads = Payloads::new(arguments.record_size, 1);
        let (mut under_way, mut latencies) = (UnderWay::new(), Latencies::new());
        let watch = Stopwatch::start();
        for number in 0..arguments.count {
            if let Some(rate) = arguments.rate {
                keep_pace(watch.begun(), number, rate).await;
            }
            let begun = Instant::now();
            let record = ProducerRecord {
                topic: &arguments.topic,
                value: Some(payloads.next()),
                ..ProducerRecord::default()
            };
            let delivery = producer.send(record).await?;
            note_sent(&mut under_way, begun, delivery, &mut latencies).await?;
        }
        producer.flush().await;
        for (batch, _) in under_way.into_rest() {
            record(batch, &mut latencies).await?;
        }
        let figures = watch.stop(arguments.count, arguments.count * arguments.record_size as u64);
        producer.close().await;
        figures.print(&arguments.topic, Some(&latencies), &arguments.change.ask.output.output)
    })
}

/// Waits until record `number` is due.
async fn keep_pace(begun: Instant, number: u64, rate: u64) {
    let due = begun + Duration::from_secs_f64(number as f64 / rate as f64);
    if due > Instant::now() {
        sleep_until(due).await;
    }
}

/// One batch: when each of its records was sent, and when it was acknowledged.
struct Batch {
    begun: Vec<Instant>,
    acknowledged: Task<Result<Instant, ClientError>>,
}

async fn note_sent(
    under_way: &mut UnderWay<Batch>,
    begun: Instant,
    delivery: Delivery,
    latencies: &mut Latencies,
) -> Result<(), ClientError> {
    if let Some(batch) = under_way.batch_of(&delivery) {
        batch.begun.push(begun);
        return Ok(());
    }
    let waited = delivery.clone();
    // In a separate task: if the sending task received the acknowledgements, its delays would count as latency.
    let acknowledged = io::spawn(async move { waited.wait_for_batch().await.map(|()| Instant::now()) });
    under_way.push(Batch { begun: vec![begun], acknowledged }, delivery);
    while let Some((batch, _)) = under_way.pop_done() {
        record(batch, latencies).await?;
    }
    Ok(())
}

async fn record(batch: Batch, latencies: &mut Latencies) -> Result<(), ClientError> {
    let acknowledged = batch.acknowledged.await.expect("waiting does not panic")?;
    batch.begun.into_iter().for_each(|begun| latencies.record(acknowledged.duration_since(begun)));
    Ok(())
}
