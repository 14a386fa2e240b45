//! The transitions of a group: a rebalance begins, its members join, it completes.

use super::member::Member;
use super::{ClassicGroup, ClassicState, EventContext, Joined};
use crate::GroupError;
use crate::records::group_metadata_record;
use crate::timers::TimerKey;

/// The wait for more members after the first has joined an empty group: `group.initial.rebalance.delay.ms`, extended
/// while members join, up to the first member's rebalance timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InitialDelay {
    /// The current part.
    pub(super) delay_ms: i32,
    /// How much it may still be extended.
    pub(super) remaining_ms: i32,
    /// A member joined after the delay began.
    pub(super) is_extended: bool,
}

impl ClassicGroup {
    /// Begins a rebalance if there is none, or completes the current one if all members have joined.
    pub(super) fn rebalance(&mut self, context: &mut EventContext<'_>) {
        if self.state == ClassicState::PreparingRebalance {
            self.maybe_complete_join(context);
        } else {
            self.prepare_rebalance(context);
        }
    }

    /// [`Self::rebalance`], if the group has members.
    pub(crate) fn rebalance_members(&mut self, context: &mut EventContext<'_>) -> Result<(), GroupError> {
        if self.members.is_empty() {
            return Err(GroupError::UnknownMemberId);
        }
        self.rebalance(context);
        Ok(())
    }

    /// Starts a rebalance: all members must join again.
    pub(super) fn prepare_rebalance(&mut self, context: &mut EventContext<'_>) {
        if self.state == ClassicState::CompletingRebalance {
            self.refuse_syncs(GroupError::RebalanceInProgress, context);
        }
        self.pending_syncs.clear();
        context.timers.cancel(&mut self.sync_alarm);
        if self.state == ClassicState::Empty {
            self.begin_initial_delay(context);
            self.enter(ClassicState::PreparingRebalance, context);
        } else {
            self.enter(ClassicState::PreparingRebalance, context);
            if self.has_everybody_joined() {
                self.complete_join(context);
            } else {
                self.set_join_alarm(self.rebalance_timeout_ms(), context);
            }
        }
    }

    /// Members that wait for an assignment receive this error, and join again.
    pub(super) fn refuse_syncs(&mut self, error: GroupError, context: &mut EventContext<'_>) {
        for member in self.members.values_mut() {
            member.assignment.clear();
            if let Some(token) = member.awaiting_sync.take() {
                context.synced(token, Err(error));
                restart_session(&self.id, member, context);
            }
        }
    }

    fn begin_initial_delay(&mut self, context: &mut EventContext<'_>) {
        let delay_ms = context.settings.initial_rebalance_delay_ms;
        let remaining_ms = self.rebalance_timeout_ms().saturating_sub(delay_ms).max(0);
        self.initial_delay = Some(InitialDelay { delay_ms, remaining_ms, is_extended: false });
        self.set_join_alarm(delay_ms, context);
    }

    fn set_join_alarm(&mut self, timeout_ms: i32, context: &mut EventContext<'_>) {
        let at_ms = context.after_ms(timeout_ms);
        context.timers.set(&mut self.join_alarm, at_ms, || TimerKey::Join(self.id.clone()));
    }

    /// A member joined or left during the join phase. The initial delay of a group is not shortened by this.
    pub(super) fn maybe_complete_join(&mut self, context: &mut EventContext<'_>) {
        let is_joining = self.state == ClassicState::PreparingRebalance && self.initial_delay.is_none();
        if is_joining && self.has_everybody_joined() {
            self.complete_join(context);
        }
    }

    /// The join alarm has expired.
    pub(super) fn join_timeout(&mut self, context: &mut EventContext<'_>) {
        match &mut self.initial_delay {
            Some(delay) if delay.is_extended && delay.remaining_ms > 0 => {
                let next_ms = context.settings.initial_rebalance_delay_ms.min(delay.remaining_ms);
                let remaining_ms = delay.remaining_ms.saturating_sub(delay.delay_ms).max(0);
                *delay = InitialDelay { delay_ms: next_ms, remaining_ms, is_extended: false };
                self.set_join_alarm(next_ms, context);
            }
            _ => self.complete_join(context),
        }
    }

