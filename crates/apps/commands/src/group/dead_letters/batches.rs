//! The records that wait to be sent back, and their division into batches: pure rules.

use std::collections::{BTreeMap, VecDeque};

use client::admin::TopicDescription;
use client::producer::partitioner::partition_of_key;
use operations::log_reader::Record;
use types::TopicPartition;

use super::letter_set::{LetterRange, LetterSet};
use super::outcomes::Outcome;

/// The bytes of a batch with several records. The limit is below the default of `max.message.bytes`.
const BATCH_BYTES_MAX: usize = 1_000_000;

/// With `--to`, the records of so many adjacent letters go to one partition if they have no keys.
const STICKY_LETTERS: u64 = 100;

/// Tells the records of one partition apart: the offset, and a hash of key and value. The offset is not enough, because copies with one
/// offset may be of different topics with one name.
pub(super) type Identity = (i64, u64);

/// A record to send.
pub(super) struct Entry {
    /// The letters that name the record, each with its outcome once the record is acknowledged.
    pub(super) letters: Vec<(LetterRange, Outcome)>,
    pub(super) origin: TopicPartition,
    pub(super) identity: Identity,
    pub(super) record: Record,
}

impl Entry {
    /// The original's partition, or a partition of the topic of `--to`.
    fn destination(&self, to: Option<&TopicDescription>) -> TopicPartition {
        let Some(to) = to.filter(|to| *to.name != *self.origin.topic) else { return self.origin.clone() };
        let count = to.partitions.len().max(1);
        let index = match &self.record.key {
            Some(key) => partition_of_key(key, count).0,
            None => {
                let turn = (self.letters[0].0.first.unsigned_abs() / STICKY_LETTERS) as usize % count;
                let led = to.partitions.iter().filter(|it| it.leader.is_some()).cycle().nth(turn);
                led.map_or(0, |it| it.index.0)
            }
        };
        TopicPartition::new(to.name.as_str(), index)
    }
}

/// The letters of all `entries`.
pub(super) fn letters_of(entries: &[Entry]) -> LetterSet {
    entries.iter().flat_map(|entry| &entry.letters).map(|(name, _)| *name).collect()
}

/// The unsent batches of each partition.
pub(super) struct Batches(BTreeMap<TopicPartition, VecDeque<Vec<Entry>>>);

impl Batches {
    /// The records of a batch have the same codec.
    pub(super) fn new(entries: Vec<Entry>, to: Option<&TopicDescription>) -> Self {
        let mut all = Self(BTreeMap::new());
        for entry in entries {
            let queue = all.0.entry(entry.destination(to)).or_default();
            let last = queue.iter_mut().rfind(|batch| batch[0].record.codec == entry.record.codec);
            match last.filter(|batch| bytes_of(batch) + entry.record.memory_bytes() <= BATCH_BYTES_MAX) {
                Some(batch) => batch.push(entry),
                None => queue.push_back(vec![entry]),
            }
        }
        all
    }

    /// Takes the first batch of each partition; `None` if no batch is left. These batches can have the same producer id.
    pub(super) fn take_first(&mut self) -> Option<Vec<(TopicPartition, Vec<Entry>)>> {
        let first =
            self.0.iter_mut().filter_map(|(partition, queue)| Some((partition.clone(), queue.pop_front()?)));
        Some(Vec::from_iter(first)).filter(|first| !first.is_empty())
    }

    /// Puts a batch of several records back as two halves.
    pub(super) fn split(&mut self, partition: TopicPartition, mut batch: Vec<Entry>) {
        let queue = self.0.entry(partition).or_default();
        queue.push_front(batch.split_off(batch.len() / 2));
        queue.push_front(batch);
    }
}

/// The memory that the records of `entries` need.
pub(super) fn bytes_of(entries: &[Entry]) -> usize {
    entries.iter().map(|entry| entry.record.memory_bytes()).sum()
}
