//! Why a consumer group is not stable: the jobs and members that it waits for.

use std::collections::BTreeMap;

use coordinator::Now;
use types::{PartitionIndex, TopicPartition, Uuid};
use waits::{GroupWait, LastCommit, WaitingMember};

use super::group::{JobInProgress, MemberEntry};
use super::member::{MemberState, Owned};
use super::{ConsumerGroup, JOB_TIMEOUT_MS, LEAVE_STATIC_EPOCH};
use crate::classic::{AssignedMember, GroupWhy};
use crate::cluster::ClusterView;

/// Maximum number of partitions shown for one member.
const PARTITIONS_TOLD_MAX: usize = 10;

impl ConsumerGroup {
    /// `last_commit` returns the last commit for a partition.
    pub(crate) fn why(
        &self,
        cluster: &ClusterView,
        now: Now,
        last_commit: impl Fn(&TopicPartition) -> Option<LastCommit>,
    ) -> GroupWhy {
        let assigned = |entry: &MemberEntry| AssignedMember {
            member: waiting_member(entry, now),
            partitions: named(&entry.member.current.assigned, cluster)
                .into_iter()
                .map(|partition| {
                    let commit = last_commit(&partition);
                    (partition, commit)
                })
                .collect(),
        };
        let is_stable = self.state_name() == "Stable";
        GroupWhy {
            state: self.state_name(),
            generation: self.epoch,
            assignment_epoch: Some(self.assignment_epoch()),
            leader: None,
            members: self.members.values().map(|entry| waiting_member(entry, now)).collect(),
            parked_joins: 0,
            parked_syncs: 0,
            waits: self.waits(cluster, now),
            // An estimate: current assignments are not older than the target assignment.
            state_for_ms: self.target_epoch.age_ms(now.clock_ms),
            assigned: self.members.values().filter(|_| is_stable).map(|entry| assigned(entry)).collect(),
        }
    }

    fn waits(&self, cluster: &ClusterView, now: Now) -> Vec<GroupWait> {
        if self.is_empty() {
            return Vec::new();
        }
        let mut waits = Vec::new();
        let in_progress = |job: Option<JobInProgress>| {
            let for_ms = now.uptime_ms - job?.since_ms;
            (for_ms < JOB_TIMEOUT_MS).then_some((for_ms, JOB_TIMEOUT_MS - for_ms))
        };
        if let Some((for_ms, left_ms)) = in_progress(self.resolving) {
            waits.push(GroupWait::PatternsAreResolved { for_ms, left_ms });
        }
        if let Some((for_ms, left_ms)) = in_progress(self.assigning) {
            waits.push(GroupWait::TargetIsMade { for_ms, left_ms });
        } else if self.epoch > self.assignment_epoch() {
            let interval_ms = cluster.consumer_group_settings(&self.id).assignment_interval_ms;
            let left_ms = self.target_epoch.next_in_ms(interval_ms, now.clock_ms);
            waits.push(GroupWait::TargetIsDue {
                group_epoch: self.epoch,
                assignment_epoch: self.assignment_epoch(),
                left_ms: Some(left_ms).filter(|left_ms| *left_ms > 0),
            });
        }
        let owners = self.owners();
        waits.extend(self.members.values().filter_map(|entry| self.wait_of(entry, &owners, cluster, now)));
        waits
    }

    fn wait_of(
        &self,
        entry: &MemberEntry,
        owners: &BTreeMap<(Uuid, PartitionIndex), &str>,
        cluster: &ClusterView,
        now: Now,
    ) -> Option<GroupWait> {
        let member = waiting_member(entry, now);
        let current = &entry.member.current;
        if current.epoch == LEAVE_STATIC_EPOCH {
            return Some(GroupWait::StaticMemberIsAway { member });
        }
        match current.state {
            MemberState::UnrevokedPartitions => {
                let (partitions, others) = first_partitions(named(&current.revoking, cluster));
                // For a member with the classic protocol, the join timeout applies.
                let alarms = [&entry.rebalance, &entry.join];
                let left_ms = alarms.into_iter().filter_map(|alarm| alarm.rings_ms()).min();
                let left_ms = left_ms.map(|at_ms| (at_ms - now.uptime_ms).max(0));
                Some(GroupWait::MemberHasToGiveUp { member, partitions, others, left_ms })
            }
            MemberState::UnreleasedPartitions => {
                let target = self.target_of(&entry.member.id);
                let others_have = target.iter().filter_map(|partition| {
                    let owner = owners.get(&partition).filter(|owner| **owner != &*entry.member.id)?;
                    let topic = cluster.topic_name(partition.0)?;
                    Some((TopicPartition { topic, partition: partition.1 }, (*owner).to_owned()))
                });
                let mut others_have: Vec<_> = others_have.collect();
                others_have.sort();
                let (partitions, others) = first_partitions(others_have);
                Some(GroupWait::MemberWaitsForPartitions { member, partitions, others })
            }
            MemberState::Stable | MemberState::Unknown => {
                let (epoch, assignment_epoch) = (current.epoch, self.assignment_epoch());
                let is_behind = epoch < assignment_epoch;
                is_behind.then_some(GroupWait::MemberIsBehind { member, epoch, assignment_epoch })
            }
        }
    }

    /// The owner of each partition, including owners that still have to revoke it.
    fn owners(&self) -> BTreeMap<(Uuid, PartitionIndex), &str> {
        let of_member = |entry: &'_ MemberEntry| {
            let current = &entry.member.current;
            let owned = current.assigned.iter().chain(&current.revoking);
            let all = owned.flat_map(|(topic, partitions)| partitions.keys().map(|it| (*topic, *it)));
            all.collect::<Vec<_>>()
        };
        let all = self
            .members
            .values()
            .flat_map(|entry| of_member(entry).into_iter().map(|partition| (partition, &*entry.member.id)));
        all.collect()
    }
}

fn waiting_member(entry: &MemberEntry, now: Now) -> WaitingMember {
    let metadata = &entry.member.metadata;
    WaitingMember {
        member_id: entry.member.id.to_string(),
        group_instance_id: metadata.group_instance_id.as_deref().map(str::to_owned),
        client_id: metadata.client_id.clone(),
        client_host: metadata.client_host.clone(),
        session_left_ms: entry.session.left_ms(now.uptime_ms),
    }
}

/// By name, in order; topics that do not exist any more are omitted.
fn named(owned: &Owned, cluster: &ClusterView) -> Vec<TopicPartition> {
    let mut all = Vec::new();
    for (topic, partitions) in owned {
        if let Some(name) = cluster.topic_name(*topic) {
            all.extend(partitions.keys().map(|it| TopicPartition { topic: name.clone(), partition: *it }));
        }
    }
    all.sort();
    all
}

/// The first elements, and the number of the others.
pub(crate) fn first_partitions<T>(mut all: Vec<T>) -> (Vec<T>, usize) {
    let others = all.len().saturating_sub(PARTITIONS_TOLD_MAX);
    all.truncate(PARTITIONS_TOLD_MAX);
    (all, others)
}