    /// Ends the join phase: the next generation begins with the members that joined, or the group is empty.
    pub(super) fn complete_join(&mut self, context: &mut EventContext<'_>) {
        context.timers.cancel(&mut self.join_alarm);
        self.initial_delay = None;
        let is_gone = |member: &&Member| member.awaiting_join.is_none() && member.group_instance_id.is_none();
        let gone: Vec<_> = self.members().filter(is_gone).map(|member| member.id.clone()).collect();
        for member_id in gone {
            self.remove(&member_id, context);
        }
        if !self.members.is_empty() && !self.elect_joined_leader() {
            // Only static members are left, and none has joined: they stay until their sessions end. A timeout of 0,
            // which a client may ask for, would expire again before anything else could happen.
            self.set_join_alarm(self.rebalance_timeout_ms().max(1), context);
            return;
        }
        self.generation = self.generation.wrapping_add(1);
        self.protocol_name = self.select_protocol();
        self.subscribed_topics = self.read_subscriptions();
        self.pending_syncs.clear();
        if self.members.is_empty() {
            self.enter(ClassicState::Empty, context);
            context.step.records.push(group_metadata_record(&self.id, self.metadata()));
        } else {
            self.enter(ClassicState::CompletingRebalance, context);
            self.tell_generation(context);
        }
    }

    /// If the leader has not joined, a member that has joined replaces it. False if none has.
    fn elect_joined_leader(&mut self) -> bool {
        let has_joined = |member: &&Member| member.awaiting_join.is_some();
        let leader = self.leader.as_ref().and_then(|leader| self.members.get(leader)).map(Box::as_ref);
        if leader.as_ref().is_some_and(has_joined) {
            return true;
        }
        let Some(joined) = self.members().find(has_joined).map(|member| member.id.clone()) else {
            return false;
        };
        self.leader = Some(joined);
        true
    }

    /// Answers all members that joined; they must sync within the rebalance timeout.
    fn tell_generation(&mut self, context: &mut EventContext<'_>) {
        let mut answer = self.current_generation();
        let mut everybody = self.joined_members();
        for member in self.members.values_mut() {
            let is_leader = self.leader.as_ref() == Some(&member.id);
            if let Some(token) = member.awaiting_join.take() {
                answer.member_id = member.id.to_string();
                let members = if is_leader { std::mem::take(&mut everybody) } else { Vec::new() };
                context.joined(token, Joined { members, ..answer.clone() });
            }
            member.is_new = false;
            restart_session(&self.id, member, context);
        }
        self.awaiting_join = 0;
        self.pending_syncs = self.members.keys().cloned().collect();
        let at_ms = context.after_ms(self.rebalance_timeout_ms());
        context.timers.set(&mut self.sync_alarm, at_ms, || TimerKey::Sync(self.id.clone()));
    }

    /// The current generation, for the response to a member that joined; without `member_id` and `members`.
    pub(super) fn current_generation(&self) -> Joined {
        Joined {
            error: None,
            generation: self.generation,
            protocol_type: self.protocol_type.clone(),
            protocol_name: self.protocol_name.clone(),
            leader: self.leader.as_deref().unwrap_or_default().to_owned(),
            skip_assignment: false,
            member_id: String::new(),
            members: Vec::new(),
        }
    }

    /// The append of the group's record failed: its members join again.
    pub(crate) fn not_written(&mut self, context: &mut EventContext<'_>) {
        if self.members.is_empty() {
            return;
        }
        for mut alarm in std::mem::take(&mut self.pending_joins).into_values() {
            context.timers.cancel(&mut alarm);
        }
        self.refuse_syncs(GroupError::RebalanceInProgress, context);
        // In the meantime it may have been replaced by a group without alarms and without joined members.
        self.initial_delay = None;
        self.awaiting_join = self.members().filter(|member| member.awaiting_join.is_some()).count();
        for member in self.members.values_mut() {
            restart_session(&self.id, member, context);
        }
        self.prepare_rebalance(context);
    }

    /// The sync alarm has expired: members that have not sent SyncGroup are removed.
    pub(super) fn sync_timeout(&mut self, context: &mut EventContext<'_>) {
        let is_told = matches!(self.state, ClassicState::CompletingRebalance | ClassicState::Stable);
        if !is_told || self.pending_syncs.is_empty() {
            return;
        }
        for member_id in std::mem::take(&mut self.pending_syncs) {
            self.remove(&member_id, context);
        }
        self.prepare_rebalance(context);
    }
}

/// Restarts the session after a request of the member, or after its response was delayed.
pub(super) fn restart_session(
    group_id: &crate::timers::GroupId,
    member: &mut Member,
    context: &mut EventContext<'_>,
) {
    restart_session_of(group_id, member, member.metadata.session_timeout_ms, context);
}

/// As [`restart_session`], with another timeout.
pub(super) fn restart_session_of(
    group_id: &crate::timers::GroupId,
    member: &mut Member,
    timeout_ms: i32,
    context: &mut EventContext<'_>,
) {
    let at_ms = context.after_ms(timeout_ms);
    let key = || TimerKey::Session(group_id.clone(), member.id.clone());
    context.timers.set(&mut member.session, at_ms, key);
}
