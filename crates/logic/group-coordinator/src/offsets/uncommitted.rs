//! Offsets before uncommitted changes.

use std::collections::BTreeMap;

use hashbrown::HashMap;
use types::{Offset, ProducerId, TopicName, TopicPartition};

use super::delete::DeletedTopic;
use super::{OffsetAndMetadata, Offsets, Partitions};
use crate::timers::GroupId;

/// The value before a change; `None`: there was none.
#[derive(Debug)]
pub(super) enum Previous {
    /// Of a group and a partition.
    Committed(GroupId, TopicPartition, Option<OffsetAndMetadata>),
    /// The same, of an undecided transaction.
    Pending(ProducerId, GroupId, TopicPartition, Option<OffsetAndMetadata>),
    /// All pending offsets of a producer's transaction.
    Transaction(ProducerId, BTreeMap<GroupId, Partitions>),
    /// Deleted topics whose offsets were not all deleted.
    DeletedTopics(BTreeMap<TopicName, Vec<DeletedTopic>>),
}

/// Offsets of a group as committed, for partitions that have changed since.
pub(super) type Changed<'a> =
    HashMap<&'a TopicPartition, Option<&'a OffsetAndMetadata>, foldhash::fast::FixedState>;

impl Offsets {
    /// The whole log is replayed.
    pub(crate) fn loaded(&mut self) {
        self.previous.begin();
    }

    /// The last changes are in the log, below `end`.
    pub(crate) fn appended(&mut self, end: Offset) {
        self.previous.appended(end);
    }

    /// Everything below `high_watermark` is committed.
    pub(crate) fn committed_up_to(&mut self, high_watermark: Offset) {
        self.previous.committed(high_watermark);
    }

    /// Undoes the last changes, which are not in the log.
    pub(crate) fn undo(&mut self) {
        while let Some(before) = self.previous.undo() {
            match before {
                Previous::Committed(group_id, partition, kept) => drop(self.set(&group_id, &partition, kept)),
                Previous::Pending(producer, group_id, partition, Some(kept)) => {
                    self.pending.put(producer, &group_id, partition, kept);
                }
                Previous::Pending(producer, group_id, partition, None) => {
                    self.pending.remove_of(producer, &group_id, &partition);
                }
                Previous::Transaction(producer, groups) => {
                    for (group_id, partitions) in groups {
                        for (partition, kept) in partitions {
                            self.pending.put(producer, &group_id, partition, kept);
                        }
                    }
                }
                Previous::DeletedTopics(topics) => self.deleted_topics = topics,
            }
        }
    }

    /// The committed offsets of a group's partitions that have changed since.
    pub(super) fn changed(&self, group_id: &str) -> Changed<'_> {
        let mut changed = Changed::default();
        for before in self.previous.iter() {
            if let Previous::Committed(group, partition, kept) = before
                && **group == *group_id
            {
                changed.entry(partition).or_insert(kept.as_ref());
            }
        }
        changed
    }
}
