//! Committed offsets: of groups, and of clients that only store offsets.
//!
//! One file for each request. Every change is a record, and is applied in the same way as in its replay: the offsets of
//! a shard follow from its log.
//!
//! Offsets that a transaction commits are pending until its marker (KIP-98).
//!
//! The earlier values are kept in `uncommitted` until the log has committed the change.

mod commit;
mod commit_in_transaction;
mod delete;
mod deletion_budget;
mod expire;
mod fetch;
#[cfg(test)]
mod offsets_test;
mod pending;
#[cfg(test)]
mod random_test;
mod replay;
mod request;
#[cfg(test)]
mod transactions_test;
mod uncommitted;

pub(crate) use deletion_budget::DeletionBudget;
pub(crate) use expire::Expired;

pub use request::{
    CommitOffset, CommitOffsets, CommitOffsetsInTransaction, CommittedOffset, CommittedPartition,
    DeleteOffsets, DeletedPartition, FetchOffsets, FetchedOffset, FetchedOffsets,
};

use std::collections::BTreeMap;

use coordinator::Uncommitted;
use foldhash::fast::FixedState;
use hashbrown::{HashMap, HashSet};
use types::{LeaderEpoch, Offset, ProducerId, TopicName, TopicPartition, Uuid};

use crate::timers::GroupId;
use delete::DeletedTopic;
use pending::Pending;
use uncommitted::Previous;

/// The committed offsets of one shard.
#[derive(Debug, Default)]
pub struct Offsets {
    by_group: HashMap<GroupId, Partitions, FixedState>,
    /// Offsets of undecided transactions.
    pending: Pending,
    /// One copy of every topic name, shared by the offsets of all groups.
    names: HashSet<TopicName, FixedState>,
    /// Deleted topics whose offsets may not all be deleted yet; several may have had the same name.
    deleted_topics: BTreeMap<TopicName, Vec<DeletedTopic>>,
    /// The order of the next record: shows which of two commits was later.
    next_order: i64,
    previous: Uncommitted<Previous>,
}

type Partitions = HashMap<TopicPartition, OffsetAndMetadata, FixedState>;

/// A committed offset, in a compact form: a shard can hold millions.
#[derive(Clone, Debug, PartialEq, Eq)]
struct OffsetAndMetadata {
    offset: Offset,
    /// −1 if unknown.
    leader_epoch: LeaderEpoch,
    metadata: Box<str>,
    committed_at_ms: i64,
    /// −1: no own expiry time.
    expires_at_ms: i64,
    /// Zero if unknown.
    topic_id: Uuid,
    /// Later commits of a partition have a higher one.
    order: i64,
}

const _: () = assert!(
    size_of::<(TopicPartition, OffsetAndMetadata)>() <= 104,
    "a hundred thousand offsets cost ten megabytes"
);

impl OffsetAndMetadata {
    fn new(committed: CommittedOffset, order: i64) -> Self {
        Self {
            offset: committed.offset,
            leader_epoch: committed.leader_epoch.unwrap_or(LeaderEpoch(-1)),
            metadata: committed.metadata.into_boxed_str(),
            committed_at_ms: committed.committed_at_ms,
            expires_at_ms: committed.expires_at_ms.unwrap_or(-1),
            topic_id: committed.topic_id.unwrap_or(Uuid::ZERO),
            order,
        }
    }

    fn committed(&self) -> CommittedOffset {
        CommittedOffset {
            offset: self.offset,
            leader_epoch: (self.leader_epoch != LeaderEpoch(-1)).then_some(self.leader_epoch),
            metadata: self.metadata.to_string(),
            committed_at_ms: self.committed_at_ms,
            expires_at_ms: (self.expires_at_ms != -1).then_some(self.expires_at_ms),
            topic_id: (self.topic_id != Uuid::ZERO).then_some(self.topic_id),
        }
    }
}

