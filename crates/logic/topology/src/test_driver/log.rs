//! The test driver's replacement for a cluster.

use std::collections::BTreeMap;
use std::rc::Rc;

use types::{Offset, PartitionIndex, TopicPartition};

use crate::engine::{Output, SendError};
use crate::error::{BoxError, Stage, TaskError};
use crate::graph::Destination;
use crate::record::{OwnedRecord, RawRecord, Record};
use crate::task::{Batch, InputOffset};
use crate::topic::Topic;

/// How often a codec may answer "wait" in a row. The driver cannot pause.
const CODEC_ATTEMPTS_MAX: u32 = 1000;

/// The committed records of all topics, and the committed offsets.
#[derive(Default)]
pub(super) struct Log {
    pub partitions: i32,
    pub entries: Vec<Rc<Entry>>,
    /// How many entries the tasks have been offered.
    pub delivered: usize,
    pub offsets: BTreeMap<TopicPartition, InputOffset>,
    ends: BTreeMap<TopicPartition, Offset>,
    /// The partition of the next record without a key.
    turn: i32,
}

impl Log {
    pub fn new(partitions: i32) -> Self {
        Self { partitions, ..Self::default() }
    }

    pub fn begin(&self) -> Transaction {
        Transaction { partitions: self.partitions, records: Vec::new() }
    }

    pub fn commit(&mut self, transaction: &mut Transaction, offsets: Vec<InputOffset>) {
        for (to, partition, record) in transaction.records.drain(..) {
            let partition = partition.unwrap_or_else(|| {
                let next = (self.turn + 1) % self.partitions;
                PartitionIndex(std::mem::replace(&mut self.turn, next))
            });
            let partition = TopicPartition::new(to.topic, partition);
            let end = self.ends.entry(partition.clone()).or_default();
            self.entries.push(Rc::new(Entry { partition, offset: *end, record }));
            *end = end.plus(1);
        }
        self.offsets.extend(offsets.into_iter().map(|offset| (offset.partition.clone(), offset)));
    }

    pub fn of(&self, partition: TopicPartition) -> impl Iterator<Item = &Rc<Entry>> {
        self.entries.iter().filter(move |entry| entry.partition == partition)
    }
}

pub(super) struct Entry {
    pub partition: TopicPartition,
    pub offset: Offset,
    pub record: OwnedRecord,
}

impl Entry {
    pub fn decode<K: 'static, V: 'static>(&self, topic: &Topic<K, V>) -> Result<Record<K, V>, TaskError> {
        let mut raw = RawRecord::from(&self.record);
        let (key, value) = topic.decode(&mut raw).map_err(|cause| TaskError {
            record: Some((self.partition.clone(), self.offset)),
            ..TaskError::new(Stage::Decoding, cause)
        })?;
        Ok(raw.with_key(key).with_value(value))
    }
}

/// A batch of one record.
pub(super) struct Single {
    pub entry: Rc<Entry>,
    pub is_read: bool,
}

impl Batch for Single {
    fn next(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, BoxError> {
        let is_read = std::mem::replace(&mut self.is_read, true);
        Ok((!is_read).then(|| (self.entry.offset, (&self.entry.record).into())))
    }

    fn end(&self) -> Offset {
        self.entry.offset.plus(1)
    }

    fn bytes(&self) -> usize {
        self.entry.record.bytes()
    }
}

/// Uncommitted output.
pub(super) struct Transaction {
    partitions: i32,
    records: Vec<(Destination, Option<PartitionIndex>, OwnedRecord)>,
}

impl Output for Transaction {
    fn partitions(&mut self, _: &Destination) -> Result<i32, SendError> {
        Ok(self.partitions)
    }

    fn send(
        &mut self,
        to: &Destination,
        partition: Option<PartitionIndex>,
        record: &RawRecord<'_>,
    ) -> Result<(), SendError> {
        self.records.push((to.clone(), partition, record.into()));
        Ok(())
    }

    fn wait_for_codec(&mut self, attempts: u32, _: &str) -> bool {
        attempts < CODEC_ATTEMPTS_MAX
    }
}
