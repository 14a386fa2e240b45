//! How a membership ends: the member leaves, its session expires, or the member does not revoke tasks in time.

use std::sync::Arc;

use super::member::Session;
use super::{HeldTasks, StreamsGroup, StreamsHeartbeat, StreamsHeartbeatAnswer, TaskAssignment};
use crate::GroupError;
use crate::classic::EventContext;
use crate::consumer::{LEAVE_STATIC_EPOCH, TargetEpoch};
use crate::records::StreamsRecord;
use crate::timers::{MemberId, TimerKey};

impl StreamsGroup {
    /// # Errors
    /// `UnknownMemberId`, `FencedInstanceId`. A heartbeat that fails with one of these errors can still have an effect: if it asks to shut
    /// down the application, that request is recorded.
    pub(super) fn apply_leave(
        &mut self,
        request: &StreamsHeartbeat,
        context: &mut EventContext<'_>,
    ) -> Result<StreamsHeartbeatAnswer, GroupError> {
        self.note_shutdown(request);
        let id = self.sender(request)?.clone();
        if request.member_epoch == LEAVE_STATIC_EPOCH {
            let before = self.assignment_of(&id);
            // Each active task records the member epoch in which it was assigned, and an offset commit with an older epoch is refused. A
            // static member starts again from epoch 0 when it rejoins. The tasks' epochs are therefore reset to 0 too, so that the member
            // can commit offsets for its tasks as soon as it has rejoined.
            let assigned = before.assigned.keys().map(|it| (it.clone(), 0)).collect();
            let away =
                TaskAssignment { epoch: LEAVE_STATIC_EPOCH, assigned, revoking: HeldTasks::new(), ..*before };
            self.write(StreamsRecord::Current(id.clone(), Some(Arc::new(away))), context);
            self.sessions.entry(id.clone()).or_default().request = None;
            self.set_rebalance_alarm(&id, context);
        } else {
            self.fence(&id, context);
        }
        Ok(StreamsHeartbeatAnswer { member_epoch: request.member_epoch, ..Default::default() })
    }

    /// Removes a member, and raises the group epoch.
    pub(super) fn fence(&mut self, id: &MemberId, context: &mut EventContext<'_>) {
        self.remove(id, context);
        self.write(StreamsRecord::Group(Some(self.epoch.clone().raised())), context);
        if self.members.is_empty() {
            // An empty group needs no assignment, so the target is marked as up to date. Its time (`made_at_ms`) is set to 0 so that the
            // assignment interval has already passed when the next member joins.
            let target = TargetEpoch { epoch: self.epoch.epoch, made_at_ms: 0 };
            self.write(StreamsRecord::TargetEpoch(Some(target)), context);
        }
    }

    pub(super) fn remove(&mut self, id: &MemberId, context: &mut EventContext<'_>) {
        if let Some(mut session) = self.sessions.remove(id) {
            context.timers.cancel(&mut session.silence);
            context.timers.cancel(&mut session.rebalance);
        }
        self.write(StreamsRecord::Current(id.clone(), None), context);
        self.write(StreamsRecord::Target(id.clone(), None), context);
        self.write(StreamsRecord::Member(id.clone(), None), context);
    }

    pub(super) fn restart_session(&mut self, id: &MemberId, context: &mut EventContext<'_>) -> &mut Session {
        let at_ms = context.after_ms(context.streams_settings(&self.id).session_timeout_ms);
        let session = self.sessions.entry(id.clone()).or_default();
        context.timers.set(&mut session.silence, at_ms, || TimerKey::Session(self.id.clone(), id.clone()));
        session
    }

    /// Starts the rebalance timeout if the member has to revoke tasks, and cancels the timeout otherwise.
    pub(super) fn set_rebalance_alarm(&mut self, id: &MemberId, context: &mut EventContext<'_>) {
        let revoking = self.members.get(id).filter(|_| !self.assignment_of(id).revoking.is_empty());
        let at_ms = revoking.map(|member| context.after_ms(member.rebalance_timeout_ms));
        let alarm = &mut self.sessions.entry(id.clone()).or_default().rebalance;
        match at_ms {
            Some(at_ms) => {
                context.timers.set(alarm, at_ms, || TimerKey::Rebalance(self.id.clone(), id.clone()))
            }
            None => context.timers.cancel(alarm),
        }
    }

    /// Starts each session timeout and each rebalance timeout that is missing. Called after the group was loaded from the log, and after an
    /// append has failed. Running timeouts keep their deadlines.
    pub(super) fn restore_alarms(&mut self, context: &mut EventContext<'_>) {
        self.sessions.retain(|id, _| self.members.contains_key(id));
        for id in self.members.keys().cloned().collect::<Vec<_>>() {
            if !self.sessions.contains_key(&id) {
                self.restart_session(&id, context);
            }
            if self.sessions[&id].rebalance.rings_ms().is_none()
                || self.assignment_of(&id).revoking.is_empty()
            {
                self.set_rebalance_alarm(&id, context);
            }
        }
    }
}
