//! Which member should run each task. The numbers of tasks of two members differ by at most one, both in total and
//! in each subtopology. A task changes its member only for that balance.

use std::ops::Range;

use super::{Claim, Limits, Task, newest};

struct Goals<'a> {
    tasks: &'a [Task],
    claims: &'a [Claim],
    limits: Limits,
    /// The member of each task.
    members: Vec<Option<usize>>,
    /// The number of tasks of each member.
    totals: Vec<usize>,
}

/// The tasks of one subtopology, and how many of them each member has.
struct Part {
    tasks: Range<usize>,
    counts: Vec<usize>,
}

/// Returns the member of each task. There is at least one claim.
pub(super) fn choose(tasks: &[Task], claims: &[Claim], limits: Limits) -> Vec<usize> {
    let mut goals =
        Goals { tasks, claims, limits, members: vec![None; tasks.len()], totals: vec![0; claims.len()] };
    let mut parts: Vec<Part> = Vec::new();
    for chunk in tasks.chunk_by(|one, other| one.id.subtopology == other.id.subtopology) {
        let start = parts.last().map_or(0, |last| last.tasks.end);
        parts.push(Part { tasks: start..start + chunk.len(), counts: vec![0; claims.len()] });
    }
    for step in [Goals::keep, Goals::fill, Goals::balance] {
        parts.iter_mut().for_each(|part| step(&mut goals, part));
    }
    while let Some([from, to]) = goals.extremes(&goals.totals) {
        // The two members swap their counts in this subtopology, so it stays balanced.
        let movable = parts.iter_mut().filter(|part| part.counts[from] > part.counts[to]);
        let part =
            movable.min_by_key(|part| goals.cheapest(part, from, to)).expect("totals are sums of counts");
        let (_, task) = goals.cheapest(part, from, to);
        goals.give(part, task, to);
    }
    goals.members.into_iter().flatten().collect()
}

impl Goals<'_> {
    fn keep(&mut self, part: &mut Part) {
        for index in part.tasks.clone() {
            let task = &self.tasks[index];
            if let Some(member) = newest(self.claims, &|claim| claim.goal.contains(&task.id)).or(task.owner) {
                self.give(part, index, member);
            }
        }
    }

    /// Gives each free task to a member with room, if possible to one with its state.
    fn fill(&mut self, part: &mut Part) {
        let quota = part.tasks.len().div_ceil(self.claims.len());
        // With fewer tasks than members, the first workers of all processes are used before the second ones.
        let ranks = Vec::from_iter(self.claims.iter().enumerate().map(|(member, claim)| {
            self.claims[..member].iter().filter(|other| other.process_id == claim.process_id).count()
        }));
        for index in part.tasks.clone() {
            let cost = |member: &usize| {
                let lag = self.tasks[index].lag(&self.claims[*member]);
                (
                    part.counts[*member] >= quota,
                    lag,
                    part.counts[*member],
                    self.totals[*member],
                    ranks[*member],
                )
            };
            if self.members[index].is_none()
                && let Some(member) = (0..self.claims.len()).min_by_key(cost)
            {
                self.give(part, index, member);
            }
        }
    }

    fn balance(&mut self, part: &mut Part) {
        while let Some([from, to]) = self.extremes(&part.counts) {
            let (_, task) = self.cheapest(part, from, to);
            self.give(part, task, to);
        }
    }

    /// The members with the largest and the smallest count, if these differ by more than one.
    fn extremes(&self, counts: &[usize]) -> Option<[usize; 2]> {
        let load = |member: &usize| (counts[*member], self.totals[*member]);
        let (most, least) = ((0..counts.len()).max_by_key(load)?, (0..counts.len()).min_by_key(load)?);
        (counts[most] > counts[least] + 1).then_some([most, least])
    }

    /// The cost and the index of the task that is easiest to move: one that needs no warm-up, and does not run yet.
    fn cheapest(&self, part: &Part, from: usize, to: usize) -> ((bool, bool, i64), usize) {
        let costs = part.tasks.clone().filter(|index| self.members[*index] == Some(from)).map(|index| {
            let lag = self.tasks[index].lag(&self.claims[to]);
            ((lag > self.limits.lag_max, self.tasks[index].owner == Some(from), lag), index)
        });
        costs.min().expect("the member with more tasks has one")
    }

    fn give(&mut self, part: &mut Part, task: usize, member: usize) {
        if let Some(former) = self.members[task].replace(member) {
            part.counts[former] -= 1;
            self.totals[former] -= 1;
        }
        part.counts[member] += 1;
        self.totals[member] += 1;
    }
}
