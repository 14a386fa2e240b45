//! Sets the results of batches. A batch that fails also affects the batches after it, because brokers accept
//! no gap in the sequence numbers.

use tokio::time::Instant;
use types::{ErrorCode, Offset};

use crate::error::ClientError;
use crate::producer::ProducerConfig;
use crate::producer::accumulator::RecordAccumulator;
use crate::producer::batch::ProducerBatch;
use crate::producer::sequences::Sequences;
use crate::producer::verdict::{Failure, Verdict, leaves_open_what_was_written};

/// What changes with the result of a batch.
pub(super) struct BatchResults<'a> {
    accumulator: &'a RecordAccumulator,
    sequences: &'a mut Sequences,
}

impl<'a> BatchResults<'a> {
    pub(super) fn new(accumulator: &'a RecordAccumulator, sequences: &'a mut Sequences) -> Self {
        Self { accumulator, sequences }
    }

    /// A batch that was taken from the accumulator is acknowledged, or needs no acknowledgement (`acks=0`).
    pub(super) fn succeeded(&mut self, mut batch: ProducerBatch, base_offset: Option<Offset>) {
        if let Some(state) = &batch.producer {
            self.sequences.acknowledged(&batch.partition, state, batch.count(), Instant::now());
        }
        self.accumulator.complete(&mut batch, Ok(base_offset));
    }

    /// A batch that was taken from the accumulator has failed.
    pub(super) fn failed(&mut self, mut batch: ProducerBatch, error: ClientError) {
        self.note_failed(&batch, &error);
        self.accumulator.complete(&mut batch, Err(error));
    }

    /// Whether an error means that the batch was written already. A leader remembers only the last batches of
    /// a producer. If later batches are acknowledged, it may have forgotten this one and reject it as out of
    /// order.
    pub(super) fn is_known_to_be_written(&self, batch: &ProducerBatch, code: ErrorCode) -> bool {
        let is_followed = || {
            batch.producer.is_some_and(|it| self.sequences.is_followed(&batch.partition, &it, batch.count()))
        };
        match code {
            ErrorCode::DuplicateSequenceNumber => true,
            ErrorCode::OutOfOrderSequenceNumber => is_followed(),
            _ => false,
        }
    }

    /// Decides what to do with a batch after a failed attempt.
    pub(super) fn judge(
        &mut self,
        batch: &mut ProducerBatch,
        error: &ClientError,
        config: &ProducerConfig,
        now: Instant,
    ) -> Verdict {
        batch.may_be_written |= leaves_open_what_was_written(error);
        let state = batch.producer.as_ref();
        let is_current = state.is_some_and(|state| self.sequences.is_current(state));
        let transactions = self.accumulator.transactions();
        let failure = Failure {
            error,
            may_be_written: batch.may_be_written,
            is_ahead: state.is_some_and(|state| self.sequences.is_ahead(&batch.partition, state)),
            is_overdue: now >= batch.created_at + config.delivery_timeout,
            is_divisible: batch.count() > 1,
            is_part: batch.is_part(),
            is_exhausted: batch.attempts > config.retries,
            is_transactional: transactions.is_some(),
            is_aborting: transactions.is_some_and(|it| it.look(|machine| machine.abort_reason()).is_some()),
        };
        if failure.lost_its_state() && is_current && !failure.is_transactional {
            // The broker has lost its state of this producer. Batches that were certainly not written get new
            // sequence numbers.
            self.abandon_producer_id();
        }
        if failure.is_refused_as_next() && !failure.is_transactional {
            batch.may_be_written = false;
        }
        failure.verdict()
    }

    /// Fails the waiting batches that are older than `delivery.timeout.ms`. Returns when the next one
    /// expires.
    pub(super) fn expire_waiting(
        &mut self,
        now: Instant,
        timeout: impl Fn(&ProducerBatch) -> ClientError,
    ) -> Option<Instant> {
        let (expired, next) = self.accumulator.expire(now);
        for mut batch in expired {
            let error = timeout(&batch);
            self.note_failed(&batch, &error);
            self.accumulator.end(&mut batch, Err(error));
        }
        next
    }

    /// Fails all waiting batches, because their transaction is aborted.
    pub(super) fn abort_waiting(&mut self, reason: &ClientError) {
        for mut batch in self.accumulator.take_all() {
            if batch.producer.is_some() {
                // If the batch was sent before, it leaves a gap in the sequence numbers, unless it was
                // written.
                self.note_failed(&batch, reason);
            }
            self.accumulator.end(&mut batch, Err(reason.clone()));
        }
    }

    /// Handles the sequence numbers of a batch that failed. In a transaction, the transaction must be
    /// aborted, and the numbers start again. Otherwise, if the number that the broker expects next is
    /// unknown, the producer needs a new producer id.
    fn note_failed(&mut self, batch: &ProducerBatch, error: &ClientError) {
        if let Some(transactions) = self.accumulator.transactions() {
            transactions.change(|machine| machine.failed(error.clone()));
        } else if !self.closes_hole(batch) {
            self.abandon_producer_id();
        }
    }

    /// Whether no gap remains: the next batch can use the sequence number of this one, or this batch has a
    /// number of an earlier producer id or none.
    fn closes_hole(&mut self, batch: &ProducerBatch) -> bool {
        let state = batch.producer.as_ref().filter(|state| self.sequences.is_current(state));
        let Some(state) = state else { return true };
        !batch.may_be_written && self.sequences.give_back(&batch.partition, state, batch.count())
    }

    /// Discards the producer id. Batches in flight keep their sequence numbers, and have a result before
    /// other batches get new ones.
    fn abandon_producer_id(&mut self) {
        self.sequences.abandon();
        self.accumulator.await_all_under_way();
    }
}
