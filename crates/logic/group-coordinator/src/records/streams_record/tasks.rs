//! The records with the tasks of a member.

use bytes::Bytes;
use coordinator::MalformedRecord;
use protocol::records::streams_group_current_member_assignment_value::{
    StreamsGroupCurrentMemberAssignmentValue, TaskIds,
};
use protocol::records::streams_group_target_assignment_member_value::{
    StreamsGroupTargetAssignmentMemberValue, TaskIds as TargetIds,
};

use super::{decode, each_once, encode};
use crate::streams::{HeldTasks, Role, TaskAssignment, TaskState, Tasks, by_subtopology, tasks_of};

pub(super) fn encode_target(target: &Tasks) -> Bytes {
    let ids = |(subtopology_id, partitions)| TargetIds { subtopology_id, partitions, ..Default::default() };
    let [active_tasks, standby_tasks, warmup_tasks] =
        Role::ALL.map(|role| by_subtopology(target, role).map(ids).collect());
    encode(&StreamsGroupTargetAssignmentMemberValue {
        active_tasks,
        standby_tasks,
        warmup_tasks,
        ..Default::default()
    })
}

pub(super) fn read_target(value: &Bytes) -> Result<Tasks, MalformedRecord> {
    let value: StreamsGroupTargetAssignmentMemberValue = decode(value)?;
    let mut target = Tasks::new();
    for (role, list) in
        Role::ALL.into_iter().zip([value.active_tasks, value.standby_tasks, value.warmup_tasks])
    {
        let list = each_once(list.into_iter().map(|it| (it.subtopology_id, it.partitions)))?;
        target.extend(list.into_iter().flat_map(|(id, partitions)| tasks_of(role, id, partitions)));
    }
    Ok(target)
}

pub(super) fn encode_current(current: &TaskAssignment) -> Bytes {
    encode(&StreamsGroupCurrentMemberAssignmentValue {
        member_epoch: current.epoch,
        previous_member_epoch: current.previous_epoch,
        state: current.state as i8,
        active_tasks: listed(&current.assigned, Role::Active),
        standby_tasks: listed(&current.assigned, Role::Standby),
        warmup_tasks: listed(&current.assigned, Role::Warmup),
        active_tasks_pending_revocation: listed(&current.revoking, Role::Active),
        standby_tasks_pending_revocation: listed(&current.revoking, Role::Standby),
        warmup_tasks_pending_revocation: listed(&current.revoking, Role::Warmup),
        ..Default::default()
    })
}

pub(super) fn read_current(value: &Bytes) -> Result<TaskAssignment, MalformedRecord> {
    let value: StreamsGroupCurrentMemberAssignmentValue = decode(value)?;
    let known = [TaskState::Stable, TaskState::Unrevoked, TaskState::Unreleased];
    let revoking = [
        value.active_tasks_pending_revocation,
        value.standby_tasks_pending_revocation,
        value.warmup_tasks_pending_revocation,
    ];
    Ok(TaskAssignment {
        epoch: value.member_epoch,
        previous_epoch: value.previous_member_epoch,
        state: known.into_iter().find(|state| *state as i8 == value.state).unwrap_or(TaskState::Unknown),
        assigned: collected(
            [value.active_tasks, value.standby_tasks, value.warmup_tasks],
            value.member_epoch,
        ),
        revoking: collected(revoking, value.member_epoch),
    })
}

fn listed(tasks: &HeldTasks, role: Role) -> Vec<TaskIds> {
    // Active tasks are the first of the map.
    let mut epochs = tasks.values().copied();
    let ids = |(subtopology_id, partitions)| {
        let mut ids = TaskIds { subtopology_id, partitions, ..Default::default() };
        if role == Role::Active {
            ids.assignment_epochs = Some(epochs.by_ref().take(ids.partitions.len()).collect());
        }
        ids
    };
    by_subtopology(tasks.keys(), role).map(ids).collect()
}

/// Records of Kafka 4.1 have no epochs of tasks: those count as assigned in the member's epoch.
fn collected(lists: [Vec<TaskIds>; 3], member_epoch: i32) -> HeldTasks {
    let mut tasks = HeldTasks::new();
    for (role, list) in Role::ALL.into_iter().zip(lists) {
        for TaskIds { subtopology_id, partitions, assignment_epochs, .. } in list {
            let epochs = match assignment_epochs {
                _ if role != Role::Active => vec![0; partitions.len()],
                Some(epochs) if epochs.len() == partitions.len() => epochs,
                _ => vec![member_epoch; partitions.len()],
            };
            tasks.extend(tasks_of(role, subtopology_id, partitions).zip(epochs));
        }
    }
    tasks
}
