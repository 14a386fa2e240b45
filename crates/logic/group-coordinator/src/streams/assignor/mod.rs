//! The assignor `sticky`: gives all members equal numbers of tasks, and keeps the amount of state to restore as small as possible.
//!
//! A task stays with its current member while that member is below its quota. Otherwise the task goes to a member with a copy of the task's
//! state, or else to the process with the lowest load. Standby tasks are then placed in the same way. Without rack tags, the results equal
//! the results of Kafka 4.4.0.
//!
//! | file | what |
//! |---|---|
//! | `draft` | the tasks that are assigned so far, and the loads of members and processes |
//! | `standbys` | the placement of standby tasks, with rack tags |
//! | `queue` | a heap that orders equal loads as Java does |

mod draft;
mod queue;
mod standbys;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use types::java_order::{HashOrder, hash_of_text};

use super::layout::Layout;
use super::{Role, StreamsGroupSettings, StreamsMember, Task, TaskAssignment, TaskOffsets, Tasks};
use crate::timers::MemberId;
use draft::Draft;

/// The assignor's input for one member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) id: MemberId,
    pub(super) member: Arc<StreamsMember>,
    pub(super) current: Option<Arc<TaskAssignment>>,
    pub(super) offsets: Arc<TaskOffsets>,
}

/// The assignor's data about one task: which members have the task's state, and which processes have received the task in the new
/// assignment. Members and processes are given as indexes.
struct TaskPlacement {
    task: Task,
    is_stateful: bool,
    /// The member that currently runs the task as an active task.
    owner: Option<usize>,
    /// The members with a copy of the task's state, best copy first. A member that holds the task as a standby or warm-up task ranks above
    /// a member that only reports offsets for the task. Among members of the same kind, a higher sum of changelog offsets ranks higher.
    /// Each entry is `(Reverse((is standby or warm-up, offset sum)), member)`.
    copies: Vec<(Reverse<(bool, i64)>, usize)>,
    /// The processes that have received the task so far, in any role.
    placed: Vec<usize>,
}

/// Computes the target assignment of each member, in the order of `members`.
pub(super) fn assign(members: &[Candidate], layout: &Layout, settings: &StreamsGroupSettings) -> Vec<Tasks> {
    if !layout.is_ready() || members.is_empty() {
        return vec![Tasks::new(); members.len()];
    }
    let order = HashOrder::of_map_grown_to(members.len())
        .order_by_hash(members.iter().map(|it| hash_of_text(&it.id)));
    let mut placements = placements(members, &order, layout);
    let standbys = placements.iter().filter(|it| it.is_stateful).count() * settings.standby_replicas;
    let mut draft = Draft::new(members, &order, placements.len(), standbys);
    // A member keeps its tasks in the order in which they are visited, until its quota is full. Tasks are therefore visited by partition
    // index, not by subtopology: a member that has to give up tasks then still keeps some of each subtopology.
    let mut by_partition: Vec<_> = (0..placements.len()).collect();
    by_partition.sort_by_key(|at| placements[*at].task.partition);
    place_active(&mut draft, &mut placements, &by_partition);
    standbys::place(&mut draft, &mut placements, &by_partition, members, settings);
    draft.targets
}

/// Creates a `TaskPlacement` for each task of the layout. The result is sorted by subtopology and partition.
fn placements(members: &[Candidate], order: &[usize], layout: &Layout) -> Vec<TaskPlacement> {
    let mut placements = Vec::new();
    let mut firsts = BTreeMap::new();
    for (id, part) in &layout.parts {
        firsts.insert(id, placements.len());
        placements.extend((0..part.tasks).map(|partition| TaskPlacement {
            task: Task { subtopology: id.clone(), partition },
            is_stateful: part.is_stateful,
            owner: None,
            copies: Vec::new(),
            placed: Vec::new(),
        }));
    }
    let index = |task: &Task| {
        layout.subtopology_of(task).map(|_| firsts[&task.subtopology] + task.partition as usize)
    };
    for &member in order {
        let Candidate { current, offsets, .. } = &members[member];
        let mut copies: BTreeMap<_, _> =
            offsets.iter().filter_map(|(task, sum)| Some((index(task)?, (false, *sum)))).collect();
        for (role, task) in current.iter().flat_map(|it| it.assigned.keys()) {
            match (role, index(task)) {
                (_, None) => {}
                (Role::Active, Some(at)) => placements[at].owner = Some(member),
                (_, Some(at)) => copies.entry(at).or_default().0 = true,
            }
        }
        copies.into_iter().for_each(|(at, rank)| placements[at].copies.push((Reverse(rank), member)));
    }
    placements.iter_mut().for_each(|placement| placement.copies.sort_by_key(|(rank, _)| *rank));
    placements
}

fn place_active(draft: &mut Draft, placements: &mut [TaskPlacement], by_partition: &[usize]) {
    let choices: [fn(&Draft, &TaskPlacement) -> Option<usize>; 2] =
        [|_, placement| placement.owner, |draft, placement| draft.best_copy(placement, |_| true)];
    for choose in choices {
        for &at in by_partition {
            if placements[at].placed.is_empty()
                && let Some(member) =
                    choose(draft, &placements[at]).filter(|member| draft.has_room(*member, Role::Active))
            {
                draft.give(member, Role::Active, &mut placements[at]);
            }
        }
    }
    let mut queue = draft.by_load(0..draft.processes.len());
    for placement in placements.iter_mut().filter(|it| it.placed.is_empty()) {
        draft.give_to_least_loaded(&mut queue, Role::Active, placement);
    }
}
