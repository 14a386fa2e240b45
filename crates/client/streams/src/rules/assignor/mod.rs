//! How the leader of a classic group divides the tasks.
//!
//! 1. `goals` gives each task the member that should run it. Members report their goals back, so the goals stay the
//!    same, under any leader, until the members or the tasks change.
//! 2. While that member lacks the task's state, it gets a warm-up, and the task runs where its state is (KIP-441).
//! 3. A task that moves runs nowhere for one generation: its owner closes it, and joins again (KIP-429).
//! 4. `standbys` adds the other copies.
//!
//! *Invariant:* a task that a member holds as active is given to no other member.

mod goals;
mod standbys;

use std::collections::{BTreeMap, BTreeSet};

use topology::runtime::TaskId;

use super::lifecycle::{Role, Roles};

/// For each task with local state: the sum of its positions in its changelogs, and that of their ends if it is known.
pub(crate) type Positions = BTreeMap<TaskId, (i64, Option<i64>)>;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// `num.standby.replicas`, for each task.
    pub standbys: usize,
    /// `max.warmup.replicas`, for the group; at least 1.
    pub warmups_max: usize,
    /// `acceptable.recovery.lag`, in offsets.
    pub lag_max: i64,
}

/// What a member says when it joins.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Claim {
    pub process_id: String,
    pub endpoint: Option<(String, u16)>,
    /// Each as `key=value`.
    pub tags: Vec<String>,
    /// The generation that it has joined last. A static member that is away leaves an old claim behind.
    pub generation: i32,
    pub held: Roles,
    pub goal: BTreeSet<TaskId>,
    pub positions: Positions,
}

/// What a member gets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Share {
    pub roles: Roles,
    /// The tasks that it runs once all have moved.
    pub goal: BTreeSet<TaskId>,
    /// The tasks that it gets as soon as their owners have closed them.
    pub awaited: BTreeSet<TaskId>,
    /// Whether another member awaits one of its tasks.
    pub must_release: bool,
}

/// A task, with what the claims say about it. Members are indexes of claims.
struct Task {
    id: TaskId,
    has_changelogs: bool,
    owner: Option<usize>,
    /// The largest position or end that any member knows.
    end: i64,
}

/// Returns a share for each claim. `tasks` tells whether each task has changelogs.
pub(crate) fn assign(tasks: &BTreeMap<TaskId, bool>, claims: &[Claim], limits: Limits) -> Vec<Share> {
    let mut shares = vec![Share::default(); claims.len()];
    if claims.is_empty() {
        return shares;
    }
    let tasks = Vec::from_iter(tasks.iter().map(|(id, has_changelogs)| {
        Task {
            id: *id,
            has_changelogs: *has_changelogs,
            owner: newest(claims, &|claim| claim.held.get(id) == Some(&Role::Active)),
            end: claims
                .iter()
                .filter_map(|it| it.positions.get(id))
                .map(|(at, end)| end.unwrap_or(*at))
                .fold(0, i64::max),
        }
    }));
    let mut warmups = 0;
    for (task, goal) in tasks.iter().zip(goals::choose(&tasks, claims, limits)) {
        let lag = |member: usize| task.lag(&claims[member]);
        let with_state = |member: usize| (lag(member).max(limits.lag_max), shares[member].roles.len());
        let present =
            task.owner.or_else(|| (0..claims.len()).min_by_key(|it| with_state(*it))).unwrap_or(goal);
        let shares_state = claims[goal].process_id == claims[present].process_id;
        shares[goal].goal.insert(task.id);
        if !shares_state && lag(goal) > lag(present).max(limits.lag_max) {
            shares[present].roles.insert(task.id, Role::Active);
            shares[goal].roles.extend((warmups < limits.warmups_max).then_some((task.id, Role::Warmup)));
            warmups += 1;
        } else if let Some(owner) = task.owner.filter(|owner| *owner != goal) {
            shares[owner].must_release = true;
            shares[goal].awaited.insert(task.id);
            shares[goal].roles.extend(task.has_changelogs.then_some((task.id, Role::Warmup)));
        } else {
            shares[goal].roles.insert(task.id, Role::Active);
        }
    }
    standbys::add(&tasks, claims, limits, &mut shares);
    shares
}

impl Task {
    /// A member that knows the end has read it together with its position. The ends of others can be seconds newer.
    fn lag(&self, member: &Claim) -> i64 {
        let (position, end) = member.positions.get(&self.id).copied().unwrap_or_default();
        if self.has_changelogs { end.unwrap_or(self.end).saturating_sub(position).max(0) } else { 0 }
    }
}

/// The member with the newest of the claims that say something.
fn newest(claims: &[Claim], says: &dyn Fn(&Claim) -> bool) -> Option<usize> {
    (0..claims.len()).filter(|member| says(&claims[*member])).max_by_key(|member| claims[*member].generation)
}

#[cfg(test)]
#[path = "assignor_test.rs"]
mod tests;
