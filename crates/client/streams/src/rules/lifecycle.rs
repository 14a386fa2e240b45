//! Which tasks a worker closes and opens for a new assignment.
//!
//! ```text
//! active:           restoring --> finding offsets --> running --commit--> closed
//! standby, warm-up: restoring, without end -----------------------------> closed
//! ```
//!
//! A task that changes its role is closed and opened again. Its state stays in the storage, so that costs
//! only the tail of its changelogs.

use std::collections::BTreeMap;

use client::admin::{StreamsAssignment, StreamsTask};
use topology::runtime::TaskId;

/// What an instance does for a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Role {
    /// It processes the task's records.
    Active,
    /// It keeps a copy of the task's state.
    Standby,
    /// It copies the task's state, to take the task over afterwards.
    Warmup,
}

pub(crate) type Roles = BTreeMap<TaskId, Role>;

/// The roles in an assignment, or a task that is not of this topology.
pub(crate) fn roles(
    target: &StreamsAssignment,
    has_subtopology: impl Fn(usize) -> bool,
) -> Result<Roles, &StreamsTask> {
    let mut roles = Roles::new();
    for (tasks, role) in
        [(&target.standby, Role::Standby), (&target.warmup, Role::Warmup), (&target.active, Role::Active)]
    {
        for task in tasks {
            roles.insert(id_of(task).filter(|id| has_subtopology(id.subtopology)).ok_or(task)?, role);
        }
    }
    Ok(roles)
}

/// The inverse of [`roles`].
pub(crate) fn target(roles: &Roles) -> StreamsAssignment {
    let mut target = StreamsAssignment::default();
    for (id, role) in roles {
        let tasks = match role {
            Role::Active => &mut target.active,
            Role::Standby => &mut target.standby,
            Role::Warmup => &mut target.warmup,
        };
        tasks.insert(StreamsTask { subtopology: id.subtopology.to_string(), partition: id.partition });
    }
    target
}

pub(crate) fn id_of(task: &StreamsTask) -> Option<TaskId> {
    Some(TaskId { subtopology: task.subtopology.parse().ok()?, partition: task.partition })
}

/// The tasks to close, and those to open afterwards.
pub(crate) fn changes(held: &Roles, target: &Roles) -> [Vec<TaskId>; 2] {
    [(held, target), (target, held)].map(|(own, other)| {
        own.iter().filter(|(id, role)| other.get(id) != Some(role)).map(|(id, _)| *id).collect()
    })
}

#[cfg(test)]
mod tests {
    use types::PartitionIndex;

    use super::*;

    fn assignment(active: &[i32], standby: &[i32]) -> StreamsAssignment {
        let task = |index: &i32| StreamsTask { subtopology: "1".into(), partition: PartitionIndex(*index) };
        let [active, standby] = [active, standby].map(|indexes| indexes.iter().map(task).collect());
        StreamsAssignment { active, standby, ..Default::default() }
    }

    #[test]
    fn only_tasks_that_move_or_change_their_role_are_touched() {
        let held = roles(&assignment(&[0, 1, 2], &[3, 4]), |id| id == 1).unwrap();
        let target = roles(&assignment(&[0, 3, 5], &[2, 4]), |id| id == 1).unwrap();
        let partitions =
            changes(&held, &target).map(|ids| Vec::from_iter(ids.iter().map(|id| id.partition.0)));
        assert_eq!(partitions, [[1, 2, 3], [2, 3, 5]]);
    }

    #[test]
    fn a_task_of_another_topology_is_refused() {
        assert_eq!(roles(&assignment(&[7], &[]), |id| id == 0).unwrap_err().to_string(), "1_7");
    }
}
