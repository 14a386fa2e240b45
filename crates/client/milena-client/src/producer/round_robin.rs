//! Kafka's RoundRobinPartitioner: each record goes to the next partition. Keys are ignored.

use std::collections::BTreeMap;

use types::{Mutex, PartitionIndex, TopicName};

use crate::metadata::TopicMetadata;
use crate::producer::{Partitioner, ProducerRecord};

/// Uses the partitions that have a leader in turn, or all partitions if none has one.
#[derive(Debug, Default)]
pub(crate) struct RoundRobin {
    /// The number of records so far, by topic.
    records: Mutex<BTreeMap<TopicName, usize>>,
}

impl Partitioner for RoundRobin {
    fn partition(&self, _: &ProducerRecord<'_>, topic: &TopicMetadata) -> PartitionIndex {
        let turn = {
            let mut records = self.records.lock();
            let count = records.entry(topic.name.clone()).or_default();
            *count = count.wrapping_add(1);
            count.wrapping_sub(1)
        };
        let led = || topic.partitions.iter().filter(|partition| partition.leader.is_some());
        match led().count() {
            0 => topic.partitions[turn % topic.partitions.len()].index,
            count => led().nth(turn % count).expect("the turn is less than their number").index,
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;
    use types::{LeaderEpoch, NodeId, Uuid};

    use super::*;
    use crate::metadata::PartitionMetadata;

    fn order(leaders: &[Option<i32>]) -> Vec<i32> {
        let partitions = leaders.iter().zip(0..).map(|(leader, index)| PartitionMetadata {
            index: PartitionIndex(index),
            leader: leader.map(NodeId),
            leader_epoch: LeaderEpoch(0),
        });
        let topic = TopicMetadata {
            name: TopicName::from("t"),
            id: Uuid::from_halves(7, 7),
            partitions: partitions.collect(),
            racks: Vec::new(),
            learnt_at: Instant::now(),
        };
        let partitioner = RoundRobin::default();
        let record = ProducerRecord { key: Some(b"the same"), ..ProducerRecord::default() };
        (0..5).map(|_| partitioner.partition(&record, &topic).0).collect()
    }

    #[test]
    fn every_partition_with_a_leader_gets_as_many_records() {
        assert_eq!(order(&[Some(1), Some(2), Some(1)]), [0, 1, 2, 0, 1]);
        assert_eq!(order(&[Some(1), None, Some(1)]), [0, 2, 0, 2, 0]);
        assert_eq!(order(&[None, None]), [0, 1, 0, 1, 0]);
    }
}
