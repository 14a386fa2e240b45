//! ConsumerGroupHeartbeat: a member joins, stays alive, changes its subscription, reports its partitions, or leaves.
//!
//! 1. The member is identified (`epochs`), and its subscription is updated. If it or the group's assignor has changed, the
//!    group epoch rises.
//! 2. If the target assignment has an earlier epoch, a new one is computed outside the loop: the heartbeat pauses.
//! 3. The member takes one step towards its target (`reconcile`), and receives the result.

use std::collections::BTreeSet;
use std::sync::Arc;

use types::TopicName;

use super::draft::Draft;
use super::job::{AssignmentJob, ResolveTopics};
use super::member::{CurrentAssignment, Member, MemberMetadata, partitions_of};
use super::paused::{Paused, PausedHeartbeat};
use super::reconcile::Reconciliation;
use super::{ConsumerGroup, ConsumerHeartbeat, ConsumerHeartbeatReply, HeartbeatAnswer, MemberState};
use crate::GroupError;
use crate::assignors::{Assignment, Subscription};
use crate::classic::EventContext;
use crate::records::ConsumerRecord;
use crate::timers::MemberId;

/// The result of the first half of a request.
#[derive(Debug)]
pub(super) enum Prepared {
    /// It can continue at once.
    Ready(Paused),
    /// It continues after this job.
    Waits(Box<AssignmentJob>),
}

impl ConsumerGroup {
    /// The first half: identifies the member, updates its subscription, and decides whether a new target assignment is
    /// needed. `draft` has the records that convert a classic group, if it was one.
    ///
    /// # Errors
    /// `GroupMaxSizeReached`; those of [`Self::member_for_heartbeat`]; `InvalidRegularExpression`; `TooLarge`. Then
    /// nothing has changed.
    pub(super) fn prepare(
        &mut self,
        request: &ConsumerHeartbeat,
        mut draft: Draft,
        context: &mut EventContext<'_>,
    ) -> Result<Prepared, GroupError> {
        let member_id = match request.member_id.as_str() {
            "" => MemberId::from(request.fresh_id.to_string()),
            member_id => MemberId::from(member_id),
        };
        self.validate_size(&member_id, request.group_instance_id.as_deref(), context)?;
        let member = self.member_for_heartbeat(&member_id, request, &mut draft)?;
        let metadata = self.updated_metadata(&member.metadata, request);
        let change =
            self.change_subscription(&member, &metadata, request.is_regex_valid, &mut draft, context)?;
        let is_news = change.raises_epoch
            || self.is_upgraded
            || self.changes_assignor(&member.metadata, &metadata, context);
        let is_refreshed = self.maybe_raise_epoch(&member, &metadata, is_news, &mut draft, context);
        self.commit(draft, context)?;
        self.is_upgraded = false;
        if is_refreshed {
            self.metadata_refreshed(context);
        }
        // Start it now, because the second half may never come.
        self.restart_session(&member_id, context);
        let resolve = change.resolve.map(|regexes| self.hand_out_regexes(regexes, context));
        let is_full = request.rebalance_timeout_ms.is_some()
            && (request.subscribed_topics.is_some() || request.subscribed_regex.is_some())
            && request.owned.is_some();
        let paused = Paused::Heartbeat(PausedHeartbeat {
            request: self.begin_request(&member_id, context.now.uptime_ms),
            member_id,
            owned: request.owned.clone(),
            has_subscription_changed: change.has_changed,
            before: member.current,
            is_full: is_full || request.member_epoch == 0,
            resolve,
        });
        Ok(self.assign_or_continue(paused, context))
    }

    /// The member's new metadata: fields that the request omits stay as they are.
    fn updated_metadata(&self, before: &MemberMetadata, request: &ConsumerHeartbeat) -> MemberMetadata {
        let names = request.subscribed_topics.as_ref().map(|names| {
            let names: BTreeSet<&TopicName> = names.iter().collect();
            names.into_iter().cloned().collect()
        });
        let pattern = request.subscribed_regex.as_deref().map(|regex| Some(Arc::from(regex)));
        let subscription = Subscription {
            names: names.unwrap_or_else(|| before.subscription.names.clone()),
            pattern: pattern.unwrap_or_else(|| before.subscription.pattern.clone()),
        };
        let instance_id = request.group_instance_id.as_deref().map(Arc::from);
        MemberMetadata {
            group_instance_id: instance_id.or_else(|| before.group_instance_id.clone()),
            rack_id: request.rack_id.clone().or_else(|| before.rack_id.clone()),
            client_id: request.client_id.clone(),
            client_host: request.client_host.clone(),
            subscription: self.shared(subscription, before),
            rebalance_timeout_ms: request.rebalance_timeout_ms.unwrap_or(before.rebalance_timeout_ms),
            server_assignor: request.server_assignor.clone().or_else(|| before.server_assignor.clone()),
            classic: None,
        }
    }

