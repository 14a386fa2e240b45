//! The target assignment: when a new target is computed, and how the result is applied. As in consumer groups, the heartbeat that finds the
//! target outdated starts an assignment job and waits for the result. The job runs outside the coordinator's event loop. Meanwhile, the
//! other members are served from the old target.

use std::sync::Arc;

use coordinator::Now;

use super::answer::AppliedHeartbeat;
use super::assignor::{self, Candidate};
use super::{Refusal, StreamsGroup, StreamsGroupSettings, StreamsHeartbeatAnswer, StreamsMember, Tasks};
use crate::GroupError;
use crate::classic::EventContext;
use crate::consumer::{JOB_TIMEOUT_MS, TargetEpoch};
use crate::records::StreamsRecord;
use crate::timers::MemberId;

/// The computation of a target assignment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskJob {
    heartbeat: AppliedHeartbeat,
    group_epoch: i32,
    settings: StreamsGroupSettings,
    members: Vec<Candidate>,
}

/// The result of a [`TaskJob`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TasksAssigned {
    job: TaskJob,
    /// The target of each member, in the order of the job's members.
    targets: Vec<Tasks>,
}

impl TaskJob {
    /// Computes the target assignment. The computation may take a long time.
    pub fn run(self) -> TasksAssigned {
        TasksAssigned {
            targets: assignor::assign(&self.members, &self.heartbeat.layout, &self.settings),
            job: self,
        }
    }
}

impl TasksAssigned {
    /// The group.
    pub fn group_id(&self) -> &str {
        &self.job.heartbeat.request.group_id
    }
}

impl StreamsGroup {
    pub(super) fn is_assignment_due(&self, context: &EventContext<'_>) -> bool {
        self.target_epoch.epoch < self.epoch.epoch
            && self.next_assignment_in_ms(&context.streams_settings(&self.id), context.now) == 0
            && self.assigning_for_ms(context.now).is_none()
    }

    pub(super) fn next_assignment_in_ms(&self, settings: &StreamsGroupSettings, now: Now) -> i64 {
        self.target_epoch
            .next_in_ms(settings.assignment_interval_ms, now.clock_ms)
            .max(self.delayed_until_ms - now.uptime_ms)
    }

    /// How long the assignment job has been running; `None` if there is no job, or if the job has timed out.
    pub(super) fn assigning_for_ms(&self, now: Now) -> Option<i64> {
        self.assigning.map(|(_, since_ms)| now.uptime_ms - since_ms).filter(|for_ms| *for_ms < JOB_TIMEOUT_MS)
    }

    pub(super) fn begin_job(
        &mut self,
        heartbeat: AppliedHeartbeat,
        context: &mut EventContext<'_>,
    ) -> TaskJob {
        // A new member normally gets its assignment record after the job has ended. If this coordinator stopped before that, the log would
        // hold a member without an assignment, and a Kafka coordinator that loads the log could not serve that member. So the member gets
        // an empty assignment record now.
        if !self.assignments.contains_key(&heartbeat.id) {
            let empty = Arc::new(self.assignment_of(&heartbeat.id).clone());
            self.write(StreamsRecord::Current(heartbeat.id.clone(), Some(empty)), context);
        }
        self.assigning = Some((heartbeat.token, context.now.uptime_ms));
        let candidate = |(id, member): (&MemberId, &Arc<StreamsMember>)| Candidate {
            id: id.clone(),
            member: member.clone(),
            current: self.assignments.get(id).cloned(),
            offsets: self.sessions.get(id).map(|session| session.offsets.clone()).unwrap_or_default(),
        };
        let members = self.members.iter().map(candidate).collect();
        TaskJob {
            heartbeat,
            group_epoch: self.epoch.epoch,
            settings: context.streams_settings(&self.id),
            members,
        }
    }

    /// Applies the result of an assignment job, unless a newer job has started. Then answers the heartbeat that waits for the job.
    ///
    /// The members may have changed while the job ran:
    ///
    /// - If members have joined or left, the result is applied anyway. The group epoch has risen, so another job follows.
    /// - If a static member has rejoined under a new member id, it gets the target that was computed for its former id.
    ///
    /// # Errors
    /// `NotFinished` if the waiting heartbeat is outdated, because its sender has since sent another heartbeat or has left.
    pub(super) fn end_job(
        &mut self,
        assigned: TasksAssigned,
        context: &mut EventContext<'_>,
    ) -> Result<StreamsHeartbeatAnswer, Refusal> {
        let TasksAssigned { job: TaskJob { heartbeat, group_epoch, members, .. }, targets } = assigned;
        let is_latest = self.assigning.take_if(|(token, _)| *token == heartbeat.token).is_some();
        if is_latest && group_epoch > self.target_epoch.epoch {
            for (Candidate { id, member, .. }, target) in members.into_iter().zip(targets) {
                let successor = || self.static_member(member.instance_id.as_ref()?, &id);
                let id = self.members.contains_key(&id).then_some(&id).or_else(successor).cloned();
                if let Some(id) = id.filter(|id| self.targets.get(id).is_none_or(|before| **before != target))
                {
                    self.write(StreamsRecord::Target(id, Some(Arc::new(target))), context);
                }
            }
            let target = TargetEpoch { epoch: group_epoch, made_at_ms: context.now.clock_ms };
            self.write(StreamsRecord::TargetEpoch(Some(target)), context);
        }
        if self.sessions.get(&heartbeat.id).is_none_or(|session| session.request != Some(heartbeat.token)) {
            return Err(Refusal::new(
                GroupError::NotFinished,
                "the member has changed during this heartbeat",
            ));
        }
        Ok(self.answer(&heartbeat, context))
    }
}
