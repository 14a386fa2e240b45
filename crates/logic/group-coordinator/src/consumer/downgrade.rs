//! A consumer group becomes a classic group, together with its members of the classic protocol, after the last member
//! with the consumer protocol has left, or has joined again with the classic one.

use coordinator::fit_into_batch;

use super::ConsumerGroup;
use super::member::Member;
use super::protocol::write_assignment;
use crate::GroupError;
use crate::classic::{ClassicGroup, EventContext, MigratedMember};
use crate::timers::MemberId;

impl ConsumerGroup {
    /// Whether the group becomes a classic group when these members leave.
    pub(super) fn may_become_classic_without(
        &self,
        leaving: &[MemberId],
        context: &EventContext<'_>,
    ) -> bool {
        let stays = |member: &&Member| !leaving.contains(&member.id);
        let left = self.members().filter(stays).count();
        left > 0
            && self.members().filter(stays).all(Member::is_classic)
            && context.settings.consumer.migration.allows_downgrade()
            && left <= context.settings.members_max
    }

    /// Whether the group becomes a classic group when this static member joins again with the classic protocol.
    pub(super) fn may_become_classic_with(&self, replaced: &Member, context: &EventContext<'_>) -> bool {
        !replaced.is_classic()
            && self.classic_members + 1 == self.member_count()
            && context.settings.consumer.migration.allows_downgrade()
            && self.member_count() <= context.settings.members_max
    }

    /// The group without these members, as a classic group in the generation of the group's epoch, stable with the
    /// target assignment. Its members are asked to join again. `None` if such a group does not fit into a record.
    ///
    /// # Errors
    /// `GroupIdNotFound` if the metadata of a member cannot be decoded. Then nothing has changed.
    pub(super) fn downgrade(
        &mut self,
        leaving: &[MemberId],
        context: &mut EventContext<'_>,
    ) -> Result<Option<Box<ClassicGroup>>, GroupError> {
        let mut group = match self.downgraded(leaving, None, self.epoch, context) {
            Err(GroupError::TooLarge) => return Ok(None),
            group => group?,
        };
        group.begin(context);
        group.rebalance_members(context)?;
        Ok(Some(group))
    }

    /// As [`Self::downgrade`], in a new generation and without a rebalance. The member that has just `joined` is the
    /// leader only if there is no other member.
    pub(super) fn downgraded(
        &mut self,
        leaving: &[MemberId],
        joined: Option<&MemberId>,
        generation: i32,
        context: &mut EventContext<'_>,
    ) -> Result<Box<ClassicGroup>, GroupError> {
        let stay = self.members().filter(|member| !leaving.contains(&member.id));
        let mut members: Vec<MigratedMember> = stay.filter_map(migrated).collect();
        members.sort_by_key(|member| Some(&member.member_id) == joined);
        let mut group = ClassicGroup::migrated(self.id.clone(), generation, members, context.now);
        let cluster = context.topics.cluster();
        group.assign_migrated(|member_id, metadata| {
            write_assignment(&self.target_of(member_id), metadata, cluster).ok_or(GroupError::GroupIdNotFound)
        })?;
        let tombstones = self.tombstones();
        let mut records: Vec<_> = tombstones.iter().map(|record| record.encode(&self.id)).collect();
        records.push(group.record());
        if !fit_into_batch(context.step.records.iter().chain(&records), context.batch_bytes_max) {
            return Err(GroupError::TooLarge);
        }
        context.step.records.extend(records);
        self.cancel_alarms(context);
        Ok(Box::new(group))
    }
}

fn migrated(member: &Member) -> Option<MigratedMember> {
    let classic = member.metadata.classic.clone()?;
    Some(MigratedMember {
        member_id: member.id.clone(),
        group_instance_id: member.metadata.group_instance_id.as_deref().map(str::to_owned),
        client_id: member.metadata.client_id.clone(),
        client_host: member.metadata.client_host.clone(),
        rebalance_timeout_ms: member.metadata.rebalance_timeout_ms,
        session_timeout_ms: classic.session_timeout_ms,
        protocols: classic.protocols,
        assignment: bytes::Bytes::new(),
    })
}
