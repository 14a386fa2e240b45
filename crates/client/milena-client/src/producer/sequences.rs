//! The producer id, and the next sequence number of each partition (KIP-98).
//!
//! Brokers accept the batches of a partition only if their sequence numbers have no gap. If a batch fails
//! that may have been written, the producer does not know which number the broker expects, and later batches
//! have their numbers already. It then gets a new producer id, with which the numbers of all partitions start
//! at 0.

use std::collections::BTreeMap;
use std::time::Duration;

use tokio::time::Instant;
use types::{ProducerEpoch, ProducerId, Sequence, TopicPartition};

use crate::producer::batch::ProducerState;

/// A producer is certainly known to the broker for this time after its last batch. Brokers forget a producer
/// that writes nothing for `producer.id.expiration.ms` (default: one day), and then accept any sequence
/// number.
const KNOWN: Duration = Duration::from_secs(300);

/// The current producer id and the sequence numbers of the partitions.
#[derive(Debug, Default)]
pub(crate) struct Sequences {
    producer: Option<(ProducerId, ProducerEpoch)>,
    next: BTreeMap<TopicPartition, Sequence>,
    /// The sequence number after the last acknowledged record, which the broker expects next.
    expected: BTreeMap<TopicPartition, Sequence>,
    /// The last acknowledged records, including those with an earlier producer id.
    acknowledged: BTreeMap<TopicPartition, Acknowledged>,
}

#[derive(Clone, Copy, Debug)]
struct Acknowledged {
    /// The sequence number after the last acknowledged record, with its producer id and epoch.
    end: ProducerState,
    last_at: Instant,
}

impl Sequences {
    /// Whether there is a producer id, so that batches can get sequence numbers.
    pub(crate) const fn has_producer(&self) -> bool {
        self.producer.is_some()
    }

    /// Sets a new producer id or epoch. The sequence numbers of all partitions start at 0.
    pub(crate) fn begin(&mut self, id: ProducerId, epoch: ProducerEpoch) {
        self.producer = Some((id, epoch));
        self.next.clear();
        self.expected.clear();
    }

    /// Discards the producer id: new batches need another one.
    pub(crate) fn abandon(&mut self) {
        self.producer = None;
        self.next.clear();
        self.expected.clear();
    }

    /// Whether `producer` is the current producer id and epoch.
    pub(crate) fn are_of(&self, producer: (ProducerId, ProducerEpoch)) -> bool {
        self.producer == Some(producer)
    }

    /// Assigns sequence numbers to the next `count` records of a partition; `None` without a producer id.
    pub(crate) fn take(&mut self, partition: &TopicPartition, count: i32) -> Option<ProducerState> {
        let (id, epoch) = self.producer?;
        let next = self.next.entry(partition.clone()).or_default();
        let base_sequence = *next;
        *next = base_sequence.plus(count);
        Some(ProducerState { id, epoch, base_sequence })
    }

    /// Releases the sequence numbers of a batch that failed and was certainly not written, so that the next
    /// batch can use them. Returns false if later batches have sequence numbers already.
    pub(crate) fn give_back(
        &mut self,
        partition: &TopicPartition,
        state: &ProducerState,
        count: i32,
    ) -> bool {
        let is_last = self.next.get(partition) == Some(&state.base_sequence.plus(count));
        if is_last {
            self.next.insert(partition.clone(), state.base_sequence);
        }
        is_last
    }

    /// Stores that the broker has acknowledged these records.
    pub(crate) fn acknowledged(
        &mut self,
        partition: &TopicPartition,
        state: &ProducerState,
        count: i32,
        now: Instant,
    ) {
        let before = self.acknowledged.get(partition).map(|acknowledged| acknowledged.end);
        let has_newer = before.is_some_and(|end| self.is_current(&end));
        // If a response was lost, the retried batch may be acknowledged after later batches.
        let is_last = (self.is_current(state) || !has_newer) && !self.is_followed(partition, state, count);
        let end = ProducerState { base_sequence: state.base_sequence.plus(count), ..*state };
        if is_last && self.is_current(state) {
            self.expected.insert(partition.clone(), end.base_sequence);
        }
        let end = before.filter(|_| !is_last).unwrap_or(end);
        self.acknowledged.insert(partition.clone(), Acknowledged { end, last_at: now });
    }

