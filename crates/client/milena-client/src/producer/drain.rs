//! Takes batches from the accumulator for the next Produce request, as `RecordAccumulator.drain` in Kafka, and
//! gives them their sequence numbers.

use std::sync::Arc;

use record::compression::Compressor;
use tokio::time::Instant;
use types::TopicPartition;

use crate::error::ClientError;
use crate::producer::ProducerConfig;
use crate::producer::accumulator::RecordAccumulator;
use crate::producer::batch::{ProducerBatch, ProducerState};
use crate::producer::batch_results::BatchResults;
use crate::producer::sequences::Sequences;

/// The number of batches of a producer whose sequence numbers a broker remembers for each partition (KIP-98).
/// It recognizes a retried batch only among these.
const IDEMPOTENT_IN_FLIGHT_MAX: usize = 5;

/// Takes and seals the batches of a request.
pub(super) struct Drain {
    config: ProducerConfig,
    accumulator: Arc<RecordAccumulator>,
    compressor: Compressor,
}

impl Drain {
    pub(super) fn new(config: ProducerConfig, accumulator: Arc<RecordAccumulator>) -> Self {
        Self { config, accumulator, compressor: Compressor::default() }
    }

    /// Returns the partitions that have a batch to send now, and when the next batch is due.
    pub(super) fn ready(
        &self,
        sequences: &Sequences,
        now: Instant,
    ) -> (Vec<TopicPartition>, Option<Instant>) {
        self.accumulator.ready(now, |partition| self.room(partition, sequences, now))
    }

    /// How many batches of a partition may be in flight.
    fn room(&self, partition: &TopicPartition, sequences: &Sequences, now: Instant) -> usize {
        let transactions = self.accumulator.transactions();
        if transactions.is_some_and(|it| !it.look(|machine| machine.may_send(partition))) {
            return 0;
        }
        if !self.config.is_idempotent() {
            return self.config.max_in_flight;
        }
        match sequences.is_established(partition, now) {
            true => self.config.max_in_flight.min(IDEMPOTENT_IN_FLIGHT_MAX),
            false => 1,
        }
    }

    /// Takes at most one batch of each partition, up to `max.request.size`. `partitions` is sorted. The
    /// request begins with `first`, the partition that had no room in the one before; otherwise the last
    /// partitions would have to wait until all others have nothing to send.
    pub(super) fn next_request(
        &mut self,
        partitions: &[TopicPartition],
        first: &mut Option<TopicPartition>,
        sequences: &mut Sequences,
        now: Instant,
    ) -> Vec<ProducerBatch> {
        let begin_with = first.take();
        let begin = partitions.partition_point(|partition| Some(partition) < begin_with.as_ref());
        let (later, sooner) = partitions.split_at(begin);
        let mut batches = Vec::new();
        let mut size = 0;
        for partition in sooner.iter().chain(later) {
            let room = self.room(partition, sequences, now);
            let Some(mut batch) = self.accumulator.take(partition, room, now) else { continue };
            match self.number_and_seal(&mut batch, sequences) {
                Ok(bytes) if size + bytes > self.config.max_request_size && !batches.is_empty() => {
                    self.accumulator.put_back(batch);
                    *first = Some(partition.clone());
                    break;
                }
                Ok(bytes) => {
                    size += bytes;
                    batches.push(batch);
                }
                Err(error) => BatchResults::new(&self.accumulator, sequences).failed(batch, error),
            }
        }
        batches
    }

    /// Seals a batch and returns its size in bytes. A batch that has a sequence number keeps it, so that the
    /// broker recognizes a retry. If the number belongs to an earlier producer id, and the batch was
    /// certainly not written, it gets a new one.
    fn number_and_seal(
        &mut self,
        batch: &mut ProducerBatch,
        sequences: &mut Sequences,
    ) -> Result<usize, ClientError> {
        let keeps = |state: &ProducerState| batch.may_be_written || sequences.is_current(state);
        let state = match batch.producer.filter(keeps) {
            Some(state) => Some(state),
            None => sequences.take(&batch.partition, batch.count()).or(batch.producer),
        };
        let (codec, is_transactional) = (self.config.compression, self.accumulator.transactions().is_some());
        Ok(batch.seal(state, is_transactional, codec, &mut self.compressor)?.len())
    }
}
