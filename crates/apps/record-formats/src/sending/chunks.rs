//! Sends the chunks of an input, and counts the records that are acknowledged.

use client::ClientError;
use client::producer::{Delivery, HeaderRef, Producer, ProducerRecord};
use terminal::cluster_failure;
use terminal::failure::Failure;
use tokio::sync::oneshot;
use types::PartitionIndex;

use super::Boxed;
use super::under_way::UnderWay;
use crate::input::{Chunk, Form, Line, Place};

/// What the command line sets for every record.
pub struct RecordDefaults<'a> {
    /// The topic of all records.
    pub topic: &'a str,
    /// `None` lets the producer choose.
    pub partition: Option<PartitionIndex>,
    /// The key of records without a key.
    pub key: Option<&'a [u8]>,
    /// The headers that come before a record's own headers.
    pub headers: &'a [(String, String)],
    /// The timestamp of records without a timestamp, in milliseconds since 1970.
    pub timestamp: Option<i64>,
}

impl RecordDefaults<'_> {
    /// The record for a line of the input; `headers` are all of its headers.
    pub(super) fn complete<'a>(
        &'a self,
        read: &'a Line<'_>,
        headers: &'a [HeaderRef<'a>],
    ) -> ProducerRecord<'a> {
        ProducerRecord {
            topic: self.topic,
            partition: self.partition,
            key: read.key.as_deref().or(self.key),
            value: read.value.as_deref(),
            headers,
            timestamp: read.timestamp.or(self.timestamp),
        }
    }
}

/// The open batches, and the results of earlier ones.
pub struct Sent {
    /// Receives the result of the first record.
    first: Option<oneshot::Sender<Delivery>>,
    batches: UnderWay<Batch>,
    /// The number of acknowledged records.
    pub acknowledged: u64,
    /// The first error.
    pub failure: Option<Failure>,
}

struct Batch {
    first: Place,
    records: u64,
}

impl Sent {
    /// `first` receives the delivery of the first record.
    pub fn new(first: oneshot::Sender<Delivery>) -> Self {
        Self { first: Some(first), batches: UnderWay::new(), acknowledged: 0, failure: None }
    }

    /// Sends the records of a chunk. Stops early when an earlier batch has failed, which sets [`Sent::failure`].
    ///
    /// # Errors
    /// If the producer refuses a record at once.
    pub fn send_chunk<'a>(
        &'a mut self,
        producer: &'a Producer,
        defaults: &'a RecordDefaults<'a>,
        chunk: &'a Chunk,
        form: &'a Form,
    ) -> Boxed<'a, Result<(), Failure>> {
        Box::pin(async move {
            for (unit, number, read) in chunk.records(form) {
                let place = || Place { unit, number, file: chunk.file.clone() };
                let headers = read.headers(defaults.headers);
                let record = defaults.complete(&read, &headers);
                let delivery = producer.send(record).await.map_err(|error| at(&place(), &error))?;
                self.note(place, delivery).await;
                if self.failure.is_some() {
                    break;
                }
            }
            Ok(())
        })
    }

    /// Stores the first record of each batch, and the results of older batches.
    async fn note(&mut self, place: impl Fn() -> Place, delivery: Delivery) {
        if let Some(first) = self.first.take() {
            // After the timeout, there is no receiver.
            let _ = first.send(delivery.clone());
        }
        if let Some(batch) = self.batches.batch_of(&delivery) {
            batch.records += 1;
            return;
        }
        self.batches.push(Batch { first: place(), records: 1 }, delivery);
        while let Some(batch) = self.batches.pop_done() {
            self.settle(batch).await;
        }
    }

    /// Waits for the results of all open batches.
    pub async fn settle_all(&mut self) {
        for batch in std::mem::take(&mut self.batches).into_rest() {
            self.settle(batch).await;
        }
    }

    async fn settle(&mut self, (batch, delivery): (Batch, Delivery)) {
        match delivery.wait_for_batch().await {
            Ok(()) => self.acknowledged += batch.records,
            Err(error) if self.failure.is_none() => self.failure = Some(at(&batch.first, &error)),
            Err(_) => {}
        }
    }
}

/// The error of a record, which may also apply to later ones.
fn at(place: &Place, error: &ClientError) -> Failure {
    cluster_failure::failure(error)
        .about(format!("{place}, and perhaps others after it, was not acknowledged"))
}
