//! The clients' history: their requests, the promises that they received, and what they read.

use std::collections::{BTreeMap, BTreeSet};

use types::Uuid;

use crate::groups::{CommitId, Groups, Place};
use crate::invariants::{self, Reading, Seen, Violation};
use crate::keyed::{Keyed, keyed};
use crate::transactions::Transactions;

/// The common knowledge of all clients of a run.
#[derive(Debug, Default)]
pub(crate) struct History {
    /// Topics by id, including deleted ones.
    pub(crate) topics: BTreeMap<Uuid, Topic>,
    /// Names whose creation was requested but not answered, with their number of partitions.
    pub(crate) uncertain_names: BTreeMap<String, (TopicKind, usize)>,
    /// Records that were sent, by the topic's name (which may have been created again) and the partition: values and
    /// timestamps.
    pub(crate) sent: BTreeMap<(String, i32), BTreeMap<String, i64>>,
    /// Assigned producer ids.
    pub(crate) producer_ids: BTreeSet<i64>,
    pub(crate) groups: Groups,
    pub(crate) transactions: Transactions,
}

/// A topic's settings, as far as they affect promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TopicKind {
    /// `flush.messages=1`: acknowledged records survive a power failure even with `page-cache`.
    pub(crate) is_flushed: bool,
    /// Old segments are deleted.
    pub(crate) has_retention: bool,
    /// The last record of each key is kept.
    pub(crate) compaction: Option<Compaction>,
}

/// How a topic is compacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Compaction {
    /// Tombstones are kept for longer than a run.
    TombstonesStay,
    /// Tombstones may be removed, and with them all records of their keys.
    TombstonesGo,
}

/// A topic from a response.
#[derive(Debug)]
pub(crate) struct Topic {
    pub(crate) name: String,
    pub(crate) kind: TopicKind,
    pub(crate) fate: TopicState,
    pub(crate) partitions: Vec<Partition>,
    /// The highest number of partitions that was ever requested.
    pub(crate) partitions_asked: usize,
}

/// Whether a topic exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TopicState {
    /// Created, without a request for deletion.
    Present,
    /// The deletion was requested but not answered.
    Uncertain,
    /// The deletion was acknowledged.
    Deleted,
}

/// The state of the disk during an audit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiskState {
    Works,
    /// Unflushed records are not visible, but exist anyway.
    Fails,
}

/// The knowledge about a partition.
#[derive(Debug, Default)]
pub(crate) struct Partition {
    /// Records that were acknowledged or read, by offset: their values.
    pub(crate) known: BTreeMap<i64, String>,
    /// Every record below survives the death of the process.
    pub(crate) promised_end: i64,
    /// Every record below survives a power failure even with `page-cache`.
    pub(crate) durable_end: i64,
    /// The highest offset of a request to delete records.
    pub(crate) start_asked: i64,
    pub(crate) leader_epoch: i32,
    /// How often unsynced data may have been lost.
    pub(crate) losses: u64,
}

impl History {
    /// A power failure of a node that acknowledges before it syncs: those promises are void.
    pub(crate) fn unsynced_is_lost(&mut self) {
        self.groups.unsynced_is_lost();
        self.transactions.unsynced_is_lost();
        for partition in self.topics.values_mut().flat_map(|topic| &mut topic.partitions) {
            partition.promised_end = partition.durable_end;
            partition.losses += 1;
        }
    }

    /// Topics that clients may use.
    pub(crate) fn present(&self) -> Vec<(Uuid, String, usize)> {
        let present = self.topics.iter().filter(|(_, topic)| topic.fate == TopicState::Present);
        present.map(|(id, topic)| (*id, topic.name.clone(), topic.partitions.len())).collect()
    }

    /// A topic was created with this id.
    pub(crate) fn created(&mut self, id: Uuid, name: &str, kind: TopicKind, partitions: usize) {
        self.uncertain_names.remove(name);
        let topic = self.topics.entry(id).or_insert_with(|| Topic {
            name: name.to_owned(),
            kind,
            fate: TopicState::Present,
            partitions: Vec::new(),
            partitions_asked: partitions,
        });
        topic.grow(partitions);
    }

