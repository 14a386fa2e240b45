//! Warm-up: a stateful task stays with its owner until the next owner has copied the task's state.
//!
//! The target assignment names the final owner of each task. A member's *goal* is the set of tasks that the member should have now: the
//! member's target, except that a task stays with its old owner until the task's warm-up has ended.
//!
//! A goal can therefore change while the target stays the same, for example when a warm-up ends. But a stable member reconciles again only
//! when the assignment epoch rises. So if the goal of a stable member changes, the coordinator raises the group epoch and the assignment
//! epoch, without computing a new target. All members then reconcile again.
//!
//! Task moves are not stored in the log. A new coordinator finds the moves by comparing the target with the current assignments.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::layout::Layout;
use super::{Role, StreamsGroup, StreamsGroupSettings, Task, Tasks};
use crate::GroupEvent;
use crate::classic::EventContext;
use crate::consumer::{LEAVE_STATIC_EPOCH, TargetEpoch};
use crate::records::StreamsRecord;
use crate::timers::MemberId;

/// The stateful tasks that the target assignment moves to another process.
#[derive(Clone, Debug, Default)]
pub(super) struct Moves {
    pub(super) by_task: BTreeMap<Task, Move>,
    /// Whether `by_task` is up to date: no member and no target has changed since `find_moves` ran.
    pub(super) is_current: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Move {
    pub(super) from: MemberId,
    pub(super) to: MemberId,
    pub(super) phase: Phase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// The move waits, because the maximum number of tasks (`streams.num.warmup.replicas`) is already warming up.
    Queued,
    WarmingUp {
        since_ms: i64,
    },
    /// The warm-up has ended, and the task may move.
    Warm,
}

impl StreamsGroup {
    /// Advances the warm-ups, and returns the member's *goal*: the tasks that the member should have now.
    pub(super) fn next_goal(
        &mut self,
        id: &MemberId,
        layout: &Layout,
        settings: &StreamsGroupSettings,
        context: &mut EventContext<'_>,
    ) -> Arc<Tasks> {
        if settings.warmup_replicas == 0 {
            self.moves = Moves::default();
        } else {
            if !self.moves.is_current {
                self.moves = self.find_moves(layout, context.now.uptime_ms);
            }
            self.advance_moves(settings, context.now.uptime_ms);
        }
        let goal = self.goal_of(id);
        let current = self.assignment_of(id);
        if current.has_reached(self.epoch.epoch) && !goal.iter().eq(current.assigned.keys()) {
            self.write(StreamsRecord::Group(Some(self.epoch.clone().raised())), context);
            let target = TargetEpoch { epoch: self.epoch.epoch, ..self.target_epoch };
            self.write(StreamsRecord::TargetEpoch(Some(target)), context);
            context.note(GroupEvent::StreamsRebalance);
        }
        goal
    }

    pub(super) fn goal_of(&self, id: &MemberId) -> Arc<Tasks> {
        let mut goal = self.target_of(id);
        for (task, held) in self.moves.by_task.iter().filter(|(_, it)| it.phase != Phase::Warm) {
            let (removed, added) = if held.to == *id {
                (Role::Active, (held.phase != Phase::Queued).then_some(Role::Warmup))
            } else if held.from == *id {
                (Role::Standby, Some(Role::Active))
            } else if goal.contains(&(Role::Standby, task.clone())) && self.share_a_process(id, &held.from) {
                (Role::Standby, None)
            } else {
                continue;
            };
            let goal = Arc::make_mut(&mut goal);
            goal.remove(&(removed, task.clone()));
            goal.extend(added.map(|role| (role, task.clone())));
        }
        goal
    }

    fn find_moves(&self, layout: &Layout, now_ms: i64) -> Moves {
        let find = |to: &MemberId, task: &Task| {
            layout.subtopology_of(task).filter(|part| part.is_stateful)?;
            let (_, from) = self.holders_of(task).find(|(role, _)| *role == Role::Active)?;
            let owner = self.assignment_of(from);
            if !owner.has(Role::Active, task)
                || owner.epoch == LEAVE_STATIC_EPOCH
                || self.share_a_process(from, to)
            {
                return None;
            }
            // If the process that is to get the task already has a copy of the state, the warm-up starts at once, without being queued.
            let has_copy = self.holders_of(task).any(|(_, holder)| self.share_a_process(holder, to));
            let first = if has_copy { Phase::WarmingUp { since_ms: now_ms } } else { Phase::Queued };
            let phase = self
                .moves
                .by_task
                .get(task)
                .filter(|known| known.to == *to)
                .map_or(first, |known| known.phase);
            Some((task.clone(), Move { from: from.clone(), to: to.clone(), phase }))
        };
        let targets = self
            .targets
            .iter()
            .flat_map(|(to, target)| target.iter().map(move |(role, task)| (to, *role, task)));
        let by_task =
            targets.filter(|it| it.1 == Role::Active).filter_map(|(to, _, task)| find(to, task)).collect();
        Moves { by_task, is_current: true }
    }

    /// Ends the warm-ups that have caught up, and starts queued warm-ups in their place. A warm-up has caught up when its lag is at most
    /// `streams.acceptable.recovery.lag`. The lag can be unknown, because clients before Kafka 4.4 report no task offsets. In that case the
    /// warm-up ends after a fixed time: twice `streams.task.offset.interval.ms`.
    fn advance_moves(&mut self, settings: &StreamsGroupSettings, now_ms: i64) {
        let mut places = settings.warmup_replicas;
        for (task, it) in &mut self.moves.by_task {
            let Phase::WarmingUp { since_ms } = it.phase else { continue };
            let is_warm = match self.sessions.get(&it.to).and_then(|session| session.lag(task)) {
                Some(lag) => lag <= settings.acceptable_recovery_lag,
                None => now_ms - since_ms >= 2 * i64::from(settings.task_offset_interval_ms),
            };
            if is_warm {
                it.phase = Phase::Warm;
            } else {
                places = places.saturating_sub(1);
            }
        }
        let queued = self.moves.by_task.values_mut().filter(|it| it.phase == Phase::Queued);
        queued.take(places).for_each(|it| it.phase = Phase::WarmingUp { since_ms: now_ms });
    }
}
