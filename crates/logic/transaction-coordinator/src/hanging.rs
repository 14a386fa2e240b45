//! Transactions that are open in a partition's log, but that no coordinator will end, because the coordinator's log has
//! lost its records, as after a power failure. Consumers with `read_committed` stop there until it is ended.
//!
//! A partition joins a transaction before the first record of the transaction is appended there, and leaves it after
//! the marker. Therefore a transaction that is open in a log while the partition is not in the coordinator's
//! transaction hangs. The repair depends on whether its producer may still write to it:
//!
//! | the coordinator has | the client | repair |
//! |---|---|---|
//! | no producer with this id | can no longer end anything | an abort marker |
//! | a later epoch of the producer | is fenced | a marker, of the later epoch: its own new transaction stays |
//! | the same epoch, and an end later than the records: the log has lost the marker | may begin a new transaction | a marker with the known decision |
//! | the same epoch, or an earlier one: it has lost the latest | may continue, and could get a false success | the partition joins the transaction, which is aborted: the client is fenced, and no epoch is used twice |

use std::collections::BTreeMap;

use coordinator::Now;
use types::{LeaderEpoch, ProducerId, TopicPartition, TransactionVersion};

use crate::shard::TransactionStep;
use crate::{Decision, Producer, Transaction, TransactionError, TransactionShard};

/// A transaction that is open in the log of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenInLog {
    /// The last producer that wrote there.
    pub producer: Producer,
    /// The partition.
    pub partition: TopicPartition,
    /// When its last records were created, in milliseconds by their timestamps.
    pub last_timestamp_ms: i64,
}

/// A shard's view of a transaction that is open in a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KnownTransaction {
    /// The partition is in the shard's transaction, or its transaction is ending: there is nothing to repair.
    Held,
    /// Its producer is fenced, or has received its end: a marker ends it.
    Fenced(HangingEnd),
    /// Its producer is not fenced: [`AbortHanging`] ends it.
    Current {
        /// The transactional id.
        transactional_id: String,
    },
}

/// The marker that ends a hanging transaction in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HangingEnd {
    /// The producer, for the marker.
    pub producer: Producer,
    /// The coordinator's epoch, for the marker.
    pub coordinator_epoch: LeaderEpoch,
    /// Abort, unless it is known to have been committed.
    pub decision: Decision,
    /// Under V2, a partition accepts the marker only if it has no records with this epoch.
    pub version: TransactionVersion,
}

/// Ends a transaction of a producer that may still be running.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AbortHanging {
    /// The transactional id.
    pub transactional_id: String,
    /// The partition.
    pub open: OpenInLog,
    /// An unused producer id, if one is required.
    pub fresh_producer_id: Option<ProducerId>,
    /// The cluster's `transaction.version`.
    pub server_version: TransactionVersion,
}

impl OpenInLog {
    /// The marker for a transaction whose producer id is unknown to every coordinator.
    pub fn unknown_end(&self) -> HangingEnd {
        HangingEnd {
            producer: self.producer,
            coordinator_epoch: LeaderEpoch(0),
            decision: Decision::Abort,
            version: TransactionVersion::V0,
        }
    }
}

impl TransactionShard {
    /// The shard's view of each of these; `None` if no transactional id here has or had the producer id.
    pub fn known_transactions(&self, open: &[OpenInLog]) -> Vec<Option<KnownTransaction>> {
        let mut known: Vec<Option<KnownTransaction>> = vec![None; open.len()];
        let mut by_producer: BTreeMap<ProducerId, Vec<usize>> = BTreeMap::new();
        for (at, open) in open.iter().enumerate() {
            by_producer.entry(open.producer.id).or_default().push(at);
        }
        for (id, transaction) in self.transactions() {
            let ids = [transaction.producer.id, transaction.previous_producer_id];
            for at in ids.iter().filter_map(|id| by_producer.get(id)).flatten() {
                known[*at] = Some(self.known_transaction(id, transaction, &open[*at]));
            }
        }
        known
    }

    fn known_transaction(&self, id: &str, known: &Transaction, open: &OpenInLog) -> KnownTransaction {
        if holds(known, &open.partition) {
            return KnownTransaction::Held;
        }
        if may_be_current(known, open) {
            return match lost_end(known, open) {
                Some(decision) => KnownTransaction::Fenced(HangingEnd {
                    coordinator_epoch: self.coordinator_epoch,
                    decision,
                    ..open.unknown_end()
                }),
                None => KnownTransaction::Current { transactional_id: id.to_owned() },
            };
        }
        let mut end = HangingEnd { coordinator_epoch: self.coordinator_epoch, ..open.unknown_end() };
        if known.producer.id == open.producer.id {
            (end.producer, end.version) = (known.producer, TransactionVersion::V2);
        }
        // At V2 the epoch rose with the end of this transaction, or with an InitProducerId that found no open one.
        if known.client_version.bumps_epochs() && is_next(known.producer, open.producer) {
            end.decision = known.decision().unwrap_or(Decision::Abort);
        }
        KnownTransaction::Fenced(end)
    }

    /// If the transaction has ended in the meantime, or now contains the partition, there is nothing to do.
    pub(crate) fn abort_hanging(
        &mut self,
        request: &AbortHanging,
        now: Now,
        step: &mut TransactionStep,
    ) -> Result<(), TransactionError> {
        let AbortHanging { transactional_id, open, fresh_producer_id, server_version } = request;
        let Some(entry) = self.transactions.get(transactional_id) else { return Ok(()) };
        let known = &entry.transaction;
        let hangs = may_be_current(known, open) && !holds(known, &open.partition);
        if !hangs || lost_end(known, open).is_some() {
            return Ok(());
        }
        let mut joined = known.with_partitions(&[open.partition.clone()].into(), known.client_version, now);
        joined.producer = open.producer;
        let aborted = joined.fenced(*fresh_producer_id, *server_version, now)?;
        self.decide(transactional_id, aborted, *server_version, now, step)
    }
}

/// Whether the coordinator will end the transaction in this partition; if an end is in progress, the driver repeats the
/// question.
fn holds(known: &Transaction, partition: &TopicPartition) -> bool {
    known.state.is_prepared() || known.partitions.contains(partition)
}

/// Whether no later producer is known.
fn may_be_current(known: &Transaction, open: &OpenInLog) -> bool {
    known.producer.id == open.producer.id && known.producer.epoch <= open.producer.epoch
}

/// How the transaction has ended, if it is the last one of the coordinator. Below V2, its end leaves the producer's
/// epoch unchanged; only the time distinguishes it from the next transaction. Records may have earlier times than their transaction,
/// from elsewhere: what was acknowledged as committed counts for more than what nobody has decided.
fn lost_end(known: &Transaction, open: &OpenInLog) -> Option<Decision> {
    let is_last = known.producer == open.producer && open.last_timestamp_ms <= known.updated_at_ms;
    known.decision().filter(|_| is_last)
}

fn is_next(producer: Producer, before: Producer) -> bool {
    producer.id == before.id && i32::from(producer.epoch.0) == i32::from(before.epoch.0) + 1
}

#[cfg(test)]
#[path = "hanging_test.rs"]
mod tests;