    pub(crate) fn is_present(&self, id: Uuid) -> bool {
        self.topics.get(&id).is_some_and(|topic| topic.fate == TopicState::Present)
    }

    /// A commit is about to be requested. By name, it affects the current topic with this name, even if the client
    /// means a deleted one and does not know the new one. A topic whose deletion was not answered may still be the current one.
    pub(crate) fn commit_begins(&mut self, place: &Place, offset: i64, is_by_name: bool) -> CommitId {
        let named =
            |fate| self.topics.iter().find(|(_, topic)| topic.fate == fate && topic.name == place.name);
        let current = named(TopicState::Present).or_else(|| named(TopicState::Uncertain));
        let topic = current.filter(|_| is_by_name).map_or(place.topic, |(id, _)| *id);
        self.groups.commits.begins(&Place { topic, ..place.clone() }, offset)
    }

    pub(crate) fn is_compacted(&self, id: Uuid) -> bool {
        self.topics.get(&id).is_some_and(|topic| topic.kind.compaction.is_some())
    }

    pub(crate) fn is_deleted(&self, id: Uuid) -> bool {
        self.topics.get(&id).is_some_and(|topic| topic.fate == TopicState::Deleted)
    }

    pub(crate) fn set_fate(&mut self, id: Uuid, fate: TopicState) {
        if let Some(topic) = self.topics.get_mut(&id) {
            topic.fate = fate;
        }
    }

    /// Names of topics that were deleted, which can be used again.
    pub(crate) fn freed_names(&self) -> Vec<String> {
        let taken: BTreeSet<&String> = (self.topics.values())
            .filter(|topic| topic.fate != TopicState::Deleted)
            .map(|topic| &topic.name)
            .chain(self.uncertain_names.keys())
            .collect();
        let deleted: BTreeSet<&String> = self.topics.values().map(|topic| &topic.name).collect();
        deleted.difference(&taken).map(|name| (*name).clone()).collect()
    }

    /// A topic may now have so many partitions.
    pub(crate) fn asks_for_partitions(&mut self, id: Uuid, count: usize) {
        if let Some(topic) = self.topics.get_mut(&id) {
            topic.partitions_asked = topic.partitions_asked.max(count);
        }
    }

    /// A topic now has so many partitions.
    pub(crate) fn has_partitions(&mut self, id: Uuid, count: usize) {
        if let Some(topic) = self.topics.get_mut(&id) {
            topic.grow(count);
        }
    }

    pub(crate) fn partition(&mut self, id: Uuid, index: i32) -> Option<(TopicKind, &mut Partition)> {
        let topic = self.topics.get_mut(&id)?;
        Some((topic.kind, topic.partitions.get_mut(usize::try_from(index).ok()?)?))
    }

    /// A record is about to be sent.
    pub(crate) fn sends(&mut self, name: &str, index: i32, value: &str, timestamp: i64) {
        self.sent.entry((name.to_owned(), index)).or_default().insert(value.to_owned(), timestamp);
    }

    /// A record was acknowledged or read; checks its position, and stores it.
    pub(crate) fn sees(&mut self, id: Uuid, index: i32, record: &Seen) -> Result<(), Violation> {
        let Some(topic) = self.topics.get_mut(&id) else { return Ok(()) };
        let place = format!("{}-{index}", topic.name);
        let Some(partition) = topic.partitions.get_mut(index as usize) else { return Ok(()) };
        let sent = self.sent.get(&(topic.name.clone(), index));
        invariants::record_was_sent(&place, sent, record)?;
        invariants::offset_keeps_its_record(&place, &partition.known, record)?;
        partition.known.insert(record.offset, record.value.clone());
        partition.promised_end = partition.promised_end.max(record.offset + 1);
        Ok(())
    }

    /// A record was acknowledged.
    pub(crate) fn acknowledged(&mut self, id: Uuid, index: i32, record: &Seen) -> Result<(), Violation> {
        self.sees(id, index, record)?;
        if let Some((kind, partition)) = self.partition(id, index)
            && kind.is_flushed
        {
            partition.durable_end = partition.durable_end.max(record.offset + 1);
        }
        Ok(())
    }

