//! Which members keep copies of the state. A process has one directory, so it has a task at most once.

use super::{Claim, Limits, Role, Share, Task};

/// Prefers, in this order, a member whose tags differ from those of the other copies (KIP-708), one that has less than
/// its part of all standbys, and one that has the state.
pub(super) fn add(tasks: &[Task], claims: &[Claim], limits: Limits, shares: &mut [Share]) {
    let stateful = || tasks.iter().filter(|task| task.has_changelogs);
    let quota = (stateful().count() * limits.standbys).div_ceil(claims.len());
    let mut counts = vec![0; claims.len()];
    for task in stateful() {
        let holders = claims.iter().zip(&*shares).filter(|(_, share)| share.roles.contains_key(&task.id));
        let mut holders: Vec<_> = holders.map(|(claim, _)| claim).collect();
        for _ in 0..limits.standbys {
            let is_free =
                |member: &usize| holders.iter().all(|it| it.process_id != claims[*member].process_id);
            let cost = |member: &usize| {
                let (claim, count) = (&claims[*member], counts[*member]);
                let common =
                    holders.iter().flat_map(|it| &it.tags).filter(|tag| claim.tags.contains(tag)).count();
                (common, count >= quota, !claim.held.contains_key(&task.id), task.lag(claim), count)
            };
            let Some(member) = (0..claims.len()).filter(is_free).min_by_key(cost) else { break };
            shares[member].roles.insert(task.id, Role::Standby);
            counts[member] += 1;
            holders.push(&claims[member]);
        }
    }
}
