//! Chooses the partition of records that do not name one.
//!
//! Records with a key: by the hash of the key. The hash is the same in all Kafka clients, so that they all
//! use the same partition for a key.
//!
//! Records without a key: all go to the same partition until a new batch begins and the partition has
//! received `batch.size` bytes; then another one is chosen (KIP-794).

use types::PartitionIndex;
pub use types::murmur2;

use crate::metadata::TopicMetadata;
use crate::producer::ProducerRecord;

/// Returns the partition of a key in a topic with `partitions` partitions, which must not be 0.
pub fn partition_of_key(key: &[u8], partitions: usize) -> PartitionIndex {
    let positive = murmur2(key) & 0x7fff_ffff;
    PartitionIndex((positive as usize % partitions) as i32)
}

/// A custom partitioner, which replaces the default one (`partitioner.class`).
///
/// ```
/// use milena_client::producer::partitioner::partition_of_key;
/// use milena_client::producer::{Partitioner, Producer, ProducerRecord};
/// use milena_client::{PartitionIndex, TopicMetadata};
///
/// /// Writes keys with the same first letter to the same partition.
/// #[derive(Debug)]
/// struct ByFirstLetter;
///
/// impl Partitioner for ByFirstLetter {
///     fn partition(&self, record: &ProducerRecord<'_>, topic: &TopicMetadata) -> PartitionIndex {
///         let key = record.key.unwrap_or_default();
///         partition_of_key(key.get(..1).unwrap_or_default(), topic.partitions.len())
///     }
/// }
///
/// let builder = Producer::builder("localhost:9092").partitioner(ByFirstLetter);
/// ```
pub trait Partitioner: std::fmt::Debug + Send + Sync {
    /// Returns the partition of a record that does not name one. `topic` has at least one partition.
    fn partition(&self, record: &ProducerRecord<'_>, topic: &TopicMetadata) -> PartitionIndex;
}

/// The current partition for records without a key.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct StickyPartition {
    current: Option<PartitionIndex>,
    bytes: usize,
}

impl StickyPartition {
    /// The partition of the last record without a key.
    pub(crate) const fn current(&self) -> Option<PartitionIndex> {
        self.current
    }

    /// Returns the partition for a record of `size` bytes. `joins_batch` means that the last batch of the
    /// current partition has room for the record. Then the partition stays the same, so that no batch is sent
    /// before it is full.
    pub(crate) fn next(
        &mut self,
        size: usize,
        batch_size: usize,
        joins_batch: bool,
        choose: impl FnOnce() -> PartitionIndex,
    ) -> PartitionIndex {
        let stays = joins_batch || self.bytes + size <= batch_size;
        if let Some(current) = self.current.filter(|_| stays) {
            return current;
        }
        self.bytes = 0;
        *self.current.insert(choose())
    }

    /// Adds to the bytes that the current partition has received: estimated bytes after compression.
    pub(crate) fn add(&mut self, bytes: usize) {
        self.bytes += bytes;
    }
}

/// Chooses a partition at random. Partitions with fewer waiting batches are more likely, so that a slow
/// broker gets fewer records (KIP-794). Partitions with `None` are not chosen, unless all have `None`.
pub(crate) fn choose(loads: &[(PartitionIndex, Option<usize>)], random: u64) -> PartitionIndex {
    let longest = loads.iter().filter_map(|(_, load)| *load).max();
    let weight = |load: Option<usize>| match longest {
        None => 1,
        Some(longest) => load.map_or(0, |load| (longest + 1 - load) as u64),
    };
    let total: u64 = loads.iter().map(|(_, load)| weight(*load)).sum();
    let mut left = random % total.max(1);
    for (partition, load) in loads {
        match left.checked_sub(weight(*load)) {
            None => return *partition,
            Some(rest) => left = rest,
        }
    }
    PartitionIndex(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Made by `conformance/golden/client/Murmur2.java` with Apache Kafka 4.4.0.
    #[test]
    fn keys_hash_as_in_kafkas_clients() {
        let golden = include_str!("../../testdata/murmur2.tsv");
        assert_eq!(golden.lines().count(), 32);
        for line in golden.lines() {
            let (key, hash) = line.split_once('\t').expect("two columns");
            let key: Vec<u8> = (0..key.len() / 2)
                .map(|at| u8::from_str_radix(&key[2 * at..2 * at + 2], 16).expect("hex digits"))
                .collect();
            assert_eq!(murmur2(&key) as i32, hash.parse::<i32>().expect("a number"), "{line}");
        }
    }

    #[test]
    fn negative_hashes_still_give_a_partition() {
        assert_eq!(murmur2(b"21") as i32, -973_932_308);
        let expected = (murmur2(b"21") & 0x7fff_ffff) % 6;
        assert_eq!(partition_of_key(b"21", 6), PartitionIndex(expected as i32));
    }

    #[test]
    fn the_partition_changes_where_a_batch_begins_after_its_share_of_bytes() {
        let mut sticky = StickyPartition::default();
        let mut order = 0..;
        let mut place = |size, joins_batch| {
            let choose = || PartitionIndex(order.next().unwrap_or_default());
            let index = sticky.next(size, 100, joins_batch, choose);
            sticky.add(size);
            index.0
        };
        assert_eq!([(40, false), (40, true), (40, false)].map(|(size, joins)| place(size, joins)), [0, 0, 1]);
        assert_eq!(place(40, false), 1, "the batch was sent before it was full");
        assert_eq!([place(40, true), place(40, true)], [1, 1], "no batch is left half full");
        assert_eq!(place(5000, false), 2, "a large record gets a batch of its own");
        assert_eq!(place(1, false), 3);
    }

    #[test]
    fn the_less_waits_in_a_partition_the_more_it_is_given() {
        let index = PartitionIndex;
        let count = |loads: &[(PartitionIndex, Option<usize>)], wanted| {
            (0..2100).filter(|random| choose(loads, *random) == index(wanted)).count()
        };
        let even = [(index(0), Some(0)), (index(1), Some(0))];
        assert_eq!((count(&even, 0), count(&even, 1)), (1050, 1050));
        // Weights 10, 6, 4 and 1, as in Kafka's BuiltInPartitioner: longest + 1 - load.
        let uneven = [(index(0), Some(0)), (index(1), Some(4)), (index(2), Some(6)), (index(3), Some(9))];
        assert_eq!([0, 1, 2, 3].map(|wanted| count(&uneven, wanted)), [1000, 600, 400, 100]);
        let stuck = [(index(0), None), (index(1), Some(7))];
        assert_eq!(
            (count(&stuck, 0), count(&stuck, 1)),
            (0, 2100),
            "a broker that takes nothing is given nothing"
        );
        assert_eq!(count(&[(index(0), None), (index(1), None)], 0), 1050, "unless there is no other");
    }
}
