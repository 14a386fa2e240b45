//! A member: one thread of an instance of the application.

use std::collections::BTreeMap;
use std::sync::Arc;

use coordinator::Token;

use super::task::{Role, Task, TaskOffsets};
use crate::timers::Alarm;

/// What a member says about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StreamsMember {
    /// Its `group.instance.id`, if it is a static member.
    pub instance_id: Option<String>,
    /// Its `client.rack`.
    pub rack_id: Option<String>,
    /// Its `client.id`.
    pub client_id: String,
    /// Its address, such as `/127.0.0.1`.
    pub client_host: String,
    /// How long it may take to revoke tasks.
    pub rebalance_timeout_ms: i32,
    /// The epoch of the topology that it runs.
    pub topology_epoch: i32,
    /// The members of one process share a directory for state, so only one of them can have a task.
    pub process_id: String,
    /// Its `application.server`.
    pub endpoint: Option<Endpoint>,
    /// Its `client.tag.*`.
    pub client_tags: BTreeMap<String, String>,
}

/// Where an instance answers interactive queries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The name or address.
    pub host: String,
    /// The port.
    pub port: u16,
}

/// Tasks, each with the member epoch since which it is active; 0 for other roles.
pub(crate) type HeldTasks = BTreeMap<(Role, Task), i32>;

/// How far a member has come towards its target, with the numbers of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TaskState {
    Stable = 1,
    /// It has to give tasks up.
    Unrevoked = 2,
    /// It waits for tasks that others have.
    Unreleased = 3,
    /// Written by a later version.
    Unknown = 127,
}

/// The epoch and the tasks of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TaskAssignment {
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) state: TaskState,
    pub(crate) assigned: HeldTasks,
    /// Nobody else gets these before the member has confirmed that it stopped them.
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

    /// What the member may be running.
    pub(super) fn held(&self) -> impl Iterator<Item = &(Role, Task)> {
        self.assigned.keys().chain(self.revoking.keys())
    }
}

/// What is known about a member beside the log.
#[derive(Clone, Debug, Default)]
pub(super) struct Session {
    /// Expires if the member is silent for its session timeout.
    pub(super) silence: Alarm,
    /// Expires if it does not revoke tasks in time.
    pub(super) rebalance: Alarm,
    /// Its latest heartbeat.
    pub(super) request: Option<Token>,
    /// How far its copies of state have come.
    pub(super) offsets: Arc<TaskOffsets>,
    /// Where their changelogs end.
    pub(super) end_offsets: Arc<TaskOffsets>,
}

impl Session {
    /// How many records its copy of the task's state lacks, if it knows.
    pub(super) fn lag(&self, task: &Task) -> Option<i64> {
        let known = |offsets: &TaskOffsets| offsets.get(task).copied().filter(|sum| *sum != i64::MAX);
        Some(known(&self.end_offsets)?.saturating_sub(known(&self.offsets)?))
    }
}
