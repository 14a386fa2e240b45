//! The batches of one topic that wait to be sent, and the choice of a partition for its next record.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use record::{Compression, HEADER_SIZE};
use tokio::time::Instant;
use types::{NodeId, PartitionIndex, TopicPartition};

use crate::error::ClientError;
use crate::metadata::{PartitionMetadata, TopicMetadata};
use crate::producer::batch::ProducerBatch;
use crate::producer::batch_limit::{BatchLimit, CompressionRatio};
use crate::producer::partitioner::{self, StickyPartition, partition_of_key};
use crate::producer::{ProducerConfig, ProducerRecord};

/// The queues of all partitions of a topic.
pub(super) struct TopicQueue {
    /// The metadata of the topic, and the version of the client's metadata that it was read from.
    topic: Arc<TopicMetadata>,
    version: u64,
    sticky: StickyPartition,
    partitions: BTreeMap<PartitionIndex, PartitionQueue>,
}

impl TopicQueue {
    pub(super) fn new(topic: Arc<TopicMetadata>, version: u64) -> Self {
        Self { topic, version, sticky: StickyPartition::default(), partitions: BTreeMap::new() }
    }

    pub(super) const fn version(&self) -> u64 {
        self.version
    }

    pub(super) fn learn(&mut self, topic: Arc<TopicMetadata>, version: u64) {
        (self.topic, self.version) = (topic, version);
    }

    /// Returns the queue for a record of `size` bytes. `named` is the partition that the record or a custom
    /// partitioner names.
    ///
    /// # Errors
    /// `NoSuchPartition` if the cached metadata does not have the partition.
    pub(super) fn place(
        &mut self,
        record: &ProducerRecord<'_>,
        named: Option<PartitionIndex>,
        size: usize,
        config: &ProducerConfig,
        entropy: &io::Entropy,
    ) -> Result<&mut PartitionQueue, ClientError> {
        let count = self.topic.partitions.len();
        let by_key = record.key.filter(|_| !config.partitioner_ignore_keys);
        let index = match (named, by_key) {
            (Some(index), _) if self.topic.partition(index).is_some() => index,
            (Some(index), _) => {
                return Err(ClientError::NoSuchPartition {
                    topic: self.topic.name.to_string(),
                    partition: index.0,
                    partitions: count as i32,
                });
            }
            (None, Some(key)) => partition_of_key(key, count),
            (None, None) => {
                let Self { topic, sticky, partitions, .. } = self;
                let current = sticky.current().and_then(|index| partitions.get(&index));
                let joins_batch = current.is_some_and(|queue| queue.has_room(size, config));
                let choose = || choose(topic, partitions, config, entropy);
                let index = sticky.next(size, config.batch_size, joins_batch, choose);
                let header = if joins_batch { 0 } else { HEADER_SIZE };
                let limit = partitions.get(&index).map(|queue| queue.limit(config));
                sticky.add(header + limit.map_or(size, |limit| limit.estimate(size)));
                index
            }
        };
        let name = &self.topic.name;
        let queue = self.partitions.entry(index).or_insert_with(|| {
            PartitionQueue::new(TopicPartition { topic: Arc::clone(name), partition: index })
        });
        Ok(queue)
    }

    pub(super) fn get_mut(&mut self, index: PartitionIndex) -> Option<&mut PartitionQueue> {
        self.partitions.get_mut(&index)
    }

    pub(super) fn queues(&self) -> impl Iterator<Item = &PartitionQueue> {
        self.partitions.values()
    }

    pub(super) fn queues_mut(&mut self) -> impl Iterator<Item = &mut PartitionQueue> {
        self.partitions.values_mut()
    }
}

/// Chooses among the partitions that have a leader, or among all if none has one. With
/// `partitioner.availability.timeout.ms`, it excludes the partitions of a broker if a batch for it has been
/// due for longer than this time.
fn choose(
    topic: &TopicMetadata,
    queues: &BTreeMap<PartitionIndex, PartitionQueue>,
    config: &ProducerConfig,
    entropy: &io::Entropy,
) -> PartitionIndex {
    let all = topic.partitions.iter().all(|partition| partition.leader.is_none());
    let candidates = topic.partitions.iter().filter(|partition| all || partition.leader.is_some());
    let time_limit = config.partitioner_availability_timeout;
    let due_before = Instant::now().checked_sub(time_limit).filter(|_| !time_limit.is_zero());
    let is_stuck = |queue: &PartitionQueue| {
        let oldest = queue.batches.front().map(|first| first.created_at + config.linger);
        due_before.zip(oldest).is_some_and(|(before, due)| due < before)
    };
    let stuck = topic.partitions.iter().filter(|it| queues.get(&it.index).is_some_and(is_stuck));
    let unavailable: Vec<NodeId> = stuck.filter_map(|partition| partition.leader).collect();
    let load = |partition: &PartitionMetadata| {
        let is_unavailable = partition.leader.is_some_and(|leader| unavailable.contains(&leader));
        let waiting = queues.get(&partition.index).map_or(0, |queue| queue.batches.len());
        match config.partitioner_adaptive {
            true => (!is_unavailable).then_some(waiting),
            false => Some(0),
        }
    };
    let loads: Vec<_> = candidates.map(|partition| (partition.index, load(partition))).collect();
    partitioner::choose(&loads, entropy.next_u64())
}

