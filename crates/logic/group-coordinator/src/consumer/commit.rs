//! Checks of a consumer group for committed offsets: whether a client may commit and fetch them.

use types::{PartitionIndex, Uuid};

use super::ConsumerGroup;
use super::member::Member;
use crate::GroupError;
use crate::offsets::CommitOffset;

/// Which partitions a client may commit offsets of.
#[derive(Clone, Copy, Debug)]
pub(crate) enum CommitScope<'a> {
    /// Any.
    All,
    /// Those that this member has had since this epoch or an earlier one (KIP-1251).
    SinceEpoch { member: &'a Member, epoch: i32 },
}

impl CommitScope<'_> {
    /// [`Self::validate`] for each offset whose metadata is not too long.
    pub(super) fn validate_all(
        &self,
        offsets: &[CommitOffset],
        metadata_max: usize,
    ) -> Result<(), GroupError> {
        let mut asked = offsets.iter().filter(|offset| !offset.is_too_long(metadata_max));
        asked.try_for_each(|offset| self.validate(offset.topic_id, offset.partition.partition))
    }

    /// Whether the client may commit an offset of this partition.
    ///
    /// # Errors
    /// `StaleMemberEpoch`, or for a member with the classic protocol `IllegalGeneration`: the member does not have the
    /// partition, or received it later. Then no offset of the request is committed.
    fn validate(&self, topic_id: Option<Uuid>, partition: PartitionIndex) -> Result<(), GroupError> {
        let Self::SinceEpoch { member, epoch } = self else { return Ok(()) };
        let since = topic_id.and_then(|topic_id| member.assignment_epoch(topic_id, partition));
        if since.is_some_and(|since| *epoch >= since) { Ok(()) } else { Err(another_epoch(member)) }
    }
}

impl ConsumerGroup {
    /// Whether the client may commit.
    ///
    /// # Errors
    /// `UnknownMemberId`; `UnsupportedVersion` for a member that commits with a version without member epochs;
    /// `StaleMemberEpoch`, or for a member with the classic protocol `IllegalGeneration`, if the member has not reached
    /// this epoch yet.
    pub(super) fn commit_scope(
        &self,
        member_id: &str,
        epoch: i32,
        knows_epochs: bool,
    ) -> Result<CommitScope<'_>, GroupError> {
        if epoch < 0 && self.is_empty() {
            return Ok(CommitScope::All);
        }
        let member = self.member(member_id).ok_or(GroupError::UnknownMemberId)?;
        if !knows_epochs && !member.is_classic() {
            return Err(GroupError::UnsupportedVersion);
        }
        match epoch.cmp(&member.epoch()) {
            std::cmp::Ordering::Equal => Ok(CommitScope::All),
            std::cmp::Ordering::Greater => Err(another_epoch(member)),
            std::cmp::Ordering::Less => Ok(CommitScope::SinceEpoch { member, epoch }),
        }
    }

    /// Whether the client may fetch offsets; `member` is its member id and epoch.
    ///
    /// # Errors
    /// `UnknownMemberId`; `StaleMemberEpoch`, or for a member with the classic protocol `IllegalGeneration`.
    pub(crate) fn validate_offset_fetch(&self, member: Option<(&str, i32)>) -> Result<(), GroupError> {
        let Some((member_id, epoch)) = member else { return Ok(()) };
        let member = self.member(member_id).ok_or(GroupError::UnknownMemberId)?;
        if epoch == member.epoch() { Ok(()) } else { Err(another_epoch(member)) }
    }
}

fn another_epoch(member: &Member) -> GroupError {
    if member.is_classic() { GroupError::IllegalGeneration } else { GroupError::StaleMemberEpoch }
}