impl Offsets {
    /// The committed offset of a partition.
    pub fn get(&self, group_id: &str, partition: &TopicPartition) -> Option<CommittedOffset> {
        self.by_group.get(group_id)?.get(partition).map(OffsetAndMetadata::committed)
    }

    /// All committed offsets of the group, in no order.
    pub fn committed(&self, group_id: &str) -> impl Iterator<Item = (&TopicPartition, Offset)> {
        let partitions = self.by_group.get(group_id).into_iter().flatten();
        partitions.map(|(partition, kept)| (partition, kept.offset))
    }

    /// The partitions with pending offsets of undecided transactions, with their producers; in order.
    pub fn held(&self, group_id: &str) -> Vec<(TopicPartition, Vec<ProducerId>)> {
        let mut held: Vec<_> = self.pending.holders(group_id).collect();
        held.sort_unstable();
        held
    }

    /// The number of committed offsets.
    pub fn len(&self) -> usize {
        self.by_group.values().map(HashMap::len).sum()
    }

    /// Whether none is committed.
    pub fn is_empty(&self) -> bool {
        self.by_group.is_empty()
    }

    /// The partitions of a group that have a committed offset, or one that a transaction may commit; in order.
    fn partitions(&self, group_id: &str) -> Vec<TopicPartition> {
        let committed = self.by_group.get(group_id).into_iter().flat_map(HashMap::keys);
        let mut partitions: Vec<_> = committed.chain(self.pending.partitions(group_id)).cloned().collect();
        partitions.sort_unstable();
        partitions.dedup();
        partitions
    }

    /// The partition, with the shared copy of its topic name.
    fn shared(&mut self, partition: &TopicPartition) -> TopicPartition {
        let topic = self.names.get_or_insert_with(&partition.topic, TopicName::clone).clone();
        TopicPartition { topic, partition: partition.partition }
    }

    /// Removes names that are no longer used.
    fn forget_names(&mut self) {
        self.names.retain(|name| TopicName::strong_count(name) > 1);
    }

    #[cfg(test)]
    fn names(&self) -> usize {
        self.names.len()
    }

    fn put(&mut self, group_id: &str, partition: &TopicPartition, kept: OffsetAndMetadata) {
        let before = self.set(group_id, partition, Some(kept));
        self.previous.note(|| Previous::Committed(group_id.into(), partition.clone(), before));
    }

    /// Sets the committed offset of a partition, and returns the earlier one.
    fn set(
        &mut self,
        group_id: &str,
        partition: &TopicPartition,
        kept: Option<OffsetAndMetadata>,
    ) -> Option<OffsetAndMetadata> {
        let Some(kept) = kept else {
            let partitions = self.by_group.get_mut(group_id)?;
            let before = partitions.remove(partition);
            if partitions.is_empty() {
                self.by_group.remove(group_id);
            }
            return before;
        };
        let partition = self.shared(partition);
        match self.by_group.get_mut(group_id) {
            Some(partitions) => partitions.insert(partition, kept),
            None => self.by_group.entry(group_id.into()).or_default().insert(partition, kept),
        }
    }

    fn put_pending(
        &mut self,
        producer: ProducerId,
        group_id: &str,
        partition: &TopicPartition,
        kept: OffsetAndMetadata,
    ) {
        let partition = self.shared(partition);
        let before = self.pending.put(producer, group_id, partition.clone(), kept);
        self.previous.note(|| Previous::Pending(producer, group_id.into(), partition, before));
    }

    /// Removes an offset, and the pending ones of transactions.
    fn remove(&mut self, group_id: &str, partition: &TopicPartition) {
        if let Some(before) = self.set(group_id, partition, None) {
            self.previous.note(|| Previous::Committed(group_id.into(), partition.clone(), Some(before)));
        }
        for (producer, before) in self.pending.remove(group_id, partition) {
            self.previous
                .note(|| Previous::Pending(producer, group_id.into(), partition.clone(), Some(before)));
        }
    }

    fn take_order(&mut self) -> i64 {
        let order = self.next_order;
        self.next_order += 1;
        order
    }
}
