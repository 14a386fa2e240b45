//! The assignor `sticky`: equal numbers of tasks for all members, and as little state to restore as possible.
//!
//! A task stays with its member while that has less than its share. Otherwise it goes to a member with a copy of its state, and else
//! to the process with the lowest load. Standby tasks are placed in the same way afterwards. Without rack tags the results are those
//! of Kafka 4.4.0.
//!
//! | file | what |
//! |---|---|
//! | `draft` | the tasks that are placed, and the loads of members and processes |
//! | `standbys` | standby tasks, and rack tags |
//! | `queue` | the order of equal loads |

mod draft;
mod queue;
mod standbys;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::layout::Layout;
use super::{Role, StreamsGroupSettings, StreamsMember, Task, TaskAssignment, TaskOffsets, Tasks};
use crate::assignors::java_order::{HashOrder, hash_of_text};
use crate::timers::MemberId;
use draft::Draft;

/// A member, as the assignor sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Candidate {
    pub(super) id: MemberId,
    pub(super) member: Arc<StreamsMember>,
    pub(super) current: Option<Arc<TaskAssignment>>,
    pub(super) offsets: Arc<TaskOffsets>,
}

/// A task to place. Members and processes are indexes.
struct Item {
    task: Task,
    is_stateful: bool,
    /// The member in which it is active.
    owner: Option<usize>,
    /// The members with its state: first those that keep it current, then by their offsets.
    copies: Vec<(Reverse<(bool, i64)>, usize)>,
    /// The processes in which it is placed.
    placed: Vec<usize>,
}

/// The target of each member.
pub(super) fn assign(members: &[Candidate], layout: &Layout, settings: &StreamsGroupSettings) -> Vec<Tasks> {
    if !layout.is_ready() || members.is_empty() {
        return vec![Tasks::new(); members.len()];
    }
    let order = HashOrder::of_map_grown_to(members.len())
        .order_by_hash(members.iter().map(|it| hash_of_text(&it.id)));
    let mut items = items(members, &order, layout);
    let standbys = items.iter().filter(|it| it.is_stateful).count() * settings.standby_replicas;
    let mut draft = Draft::new(members, &order, items.len(), standbys);
    // By partition first, so that a member keeps some tasks of each subtopology.
    let mut across: Vec<_> = (0..items.len()).collect();
    across.sort_by_key(|at| items[*at].task.partition);
    place_active(&mut draft, &mut items, &across);
    standbys::place(&mut draft, &mut items, &across, members, settings);
    draft.targets
}

/// All tasks, in order.
fn items(members: &[Candidate], order: &[usize], layout: &Layout) -> Vec<Item> {
    let (mut items, mut firsts) = (Vec::new(), BTreeMap::new());
    for (id, part) in &layout.parts {
        firsts.insert(id, items.len());
        items.extend((0..part.tasks).map(|partition| Item {
            task: Task { subtopology: id.clone(), partition },
            is_stateful: part.is_stateful,
            owner: None,
            copies: Vec::new(),
            placed: Vec::new(),
        }));
    }
    let index =
        |task: &Task| layout.part_of(task).map(|_| firsts[&task.subtopology] + task.partition as usize);
    for &member in order {
        let Candidate { current, offsets, .. } = &members[member];
        let mut copies: BTreeMap<_, _> =
            offsets.iter().filter_map(|(task, sum)| Some((index(task)?, (false, *sum)))).collect();
        for (role, task) in current.iter().flat_map(|it| it.assigned.keys()) {
            match (role, index(task)) {
                (_, None) => {}
                (Role::Active, Some(at)) => items[at].owner = Some(member),
                (_, Some(at)) => copies.entry(at).or_default().0 = true,
            }
        }
        copies.into_iter().for_each(|(at, rank)| items[at].copies.push((Reverse(rank), member)));
    }
    items.iter_mut().for_each(|item| item.copies.sort_by_key(|(rank, _)| *rank));
    items
}

fn place_active(draft: &mut Draft, items: &mut [Item], across: &[usize]) {
    let choices: [fn(&Draft, &Item) -> Option<usize>; 2] =
        [|_, item| item.owner, |draft, item| draft.best_copy(item, |_| true)];
    for choose in choices {
        for &at in across {
            if items[at].placed.is_empty()
                && let Some(member) =
                    choose(draft, &items[at]).filter(|member| draft.has_room(*member, Role::Active))
            {
                draft.give(member, Role::Active, &mut items[at]);
            }
        }
    }
    let mut queue = draft.by_load(0..draft.processes.len());
    for item in items.iter_mut().filter(|it| it.placed.is_empty()) {
        draft.give_to_least_loaded(&mut queue, Role::Active, item);
    }
}
