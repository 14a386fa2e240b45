//! Tells from the first keys of a partition whether Java's default partitioner has placed them.

use std::collections::BTreeSet;

use topology::runtime::partition_of;
use types::{PartitionIndex, murmur2};

/// With two partitions, another partitioner agrees on so many keys once in a million times.
const KEYS_MIN: usize = 20;
/// Ends the search in a partition with few keys.
const RECORDS_MAX: usize = 1000;

pub(crate) struct Placement {
    /// The index of the topic's copartition group.
    pub group: usize,
    /// `None` while it is not known.
    pub is_default: Option<bool>,
    partition: PartitionIndex,
    partitions: i32,
    records: usize,
    hashes: BTreeSet<u32>,
}

impl Placement {
    pub fn new(group: usize, partition: PartitionIndex, partitions: i32) -> Self {
        Self { group, is_default: None, partition, partitions, records: 0, hashes: BTreeSet::new() }
    }

    pub fn wants_keys(&self) -> bool {
        self.is_default.is_none() && self.records < RECORDS_MAX
    }

    /// librdkafka sends an empty key to any partition, as all producers do with null.
    pub fn see(&mut self, key: Option<&[u8]>) {
        self.records += 1;
        let Some(key @ [_, ..]) = key else { return };
        self.hashes.insert(murmur2(key));
        if partition_of(key, self.partitions) != self.partition {
            self.is_default = Some(false);
        } else if self.hashes.len() >= KEYS_MIN {
            self.is_default = Some(true);
        }
    }
}
