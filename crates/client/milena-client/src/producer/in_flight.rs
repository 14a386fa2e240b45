//! Produce requests without a response so far. Their batches are kept here, so that they can fail after
//! `delivery.timeout.ms` without waiting for the response.

use std::collections::BTreeMap;

use bytes::Bytes;
use tokio::time::{Duration, Instant};
use types::TopicPartition;

use crate::producer::batch::ProducerBatch;

/// The part of a batch that is written to the broker.
pub(super) type SealedBatch = (TopicPartition, Bytes);

/// The requests by their number, as Kafka's InFlightRequests.
#[derive(Default)]
pub(super) struct InFlightRequests {
    last_id: u64,
    requests: BTreeMap<u64, Vec<ProducerBatch>>,
}

impl InFlightRequests {
    /// Stores sealed batches until their response arrives. Returns the number of the request and the bytes to
    /// write.
    pub(super) fn add(&mut self, batches: Vec<ProducerBatch>) -> (u64, Vec<SealedBatch>) {
        let sealed = batches.iter().map(|batch| {
            (batch.partition.clone(), batch.sealed().expect("a batch is sealed before it is sent"))
        });
        let sealed = sealed.collect();
        self.last_id += 1;
        self.requests.insert(self.last_id, batches);
        (self.last_id, sealed)
    }

    /// Removes a request that has a response, and returns its batches except those that have expired.
    pub(super) fn remove(&mut self, id: u64) -> Vec<ProducerBatch> {
        self.requests.remove(&id).unwrap_or_default()
    }

    /// Removes and returns the batches that are older than `timeout`; a later response for them is ignored.
    /// Also returns when the next batch expires.
    pub(super) fn expire(
        &mut self,
        now: Instant,
        timeout: Duration,
    ) -> (Vec<ProducerBatch>, Option<Instant>) {
        let batches = self.requests.values_mut();
        let expired = batches
            .flat_map(|batches| batches.extract_if(.., |batch| batch.created_at + timeout <= now))
            .collect();
        let left = self.requests.values().flatten();
        (expired, left.map(|batch| batch.created_at + timeout).min())
    }
}
