//! A transactional producer: a few records to two topics, then a commit or an abort (KIP-98, KIP-890).

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use protocol::Request;
use protocol::messages::end_txn_request::EndTxnRequest;
use protocol::messages::init_producer_id_request::InitProducerIdRequest;
use protocol::messages::produce_request::ProduceRequest;
use types::ErrorCode;

use super::Cluster;
use super::calls::{KeyType, base_offset, produce_request};
use super::client::{Client, Lost, error_code};
use super::ledger::PartitionId;
use super::network::Place;
use super::waiting::RECOVERY_MAX;
use crate::actors::transaction_audit::committed;
use crate::actors::transactional_producer::{Producer, batch};
use crate::invariants::Violation;
use crate::transactions::TOPICS;

/// The transaction timeout.
const TIMEOUT_MS: i32 = 1_500;
/// The pause between two attempts.
const BACKOFF: Duration = Duration::from_millis(40);

/// A producer with a transactional id, which is its name.
pub(super) struct Transactor {
    pub(super) client: Client,
    pub(super) producer: Option<Producer>,
    number: u64,
}

/// Why a step failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// The request must be repeated.
    Passes,
    /// The coordinator has another producer, or has ended the transaction.
    IsOver,
}

impl Transactor {
    pub(super) fn new(client: Client) -> Self {
        Self { client, producer: None, number: 0 }
    }

    /// Writes until the run ends; then ends the last transaction.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(cluster.plan.pause).await;
            match self.producer {
                None => self.begin_anew().await,
                Some(producer) => self.producer = self.transact(producer).await.ok(),
            }
        }
    }

    async fn coordinator(&mut self) -> Result<Place, Lost> {
        self.client.find_coordinator(KeyType::Transaction, self.client.who.clone()).await
    }

    /// Sends a request to the coordinator, and searches it again next time if it did not respond.
    async fn ask<R: Request>(&mut self, request: &R) -> Result<R::Response, Failure> {
        let answer = match self.coordinator().await {
            Ok(coordinator) => self.client.call(coordinator, request).await,
            Err(lost) => Err(lost),
        };
        answer.map_err(|Lost| {
            self.client.coordinator = None;
            Failure::Passes
        })
    }

    fn judge(&mut self, what: &str, code: i16) -> Result<(), Failure> {
        let error = error_code(code);
        self.client.tell(&format!("{what}: {}", error.name()));
        match error {
            ErrorCode::None => Ok(()),
            // Concurrent transactions, a coordinator that loads, a leader that has changed.
            error if error.is_retriable() => {
                self.client.coordinator = None;
                Err(Failure::Passes)
            }
            _ => Err(Failure::IsOver),
        }
    }

    pub(super) async fn begin_anew(&mut self) {
        let request = InitProducerIdRequest {
            transactional_id: Some(self.client.who.clone()),
            transaction_timeout_ms: TIMEOUT_MS,
            producer_id: -1,
            producer_epoch: -1,
            ..Default::default()
        };
        let Ok(response) = self.ask(&request).await else { return };
        if self.judge("begins anew", response.error_code).is_ok() {
            let (id, epoch) = (response.producer_id, response.producer_epoch);
            self.producer = Some(Producer { id, epoch, sequences: [0; 2] });
        }
    }

    /// One transaction; returns the producer id and epoch after it.
    async fn transact(&mut self, mut producer: Producer) -> Result<Producer, Failure> {
        self.number += 1;
        let (cluster, name) = (self.client.cluster.clone(), format!("{}-{}", self.client.who, self.number));
        cluster.ledger.borrow_mut().transactions.begins(&name);
        for nth in 0..=self.client.entropy.below(3) {
            let (topic, value) = (self.client.entropy.below(2) as usize, format!("{name}-{nth}"));
            self.write(partition(&cluster, topic), batch(producer, topic, &value), &value).await?;
            producer.sequences[topic] += 1;
            cluster.ledger.borrow_mut().transactions.wrote(&name, topic, &value);
        }
        let commits = self.client.entropy.below(4) > 0;
        if commits {
            cluster.ledger.borrow_mut().transactions.asks_to_commit(&name);
        }
        let after = self.end(producer, commits).await?;
        if commits {
            cluster.ledger.borrow_mut().transactions.committed(&name);
            cluster.counts.borrow_mut().transactions_committed += 1;
        } else {
            cluster.counts.borrow_mut().transactions_aborted += 1;
        }
        Ok(after)
    }

    /// Sends a batch until it is acknowledged, and returns its offset.
    pub(super) async fn write(&mut self, id: PartitionId, batch: Bytes, value: &str) -> Result<i64, Failure> {
        let request =
            ProduceRequest { transactional_id: Some(self.client.who.clone()), ..produce_request(id, batch) };
        loop {
            match self.try_write(id, &request, value).await {
                Err(Failure::Passes) => self.client.pause(BACKOFF).await,
                written => return written,
            }
        }
    }

    async fn try_write(
        &mut self,
        id: PartitionId,
        request: &ProduceRequest,
        value: &str,
    ) -> Result<i64, Failure> {
        let leader = self.client.leader(id).await.map_err(|Lost| Failure::Passes)?;
        let judged = match self.client.call(leader.node, request).await.map(|answer| base_offset(&answer)) {
            // The leader does not know its successor.
            Ok(Err(ErrorCode::OutOfOrderSequenceNumber)) | Err(Lost) => Err(Failure::Passes),
            Ok(told) => {
                self.judge(value, told.err().map_or(0, |error| error.code())).map(|()| told.unwrap_or(-1))
            }
        };
        judged.inspect_err(|_| self.client.doubt_leader(id))
    }

    /// Ends the transaction; returns the producer id and epoch after it.
    pub(super) async fn end(&mut self, producer: Producer, commits: bool) -> Result<Producer, Failure> {
        loop {
            match self.try_end(producer, commits).await {
                Err(Failure::Passes) => self.client.pause(BACKOFF).await,
                ended => return ended,
            }
        }
    }

    async fn try_end(&mut self, producer: Producer, commits: bool) -> Result<Producer, Failure> {
        let request = EndTxnRequest {
            transactional_id: self.client.who.clone(),
            producer_id: producer.id,
            producer_epoch: producer.epoch,
            committed: commits,
            ..Default::default()
        };
        let response = self.ask(&request).await?;
        self.judge(if commits { "commits" } else { "aborts" }, response.error_code)?;
        let (id, epoch) = (response.producer_id, response.producer_epoch);
        Ok(Producer { id, epoch, sequences: [0; 2] })
    }
}

