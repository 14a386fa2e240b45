//! Notes when each batch is acknowledged.

use client::ClientError;
use client::producer::Delivery;
use io::Task;
use record_formats::sending::UnderWay;
use tokio::time::Instant;

/// A batch, with a note for each of its records.
pub(super) struct Batch<T> {
    pub(super) records: Vec<T>,
    /// A task of its own reads the clock, so that delays of the sender do not count as latency.
    acknowledged: Task<Result<Instant, ClientError>>,
}

impl<T> Batch<T> {
    /// Adds a record to its batch, and returns whether that batch is new.
    pub(super) fn add(under_way: &mut UnderWay<Self>, record: T, delivery: Delivery) -> bool {
        if let Some(batch) = under_way.batch_of(&delivery) {
            batch.records.push(record);
            return false;
        }
        let result = delivery.clone().wait_for_batch();
        let acknowledged = io::spawn(async { result.await.map(|()| Instant::now()) });
        under_way.push(Self { records: vec![record], acknowledged }, delivery);
        true
    }

    /// Waits for the acknowledgement, and returns its time. Call it only once.
    pub(super) async fn acknowledged(&mut self) -> Result<Instant, ClientError> {
        (&mut self.acknowledged).await.expect("waiting does not panic")
    }
}
