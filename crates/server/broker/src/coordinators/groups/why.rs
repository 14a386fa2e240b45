//! What a group waits for, for `milena why`.

use group_coordinator::GroupShard;
use group_coordinator::classic::{AssignedMember, GroupWhy};
use metadata::MetadataImage;
use types::{Offset, TopicIdPartition, TopicPartition};
use waits::{GroupWait, LaggingPartition};

use super::GroupCoordinator;
use crate::OFFSETS_TOPIC;
use crate::coordinators::{ShardView, ViewError};

/// Consumers with automatic commits commit every five seconds. After this time without a commit, a member is reported.
const SILENCE_MS: i64 = 60_000;
/// Partitions that are listed for one cause; the others are counted.
const LISTED_PARTITIONS_MAX: usize = 20;

/// Why it is not known what a group waits for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GroupWhyError {
    /// Its coordinator has not read its log, and every client of the group waits for that.
    #[error("the coordinator of this group has not read its log")]
    NotLoaded(Box<GroupWait>),
    /// There is no such group.
    #[error("there is no group of this id")]
    NotFound,
    /// Another broker coordinates it.
    #[error("another broker coordinates this group")]
    NotCoordinator,
}

impl GroupCoordinator {
    /// The state of a group, and what it waits for.
    ///
    /// # Errors
    /// See [`GroupWhyError`].
    pub fn why(&self, group_id: &str) -> Result<GroupWhy, GroupWhyError> {
        let image = self.metadata.image();
        let partition = self.shards.partition_of(&image, group_id);
        let look = |shard: &GroupShard, now| {
            let committed = shard.offsets().committed(group_id);
            let committed: Vec<_> = committed.map(|(it, offset)| (it.clone(), offset)).collect();
            shard.why(group_id, now).map(|why| (why, committed, shard.offsets().held(group_id)))
        };
        match self.shards.view(partition, look) {
            Ok(ShardView { seen, held }) => {
                let (mut why, committed, in_transaction) =
                    seen.map_err(|_not_found| GroupWhyError::NotFound)?;
                why.waits.extend(self.committed_beyond_end(&image, committed));
                if let Some((partitions, others)) = first(in_transaction) {
                    why.waits.push(GroupWait::OffsetsInTransaction { partitions, others });
                }
                if why.state_for_ms.is_none_or(|for_ms| for_ms >= SILENCE_MS) {
                    why.waits.extend(why.assigned.iter().filter_map(|it| self.silent_member(&image, it)));
                }
                if held > 0 {
                    let partition = TopicPartition::new(OFFSETS_TOPIC, partition);
                    why.waits.push(GroupWait::NotCommitted { partition, replies: held });
                }
                Ok(why)
            }
            Err(ViewError::LogNotRead(log)) => {
                Err(GroupWhyError::NotLoaded(Box::new(GroupWait::LogNotRead(log))))
            }
            Err(ViewError::NotCoordinator)
                if !self.metadata.is_led_here(&image, OFFSETS_TOPIC, partition) =>
            {
                Err(GroupWhyError::NotCoordinator)
            }
            Err(ViewError::Loading | ViewError::NotCoordinator) => {
                let unopened = self.partitions.unopened_log(&image, OFFSETS_TOPIC, partition);
                let wait = unopened.map_or(GroupWait::Loading, GroupWait::LogNotOpened);
                Err(GroupWhyError::NotLoaded(Box::new(wait)))
            }
        }
    }

    /// Committed offsets beyond the ends of logs that this broker leads.
    fn committed_beyond_end(
        &self,
        image: &MetadataImage,
        committed: Vec<(TopicPartition, Offset)>,
    ) -> Option<GroupWait> {
        let beyond = committed.into_iter().filter_map(|(partition, offset)| {
            let topic_id = image.topics.id_of(&partition.topic)?;
            let id = TopicIdPartition { topic_id, partition: partition.partition };
            let led = self.partitions.get(&id).filter(|it| it.led_epoch().is_some())?;
            let end = led.log().log_end_offset();
            (offset > end).then_some((partition, offset, end))
        });
        let mut beyond: Vec<_> = beyond.collect();
        beyond.sort_unstable();
        let (partitions, others) = first(beyond)?;
        Some(GroupWait::CommittedBeyondEnd { partitions, others })
    }

    /// A member that has records to read and has not committed for [`SILENCE_MS`]. Only partitions with a replica on this
    /// broker are considered: the ends of the others are not known here.
    fn silent_member(&self, image: &MetadataImage, assigned: &AssignedMember) -> Option<GroupWait> {
        let lagging = assigned.partitions.iter().filter_map(|(partition, committed)| {
            let topic_id = image.topics.id_of(&partition.topic)?;
            let id = TopicIdPartition { topic_id, partition: partition.partition };
            let offsets = self.partitions.get(&id)?.log().offsets();
            Some(LaggingPartition {
                partition: partition.clone(),
                committed: *committed,
                log_start: offsets.log_start,
                high_watermark: offsets.high_watermark,
            })
        });
        let is_silent = |it: &LaggingPartition| {
            it.is_readable() && it.committed.is_none_or(|last| last.ago_ms >= SILENCE_MS)
        };
        let mut partitions: Vec<LaggingPartition> = lagging.filter(is_silent).collect();
        partitions.sort_by_key(|partition| std::cmp::Reverse(partition.lag()));
        let others = partitions.len().saturating_sub(LISTED_PARTITIONS_MAX);
        partitions.truncate(LISTED_PARTITIONS_MAX);
        let member = assigned.member.clone();
        (!partitions.is_empty()).then_some(GroupWait::MemberDoesNotGetOn { member, partitions, others })
    }
}

/// The items that are listed, and the number of the others; `None` if there are no items.
fn first<T>(mut all: Vec<T>) -> Option<(Vec<T>, usize)> {
    let others = all.len().saturating_sub(LISTED_PARTITIONS_MAX);
    all.truncate(LISTED_PARTITIONS_MAX);
    (!all.is_empty()).then_some((all, others))
}
