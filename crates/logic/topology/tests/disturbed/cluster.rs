//! Committed records and offsets.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use topology::runtime::*;
use topology::*;
use types::{Offset, PartitionIndex, TopicPartition, Uuid};

use super::Random;

type Entry = (Offset, Rc<OwnedRecord>);

#[derive(Clone, Default)]
pub struct Cluster {
    pub partitions: i32,
    pub logs: BTreeMap<TopicPartition, Vec<Entry>>,
    pub offsets: BTreeMap<TopicPartition, InputOffset>,
}

impl Cluster {
    /// Fills the topics `a` and `b`, with nulls, ties and late records. The times of `a` are even and those of `b` are odd,
    /// because the order of equal times in two inputs is not determined.
    pub fn with_input(seed: u64, partitions: i32, records: usize) -> Self {
        let (mut cluster, mut random, mut now) =
            (Self { partitions, ..Self::default() }, Random::new(seed), 0);
        for _ in 0..records {
            now += random.pick(&[0, 0, 2, 2, 2, 4, 16]);
            let (topic, parity) = random.pick(&[("a", 0), ("a", 0), ("b", 1)]);
            let time = 0.max(now - random.pick(&[0, 0, 0, 0, 2, 6, 12, 20, 40])) + parity;
            let [key, value] = [4, 6].map(|end| (random.below(end) as i32).to_be_bytes().to_vec());
            let partition = TopicPartition::new(topic, partition_of(&key, partitions));
            let mut record = Record::new(Some(key), (random.below(7) > 0).then_some(value), time);
            record.headers.push("sent", now.to_string());
            cluster.append(partition, record);
        }
        cluster
    }

    pub fn append(&mut self, partition: TopicPartition, record: OwnedRecord) {
        let offset = self.end(&partition).next_offset;
        self.logs.entry(partition).or_default().push((offset, Rc::new(record)));
    }

    pub fn read(&self, partition: &TopicPartition, from: Offset) -> &[Entry] {
        self.logs.get(partition).map_or(&[], |log| &log[log.partition_point(|(offset, _)| *offset < from)..])
    }

    pub fn end(&self, partition: &TopicPartition) -> Checkpoint {
        let last = self.logs.get(partition).and_then(|log| log.last());
        Checkpoint { topic_id: Uuid::ZERO, next_offset: last.map_or(Offset(0), |(offset, _)| offset.plus(1)) }
    }

    /// Keeps the last record of each key, if the settings of the topic allow that at once.
    pub fn compact(&mut self, topic: &InternalTopic) {
        if topic.configs["cleanup.policy"] == "delete" || topic.configs.contains_key("min.compaction.lag.ms")
        {
            return;
        }
        for (_, log) in self.logs.iter_mut().filter(|(partition, _)| partition.topic == topic.name) {
            let mut seen = BTreeSet::new();
            log.reverse();
            log.retain(|(_, record)| seen.insert(record.key.clone()));
            log.reverse();
        }
    }
}

/// Records, and how many of them are read.
pub struct Fetched(pub Vec<Entry>, pub usize);

impl Batch for Fetched {
    fn next(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, BoxError> {
        self.1 += 1;
        Ok(self.0.get(self.1 - 1).map(|(offset, record)| (*offset, (&**record).into())))
    }

    fn end(&self) -> Offset {
        self.0[self.0.len() - 1].0.plus(1)
    }

    fn bytes(&self) -> usize {
        0
    }
}

pub struct Transaction {
    pub partitions: i32,
    pub records: Vec<(TopicPartition, OwnedRecord)>,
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
        self.records
            .push((TopicPartition::new(to.topic.clone(), partition.unwrap_or_default()), record.into()));
        Ok(())
    }

    fn wait_for_codec(&mut self, _: u32, _: &str) -> bool {
        false
    }
}
