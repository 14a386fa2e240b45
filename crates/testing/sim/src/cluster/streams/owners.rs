//! Who runs which active task. The invariant: `tasks_have_one_owner`.
//!
//! A fenced member runs its tasks until it learns of that. So if two run the same task, one of them has to be fenced already: the
//! coordinator must not accept later heartbeats of both.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::topology::Tasks;
use crate::invariants::Violation;

/// Two members have had the same task.
struct Overlap {
    detail: String,
    since: Duration,
    /// The coordinator's leader epoch. One that is replaced does not know who is fenced.
    coordinator_epoch: Option<i32>,
    /// Those of the two that may have been fenced.
    suspects: BTreeSet<String>,
}

/// The tasks of all members.
#[derive(Default)]
pub(super) struct Owners {
    running: BTreeMap<String, Tasks>,
    overlaps: Vec<Overlap>,
    coordinator_epoch: Option<i32>,
}

impl Owners {
    /// By member id.
    pub(super) fn running(&self) -> &BTreeMap<String, Tasks> {
        &self.running
    }

    /// From now on, the member runs these tasks and no others.
    pub(super) fn runs(&mut self, member: &str, tasks: Tasks, now: Duration) {
        let former = self.running.remove(member).unwrap_or_default();
        let new: Tasks = tasks.difference(&former).cloned().collect();
        self.overlaps.extend(self.running.iter().filter_map(|(other, held)| {
            Some(Overlap {
                detail: format!(
                    "{member} got {:?} at {now:?}, which {other} had",
                    held.intersection(&new).next()?
                ),
                since: now,
                coordinator_epoch: self.coordinator_epoch,
                suspects: [member.to_owned(), other.clone()].into(),
            })
        }));
        self.running.insert(member.to_owned(), tasks);
    }

    /// The member has learned that it is fenced, or has ended.
    pub(super) fn is_out(&mut self, member: &str) {
        self.running.remove(member);
        self.overlaps.retain(|overlap| !overlap.suspects.contains(member));
    }

    /// A heartbeat was accepted by a broker that has led the coordinator's partition in these epochs, at the request and at the answer.
    pub(super) fn is_in(
        &mut self,
        member: &str,
        asked_at: Duration,
        [before, after]: [Option<i32>; 2],
    ) -> Result<(), Violation> {
        self.coordinator_epoch = self.coordinator_epoch.max(before).max(after);
        for overlap in
            self.overlaps.iter_mut().filter(|it| it.since <= asked_at && it.coordinator_epoch <= before)
        {
            overlap.suspects.remove(member);
            if overlap.suspects.is_empty() {
                return Err(Violation::new(
                    "tasks_have_one_owner",
                    format!("{}; neither was fenced", overlap.detail),
                ));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_task_of_two_members_is_seen_unless_one_is_fenced() {
        for is_fenced in [false, true] {
            let (mut owners, at) = (Owners::default(), Duration::from_secs);
            for member in ["a", "b"] {
                owners.is_in(member, at(0), [Some(1); 2]).unwrap();
                owners.runs(member, [("0".to_owned(), 0)].into(), at(2));
            }
            owners.is_in("b", at(3), [Some(1); 2]).unwrap();
            owners.is_in("a", at(1), [Some(1); 2]).expect("it was asked before");
            owners.is_in("a", at(3), [Some(0); 2]).expect("that coordinator is replaced");
            if is_fenced {
                owners.is_out("a");
            }
            assert_eq!(owners.is_in("a", at(4), [Some(1); 2]).is_ok(), is_fenced);
        }
    }
}
