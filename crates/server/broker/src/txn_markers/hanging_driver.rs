//! Ends transactions that are open in a partition's log and unknown to their coordinator (see
//! `transaction_coordinator::KnownTransaction`): after a power cut, the coordinator's log may have lost more than the
//! partition's.
//!
//! *Invariant:* nothing is ended while one shard of the coordinator is not loaded: it may be the one that knows. Nor where
//! `transaction.partition.verification.enable` is off: logs then hold what was never to be known.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{MissedTickBehavior, interval};
use transaction_coordinator::{
    AbortHanging, Decision, HangingEnd, KnownTransaction, OpenInLog, Producer, TransactionReply,
    TransactionRequest, TransactionShard,
};
use types::{Offset, PartitionIndex};

use super::TransactionMarkers;
use super::write::MarkerWrite;
use crate::TRANSACTIONS_TOPIC;
use crate::coordinators::EndOfTransaction;
use crate::partition::Partition;
use crate::partitions::Partitions;

/// How often logs are looked through: one may be opened long after the start.
const LOOK_INTERVAL: Duration = Duration::from_secs(5);

/// A transaction that is open in a log that this broker leads.
struct Open {
    partition: Arc<Partition>,
    first_offset: Offset,
    /// Epoch of the coordinator that wrote the producer's last marker there.
    coordinator_epoch: i32,
    known_by_log: OpenInLog,
}

impl Open {
    /// Whether it is open still.
    fn is_open(&self) -> bool {
        let producers = self.partition.log().producers();
        producers.iter().any(|entry| entry.current_transaction_first_offset == Some(self.first_offset))
    }
}

/// Looks for hanging transactions until dropped: when a shard of the coordinator begins to answer, and now and then.
#[io::boxed]
pub async fn run_hanging(markers: Arc<TransactionMarkers>) {
    let mut loaded = markers.transactions.shards().loaded();
    let mut ticks = interval(LOOK_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        loaded.mark_unchanged();
        look(&markers).await;
        tokio::select! {
            biased;
            // The sender lives as long as the broker.
            _ = loaded.changed() => {}
            _ = ticks.tick() => {}
        }
    }
}

async fn look(markers: &TransactionMarkers) {
    let image = markers.metadata.image();
    let Some(topic) = image.topics.by_name(TRANSACTIONS_TOPIC) else { return };
    if !markers.partitions.log_dirs().verifies_transactions() {
        return;
    }
    let open = open_transactions(&markers.partitions);
    if open.is_empty() {
        return;
    }
    let asked: Vec<OpenInLog> = open.iter().map(|open| open.known_by_log.clone()).collect();
    let mut known = vec![None; open.len()];
    for shard in topic.partitions.keys() {
        let Ok(looked) = markers.transactions.shards().view(*shard, |it, _| it.known_transactions(&asked))
        else {
            return;
        };
        for (known, here) in known.iter_mut().zip(looked.seen) {
            *known = known.take().or(here.map(|it| (*shard, it)));
        }
    }
    for (open, known) in open.iter().zip(known) {
        match known {
            Some((_, KnownTransaction::Held)) => {}
            Some((shard, _)) => end_known(markers, shard, open).await,
            // A producer id that was not known then never will be: none is given twice.
            None if open.is_open() => {
                report(open, write(markers, open, open.known_by_log.unknown_end()).outcome().await.is_ok());
            }
            None => {}
        }
    }
}

/// Every transaction that is open in a log here.
fn open_transactions(partitions: &Partitions) -> Vec<Open> {
    let mut open = Vec::new();
    for partition in partitions.all() {
        // The transactions in a mirror are those of another cluster.
        if partition.led_epoch().is_none()
            || partition.is_read_only()
            || partition.log().first_unstable_offset().is_none()
        {
            continue;
        }
        for entry in partition.log().producers() {
            let Some(first_offset) = entry.current_transaction_first_offset else { continue };
            open.push(Open {
                partition: partition.clone(),
                first_offset,
                coordinator_epoch: entry.coordinator_epoch,
                known_by_log: OpenInLog {
                    producer: Producer { id: entry.producer_id, epoch: entry.producer_epoch },
                    partition: partition.name().clone(),
                    last_timestamp_ms: entry.last_timestamp_ms,
                },
            });
        }
    }
    open
}

/// Looks again, at the log and at the shard in one moment, in which no partition can join a transaction.
async fn end_known(markers: &TransactionMarkers, shard: PartitionIndex, open: &Open) {
    let judge = |shard: &TransactionShard| {
        let known = shard.known_transactions(std::slice::from_ref(&open.known_by_log)).remove(0);
        match known.filter(|_| open.is_open())? {
            KnownTransaction::Held => None,
            // Written before the shard processes other requests: its producer may start a new transaction here.
            KnownTransaction::Fenced(end) => Some(Ok(write(markers, open, end))),
            KnownTransaction::Current { transactional_id } => Some(Err(transactional_id)),
        }
    };
    match markers.transactions.shards().view(shard, |it, _| judge(it)).ok().and_then(|looked| looked.seen) {
        Some(Ok(written)) => report(open, written.outcome().await.is_ok()),
        Some(Err(transactional_id)) => report(open, abort(markers, open, &transactional_id).await),
        None => {}
    }
}

fn write(markers: &TransactionMarkers, open: &Open, end: HangingEnd) -> MarkerWrite {
    let HangingEnd { producer, coordinator_epoch, decision, version } = end;
    let end = EndOfTransaction {
        producer: (producer.id, producer.epoch),
        is_committed: decision == Decision::Commit,
        coordinator_epoch: coordinator_epoch.0.max(open.coordinator_epoch),
        transaction_version: version.level(),
    };
    markers.write(end, &open.known_by_log.partition)
}

/// Has the coordinator take the partition into the transaction and abort all of it.
async fn abort(markers: &TransactionMarkers, open: &Open, transactional_id: &str) -> bool {
    let server_version = markers.transactions.version();
    let request = |fresh_producer_id| {
        TransactionRequest::AbortHanging(AbortHanging {
            transactional_id: transactional_id.to_owned(),
            open: open.known_by_log.clone(),
            fresh_producer_id,
            server_version,
        })
    };
    let reply = markers.transactions.call_with_producer_id(transactional_id, request).await;
    matches!(reply, Ok(TransactionReply::AbortHanging(Ok(()))))
}

fn report(open: &Open, is_ended: bool) {
    let (partition, producer_id) = (&open.known_by_log.partition, open.known_by_log.producer.id);
    if is_ended {
        tracing::warn!(%partition, %producer_id, first_offset = %open.first_offset, "a transaction that its coordinator had lost is ended");
    } else {
        tracing::debug!(%partition, %producer_id, "a transaction that its coordinator had lost is not ended yet");
    }
}
