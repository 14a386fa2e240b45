//! What the response to a Produce request means for its batches: they are acknowledged, retried, split, or
//! have failed.

use tokio::time::Instant;
use types::{ErrorCode, NodeId, Offset};

use crate::error::ClientError;
use crate::producer::ProducerConfig;
use crate::producer::accumulator::RecordAccumulator;
use crate::producer::background_calls::BackgroundCalls;
use crate::producer::batch::{ProducerBatch, SplitError};
use crate::producer::batch_results::BatchResults;
use crate::producer::leaders::Leaders;
use crate::producer::produce_call::{Answers, PartitionAnswer};
use crate::producer::verdict::Verdict;

/// Handles one response. It borrows what the response can change.
pub(super) struct ResponseHandler<'a> {
    /// The broker that the request was sent to.
    pub(super) node: NodeId,
    pub(super) config: &'a ProducerConfig,
    pub(super) accumulator: &'a RecordAccumulator,
    pub(super) results: BatchResults<'a>,
    pub(super) leaders: &'a mut Leaders,
    pub(super) calls: &'a mut BackgroundCalls,
}

impl ResponseHandler<'_> {
    pub(super) fn handle(
        &mut self,
        batches: Vec<ProducerBatch>,
        answer: Result<Option<Answers>, ClientError>,
    ) {
        match answer {
            Ok(Some(answers)) => self.handle_answers(batches, answers),
            // With `acks=0` there is no response.
            Ok(None) => batches.into_iter().for_each(|batch| self.results.succeeded(batch, None)),
            Err(error) => {
                batches.into_iter().for_each(|batch| self.handle_failure(batch, error.clone()));
            }
        }
    }

    fn handle_answers(&mut self, batches: Vec<ProducerBatch>, mut answers: Answers) {
        for batch in batches {
            match answers.remove(&batch.partition) {
                Some(PartitionAnswer { code: ErrorCode::None, base_offset, .. }) => {
                    self.results.succeeded(batch, Some(Offset(base_offset)).filter(|base| base.0 >= 0));
                }
                Some(PartitionAnswer { code, .. }) if self.results.is_known_to_be_written(&batch, code) => {
                    self.results.succeeded(batch, None);
                }
                Some(PartitionAnswer { code, message, .. }) => {
                    let subject = batch.partition.to_string();
                    self.handle_failure(batch, ClientError::topic(subject, code, message));
                }
                None => {
                    let reason = format!("no response for {}", batch.partition);
                    self.handle_failure(batch, ClientError::malformed("Produce", reason));
                }
            }
        }
    }

    /// Retries or splits the batch if that can succeed, and fails it otherwise.
    fn handle_failure(&mut self, mut batch: ProducerBatch, error: ClientError) {
        let now = Instant::now();
        match self.results.judge(&mut batch, &error, self.config, now) {
            Verdict::Retry => self.retry(batch, error, now),
            Verdict::Split => {
                tracing::debug!(partition = %batch.partition, records = batch.count(), "batch is sent in parts");
                if let Err(SplitError { batch, error }) = self.accumulator.split(batch) {
                    self.fail(*batch, error);
                }
            }
            Verdict::Fail => self.fail(batch, error),
        }
    }

    fn retry(&mut self, mut batch: ProducerBatch, error: ClientError, now: Instant) {
        tracing::debug!(partition = %batch.partition, attempts = batch.attempts, %error, "batch is retried");
        let partition = batch.partition.clone();
        batch.not_before = self.leaders.retry_at(&batch, self.node, &error, now);
        batch.last_error = Some(error);
        self.accumulator.put_back(batch);
        self.calls.ask_for_metadata(vec![partition], now);
    }

    fn fail(&mut self, batch: ProducerBatch, error: ClientError) {
        tracing::debug!(partition = %batch.partition, records = batch.count(), %error, "batch failed");
        self.results.failed(batch, error);
    }
}
