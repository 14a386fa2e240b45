//! Places standby tasks. Each standby goes to a process that does not have the task yet.
//!
//! A *rack* is a set of processes that have the same value for every tag in `streams.rack.aware.assignment.tags`. Without tags, all
//! processes form a single rack. The assignor prefers the rack that shares the fewest tag values with the processes that already have the
//! task. For example, with the tags `zone` and `cluster`, a standby preferably goes to both another zone and another cluster.

use std::collections::BTreeMap;

use super::draft::Draft;
use super::{Candidate, TaskPlacement};
use crate::streams::{Role, StreamsGroupSettings};

/// Places all standby tasks. Tasks are visited in the reverse of the order used for active tasks. The reason: a member keeps its active
/// tasks until its quota is full, so the tasks that it had to give up are the last in that order. In reverse order they come first, while
/// the member may still have room to keep them as standbys.
pub(super) fn place(
    draft: &mut Draft,
    placements: &mut [TaskPlacement],
    by_partition: &[usize],
    members: &[Candidate],
    settings: &StreamsGroupSettings,
) {
    let racks = Racks::new(draft, members, &settings.rack_tags);
    let copies = draft.processes.len().min(1 + settings.standby_replicas);
    let needs_more = |placement: &TaskPlacement| placement.is_stateful && placement.placed.len() < copies;
    for &at in by_partition.iter().rev() {
        while needs_more(&placements[at])
            && let Some(member) = previous_holder(draft, &racks, &placements[at])
        {
            draft.give(member, Role::Standby, &mut placements[at]);
        }
    }
    let mut queues: Vec<_> =
        racks.all.iter().map(|rack| draft.by_load(rack.processes.iter().copied())).collect();
    for placement in placements.iter_mut().rev() {
        while needs_more(placement) {
            let ranked = racks
                .open_to(placement)
                .map(|rack| (racks.overlap(rack, placement), queues[rack].lowest_load(), rack));
            let (.., rack) = ranked
                .reduce(|best, other| if other < best { other } else { best })
                .expect("a process lacks the task");
            draft.give_to_least_loaded(&mut queues[rack], Role::Standby, placement);
        }
    }
}

/// Finds a member that already has the task's state and may get the task as a standby. The member that has run the task as active so far is
/// tried first, then the members with a copy of the state.
fn previous_holder(draft: &Draft, racks: &Racks, placement: &TaskPlacement) -> Option<usize> {
    let is_allowed = |member: &usize| {
        let process = draft.process_of[*member];
        let overlap = racks.overlap(racks.of_process[process], placement);
        !placement.placed.contains(&process)
            && (overlap == 0
                || racks.open_to(placement).all(|rack| racks.overlap(rack, placement) >= overlap))
    };
    let has_room = |member: &usize| draft.has_room(*member, Role::Standby);
    placement
        .owner
        .filter(is_allowed)
        .filter(has_room)
        .or_else(|| draft.best_copy(placement, is_allowed).filter(has_room))
}

struct Racks {
    all: Vec<Rack>,
    of_process: Vec<usize>,
}

struct Rack {
    /// One number for each tag in `streams.rack.aware.assignment.tags`. Two racks have the same number for a tag if they have the same
    /// value for it, or if both lack the tag.
    values: Vec<usize>,
    processes: Vec<usize>,
}

impl Racks {
    fn new(draft: &Draft, members: &[Candidate], tags: &[String]) -> Self {
        let mut numbers = BTreeMap::new();
        let mut by_values = BTreeMap::<Vec<usize>, Vec<usize>>::new();
        for (at, process) in draft.processes.iter().enumerate() {
            let own = &members[process.members[0]].member.client_tags;
            let values = tags.iter().map(|tag| *numbers.entry((tag, own.get(tag))).or_insert(at));
            by_values.entry(values.collect()).or_default().push(at);
        }
        let mut of_process = vec![0; draft.processes.len()];
        for (rack, processes) in by_values.values().enumerate() {
            processes.iter().for_each(|process| of_process[*process] = rack);
        }
        Self {
            all: by_values.into_iter().map(|(values, processes)| Rack { values, processes }).collect(),
            of_process,
        }
    }

    /// The racks in which at least one process does not have the task yet.
    fn open_to(&self, placement: &TaskPlacement) -> impl Iterator<Item = usize> {
        (0..self.all.len()).filter(|rack| {
            self.all[*rack].processes.iter().any(|process| !placement.placed.contains(process))
        })
    }

    /// Counts the tag values that `rack` shares with the processes that already have the task. For example, if two of these processes are
    /// in the rack's zone and no other tag matches, the result is 2.
    fn overlap(&self, rack: usize, placement: &TaskPlacement) -> usize {
        let pairs = placement.placed.iter().flat_map(|process| {
            self.all[self.of_process[*process]].values.iter().zip(&self.all[rack].values)
        });
        pairs.filter(|(theirs, own)| theirs == own).count()
    }
}