fn partition(cluster: &Cluster, topic: usize) -> PartitionId {
    (cluster.ledger.borrow().single[TOPICS[topic]], 0)
}

/// After the last fault no transaction stays open, and read_committed consumers see whole transactions: all that were
/// acknowledged, and none that was aborted.
pub(super) async fn audit(cluster: &Rc<Cluster>) {
    let mut client = Client::new(cluster, "transaction-audit".to_owned());
    let mut seen = [Vec::new(), Vec::new()];
    for topic in 0..TOPICS.len() {
        let (id, begun) = (partition(cluster, topic), cluster.now());
        while !client.fetch_committed(id, 0).await.is_ok_and(|it| it.last_stable_offset == it.high_watermark)
        {
            if cluster.now() > begun + RECOVERY_MAX {
                let detail = format!("{} after {RECOVERY_MAX:?}", TOPICS[topic]);
                return cluster.fail(Violation::new("last_stable_offsets_move_on", detail));
            }
            client.pause(BACKOFF).await;
        }
        let mut position = 0;
        while !cluster.is_broken() {
            let Ok(data) = client.fetch_committed(id, position).await else { continue };
            match committed(&data, &mut seen[topic]) {
                Ok(next) if next > position => position = next,
                Ok(_) => break,
                Err(detail) => cluster.fail(Violation::new("batches_are_whole", detail)),
            }
        }
    }
    let judged = cluster.ledger.borrow_mut().transactions.seen(&seen);
    cluster.check(judged);
}
