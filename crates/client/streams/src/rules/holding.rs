//! The tasks that a member of a classic group holds, and when it joins again.
//!
//! *Invariant:* a task is claimed as active from the assignment that gives it until the worker has closed it. Leaders
//! respect claims, so a member that takes part in every generation may commit with the newest one.

use super::assignor::{Positions, Share};
use super::lifecycle::{Role, Roles};

#[derive(Debug, Default)]
pub(crate) struct Holding {
    pub share: Share,
    pub held: Roles,
    /// The generation that the member has joined last. The first one is 1.
    pub generation: i32,
}

impl Holding {
    pub fn has_active_tasks(&self) -> bool {
        self.held.values().any(|role| *role == Role::Active)
    }

    /// Returns `false` if the member has missed a generation, in which others may have run its tasks.
    pub fn joined(&mut self, generation: i32) -> bool {
        let has_missed_one = generation > self.generation.saturating_add(1);
        self.generation = generation;
        !(has_missed_one && self.has_active_tasks())
    }

    pub fn assigned(&mut self, share: Share) {
        let before = std::mem::replace(&mut self.held, share.roles.clone());
        self.held.extend(before.into_iter().filter(|(_, role)| *role == Role::Active));
        self.share = share;
    }

    /// The worker has closed all tasks but those of the share.
    pub fn reconciled(&mut self) {
        self.held = self.share.roles.clone();
    }

    /// Whether a task can move now: the member has released it, or has warmed it up.
    pub fn wants_rebalance(&self, positions: &Positions, lag_max: i64) -> bool {
        let is_warm =
            |id| matches!(positions.get(id), Some((position, Some(end))) if end - position <= lag_max);
        let Share { roles, awaited, must_release, .. } = &self.share;
        let mut warmups = roles.iter().filter(|(id, role)| **role == Role::Warmup && !awaited.contains(id));
        self.held == *roles && (*must_release || warmups.any(|(id, _)| is_warm(id)))
    }
}

#[cfg(test)]
mod tests {
    use topology::runtime::TaskId;

    use super::*;

    fn share(role: Role) -> Share {
        Share { roles: [(TaskId::default(), role)].into(), ..Share::default() }
    }

    #[test]
    fn a_task_is_claimed_until_it_is_closed_and_then_the_member_joins_again() {
        let mut holding = Holding::default();
        let state = |it: &Holding| (it.has_active_tasks(), it.wants_rebalance(&Positions::new(), 0));
        holding.assigned(share(Role::Active));
        holding.assigned(Share { must_release: true, ..share(Role::Standby) });
        assert_eq!(state(&holding), (true, false));
        holding.reconciled();
        assert_eq!(state(&holding), (false, true));
    }

    #[test]
    fn a_warm_up_asks_for_a_rebalance_when_it_has_caught_up() {
        let mut holding = Holding::default();
        holding.assigned(share(Role::Warmup));
        let wants = |at| holding.wants_rebalance(&[(TaskId::default(), at)].into(), 10);
        assert_eq!([(90, None), (89, Some(100)), (90, Some(100))].map(wants), [false, false, true]);
    }

    #[test]
    fn a_missed_generation_costs_the_active_tasks() {
        let mut holding = Holding::default();
        assert!(holding.joined(7));
        holding.assigned(share(Role::Active));
        assert_eq!([7, 8, 10].map(|generation| holding.joined(generation)), [true, true, false]);
    }
}
