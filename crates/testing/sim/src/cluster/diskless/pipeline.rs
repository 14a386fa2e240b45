//! A producer with up to five requests for one partition in flight. They may be in different objects, whose uploads end in any order, and on
//! both sides of a switch.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::messages::produce_request::ProduceRequest;
use types::ErrorCode;

use super::plan::any;
use crate::actors::batch::{Sender, build, codec};
use crate::cluster::calls::{base_offset, produce_request};
use crate::cluster::client::{Client, Lost};
use crate::cluster::ledger::PartitionId;
use crate::cluster::whole::led_epoch;
use crate::invariants::{Violation, never_falls};

/// It waits until a store counts as away.
const TIMEOUT: Duration = Duration::from_secs(7);
const BACKOFF: Duration = Duration::from_millis(60);

pub(super) struct Pipeline {
    client: Client,
    producer_id: Option<i64>,
    sequences: BTreeMap<PartitionId, i32>,
    number: u64,
}

/// The values of a batch, and its request.
type Batch = (Vec<String>, ProduceRequest);

impl Pipeline {
    pub(super) fn new(client: Client) -> Self {
        Self { client, producer_id: None, sequences: BTreeMap::new(), number: 0 }
    }

    /// Sends each batch until it is acknowledged.
    pub(super) async fn run_idempotent(mut self) {
        while self.producer_id.is_none() {
            self.client.pause(BACKOFF).await;
            self.producer_id = self.client.ask_producer_id().await.ok();
        }
        self.run().await;
    }

    /// Without a producer id, each batch is sent once.
    pub(super) async fn run(mut self) {
        let cluster = self.client.cluster.clone();
        while !cluster.is_ending.get() {
            self.client.pause(2 * cluster.plan.pause).await;
            let id = any(&self.client.entropy, &cluster.ledger.borrow().partitions());
            // As in Kafka, a broker that becomes the leader between two requests takes any sequence of a new producer.
            let count = if self.sequences.contains_key(&id) { 1 + self.client.entropy.below(5) } else { 1 };
            let mut batches: Vec<_> = (0..count).map(|_| self.draw(id)).collect();
            while self.send(id, &mut batches).await.is_err() {
                self.client.doubt_leader(id);
                self.client.pause(BACKOFF).await;
                if self.producer_id.is_none() {
                    break;
                }
            }
        }
    }

    fn draw(&mut self, id: PartitionId) -> Batch {
        let Client { cluster, who, entropy, .. } = &self.client;
        let (timestamp, first) = (cluster.clock().now_ms(), self.number);
        self.number += 1 + entropy.below(2);
        // Batches of equal size fit the pointers of each other.
        let values: Vec<_> = (first..self.number).map(|number| format!("{who}-{number}-xxxxxxxx")).collect();
        values.iter().for_each(|value| cluster.ledger.borrow_mut().sends(id, value, timestamp));
        let sequence = self.sequences.entry(id).or_default();
        let sender = self.producer_id.map(|producer_id| Sender { producer_id, base_sequence: *sequence });
        *sequence += values.len() as i32;
        let request = produce_request(id, build(&values, timestamp, sender, codec(entropy)));
        (values, request)
    }

    /// Sends all batches, and removes those that are acknowledged. `Lost` if any is left.
    async fn send(&mut self, id: PartitionId, batches: &mut Vec<Batch>) -> Result<(), Lost> {
        let (node, cluster) = (self.client.leader(id).await?.node, self.client.cluster.clone());
        let (place, mut answers) =
            (format!("{} of node {node}", cluster.ledger.borrow().place(id)), Vec::new());
        for (_, request) in batches.iter() {
            answers.push(self.client.begin(node, request, TIMEOUT).await?);
            self.client.pause(any(&self.client.entropy, &[Duration::ZERO, BACKOFF / 2])).await;
        }
        let (mut last, mut out_of_order) = (-1, 0);
        for ((values, request), answer) in std::mem::take(batches).into_iter().zip(answers) {
            let outcome = answer.await.unwrap_or(Err(Lost)).map(|answer| base_offset(&answer));
            self.client.tell(&format!("{} to {place}: {outcome:?}", values[0]));
            match outcome {
                Ok(Ok(offset)) => {
                    cluster.check(never_falls(
                        "batches_keep_their_order",
                        &place,
                        std::mem::replace(&mut last, offset),
                        offset,
                    ));
                    cluster.check(cluster.ledger.borrow_mut().acknowledged(
                        id,
                        offset,
                        &values,
                        cluster.now(),
                    ));
                    cluster.counts.borrow_mut().records_acknowledged += values.len() as u64;
                    if self.client.zone.is_some() && led_epoch(&cluster, node, id).is_none() {
                        cluster.counts.borrow_mut().batches_at_stand_ins += 1;
                    }
                    // A producer snapshot has only the last batch, as in Kafka. The batches before an acknowledged one must be in the log.
                    if std::mem::take(&mut out_of_order) == batches.len() {
                        for (values, _) in batches.drain(..) {
                            cluster.ledger.borrow_mut().acknowledged_as_duplicates(
                                id,
                                &values,
                                cluster.now(),
                            );
                        }
                    }
                    continue;
                }
                Ok(Err(ErrorCode::DuplicateSequenceNumber)) => {
                    cluster.ledger.borrow_mut().acknowledged_as_duplicates(id, &values, cluster.now());
                    continue;
                }
                Ok(Err(ErrorCode::OutOfOrderSequenceNumber)) => out_of_order += 1,
                Ok(Err(error)) if error.is_retriable() => {}
                Ok(Err(error)) => cluster.fail(Violation::new(
                    "producers_go_on",
                    format!("{place} refuses {}: {}", values[0], error.name()),
                )),
                Err(Lost) => self.client.disconnect(node),
            }
            batches.push((values, request));
        }
        batches.is_empty().then_some(()).ok_or(Lost)
    }
}
