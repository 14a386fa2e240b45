//! Tasks, and the roles in which a member can have a task.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A Kafka Streams task. A task processes one partition of each input topic of a subtopology. All these partitions have the same index.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Task {
    /// The id of the subtopology.
    pub subtopology: Arc<str>,
    /// The partition index that the task reads in each input topic.
    pub partition: i32,
}

/// What a member does with a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// The member processes the records of the task.
    Active,
    /// The member keeps a copy of the task's state, in case the member that runs the active task fails.
    Standby,
    /// The member copies the task's state, in order to take the task over.
    Warmup,
}

impl Role {
    /// All roles. Requests and log records list tasks by role, in this order.
    pub const ALL: [Self; 3] = [Self::Active, Self::Standby, Self::Warmup];
}

/// The tasks of a member.
pub type Tasks = BTreeSet<(Role, Task)>;

/// For each task, the sum of offsets in its changelog topics.
pub type TaskOffsets = BTreeMap<Task, i64>;

/// The tasks with this role, as a list of partitions for each subtopology. `tasks` has to be sorted.
pub fn by_subtopology<'a>(
    tasks: impl IntoIterator<Item = &'a (Role, Task)>,
    role: Role,
) -> impl Iterator<Item = (String, Vec<i32>)> {
    let mut lists: Vec<(String, Vec<i32>)> = Vec::new();
    for (_, task) in tasks.into_iter().filter(|it| it.0 == role) {
        match lists.last_mut() {
            Some((id, partitions)) if **id == *task.subtopology => partitions.push(task.partition),
            _ => lists.push((task.subtopology.to_string(), vec![task.partition])),
        }
    }
    lists.into_iter()
}

/// Turns the partition list of one subtopology into tasks with this role. The inverse of [`by_subtopology`].
pub fn tasks_of(role: Role, subtopology: String, partitions: Vec<i32>) -> impl Iterator<Item = (Role, Task)> {
    let subtopology = Arc::<str>::from(subtopology);
    partitions.into_iter().map(move |partition| (role, Task { subtopology: subtopology.clone(), partition }))
}
