//! Moves a member to its target assignment, epoch by epoch.
//!
//! ```text
//!              has to revoke                     revoked all of it
//!   Stable ------------------> UnrevokedPartitions ---------> Stable, or
//!      |                                                      UnreleasedPartitions
//!      +--- others have its partitions ---> UnreleasedPartitions --- they revoked them ---> Stable
//! ```
//!
//! *Invariant:* a partition is assigned to a member only when it is free: its previous owner has reported that it does
//! not have it any more, or has left the group.

use std::collections::{BTreeMap, BTreeSet};

use types::{PartitionIndex, Uuid};

use super::member::{CurrentAssignment, Member, MemberState, Owned};
use crate::GroupError;
use crate::assignors::Assignment;

/// The input of a reconciliation besides the member.
pub(super) struct Reconciliation<'a> {
    /// Of the target assignment.
    pub(super) epoch: i32,
    /// The member's target.
    pub(super) target: &'a Assignment,
    /// This request changed the member's subscription.
    pub(super) has_subscription_changed: bool,
    /// Whether the member subscribes to no topic at all.
    pub(super) reads_nothing: bool,
    /// Whether the member subscribes to the topic.
    pub(super) is_subscribed: &'a dyn Fn(Uuid) -> bool,
    /// Whether a member has the partition.
    pub(super) is_owned: &'a dyn Fn(Uuid, PartitionIndex) -> bool,
    /// The partitions that the member reports; `None` if it reports none.
    pub(super) said: Option<&'a Assignment>,
}

impl Reconciliation<'_> {
    /// The member's next state.
    ///
    /// # Errors
    /// `FencedMemberEpoch` for a member in a state that a later Kafka wrote, until it has revoked everything.
    pub(super) fn next(&self, member: &Member) -> Result<CurrentAssignment, GroupError> {
        let current = &*member.current;
        if !self.has_subscription_changed && member.is_reconciled_to(self.epoch) {
            return Ok(current.clone());
        }
        match current.state {
            MemberState::Stable if current.epoch != self.epoch => Ok(self.compute(member, current.epoch)),
            MemberState::Stable => Ok(self.without_unsubscribed(current)),
            MemberState::UnrevokedPartitions if self.still_has(&current.revoking) => {
                Ok(if self.has_subscription_changed {
                    self.without_unsubscribed(current)
                } else {
                    current.clone()
                })
            }
            MemberState::UnrevokedPartitions | MemberState::UnreleasedPartitions => {
                Ok(self.compute(member, current.epoch))
            }
            MemberState::Unknown if self.said.is_none_or(|said| !said.topics.is_empty()) => {
                Err(GroupError::FencedMemberEpoch)
            }
            MemberState::Unknown => Ok(self.compute(member, self.epoch)),
        }
    }

    /// Whether the member still has partitions that it must revoke; true if it does not report its partitions.
    fn still_has(&self, revoking: &Owned) -> bool {
        self.said.is_none_or(|said| {
            said.iter().any(|(topic, partition)| {
                revoking.get(&topic).is_some_and(|partitions| partitions.contains_key(&partition))
            })
        })
    }

    /// The next step towards the target. `epoch` is the member's.
    fn compute(&self, member: &Member, epoch: i32) -> CurrentAssignment {
        let current = &*member.current;
        let (mut assigned, mut revoking) = (Owned::new(), Owned::new());
        let mut added = Vec::new();
        let mut has_unreleased = false;
        for (topic, wanted) in self.wanted(&current.assigned) {
            for (partition, since) in current.assigned.get(&topic).into_iter().flatten() {
                let owned = if wanted.contains(partition) { &mut assigned } else { &mut revoking };
                owned.entry(topic).or_default().insert(*partition, *since);
            }
            let has =
                |owned: &Owned, partition| owned.get(&topic).is_some_and(|it| it.contains_key(partition));
            for partition in wanted.iter().filter(|partition| !has(&current.assigned, partition)) {
                // Partitions that it is revoking itself have no other owner.
                if (self.is_owned)(topic, *partition) && !has(&current.revoking, partition) {
                    has_unreleased = true;
                } else {
                    added.push((topic, *partition));
                }
            }
        }
        if !revoking.is_empty() && self.still_has(&revoking) {
            let state = MemberState::UnrevokedPartitions;
            return CurrentAssignment { epoch, previous_epoch: current.epoch, state, assigned, revoking };
        }
        for (topic, partition) in added {
            assigned.entry(topic).or_default().insert(partition, self.epoch);
        }
        let state = if has_unreleased { MemberState::UnreleasedPartitions } else { MemberState::Stable };
        CurrentAssignment {
            epoch: self.epoch,
            previous_epoch: current.epoch,
            state,
            assigned,
            revoking: Owned::new(),
        }
    }

    /// The target partitions of each topic that it has or will have; none if it no longer subscribes to the topic.
    fn wanted(&self, assigned: &Owned) -> BTreeMap<Uuid, BTreeSet<PartitionIndex>> {
        let mut wanted: BTreeMap<_, BTreeSet<_>> =
            assigned.keys().map(|topic| (*topic, BTreeSet::new())).collect();
        for topic in &self.target.topics {
            let of_topic = wanted.entry(topic.topic_id).or_default();
            if (self.is_subscribed)(topic.topic_id) {
                of_topic.extend(topic.partitions.iter().copied());
            }
        }
        wanted
    }

    /// Without topics to which the member no longer subscribes: these must be revoked, whatever its target is.
    fn without_unsubscribed(&self, current: &CurrentAssignment) -> CurrentAssignment {
        let (mut assigned, mut revoking) = (current.assigned.clone(), current.revoking.clone());
        for topic in current.assigned.keys().filter(|topic| !(self.is_subscribed)(**topic)) {
            let partitions = assigned.remove(topic).unwrap_or_default();
            revoking.entry(*topic).or_default().extend(partitions);
        }
        let reads_nothing = self.reads_nothing && current.revoking.is_empty();
        if assigned == current.assigned && !reads_nothing {
            return current.clone();
        }
        let CurrentAssignment { epoch, state, .. } = *current;
        if !revoking.is_empty() && self.still_has(&revoking) {
            let state = MemberState::UnrevokedPartitions;
            return CurrentAssignment { epoch, previous_epoch: epoch, state, assigned, revoking };
        }
        // It has revoked them already.
        CurrentAssignment {
            epoch,
            previous_epoch: epoch,
            state,
            assigned,
            revoking: current.revoking.clone(),
        }
    }
}
