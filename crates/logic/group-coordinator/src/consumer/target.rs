//! The target assignment: when it is computed, from which input, and how the result is applied.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::draft::Draft;
use super::group::less;
use super::heartbeat::Prepared;
use super::job::{Assigned, AssignmentJob, MemberTarget};
use super::member::{Member, MemberMetadata};
use super::paused::Paused;
use super::{ConsumerGroup, JOB_TIMEOUT_MS, TargetEpoch};
use crate::GroupError;
use crate::assignors::{GroupSpec, MemberSpec, ServerAssignor, TopicSpec};
use crate::classic::EventContext;
use crate::records::ConsumerRecord;
use crate::timers::MemberId;

impl ConsumerGroup {
    /// Creates a job if the target assignment is older than the group epoch, and may be computed now.
    pub(super) fn assign_or_continue(&mut self, paused: Paused, context: &EventContext<'_>) -> Prepared {
        let is_current = self.target_epoch.epoch >= self.epoch;
        if is_current || !self.is_assignment_due(context) || self.is_assigning(context) {
            return Prepared::Ready(paused);
        }
        let job = self.next_job(context.now.uptime_ms);
        self.assigning = Some(job);
        Prepared::Waits(Box::new(AssignmentJob {
            group_id: self.id.to_string(),
            number: job.number,
            group_epoch: self.epoch,
            assignor: self.assignor(context),
            spec: self.spec(context),
            paused,
        }))
    }

    /// Whether the assignment interval has passed since the last target assignment.
    fn is_assignment_due(&self, context: &EventContext<'_>) -> bool {
        let interval_ms = context.group_settings(&self.id).assignment_interval_ms;
        self.target_epoch.next_in_ms(interval_ms, context.now.clock_ms) == 0
    }

    /// Whether a job for the target assignment is in progress.
    fn is_assigning(&self, context: &EventContext<'_>) -> bool {
        self.assigning.is_some_and(|job| context.now.uptime_ms < job.since_ms + JOB_TIMEOUT_MS)
    }

    /// The assignor that most members request; if several are equal, the last by name: Kafka's maps return `uniform`
    /// before `range`.
    pub(super) fn assignor(&self, context: &EventContext<'_>) -> ServerAssignor {
        let settings = &context.settings.consumer;
        self.assignor_name()
            .and_then(|name| settings.assignor(name))
            .unwrap_or_else(|| settings.default_assignor())
    }

    /// The name that most members request, if any does.
    pub(super) fn assignor_name(&self) -> Option<&str> {
        most_requested(&self.assignors)
    }

    /// Whether the group has another assignor once a member's metadata has changed in this way (KAFKA-20434).
    pub(super) fn changes_assignor(
        &self,
        before: &MemberMetadata,
        after: &MemberMetadata,
        context: &EventContext<'_>,
    ) -> bool {
        if before.server_assignor == after.server_assignor {
            return false;
        }
        let mut requests = self.assignors.clone();
        if let Some(name) = &before.server_assignor {
            less(&mut requests, name);
        }
        if let Some(name) = &after.server_assignor {
            *requests.entry(name.clone()).or_default() += 1;
        }
        let default = context.settings.consumer.default_assignor().name();
        most_requested(&requests).unwrap_or(default) != self.assignor_name().unwrap_or(default)
    }

    fn spec(&self, context: &EventContext<'_>) -> GroupSpec {
        let member = |member: &Member| MemberSpec {
            member_id: member.id.clone(),
            instance_id: member.metadata.group_instance_id.clone(),
            subscription: member.metadata.subscription.clone(),
            target: self.target_of(&member.id),
        };
        let pattern = |(regex, resolved): (&Arc<str>, &super::ResolvedRegex)| {
            (regex.clone(), resolved.topics.iter().cloned().collect())
        };
        let mut topics = BTreeMap::new();
        for name in self.topics() {
            if let Some(topic) = context.topics.cluster().topic(name) {
                topics.insert(name.clone(), TopicSpec { id: topic.id, partitions: topic.partitions });
            }
        }
        GroupSpec {
            members: self.members().map(member).collect(),
            patterns: self.subscriptions.all_resolved().iter().map(pattern).collect(),
            topics,
        }
    }

    /// Applies the result of a job, if it is the latest. Members that left in the meantime are ignored; those that
    /// joined are in the next assignment, because the group epoch is already higher.
    ///
    /// # Errors
    /// `NotAssigned`; `TooLarge`. Then the target assignment is unchanged.
    pub(super) fn take_assigned(
        &mut self,
        assigned: Assigned,
        context: &mut EventContext<'_>,
    ) -> (Paused, Result<(), GroupError>) {
        let Assigned { number, group_epoch, targets, paused, .. } = assigned;
        // A job may be older than the loading of the group.
        let is_wanted = self.assigning.is_some_and(|job| job.number == number)
            && group_epoch > self.target_epoch.epoch
            && group_epoch <= self.epoch;
        if !is_wanted {
            return (paused, Ok(()));
        }
        self.assigning = None;
        let taken = match targets {
            Ok(targets) => self.write_targets(targets, group_epoch, context),
            Err(_left_unassigned) => Err(GroupError::NotAssigned),
        };
        (paused, taken)
    }

    fn write_targets(
        &mut self,
        targets: Vec<MemberTarget>,
        epoch: i32,
        context: &mut EventContext<'_>,
    ) -> Result<(), GroupError> {
        let mut draft = Draft::default();
        for MemberTarget { member_id, instance_id, target } in targets {
            let Some(member_id) = self.holder_of(&member_id, instance_id.as_deref()) else { continue };
            let before = self.targets.get(&member_id);
            if before.is_none_or(|before| !Arc::ptr_eq(before, &target) && !before.is_same_as(&target)) {
                draft.push(ConsumerRecord::Target(member_id, Some(target)));
            }
        }
        let made_at_ms = context.now.clock_ms;
        draft.push(ConsumerRecord::TargetEpoch(Some(TargetEpoch { epoch, made_at_ms })));
        self.commit(draft, context).map(drop)
    }

    /// The member with this id, or the one that has replaced it.
    fn holder_of(&self, member_id: &MemberId, instance_id: Option<&str>) -> Option<MemberId> {
        if self.member(member_id).is_some() {
            return Some(member_id.clone());
        }
        instance_id.and_then(|instance_id| self.static_members.get(instance_id)).cloned()
    }
}

fn most_requested(requests: &BTreeMap<String, usize>) -> Option<&str> {
    requests.iter().max_by_key(|(_, count)| **count).map(|(name, _)| name.as_str())
}
