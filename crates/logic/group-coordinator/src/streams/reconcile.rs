//! Moves a member one step towards its *goal*. The goal is the member's target assignment, except that a task stays with its old owner
//! until the task's warm-up has ended (see `warm_ups`).
//!
//! 1. The member revokes the tasks that are not in its goal. Its epoch stays the same until it has confirmed the revocation.
//! 2. The member gets those tasks of its goal that are free.
//!
//! A task is free if the member can get it without breaking either of these rules:
//!
//! - At most one member runs the task as active.
//! - At most one member of each process has the task, in any role.
//!
//! A task that only changes its role is never revoked, so that the task's state stores stay open.

use std::sync::Arc;

use super::{HeldTasks, Role, StreamsGroup, Task, TaskAssignment, TaskState, Tasks};
use crate::classic::EventContext;
use crate::records::StreamsRecord;
use crate::timers::MemberId;

impl StreamsGroup {
    /// Moves a member one step towards `goal`, and returns whether the member's assigned tasks have changed. `owned` holds the tasks that
    /// the member reports in its heartbeat.
    pub(super) fn reconcile(
        &mut self,
        id: &MemberId,
        goal: &Tasks,
        owned: Option<&Tasks>,
        context: &mut EventContext<'_>,
    ) -> bool {
        let before = self.assignment_of(id);
        let revoking_epoch = match before.state {
            TaskState::Stable if before.epoch == self.target_epoch.epoch => return false,
            TaskState::Unrevoked if may_run_any(owned, &before.revoking) => return false,
            TaskState::Unrevoked => before.epoch.wrapping_add(1),
            TaskState::Stable | TaskState::Unreleased | TaskState::Unknown => before.epoch,
        };
        let after = self.step(id, goal, owned, revoking_epoch);
        let has_changed = after.assigned != before.assigned;
        if after != *before {
            self.write(StreamsRecord::Current(id.clone(), Some(Arc::new(after))), context);
            self.set_rebalance_alarm(id, context);
        }
        has_changed
    }

    fn step(
        &self,
        id: &MemberId,
        goal: &Tasks,
        owned: Option<&Tasks>,
        revoking_epoch: i32,
    ) -> TaskAssignment {
        let before = self.assignment_of(id);
        let target_epoch = self.target_epoch.epoch;
        let (mut assigned, mut revoking): (HeldTasks, HeldTasks) =
            before.assigned.clone().into_iter().partition(|(it, _)| {
                // The member keeps a standby or warm-up task that is to become active. The task changes its role later, without being
                // revoked.
                goal.contains(it) || goal.contains(&(Role::Active, it.1.clone()))
            });
        let wanted = goal.iter().filter(|it| !before.assigned.contains_key(it));
        let (free, taken): (Vec<_>, Vec<_>) =
            wanted.partition(|(role, task)| self.blocker(id, *role, task).is_none());
        for (role, task) in &free {
            if *role != Role::Active && Role::ALL.iter().any(|other| before.has(*other, task)) {
                assigned.insert((*role, task.clone()), 0);
                drop_copies(&mut revoking, task);
            }
        }
        let previous_epoch = before.epoch;
        if !revoking.is_empty() && may_run_any(owned, &revoking) {
            return TaskAssignment {
                epoch: revoking_epoch,
                previous_epoch,
                state: TaskState::Unrevoked,
                assigned,
                revoking,
            };
        }
        for (role, task) in free {
            drop_copies(&mut assigned, task);
            assigned.insert((*role, task.clone()), if *role == Role::Active { target_epoch } else { 0 });
        }
        let state = if taken.is_empty() { TaskState::Stable } else { TaskState::Unreleased };
        TaskAssignment { epoch: target_epoch, previous_epoch, state, assigned, revoking: HeldTasks::new() }
    }

    /// Finds a member that prevents the member `id` from getting the task in `role`, because it still holds the task. A member can block
    /// itself: while it is revoking a task, it cannot get that task back.
    pub(super) fn blocker(&self, id: &MemberId, role: Role, task: &Task) -> Option<&MemberId> {
        let blocks = |held: Role, holder: &MemberId| {
            let changes_role = holder == id && self.assignment_of(id).has(held, task);
            !changes_role
                && ((role, held) == (Role::Active, Role::Active) || self.share_a_process(id, holder))
        };
        self.holders_of(task).find(|(held, holder)| blocks(*held, holder)).map(|(_, holder)| holder)
    }
}

/// Whether the member may still be running any of `tasks`. `owned` holds the tasks that the member's heartbeat reports. If the heartbeat
/// reports no list of tasks (`None`), the answer is `true`.
fn may_run_any(owned: Option<&Tasks>, tasks: &HeldTasks) -> bool {
    owned.is_none_or(|owned| tasks.keys().any(|it| owned.contains(it)))
}

fn drop_copies(tasks: &mut HeldTasks, task: &Task) {
    tasks.remove(&(Role::Standby, task.clone()));
    tasks.remove(&(Role::Warmup, task.clone()));
}
