//! One step of a member towards its goal.
//!
//! A member first gives up what it should not have, and stays in its epoch until it has confirmed that. Then it gets the tasks that
//! are free. Two rules decide what is free: a task is active in one member at most, and one member of a process has it at most.
//! A task that only changes its role stays with the member all the time, so that its state is not closed.

use std::sync::Arc;

use super::{HeldTasks, Role, StreamsGroup, Task, TaskAssignment, TaskState, Tasks};
use crate::classic::EventContext;
use crate::records::StreamsRecord;
use crate::timers::MemberId;

impl StreamsGroup {
    /// Returns whether the assigned tasks have changed. `owned` is what the member reports.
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
                // A copy stays until it becomes the active task.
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

    /// The member because of which `id` cannot get the task in this role yet. That may be `id` itself, while it revokes the task.
    pub(super) fn blocker(&self, id: &MemberId, role: Role, task: &Task) -> Option<&MemberId> {
        let blocks = |held: Role, holder: &MemberId| {
            let changes_role = holder == id && self.assignment_of(id).has(held, task);
            !changes_role
                && ((role, held) == (Role::Active, Role::Active) || self.share_a_process(id, holder))
        };
        self.holders_of(task).find(|(held, holder)| blocks(*held, holder)).map(|(_, holder)| holder)
    }
}

/// A member that reports nothing may run anything.
fn may_run_any(owned: Option<&Tasks>, tasks: &HeldTasks) -> bool {
    owned.is_none_or(|owned| tasks.keys().any(|it| owned.contains(it)))
}

fn drop_copies(tasks: &mut HeldTasks, task: &Task) {
    tasks.remove(&(Role::Standby, task.clone()));
    tasks.remove(&(Role::Warmup, task.clone()));
}
