//! The loops of `kafka-producer-perf-test`. Unlike `milena perf produce`, that command goes on after a refused record.

mod random;
mod records;
mod statistics;
mod throttle;

use std::time::Duration;

use client::producer::{Producer, ProducerRecord, TransactionError, TransactionalProducer};
use tokio::time::Instant;

pub use self::random::Random;
pub use self::records::{Keys, Records, Values};
pub use self::statistics::{Progress, Series, Statistics, Window};
pub use self::throttle::Throttle;

/// A measurement.
pub struct Test<'a> {
    /// The topic of all records.
    pub topic: &'a str,
    /// The number of records.
    pub count: i64,
    /// Their keys and values.
    pub records: Records,
    /// Their rate.
    pub throttle: Throttle,
    /// The results, which are complete when the sending has ended.
    pub statistics: Statistics,
}

impl Test<'_> {
    /// Sends all records, and closes the producer.
    #[io::boxed]
    pub async fn send(&mut self, producer: Producer) {
        for number in 0..self.count {
            let sent = producer.send(self.next(number).await).await;
            self.statistics.sent(sent).await;
        }
        tokio::join!(producer.close(), self.statistics.drain());
    }

    /// Sends all records in transactions of this duration, and closes the producer.
    ///
    /// # Errors
    /// The first error of a transaction.
    #[io::boxed]
    pub async fn send_in_transactions(
        &mut self,
        mut producer: TransactionalProducer,
        duration: Duration,
    ) -> Result<(), TransactionError> {
        let mut numbers = 0..self.count;
        while !numbers.is_empty() {
            let transaction = producer.begin().await?;
            let begun = Instant::now();
            for number in numbers.by_ref() {
                let delivery = transaction.send(self.next(number).await).await?;
                self.statistics.sent(Ok(delivery)).await;
                if begun.elapsed() >= duration {
                    break;
                }
            }
            transaction.commit().await?;
        }
        producer.close().await;
        self.statistics.drain().await;
        Ok(())
    }

    /// The record with this number, when it is due.
    async fn next(&mut self, number: i64) -> ProducerRecord<'_> {
        self.throttle.wait_for(number).await;
        let (key, value) = self.records.next(number);
        self.statistics.sending(number, value.len());
        ProducerRecord { topic: self.topic, key, value: Some(value), ..ProducerRecord::default() }
    }
}
