//! A member: one thread of an instance of the application.

use std::collections::BTreeMap;
use std::sync::Arc;

use coordinator::Token;

use super::task::{Role, Task, TaskOffsets};
use crate::timers::Alarm;

/// The metadata that a member sends in its heartbeats.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsMember {
    /// The `group.instance.id` of a static member.
    pub instance_id: Option<String>,
    /// The member's `client.rack`.
    pub rack_id: Option<String>,
    /// The member's `client.id`.
    pub client_id: String,
    /// The member's address, such as `/127.0.0.1`.
    pub client_host: String,
    /// How long the member may take to revoke tasks.
    pub rebalance_timeout_ms: i32,
    /// The epoch of the topology that the member runs.
    pub topology_epoch: i32,
    /// The id of the member's process. The members of a process share a state directory, so no two of these members can have the same task.
    pub process_id: String,
    /// The member's `application.server`.
    pub endpoint: Option<Endpoint>,
    /// The member's `client.tag.*` settings.
    pub client_tags: BTreeMap<String, String>,
}

/// Where an instance answers interactive queries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The host name or IP address.
    pub host: String,
    /// The port.
    pub port: u16,
}

/// The tasks of a member. Each active task maps to the member epoch in which the task was assigned. Standby and warm-up tasks map to 0.
pub(crate) type HeldTasks = BTreeMap<(Role, Task), i32>;

/// How far a member has come towards its target assignment. The numeric values of the variants are stored in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TaskState {
    Stable = 1,
    /// The member has to revoke tasks.
    Unrevoked = 2,
    /// The member waits for tasks that their previous holders have not released yet.
    Unreleased = 3,
    /// A state that a newer broker has written to the log, and that this release of Milena does not know.
    Unknown = 127,
}

/// The epoch and the tasks of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TaskAssignment {
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) state: TaskState,
    pub(crate) assigned: HeldTasks,
    /// The tasks that the member has to revoke. The member counts as a holder of these tasks until a heartbeat confirms the revocation.
    pub(crate) revoking: HeldTasks,
}

/// The assignment of a member that joins.
pub(super) static UNASSIGNED: TaskAssignment = TaskAssignment {
    epoch: 0,
    previous_epoch: 0,
    state: TaskState::Stable,
    assigned: HeldTasks::new(),
    revoking: HeldTasks::new(),
};

impl TaskAssignment {
    pub(super) fn has_reached(&self, assignment_epoch: i32) -> bool {
        self.state == TaskState::Stable && self.epoch == assignment_epoch
    }

    pub(super) fn has(&self, role: Role, task: &Task) -> bool {
        self.assigned.contains_key(&(role, task.clone()))
    }

    /// All tasks that the member may be running: assigned tasks, and tasks that are being revoked.
    pub(super) fn held(&self) -> impl Iterator<Item = &(Role, Task)> {
        self.assigned.keys().chain(self.revoking.keys())
    }
}

/// The part of a member's state that is kept only in memory, not in the log.
#[derive(Clone, Debug, Default)]
pub(super) struct Session {
    /// Expires if the member sends no heartbeat within the session timeout.
    pub(super) silence: Alarm,
    /// Expires if the member does not revoke tasks in time.
    pub(super) rebalance: Alarm,
    /// The token that identifies the member's latest heartbeat request.
    pub(super) request: Option<Token>,
    /// For each task, the sum of the changelog offsets that the member's local state has reached.
    pub(super) offsets: Arc<TaskOffsets>,
    /// For each task, the sum of the end offsets of the task's changelogs.
    pub(super) end_offsets: Arc<TaskOffsets>,
}

impl Session {
    /// How many changelog records the member's copy of the task's state is behind. The lag is the task's entry in `end_offsets` minus its
    /// entry in `offsets`. Returns `None` unless the member has reported both.
    pub(super) fn lag(&self, task: &Task) -> Option<i64> {
        let known = |offsets: &TaskOffsets| offsets.get(task).copied().filter(|sum| *sum != i64::MAX);
        Some(known(&self.end_offsets)?.saturating_sub(known(&self.offsets)?))
    }
}