/// The batches of one partition that wait to be sent, oldest first.
pub(super) struct PartitionQueue {
    pub(super) partition: TopicPartition,
    pub(super) batches: VecDeque<ProducerBatch>,
    /// The limit in uncompressed bytes, after the broker has rejected a larger batch.
    batch_size_max: Option<usize>,
    compression_ratio: CompressionRatio,
    /// The number of batches in flight: taken, and neither returned nor completed.
    under_way: usize,
    /// Whether no batch is taken while others are in flight: one of them has failed, or is a retry, which is
    /// sent alone. This keeps the batches in order after failures.
    waits: bool,
}

impl PartitionQueue {
    fn new(partition: TopicPartition) -> Self {
        Self {
            partition,
            batches: VecDeque::new(),
            batch_size_max: None,
            compression_ratio: CompressionRatio::default(),
            under_way: 0,
            waits: false,
        }
    }

    /// The size limits for the next batch.
    pub(super) fn limit(&self, config: &ProducerConfig) -> BatchLimit {
        BatchLimit {
            bytes: config.batch_size,
            uncompressed_bytes: self.batch_size_max.unwrap_or(usize::MAX),
            ratio: (config.compression != Compression::None).then_some(self.compression_ratio),
        }
    }

    /// Whether the last batch has room for a record of `size` bytes.
    fn has_room(&self, size: usize, config: &ProducerConfig) -> bool {
        self.batches.back().is_some_and(|last| last.has_room(size, self.limit(config)))
    }

    /// Reduces the limit for new batches after the broker has rejected a batch of `too_large` uncompressed
    /// bytes. Returns the new limit.
    pub(super) fn shrink(&mut self, config: &ProducerConfig, too_large: usize) -> usize {
        let size = self.batch_size_max.unwrap_or(config.batch_size).min(too_large / 2);
        self.batch_size_max = Some(size);
        self.compression_ratio.reset();
        size
    }

    /// Updates the estimate of the compression ratio after a batch was written. If the limit was reduced
    /// after a batch that was too large, it increases again by 0.5 % of `batch.size` with each batch, because
    /// records may now compress better, or the limit of the topic may be higher.
    pub(super) fn was_written(&mut self, batch: &ProducerBatch, config: &ProducerConfig) {
        if let Ok(sealed) = batch.sealed() {
            self.compression_ratio.observe(batch.uncompressed_size, sealed.len());
        }
        let grown = self.batch_size_max.map(|size| size + config.batch_size.div_ceil(200));
        self.batch_size_max = grown.filter(|size| *size < config.batch_size);
    }

    /// When the oldest batch is to be sent; `None` if there is none.
    pub(super) fn due(&self, config: &ProducerConfig, at_once: bool, now: Instant) -> Option<Instant> {
        let first = self.batches.front()?;
        let is_full = self.batches.len() > 1 || !first.has_room(1, self.limit(config));
        let due = if at_once || is_full { now } else { first.created_at + config.linger };
        Some(due.max(first.not_before))
    }

    /// Whether the oldest batch may be sent in addition to those in flight. `room` is the number of batches
    /// that may be in flight.
    pub(super) fn may_take(&self, room: usize) -> bool {
        let travels_alone = self.waits || self.batches.front().is_some_and(ProducerBatch::was_tried);
        room > 0 && (self.under_way == 0 || (!travels_alone && self.under_way < room))
    }

    pub(super) fn take(&mut self) -> Option<ProducerBatch> {
        let batch = self.batches.pop_front()?;
        self.under_way += 1;
        self.waits = batch.was_tried();
        Some(batch)
    }

    /// Takes no more batches until all batches in flight are returned or completed.
    pub(super) const fn await_all_under_way(&mut self) {
        self.waits = self.under_way > 0;
    }

    /// A batch in flight was returned or completed. After a failure, no batch is taken until the others in
    /// flight have a result.
    pub(super) const fn came_back(&mut self, failed: bool) {
        self.under_way -= 1;
        self.waits = self.under_way > 0 && (self.waits || failed);
    }

    pub(super) fn insert(&mut self, batch: ProducerBatch) {
        let behind = self.batches.partition_point(|other| other.place() < batch.place());
        self.batches.insert(behind, batch);
    }
}
