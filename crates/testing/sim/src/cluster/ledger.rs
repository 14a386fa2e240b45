//! The common knowledge of a cluster's clients: sent, acknowledged and read records.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use types::Uuid;

use crate::invariants::{self, Reading, Seen, Violation};
use crate::transactions::Transactions;

/// A partition, by its topic's id and its index.
pub(super) type PartitionId = (Uuid, i32);

/// The records of all partitions.
#[derive(Default)]
pub(super) struct Ledger {
    /// Topics that were created, by name.
    pub(super) topics: BTreeMap<String, (Uuid, i32)>,
    /// The topics with one partition for transactions and for the queue, which are checked separately.
    pub(super) single: BTreeMap<String, Uuid>,
    pub(super) transactions: Transactions,
    partitions: BTreeMap<PartitionId, Partition>,
}

/// The knowledge about a partition.
#[derive(Default)]
struct Partition {
    /// Records that were sent, with their timestamps.
    sent: BTreeMap<String, i64>,
    /// Committed records by offset: acknowledged to acks=all, or read.
    known: BTreeMap<i64, String>,
    /// The offset of each of them.
    offsets: BTreeMap<String, i64>,
    /// Records that were acknowledged without an offset.
    duplicates: BTreeSet<String>,
    /// When acks=all was last acknowledged.
    acknowledged_at: Option<Duration>,
}

impl Ledger {
    /// Every partition of every topic for all clients.
    pub(super) fn partitions(&self) -> Vec<PartitionId> {
        let topics = self.topics.values();
        topics.flat_map(|(id, count)| (0..*count).map(|index| (*id, index))).collect()
    }

    /// Whether the topic exists.
    pub(super) fn is_present(&self, (topic, _): PartitionId) -> bool {
        !self.name(topic).is_empty()
    }

    /// The name of a topic that was created.
    pub(super) fn name(&self, id: Uuid) -> &str {
        let topics = self.topics.iter().map(|(name, (topic, _))| (name, topic));
        topics.chain(&self.single).find(|(_, topic)| **topic == id).map_or("", |(name, _)| name)
    }

    /// The readable name of a partition.
    pub(super) fn place(&self, (topic, index): PartitionId) -> String {
        format!("{}-{index}", self.name(topic))
    }

    /// A record is about to be sent.
    pub(super) fn sends(&mut self, id: PartitionId, value: &str, timestamp: i64) {
        self.partitions.entry(id).or_default().sent.insert(value.to_owned(), timestamp);
    }

    /// A record is committed: acknowledged to acks=all, or read.
    pub(super) fn sees(&mut self, id: PartitionId, record: &Seen) -> Result<(), Violation> {
        let place = self.place(id);
        let partition = self.partitions.entry(id).or_default();
        invariants::record_was_sent(&place, Some(&partition.sent), record)?;
        invariants::offset_keeps_its_record(&place, &partition.known, record)?;
        let before = partition.offsets.insert(record.value.clone(), record.offset);
        if let Some(before) = before.filter(|before| *before != record.offset) {
            let detail = format!("{place}: {} is at {before} and at {}", record.value, record.offset);
            return Err(Violation::new("records_are_there_once", detail));
        }
        partition.known.insert(record.offset, record.value.clone());
        Ok(())
    }

    /// Records were acknowledged to acks=all, from `base_offset` on.
    pub(super) fn acknowledged(
        &mut self,
        id: PartitionId,
        base_offset: i64,
        values: &[String],
        now: Duration,
    ) -> Result<(), Violation> {
        self.partitions.entry(id).or_default().acknowledged_at = Some(now);
        for (offset, value) in (base_offset..).zip(values) {
            let sent = &self.partitions.entry(id).or_default().sent;
            let timestamp = sent.get(value).copied().unwrap_or_default();
            self.sees(id, &Seen { offset, timestamp, value: value.clone() })?;
        }
        Ok(())
    }

    /// The leader reports them as duplicates, without their offsets.
    pub(super) fn acknowledged_as_duplicates(&mut self, id: PartitionId, values: &[String], now: Duration) {
        let partition = self.partitions.entry(id).or_default();
        partition.acknowledged_at = Some(now);
        partition.duplicates.extend(values.iter().cloned());
    }

    /// Partitions without an acknowledgement since then.
    pub(super) fn silent_since(&self, since: Duration) -> Vec<PartitionId> {
        let is_silent = |id: &PartitionId| {
            self.partitions.get(id).and_then(|it| it.acknowledged_at).is_none_or(|at| at < since)
        };
        self.partitions().into_iter().filter(is_silent).collect()
    }

    /// A whole partition was read after the last fault.
    pub(super) fn audited(&mut self, id: PartitionId, reading: &Reading) -> Result<(), Violation> {
        let place = self.place(id);
        invariants::offsets_are_dense(&place, reading)?;
        invariants::producers_are_idempotent(&place, &reading.records)?;
        reading.records.iter().try_for_each(|record| self.sees(id, record))?;
        let partition = self.partitions.entry(id).or_default();
        let read: BTreeSet<&String> = reading.records.iter().map(|record| &record.value).collect();
        let promised = partition.known.values().chain(&partition.duplicates);
        match promised.into_iter().find(|value| !read.contains(value)) {
            Some(lost) => {
                let detail = format!("{place}: {lost} is gone, the log ends at {}", reading.high_watermark);
                Err(Violation::new("acknowledged_records_stay", detail))
            }
            None => Ok(()),
        }
    }
}