    /// Keys whose last record may be unknown and invisible: a tombstone that was removed again, or, on a failing disk,
    /// a record that could not be flushed.
    fn unseen_keys(
        &self,
        name: &str,
        index: i32,
        (compaction, disk): (Compaction, DiskState),
        known: &BTreeMap<i64, String>,
        records: &[Seen],
    ) -> BTreeSet<String> {
        let seen: BTreeSet<&String> = known.values().chain(records.iter().map(|it| &it.value)).collect();
        let sent = self.sent.get(&(name.to_owned(), index)).into_iter().flat_map(BTreeMap::keys);
        let unseen = sent.filter(|text| !seen.contains(text)).filter_map(|text| keyed(text));
        let may_be_gone = |it: &Keyed<'_>| match disk {
            DiskState::Works => compaction == Compaction::TombstonesGo && it.is_tombstone,
            DiskState::Fails => true,
        };
        unseen.filter(may_be_gone).map(|it| it.key.to_owned()).collect()
    }

    /// A whole partition was read just after a start.
    pub(crate) fn audited(
        &mut self,
        id: Uuid,
        index: i32,
        reading: &Reading,
        disk: DiskState,
    ) -> Result<(), Violation> {
        let Some(name) = self.topics.get(&id).map(|topic| topic.name.clone()) else { return Ok(()) };
        let Some((kind, partition)) = self.partition(id, index) else { return Ok(()) };
        let place = format!("{name}-{index}");
        if disk == DiskState::Works {
            invariants::nothing_promised_is_lost(&place, partition, reading.high_watermark)?;
        }
        invariants::log_start_moves_on_request(&place, kind, partition, reading.log_start)?;
        if kind.compaction.is_none() {
            invariants::offsets_are_dense(&place, reading)?;
        }
        invariants::producers_are_idempotent(&place, &reading.records)?;
        // Only records that a power failure made void are after the end.
        partition.promised_end = partition.promised_end.max(reading.high_watermark);
        drop(partition.known.split_off(&partition.promised_end));
        if let Some(compaction) = kind.compaction {
            let known = partition.known.clone();
            let unseen = self.unseen_keys(&name, index, (compaction, disk), &known, &reading.records);
            invariants::offsets_ascend(&place, reading)?;
            invariants::last_record_of_each_key_stays(&place, compaction, &known, &unseen, reading)?;
        }
        reading.records.iter().try_for_each(|record| self.sees(id, index, record))
    }
}

impl Topic {
    /// Ensures that there are at least so many partitions.
    pub(crate) fn grow(&mut self, partitions: usize) {
        self.partitions_asked = self.partitions_asked.max(partitions);
        while self.partitions.len() < partitions {
            self.partitions.push(Partition::default());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_commit_by_name_reaches_the_topic_that_was_made_anew() {
        let mut history = History::default();
        let kind = TopicKind { is_flushed: true, has_retention: false, compaction: None };
        let place = |topic| Place { group: "g".to_owned(), topic, name: "t".to_owned(), partition: 0 };
        let (older, newer) = (Uuid::from_halves(0, 9), Uuid::from_halves(0, 1));
        history.created(older, "t", kind, 1);
        history.set_fate(older, TopicState::Deleted);
        history.created(newer, "t", kind, 1);
        let first = history.commit_begins(&place(newer), 5, false);
        history.groups.commits.acknowledged(first);
        history.set_fate(newer, TopicState::Uncertain);
        let late = history.commit_begins(&place(older), 7, true);
        history.groups.commits.acknowledged(late);
        let mut is_kept = |offset, id: CommitId| {
            let since = history.groups.commits.read_begins();
            history.groups.commits.read(&place(newer), since, Some((offset, &id.metadata()))).is_ok()
        };
        assert!(is_kept(7, late), "it overwrites what the new topic's reader committed");
        assert!(!is_kept(5, first));
    }
}
