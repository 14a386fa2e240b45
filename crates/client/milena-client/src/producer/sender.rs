//! The task that sends batches. It takes them from the accumulator, sets their results, and retries failed
//! ones. Each part of the task owns its state; [`Sender`] calls them in the right order.
//!
//! | file | content |
//! |---|---|
//! | `drain` | takes batches for the next request, numbers and seals them |
//! | `leaders` | which broker a batch is sent to |
//! | `produce_requests` | the Produce requests in flight |
//! | `response_handler` | what a response means for the batches of its request |
//! | `batch_results` | the results of batches, and what they mean for later sequence numbers |
//! | `background_calls` | requests for metadata and producer ids, and those of transactions |
//!
//! Order: the [task](super::broker_sender) of a broker writes requests in the order in which this task creates
//! them. With idempotence, several batches of a partition are in flight once the broker knows the producer.
//! If one of them fails, the broker rejects the later ones, all are returned, and retries are sent one at a
//! time. Without idempotence, `max.in.flight.requests.per.connection` limits the batches in flight, and a
//! retried batch may be written after later ones, as in Kafka.
//!
//! No duplicates: with idempotence, a batch keeps its producer id and sequence number in all attempts.

use std::sync::Arc;

use tokio::time::Instant;
use types::{NodeId, TopicPartition};

use crate::error::ClientError;
use crate::network_client::NetworkClient;
use crate::producer::ProducerConfig;
use crate::producer::accumulator::RecordAccumulator;
use crate::producer::background_calls::{BackgroundCalls, CallResult};
use crate::producer::batch::ProducerBatch;
use crate::producer::batch_results::BatchResults;
use crate::producer::drain::Drain;
use crate::producer::leaders::Leaders;
use crate::producer::produce_call::Terms;
use crate::producer::produce_requests::{EndedRequest, ProduceRequests};
use crate::producer::response_handler::ResponseHandler;
use crate::producer::sequences::Sequences;
use crate::producer::transaction::{TransactionAnswer, TransactionMachine};

/// The state of the task.
pub(crate) struct Sender {
    config: ProducerConfig,
    accumulator: Arc<RecordAccumulator>,
    sequences: Sequences,
    drain: Drain,
    leaders: Leaders,
    requests: ProduceRequests,
    calls: BackgroundCalls,
    /// When a closed producer stops waiting for the end of an open transaction, which the coordinator then
    /// aborts after its timeout.
    closing_until: Option<Instant>,
}

impl Sender {
    pub(crate) fn new(
        client: NetworkClient,
        config: ProducerConfig,
        accumulator: Arc<RecordAccumulator>,
    ) -> Self {
        Self {
            sequences: Sequences::default(),
            drain: Drain::new(config.clone(), Arc::clone(&accumulator)),
            leaders: Leaders::new(client.clone()),
            requests: ProduceRequests::new(client.clone()),
            calls: BackgroundCalls::new(client),
            closing_until: None,
            config,
            accumulator,
        }
    }

