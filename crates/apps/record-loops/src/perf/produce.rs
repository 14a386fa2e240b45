//! The loop of `milena perf produce`.

use std::time::Duration;

use client::ClientError;
use client::producer::{Producer, ProducerRecord};
use record_formats::sending::UnderWay;
use tokio::time::{Instant, sleep_until};

use super::batches::Batch;
use super::latencies::Latencies;
use super::payload::Payloads;

/// The records of a measurement.
pub struct Load<'a> {
    /// The topic of all records.
    pub topic: &'a str,
    /// The number of records.
    pub count: u64,
    /// The maximum number of records per second; not 0.
    pub rate: Option<u64>,
    /// The values.
    pub payloads: Payloads,
}

impl Load<'_> {
    /// Sends all records, and waits for their acknowledgements. The rate counts from `start`.
    ///
    /// # Errors
    /// The error of the first record that is refused.
    #[io::boxed]
    pub async fn send(
        &mut self,
        producer: &Producer,
        start: Instant,
        latencies: &mut Latencies,
    ) -> Result<(), ClientError> {
        let mut under_way = UnderWay::new();
        for number in 0..self.count {
            if let Some(rate) = self.rate {
                keep_pace(start, number, rate).await;
            }
            let begun = Instant::now();
            let value = Some(self.payloads.next_value());
            let record = ProducerRecord { topic: self.topic, value, ..ProducerRecord::default() };
            let delivery = producer.send(record).await?;
            if Batch::add(&mut under_way, begun, delivery) {
                while let Some((batch, _)) = under_way.pop_done() {
                    settle(batch, latencies).await?;
                }
            }
        }
        producer.flush().await;
        for (batch, _) in under_way.into_rest() {
            settle(batch, latencies).await?;
        }
        Ok(())
    }
}

/// Waits until record `number` is due.
async fn keep_pace(begun: Instant, number: u64, rate: u64) {
    let due = begun + Duration::from_secs_f64(number as f64 / rate as f64);
    if due > Instant::now() {
        sleep_until(due).await;
    }
}

async fn settle(mut batch: Batch<Instant>, latencies: &mut Latencies) -> Result<(), ClientError> {
    let acknowledged = batch.acknowledged().await?;
    batch.records.into_iter().for_each(|begun| latencies.record(acknowledged.duration_since(begun)));
    Ok(())
}