    /// Members with equal subscriptions share one copy: that of the previous metadata, or of the first member.
    pub(super) fn shared(&self, subscription: Subscription, before: &MemberMetadata) -> Arc<Subscription> {
        let first = self.members().next().map(|member| &member.metadata.subscription);
        let same = [Some(&before.subscription), first].into_iter().flatten().find(|it| ***it == subscription);
        same.cloned().unwrap_or_else(|| Arc::new(subscription))
    }

    /// The second half: the member takes a step towards its target, and is answered.
    ///
    /// # Errors
    /// `UnknownMemberId` if it has left in the meantime, `NotFinished` if it has sent something else;
    /// `FencedMemberEpoch`, see [`Reconciliation::next`]; `TooLarge`.
    fn settle_heartbeat(
        &mut self,
        paused: &PausedHeartbeat,
        context: &mut EventContext<'_>,
    ) -> Result<HeartbeatAnswer, GroupError> {
        let PausedHeartbeat { member_id, owned, has_subscription_changed, .. } = paused;
        self.check_request(member_id, paused.request)?;
        let current = self.reconcile(member_id, owned.as_ref(), *has_subscription_changed, context)?;
        self.restart_session(member_id, context);
        let is_told = paused.is_full || current.assigned != paused.before.assigned;
        Ok(HeartbeatAnswer {
            member_id: member_id.to_string(),
            member_epoch: current.epoch,
            heartbeat_interval_ms: context.group_settings(&self.id).heartbeat_interval_ms,
            assignment: is_told.then(|| partitions_of(&current.assigned)),
        })
    }

    /// See [`Self::settle_heartbeat`].
    pub(super) fn answer(
        &mut self,
        paused: PausedHeartbeat,
        context: &mut EventContext<'_>,
    ) -> ConsumerHeartbeatReply {
        let answer = self.settle_heartbeat(&paused, context);
        ConsumerHeartbeatReply { answer, resolve: paused.resolve }
    }

    /// Moves a member one step towards its target assignment, and returns its new state.
    pub(super) fn reconcile(
        &mut self,
        member_id: &MemberId,
        said: Option<&Assignment>,
        has_subscription_changed: bool,
        context: &mut EventContext<'_>,
    ) -> Result<Arc<CurrentAssignment>, GroupError> {
        let member = self.member(member_id).ok_or(GroupError::UnknownMemberId)?;
        let next = self.next_of(member, said, has_subscription_changed, context)?;
        if next == *member.current {
            return Ok(member.current.clone());
        }
        let (is_classic, next) = (member.is_classic(), Arc::new(next));
        let mut draft = Draft::default();
        draft.push(ConsumerRecord::CurrentAssignment(member_id.clone(), Some(next.clone())));
        self.commit(draft, context)?;
        if let Some(entry) = self.members.get_mut(member_id) {
            entry.gives_all_up = false;
        }
        // For members with the classic protocol, the join and sync timeouts apply instead.
        if !is_classic {
            match next.state {
                MemberState::UnrevokedPartitions => self.start_rebalance_alarm(member_id, context),
                _ => self.stop_rebalance_alarm(member_id, context),
            }
        }
        Ok(next)
    }

    /// The member's state after one step towards its target.
    pub(super) fn next_of(
        &self,
        member: &Member,
        said: Option<&Assignment>,
        has_subscription_changed: bool,
        context: &EventContext<'_>,
    ) -> Result<CurrentAssignment, GroupError> {
        let (target, nothing) = (self.target_of(&member.id), Assignment::default());
        let metadata = &member.metadata;
        let is_subscribed = |topic| {
            let name = context.topics.cluster().topic_name(topic);
            name.is_some_and(|name| self.subscriptions.is_read_by(metadata, &name))
        };
        let resolved = metadata.regex().and_then(|regex| self.subscriptions.resolved(regex));
        let reads_nothing = metadata.subscription.names.is_empty()
            && resolved.is_none_or(|resolved| resolved.topics.is_empty());
        let reconciliation = Reconciliation {
            epoch: self.assignment_epoch(),
            target: &target,
            has_subscription_changed,
            reads_nothing,
            is_subscribed: &is_subscribed,
            is_owned: &|topic, partition| self.is_owned(topic, partition),
            said,
        };
        if self.members.get(&member.id).is_some_and(|entry| entry.gives_all_up) {
            let next = Reconciliation { target: &nothing, ..reconciliation }.next(member)?;
            // A member that reports no partitions continues at once.
            if next.state == MemberState::UnrevokedPartitions {
                return Ok(next);
            }
        }
        reconciliation.next(member)
    }

    /// A job for the caller of a heartbeat.
    fn hand_out_regexes(&mut self, regexes: BTreeSet<Arc<str>>, context: &EventContext<'_>) -> ResolveTopics {
        let job = self.next_job(context.now.uptime_ms);
        self.resolving = Some(job);
        ResolveTopics {
            group_id: self.id.to_string(),
            regexes,
            cluster: context.topics.cluster().clone(),
            number: job.number,
            at_ms: context.now.clock_ms,
        }
    }
}