    /// Whether later records of the same producer epoch are acknowledged. Then these records are written,
    /// too, because brokers accept no gap.
    pub(crate) fn is_followed(&self, partition: &TopicPartition, state: &ProducerState, count: i32) -> bool {
        let Some(Acknowledged { end, .. }) = self.acknowledged.get(partition) else { return false };
        // After 2^31 − 1, sequence numbers start at 0 again.
        let ahead = end.base_sequence.0.wrapping_sub(state.base_sequence.plus(count).0) & i32::MAX;
        (end.id, end.epoch) == (state.id, state.epoch) && (1..=i32::MAX / 2).contains(&ahead)
    }

    /// Whether the broker knows the current producer id in this partition. It then rejects batches that would
    /// leave a gap, so that several batches can be in flight.
    pub(crate) fn is_established(&self, partition: &TopicPartition, now: Instant) -> bool {
        let is_known = |acknowledged: &Acknowledged| now.duration_since(acknowledged.last_at) < KNOWN;
        self.expected.contains_key(partition) && self.acknowledged.get(partition).is_some_and(is_known)
    }

    /// Whether earlier records of the partition are not acknowledged yet.
    pub(crate) fn is_ahead(&self, partition: &TopicPartition, state: &ProducerState) -> bool {
        let expected = self.expected.get(partition).copied().unwrap_or_default();
        self.is_current(state) && state.base_sequence != expected
    }

    /// Whether `state` has the current producer id and epoch.
    pub(crate) fn is_current(&self, state: &ProducerState) -> bool {
        self.producer == Some((state.id, state.epoch))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_others_follow_is_written_whatever_its_broker_remembers() {
        let mut sequences = Sequences::default();
        let partition = TopicPartition::new("t", 0);
        sequences.begin(ProducerId(7), ProducerEpoch(0));
        let batches: Vec<ProducerState> =
            (0..8).map(|_| sequences.take(&partition, 1).expect("there is a producer id")).collect();
        let now = Instant::now();
        for acknowledged in [0, 2, 3, 4, 5, 6] {
            sequences.acknowledged(&partition, &batches[acknowledged], 1, now);
        }
        sequences.abandon();
        sequences.begin(ProducerId(8), ProducerEpoch(0));
        let is_followed = |batch: usize| sequences.is_followed(&partition, &batches[batch], 1);
        assert!(is_followed(1) && !is_followed(6) && !is_followed(7));
    }

    #[test]
    fn sequences_count_records_per_partition_and_restart_with_a_new_id() {
        let mut sequences = Sequences::default();
        let (a, b) = (TopicPartition::new("t", 0), TopicPartition::new("t", 1));
        assert_eq!(sequences.take(&a, 3), None);
        sequences.begin(ProducerId(7), ProducerEpoch(0));
        let base = |state: Option<ProducerState>| state.map(|state| state.base_sequence.0);
        assert_eq!(base(sequences.take(&a, 3)), Some(0));
        assert_eq!(base(sequences.take(&a, 2)), Some(3));
        assert_eq!(base(sequences.take(&b, 2)), Some(0));
        let refused = sequences.take(&b, 9).expect("there is a producer id");
        assert!(sequences.give_back(&b, &refused, 9));
        let again = sequences.take(&b, 1).expect("there is a producer id");
        assert_eq!(again.base_sequence.0, 2);
        assert_eq!(base(sequences.take(&b, 1)), Some(3));
        assert!(!sequences.give_back(&b, &again, 1), "another is numbered after it");
        let now = Instant::now();
        assert!(!sequences.is_established(&b, now));
        sequences.acknowledged(&b, &again, 1, now);
        assert!(sequences.is_established(&b, now));
        assert!(!sequences.is_established(&b, now + KNOWN), "the broker may have forgotten it");
        assert!(sequences.is_ahead(&b, &ProducerState { base_sequence: Sequence(4), ..again }));
        sequences.acknowledged(&b, &ProducerState { base_sequence: Sequence(0), ..again }, 2, now);
        assert!(!sequences.is_ahead(&b, &ProducerState { base_sequence: Sequence(3), ..again }));
        for quarter in 0..4 {
            sequences.acknowledged(
                &a,
                &ProducerState { base_sequence: Sequence(quarter << 29), ..again },
                1 << 29,
                now,
            );
        }
        assert!(
            !sequences.is_ahead(&a, &ProducerState { base_sequence: Sequence(0), ..again }),
            "all around"
        );
        sequences.abandon();
        assert_eq!(sequences.take(&a, 1), None);
        sequences.begin(ProducerId(8), ProducerEpoch(0));
        assert_eq!(base(sequences.take(&a, 1)), Some(0));
    }
}