    /// Runs until the accumulator is closed and all its batches have a result.
    pub(crate) async fn run(mut self) {
        while !self.is_done() {
            let wake_at = self.send_what_is_ready();
            // The last batch may just have expired, and then nothing would wake the task.
            if self.is_done() {
                return;
            }
            let sleep = async {
                match wake_at {
                    Some(at) => tokio::time::sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                ended = self.requests.next_ended() => match ended {
                    Some(request) => self.handle_ended(request),
                    None => return,
                },
                done = self.calls.next_done() => match done {
                    Some(done) => self.handle_done(done),
                    None => return,
                },
                () = self.accumulator.work() => {}
                () = sleep => {}
            }
        }
    }

    /// Sends all batches that can be sent. Returns when to check again if nothing happens before.
    fn send_what_is_ready(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let mut wake_at = self.expire(now);
        wake_at = earlier(wake_at, self.advance_transaction(now));
        let deserted = self.leaders.search(&self.accumulator, now);
        wake_at = earlier(wake_at, self.calls.ask_for_metadata(deserted, now));
        let (ready, next) = self.drain.ready(&self.sequences, now);
        wake_at = earlier(wake_at, next);
        if ready.is_empty() {
            return wake_at;
        }
        let is_transactional = self.accumulator.transactions().is_some();
        if !is_transactional && self.config.is_idempotent() && !self.sequences.has_producer() {
            return earlier(wake_at, self.calls.ask_for_producer_id(now));
        }
        let (by_leader, to_be_asked) = self.leaders.group(ready, now);
        for (node, partitions) in by_leader {
            self.send_to(node, &partitions, now);
        }
        earlier(wake_at, self.calls.ask_for_metadata(to_be_asked, now))
    }

    /// Sends requests to a broker until there is nothing to send or the limit of requests in flight is
    /// reached. `partitions` is sorted.
    fn send_to(&mut self, node: NodeId, partitions: &[TopicPartition], now: Instant) {
        while self.requests.queue(node).in_flight < self.config.max_in_flight {
            let first = &mut self.requests.queue(node).first;
            let batches = self.drain.next_request(partitions, first, &mut self.sequences, now);
            if batches.is_empty() {
                return;
            }
            batches.iter().for_each(|batch| self.leaders.end_search(&batch.partition));
            let terms = Terms::new(&self.config, self.accumulator.transactions());
            self.requests.send(node, batches, terms, now);
        }
    }

    fn handle_ended(&mut self, request: EndedRequest) {
        let EndedRequest { node, batches, answer } = request;
        let mut handler = ResponseHandler {
            node,
            config: &self.config,
            accumulator: &self.accumulator,
            results: BatchResults::new(&self.accumulator, &mut self.sequences),
            leaders: &mut self.leaders,
            calls: &mut self.calls,
        };
        handler.handle(batches, answer);
    }

    fn handle_done(&mut self, done: CallResult) {
        match done {
            CallResult::ProducerId(Ok((id, epoch))) => self.sequences.begin(id, epoch),
            // Without a producer id, nothing can be sent.
            CallResult::ProducerId(Err(error)) if !error.is_retriable() => self.accumulator.fail_all(&error),
            CallResult::Metadata(Err(error)) if error.is_login_refused() => self.accumulator.fail_all(&error),
            CallResult::ProducerId(Err(_)) | CallResult::Metadata(_) => {}
            CallResult::Transaction(answer) => self.handle_transaction(answer),
        }
    }

    /// Fails the batches that are older than `delivery.timeout.ms`, both waiting ones and those in flight.
    /// Returns when the next one expires.
    fn expire(&mut self, now: Instant) -> Option<Instant> {
        let after = self.config.delivery_timeout;
        let last_call = self.calls.last_error();
        let timeout = |batch: &ProducerBatch| {
            let last = batch.last_error.as_ref().or(last_call);
            let last = last.map_or_else(|| "no response in time".to_owned(), ClientError::to_string);
            ClientError::DeliveryTimeout { after, last }
        };
        let mut results = BatchResults::new(&self.accumulator, &mut self.sequences);
        let next_waiting = results.expire_waiting(now, timeout);
        let (in_flight, next_in_flight) = self.requests.expire(now, after);
        for mut batch in in_flight {
            batch.may_be_written = true;
            let error = timeout(&batch);
            results.failed(batch, error);
        }
        earlier(next_waiting, next_in_flight)
    }

    /// Advances the transaction: fails the batches that will not be sent because of an abort, and sends the
    /// next request to the coordinators.
    fn advance_transaction(&mut self, now: Instant) -> Option<Instant> {
        let transactions = self.accumulator.transactions()?;
        if self.accumulator.is_closed() {
            // The producer is closed, so that the application can no longer commit the transaction.
            transactions.change(TransactionMachine::abort);
        }
        if let Some(abort_reason) = transactions.look(|machine| machine.abort_reason()) {
            BatchResults::new(&self.accumulator, &mut self.sequences).abort_waiting(&abort_reason);
        }
        let records_are_under_way = self.accumulator.has_incomplete();
        let call = transactions.change(|machine| machine.next_call(now, records_are_under_way));
        if let Some(call) = call {
            self.calls.ask_coordinator(call);
        }
        earlier(transactions.look(|machine| machine.wake_at()), self.closing_until)
    }

    fn handle_transaction(&mut self, answer: TransactionAnswer) {
        let Some(transactions) = self.accumulator.transactions() else { return };
        let producer = transactions.change(|machine| {
            machine.handle(answer, Instant::now());
            machine.producer()
        });
        if let Some((id, epoch)) = producer.filter(|producer| !self.sequences.are_of(*producer)) {
            self.sequences.begin(id, epoch);
        }
    }

    fn is_done(&mut self) -> bool {
        self.accumulator.is_finished() && !self.awaits_the_end()
    }

    /// Whether the task must still wait for the end of a transaction. It waits for at most `max.block.ms`.
    fn awaits_the_end(&mut self) -> bool {
        let transactions = self.accumulator.transactions();
        let is_open = transactions.is_some_and(|it| it.look(|machine| machine.is_open()));
        let now = Instant::now();
        let until = *self.closing_until.get_or_insert(now + self.config.max_block);
        is_open && now < until
    }
}

impl Drop for Sender {
    fn drop(&mut self) {
        // Without this task nothing is sent, whether it has completed, panicked, or was ended by the runtime.
        self.accumulator.abandon();
        if let Some(transactions) = self.accumulator.transactions() {
            transactions.change(|machine| machine.fatal(ClientError::Closed));
        }
    }
}

fn earlier(left: Option<Instant>, right: Option<Instant>) -> Option<Instant> {
    match (left, right) {
        (Some(left), Some(right)) => Some(left.min(right)),
        (left, right) => left.or(right),
    }
}
