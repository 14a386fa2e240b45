//! An assignment in progress: the tasks that each member has received so far, and the quotas that limit the number of tasks per member.

use std::collections::BTreeMap;

use types::java_order::{HashOrder, hash_of_text};

use super::queue::Queue;
use super::{Candidate, TaskPlacement};
use crate::streams::{Role, Tasks};

pub(super) struct Draft {
    pub(super) targets: Vec<Tasks>,
    pub(super) processes: Vec<Process>,
    /// For each member, the index of the member's process.
    pub(super) process_of: Vec<usize>,
    active: Quota,
    total: Quota,
}

pub(super) struct Process {
    pub(super) members: Vec<usize>,
    tasks: usize,
    /// The members of the process, ordered by their task counts. The queue is built on demand, and discarded by `Draft::give`.
    queue: Option<Queue>,
}

/// The number of tasks that a member may keep: `tasks / members`, rounded up. When a member reaches the quota, that member and its tasks
/// are subtracted, which gives the quota for the remaining members. For example, with 7 tasks and 3 members, the quota is 3 at first. Once
/// a member has 3 tasks, 4 tasks remain for 2 members, so the quota falls to 2.
struct Quota {
    tasks: usize,
    members: usize,
}

impl Quota {
    fn each(&self) -> usize {
        if self.members == 0 { 0 } else { self.tasks.div_ceil(self.members) }
    }

    fn note(&mut self, tasks_of_member: usize) {
        if tasks_of_member == self.each() {
            *self = Self { tasks: self.tasks - tasks_of_member, members: self.members - 1 };
        }
    }
}

impl Draft {
    pub(super) fn new(members: &[Candidate], order: &[usize], active: usize, standbys: usize) -> Self {
        let processes = processes(members, order);
        let mut process_of = vec![0; members.len()];
        for (at, process) in processes.iter().enumerate() {
            process.members.iter().for_each(|member| process_of[*member] = at);
        }
        let quota = |tasks| Quota { tasks, members: members.len() };
        let targets = vec![Tasks::new(); members.len()];
        Self { targets, processes, process_of, active: quota(active), total: quota(active + standbys) }
    }

    pub(super) fn has_room(&self, member: usize, role: Role) -> bool {
        self.targets[member].len() < if role == Role::Active { self.active.each() } else { self.total.each() }
    }

    /// Chooses a member that has a copy of the task's state, among the members that `is_allowed` accepts. The members are visited from the
    /// best copy to the worst (see `TaskPlacement::copies`), and the first one is the initial choice. A later member replaces the choice
    /// only if it is less busy in both respects: it has fewer tasks, and its process has a lower load.
    pub(super) fn best_copy(
        &self,
        placement: &TaskPlacement,
        is_allowed: impl Fn(&usize) -> bool,
    ) -> Option<usize> {
        placement.copies.iter().map(|(_, member)| *member).filter(is_allowed).reduce(|best, other| {
            let is_lighter = self.load(self.process_of[other]) < self.load(self.process_of[best])
                && self.targets[other].len() < self.targets[best].len();
            if is_lighter { other } else { best }
        })
    }

    pub(super) fn give(&mut self, member: usize, role: Role, placement: &mut TaskPlacement) {
        let process = &mut self.processes[self.process_of[member]];
        process.tasks += 1;
        process.queue = None;
        placement.placed.push(self.process_of[member]);
        self.targets[member].insert((role, placement.task.clone()));
        if role == Role::Active {
            self.active.note(self.targets[member].len());
        }
        self.total.note(self.targets[member].len());
    }

    pub(super) fn by_load(&self, processes: impl Iterator<Item = usize>) -> Queue {
        Queue::of(processes.map(|process| (self.load(process), process)))
    }

    /// Gives the task to the process with the lowest load, among the `processes` that do not have the task yet.
    pub(super) fn give_to_least_loaded(
        &mut self,
        processes: &mut Queue,
        role: Role,
        placement: &mut TaskPlacement,
    ) {
        let mut taken = Vec::new();
        while let Some(process) = processes.pop() {
            taken.push(process);
            if !placement.placed.contains(&process) {
                self.give_to_process(process, role, placement);
                break;
            }
        }
        taken.into_iter().rev().for_each(|process| processes.push(self.load(process), process));
    }

    fn give_to_process(&mut self, process: usize, role: Role, placement: &mut TaskPlacement) {
        let Process { members, queue, .. } = &mut self.processes[process];
        let loads = members.iter().map(|member| (self.targets[*member].len() as f64, *member));
        let mut queue = queue.take().unwrap_or_else(|| Queue::of(loads));
        let member = queue.pop().expect("a process has members");
        self.give(member, role, placement);
        queue.push(self.targets[member].len() as f64, member);
        self.processes[process].queue = Some(queue);
    }

    /// The load of a process: the average number of tasks per member of the process.
    fn load(&self, process: usize) -> f64 {
        self.processes[process].tasks as f64 / self.processes[process].members.len() as f64
    }
}

/// Groups the members by process. Kafka's assignor keeps processes and members in Java hash maps, whose iteration order decides ties. To
/// get the same assignment, this function sorts the processes, and the members of each process, as Java would iterate over them. The
/// function imitates two details of Java's map of processes: the map is resized before an insertion rather than after it, and within a
/// bucket the newest key comes first.
fn processes(members: &[Candidate], order: &[usize]) -> Vec<Process> {
    let mut table = HashOrder::with_capacity(members.len());
    let mut by_id = BTreeMap::new();
    for (age, &member) in order.iter().enumerate() {
        table.grow_to(by_id.len());
        by_id.entry(&members[member].member.process_id).or_insert((age, Vec::new())).1.push(member);
    }
    let mut found: Vec<_> = by_id.into_iter().collect();
    found.sort_by_cached_key(|(id, (age, _))| (table.place(hash_of_text(id)), std::cmp::Reverse(*age)));
    let process = |(_, (_, mut own)): (_, (_, Vec<usize>))| {
        let table = HashOrder::of_map_grown_to(own.len());
        own.sort_by_cached_key(|member| table.place(hash_of_text(&members[*member].id)));
        Process { members: own, tasks: 0, queue: None }
    };
    found.into_iter().map(process).collect()
}
