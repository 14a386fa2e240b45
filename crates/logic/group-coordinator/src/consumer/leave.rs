//! Members leave: by a heartbeat, by LeaveGroup, or because they are fenced.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::draft::Draft;
use super::epochs::validate_same;
use super::member::{CurrentAssignment, Owned};
use super::{ConsumerGroup, ConsumerHeartbeat, HeartbeatAnswer, LEAVE_STATIC_EPOCH, TargetEpoch};
use crate::GroupError;
use crate::classic::{ClassicGroup, EventContext};
use crate::records::ConsumerRecord;
use crate::timers::MemberId;

/// The state of a group after members have left.
#[derive(Debug)]
pub(crate) enum GroupAfterLeave {
    /// It is still a consumer group.
    Continues,
    /// Only members with the classic protocol are left: it has become a classic group.
    BecameClassic(Box<ClassicGroup>),
}

impl ConsumerGroup {
    /// A heartbeat by which a member leaves.
    ///
    /// # Errors
    /// `UnknownMemberId`, `FencedInstanceId`, `TooLarge`.
    pub(super) fn leave(
        &mut self,
        request: &ConsumerHeartbeat,
        context: &mut EventContext<'_>,
    ) -> Result<(HeartbeatAnswer, GroupAfterLeave), GroupError> {
        let member = match &request.group_instance_id {
            None => self.member(&request.member_id).ok_or(GroupError::UnknownMemberId)?,
            Some(instance_id) => {
                let known = self.static_member(instance_id).ok_or(GroupError::UnknownMemberId)?;
                validate_same(known, &request.member_id)?;
                known
            }
        };
        let member_id = member.id.clone();
        let is_back_soon = request.group_instance_id.is_some() && request.member_epoch == LEAVE_STATIC_EPOCH;
        let left = if is_back_soon {
            self.leave_for_a_while(&member_id, context)?;
            GroupAfterLeave::Continues
        } else {
            self.fence(&[member_id], context)?
        };
        let answer = HeartbeatAnswer {
            member_id: request.member_id.clone(),
            member_epoch: request.member_epoch,
            heartbeat_interval_ms: 0,
            assignment: None,
        };
        Ok((answer, left))
    }

    /// A static member keeps its partitions until its session ends. It may return with any epoch.
    fn leave_for_a_while(
        &mut self,
        member_id: &MemberId,
        context: &mut EventContext<'_>,
    ) -> Result<(), GroupError> {
        self.begin_request(member_id, context.now.uptime_ms);
        let Some(member) = self.member(member_id) else { return Ok(()) };
        let without_epochs = |(topic, partitions): (&_, &BTreeMap<_, _>)| {
            (*topic, partitions.keys().map(|partition| (*partition, 0)).collect())
        };
        let current = CurrentAssignment {
            epoch: LEAVE_STATIC_EPOCH,
            assigned: member.current.assigned.iter().map(without_epochs).collect(),
            revoking: Owned::new(),
            ..(*member.current).clone()
        };
        let mut draft = Draft::default();
        draft.push(ConsumerRecord::CurrentAssignment(member_id.clone(), Some(Arc::new(current))));
        self.commit(draft, context).map(drop)
    }

    /// Removes these members, and raises the group epoch. If only members with the classic protocol are left, the group
    /// becomes a classic group.
    ///
    /// # Errors
    /// `TooLarge`; those of [`Self::downgrade`].
    pub(crate) fn fence(
        &mut self,
        member_ids: &[MemberId],
        context: &mut EventContext<'_>,
    ) -> Result<GroupAfterLeave, GroupError> {
        if member_ids.is_empty() {
            return Ok(GroupAfterLeave::Continues);
        }
        if self.may_become_classic_without(member_ids, context)
            && let Some(classic) = self.downgrade(member_ids, context)?
        {
            return Ok(GroupAfterLeave::BecameClassic(classic));
        }
        let mut draft = Draft::default();
        for member_id in member_ids {
            draft.end_member(member_id);
        }
        let mut after = self.subscriptions.clone();
        for member in member_ids.iter().filter_map(|member_id| self.member(member_id)) {
            after.change(Some(&*member.metadata), None);
        }
        let leaving = member_ids.iter().filter_map(|member_id| self.member(member_id));
        let regexes: BTreeSet<&Arc<str>> = leaving.filter_map(|member| member.metadata.regex()).collect();
        for regex in regexes.into_iter().filter(|regex| self.subscriptions.members_with(regex) > 0) {
            if after.members_with(regex) == 0 {
                after.resolve(regex, None);
                draft.push(ConsumerRecord::Regex(regex.clone(), None));
            }
        }
        self.raise_epoch(context.topics.hash(after.topics()), &mut draft);
        if member_ids.len() == self.member_count() {
            // Nothing is left to assign. Without a time, the next member does not wait for the interval (KAFKA-20442).
            let target_epoch = TargetEpoch { epoch: self.epoch.wrapping_add(1), made_at_ms: 0 };
            draft.push(ConsumerRecord::TargetEpoch(Some(target_epoch)));
        }
        self.commit(draft, context)?;
        Ok(GroupAfterLeave::Continues)
    }
}
