//! OffsetDelete, and offsets that are deleted with their group or their topic.

use std::collections::{BTreeMap, BTreeSet};

use types::{TopicName, TopicPartition, Uuid};

use super::uncommitted::Previous;
use super::{DeleteOffsets, DeletedPartition, DeletionBudget, OffsetAndMetadata, Offsets};
use crate::GroupError;
use crate::cluster::ClusterView;
use crate::groups::{GroupStep, Groups};
use crate::records::offset_commit_tombstone;
use crate::timers::GroupId;

/// Group and partition of offsets.
type OffsetKeys = BTreeSet<(GroupId, TopicPartition)>;

/// A deleted topic. A new one may have the same name.
#[derive(Debug)]
pub(super) struct DeletedTopic {
    id: Uuid,
    /// Later commits have this order or a higher one.
    order: i64,
}

impl DeletedTopic {
    /// Whether an offset for this topic name belongs to the deleted topic.
    fn had(&self, kept: &OffsetAndMetadata) -> bool {
        // Not every commit contains the topic id.
        if kept.topic_id == Uuid::ZERO { kept.order < self.order } else { kept.topic_id == self.id }
    }
}

impl Offsets {
    /// Deletes offsets of topics to which no member subscribes. A partition without an offset is not an error.
    ///
    /// # Errors
    /// Those of [`Groups::validate_offset_delete`]; `NotFinished` if not all fit into one step.
    pub(crate) fn delete(
        &mut self,
        groups: &Groups,
        request: DeleteOffsets,
        step: &mut GroupStep,
    ) -> Result<Vec<DeletedPartition>, GroupError> {
        let DeleteOffsets { group_id, partitions } = request;
        groups.validate_offset_delete(&group_id)?;
        let mut budget = DeletionBudget::beside(step);
        let mut deleted = Vec::with_capacity(partitions.len());
        for partition in partitions {
            let is_read = groups.is_subscribed_to(&group_id, &partition.topic);
            if !is_read
                && self.has(&group_id, &partition)
                && !self.end(&group_id, &partition, &mut budget, step)
            {
                return Err(GroupError::NotFinished);
            }
            let error = is_read.then_some(GroupError::GroupSubscribedToTopic);
            deleted.push(DeletedPartition { partition, error });
        }
        Ok(deleted)
    }

    /// Deletes all offsets of a group that is about to be deleted.
    ///
    /// # Errors
    /// `NotFinished` if not all fit into one step.
    pub(crate) fn delete_all(&mut self, group_id: &str, step: &mut GroupStep) -> Result<(), GroupError> {
        let mut budget = DeletionBudget::beside(step);
        let is_done = self
            .partitions(group_id)
            .iter()
            .all(|partition| self.end(group_id, partition, &mut budget, step));
        if is_done { Ok(()) } else { Err(GroupError::NotFinished) }
    }

    /// Remembers deleted topics; [`Offsets::delete_of_topics`] deletes their offsets.
    pub(crate) fn topics_deleted(&mut self, topics: BTreeMap<TopicName, Uuid>) {
        let order = self.next_order;
        for (name, id) in topics {
            self.deleted_topics.entry(name).or_default().push(DeletedTopic { id, order });
        }
    }

    /// Remembers the topics that were deleted while no coordinator of these groups could be told. Returns whether there are any.
    pub(crate) fn find_deleted_topics(&mut self, cluster: &ClusterView) -> bool {
        let mut known: BTreeMap<&TopicName, Option<Uuid>> = BTreeMap::new();
        let mut deleted: BTreeSet<(TopicName, Uuid)> = BTreeSet::new();
        let kept = self.by_group.iter().chain(self.pending.iter()).flat_map(|(_, partitions)| partitions);
        for (TopicPartition { topic, .. }, kept) in kept.filter(|(_, kept)| kept.topic_id != Uuid::ZERO) {
            let present = *known.entry(topic).or_insert_with(|| cluster.topic(topic).map(|topic| topic.id));
            if present != Some(kept.topic_id) {
                deleted.insert((topic.clone(), kept.topic_id));
            }
        }
        let has_some = !deleted.is_empty();
        for (name, id) in deleted {
            // Offsets without an id may be the new topic's.
            self.deleted_topics.entry(name).or_default().push(DeletedTopic { id, order: i64::MIN });
        }
        has_some
    }

    /// Deletes offsets of deleted topics, as many as the budget allows; those of new topics with the same names stay.
    /// True when no more can be deleted now.
    pub(crate) fn delete_of_topics(&mut self, budget: &mut DeletionBudget, step: &mut GroupStep) -> bool {
        if self.deleted_topics.is_empty() {
            return true;
        }
        let (mut ending, staying) = self.offsets_by_deletion();
        let found = ending.len();
        // A tombstone deletes everything about a partition, including pending transactional offsets of the new topic:
        // the old offset waits until that is decided.
        ending.retain(|offset| !staying.contains(offset));
        let is_done = ending.iter().all(|(group_id, partition)| self.end(group_id, partition, budget, step));
        if is_done {
            if ending.len() == found {
                let deleted = std::mem::take(&mut self.deleted_topics);
                self.previous.note(|| Previous::DeletedTopics(deleted));
            }
            self.forget_names();
        }
        is_done
    }

    /// For the names of deleted topics: the offsets of these topics, and those of new topics. A partition may be in
    /// both.
    fn offsets_by_deletion(&self) -> (OffsetKeys, OffsetKeys) {
        let (mut ending, mut staying) = (OffsetKeys::new(), OffsetKeys::new());
        for (group_id, partitions) in self.by_group.iter().chain(self.pending.iter()) {
            for (partition, kept) in partitions {
                let Some(deleted) = self.deleted_topics.get(&partition.topic) else { continue };
                let is_ending = deleted.iter().any(|topic| topic.had(kept));
                let found = if is_ending { &mut ending } else { &mut staying };
                found.insert((group_id.clone(), partition.clone()));
            }
        }
        (ending, staying)
    }

    fn has(&self, group_id: &str, partition: &TopicPartition) -> bool {
        let is_committed = self.by_group.get(group_id).is_some_and(|kept| kept.contains_key(partition));
        is_committed || self.pending.holds(group_id, partition)
    }

    /// Deletes one offset, if its tombstone is within the budget.
    pub(super) fn end(
        &mut self,
        group_id: &str,
        partition: &TopicPartition,
        budget: &mut DeletionBudget,
        step: &mut GroupStep,
    ) -> bool {
        let record = offset_commit_tombstone(group_id, partition);
        let fits = budget.take(&record);
        if fits {
            step.records.push(record);
            self.remove(group_id, partition);
        }
        fits
    }
}
