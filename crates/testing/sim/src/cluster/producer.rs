//! Producers, with and without a producer id.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use record::Compression;
use types::ErrorCode;

use super::client::{Client, Lost, error_code};
use super::ledger::PartitionId;
use crate::actors::batch::{Sender, build};
use crate::invariants::Violation;

/// How long a leader waits for its followers before it answers.
const TIMEOUT_MS: i32 = 1_000;
/// The pause between two attempts.
const BACKOFF: Duration = Duration::from_millis(30);

/// The guarantees of a producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// Each batch is sent until it is acknowledged, with a sequence (KIP-98).
    Idempotent,
    /// Each batch is sent once, with acks=all.
    Plain,
    /// Each batch is sent once, with acks=1: acknowledged records may be lost.
    LeaderOnly,
}

/// A producer.
pub(super) struct Producer {
    client: Client,
    kind: Kind,
    producer_id: Option<i64>,
    sequences: BTreeMap<PartitionId, i32>,
    number: u64,
}

/// A batch in flight.
struct Batch {
    partition: PartitionId,
    values: Vec<String>,
    request: ProduceRequest,
}

impl Producer {
    pub(super) fn new(client: Client, kind: Kind) -> Self {
        Self { client, kind, producer_id: None, sequences: BTreeMap::new(), number: 0 }
    }

    /// Writes until the run ends, and then finishes the batches in flight.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(cluster.plan.pause).await;
            if self.kind == Kind::Idempotent && self.producer_id.is_none() {
                self.producer_id = self.client.ask_producer_id().await.ok();
                continue;
            }
            let batch = self.draw();
            while self.send(&batch).await == Err(Lost) && self.kind == Kind::Idempotent {
                self.client.pause(BACKOFF).await;
                if !cluster.ledger.borrow().is_present(batch.partition) {
                    break;
                }
            }
        }
    }

    fn draw(&mut self) -> Batch {
        let Client { cluster, who, entropy, .. } = &self.client;
        let mut ledger = cluster.ledger.borrow_mut();
        let partitions = ledger.partitions();
        let partition = partitions[entropy.below(partitions.len() as u64) as usize];
        let timestamp = cluster.clock().now_ms();
        let values: Vec<String> = (0..=entropy.below(3))
            .map(|_| {
                self.number += 1;
                format!("{who}-{}-{}", self.number, "x".repeat(entropy.below(30) as usize))
            })
            .collect();
        values.iter().for_each(|value| ledger.sends(partition, value, timestamp));
        let base_sequence = self.sequences.get(&partition).copied().unwrap_or_default();
        let sender = self.producer_id.map(|producer_id| Sender { producer_id, base_sequence });
        let data = PartitionProduceData {
            index: partition.1,
            records: Some(build(&values, timestamp, sender, Compression::None)),
            ..Default::default()
        };
        let topic = TopicProduceData {
            name: ledger.name(partition.0).to_owned(),
            topic_id: partition.0,
            partition_data: vec![data],
            ..Default::default()
        };
        let acks = if self.kind == Kind::LeaderOnly { 1 } else { -1 };
        let request =
            ProduceRequest { acks, timeout_ms: TIMEOUT_MS, topic_data: vec![topic], ..Default::default() };
        Batch { partition, values, request }
    }

    /// One attempt; `Lost` if the batch must be repeated.
    async fn send(&mut self, batch: &Batch) -> Result<(), Lost> {
        let leader = self.client.leader(batch.partition).await?;
        let answer = self.client.call(leader.node, &batch.request).await;
        let told = answer.ok().and_then(|answer| {
            let topic = answer.responses.into_iter().next()?;
            topic.partition_responses.into_iter().next()
        });
        let Some(told) = told else {
            self.client.doubt_leader(batch.partition);
            return Err(Lost);
        };
        let (error, cluster) = (error_code(told.error_code), self.client.cluster.clone());
        let place = cluster.ledger.borrow().place(batch.partition);
        self.client.tell(&format!(
            "{} to {place} of node {}: {} at {}",
            batch.values[0],
            leader.node,
            error.name(),
            told.base_offset
        ));
        match error {
            ErrorCode::None if self.kind == Kind::LeaderOnly => return Ok(()),
            ErrorCode::None => {
                let now = cluster.now();
                let mut ledger = cluster.ledger.borrow_mut();
                cluster.check(ledger.acknowledged(batch.partition, told.base_offset, &batch.values, now));
                cluster.counts.borrow_mut().records_acknowledged += batch.values.len() as u64;
            }
            ErrorCode::DuplicateSequenceNumber => {
                let mut ledger = cluster.ledger.borrow_mut();
                ledger.acknowledged_as_duplicates(batch.partition, &batch.values, cluster.now());
            }
            // A leader that was replaced without its knowledge does not have the batches since then.
            error if error.is_retriable() || error == ErrorCode::OutOfOrderSequenceNumber => {
                self.client.doubt_leader(batch.partition);
                return Err(Lost);
            }
            error => {
                let detail =
                    format!("{}: {place} refuses {}: {}", self.client.who, batch.values[0], error.name());
                cluster.fail(Violation::new("producers_go_on", detail));
            }
        }
        *self.sequences.entry(batch.partition).or_default() += batch.values.len() as i32;
        Ok(())
    }
}
