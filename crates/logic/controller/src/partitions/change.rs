//! One partition's change: from a new ISR to the record, including the election of a leader (KIP-966).
//!
//! A leader comes from the ISR; when the ISR is empty, from the eligible leader replicas; when these are empty too, it
//! is the first of the last known eligible ones: a [stand-in](stand_ins), or the last leader; and if the topic allows it,
//! any replica. The last two can lose records, so the ISR becomes the leader alone, and the leader must recover (KIP-704).

use metadata::{LeaderRecoveryState, MetadataVersion, PartitionImage};
use protocol::records::partition_change_record::PartitionChangeRecord;
use types::{NodeId, PartitionIndex, Uuid};

/// The kind of election, and whether it may lose records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Election {
    /// Only a replica with all committed records may become leader; a current leader with them stays.
    Clean,
    /// As `Clean`, but the first replica becomes leader if possible.
    Preferred,
    /// Any replica may lead as a last resort (`unclean.leader.election.enable`).
    Unclean,
}

/// The leader field of a record that does not change the leader.
const NO_LEADER_CHANGE: i32 = -2;

/// The new state of a partition.
pub(crate) struct PartitionChange<'a> {
    topic_id: Uuid,
    index: PartitionIndex,
    before: &'a PartitionImage,
    metadata_version: MetadataVersion,
    may_lead: &'a dyn Fn(NodeId) -> bool,
    default_directory: &'a dyn Fn(NodeId) -> Uuid,
    pub(crate) election: Election,
    pub(crate) with_eligible_leader_replicas: bool,
    /// Effective `min.insync.replicas`: with fewer in sync, the high watermark does not advance, and a replica that
    /// leaves the ISR then has all records below it.
    pub(crate) min_isr: usize,
    pub(crate) isr: Vec<NodeId>,
    /// This replica is not eligible.
    pub(crate) lost_its_tail: Option<NodeId>,
    /// The last known leader has lost its log.
    pub(crate) forgets_last_leader: bool,
    /// This replica leaves the ISR without the leader's knowledge ([`super::departures`]).
    pub(crate) departed: Option<NodeId>,
    /// The leader requests the change, so it knows of all departures.
    pub(crate) is_from_leader: bool,
    /// This replica is in this directory.
    pub(crate) placed: Option<(NodeId, Uuid)>,
    pub(crate) replicas: Vec<NodeId>,
    pub(crate) removing: Vec<NodeId>,
    pub(crate) adding: Vec<NodeId>,
    /// The leader's recovery state.
    pub(crate) leader_recovery_state: LeaderRecoveryState,
    eligible: Vec<NodeId>,
}

impl<'a> PartitionChange<'a> {
    /// No change.
    pub(crate) fn new(
        topic_id: Uuid,
        index: PartitionIndex,
        before: &'a PartitionImage,
        metadata_version: MetadataVersion,
        may_lead: &'a dyn Fn(NodeId) -> bool,
        default_directory: &'a dyn Fn(NodeId) -> Uuid,
    ) -> Self {
        Self {
            topic_id,
            index,
            before,
            metadata_version,
            may_lead,
            default_directory,
            election: Election::Clean,
            with_eligible_leader_replicas: false,
            min_isr: 1,
            isr: before.isr.clone(),
            lost_its_tail: None,
            forgets_last_leader: false,
            departed: None,
            is_from_leader: false,
            placed: None,
            replicas: before.replicas.clone(),
            removing: before.removing_replicas.clone(),
            adding: before.adding_replicas.clone(),
            leader_recovery_state: before.leader_recovery_state,
            eligible: before.eligible_leader_replicas.clone(),
        }
    }

    /// The record; `None` if nothing changes.
    pub(crate) fn record(mut self) -> Option<PartitionChangeRecord> {
        let mut record = PartitionChangeRecord {
            topic_id: self.topic_id,
            partition_id: self.index.0,
            ..Default::default()
        };
        let no_change = record.clone();
        self.complete_reassignment();
        self.collect_eligible();
        self.elect(&mut record);
        self.bump_leader_epoch_for_reassignment(&mut record);
        self.write_eligible(&mut record);
        self.write_isr(&mut record);
        self.write_last_known_leader(&mut record);
        self.write_assignment(&mut record);
        if self.leader_recovery_state != self.before.leader_recovery_state {
            record.leader_recovery_state = self.leader_recovery_state.id();
        }
        (record != no_change).then_some(record)
    }

    /// A reassignment is complete when every added replica is in sync; one that removes more than it adds, when all
    /// that stay are in sync, because otherwise it would shrink the ISR.
    fn complete_reassignment(&mut self) {
        if self.removing.is_empty() && self.adding.is_empty() {
            return;
        }
        let stays = |replica: &NodeId| !self.removing.contains(replica);
        let isr: Vec<_> = self.isr.iter().copied().filter(stays).collect();
        let replicas: Vec<_> = self.replicas.iter().copied().filter(stays).collect();
        if isr.is_empty() || replicas.is_empty() || !self.adding.iter().all(|replica| isr.contains(replica)) {
            return;
        }
        let shrinks = self.adding.len() < self.removing.len();
        if shrinks && !replicas.iter().all(|replica| isr.contains(replica)) {
            return;
        }
        (self.isr, self.replicas) = (isr, replicas);
        self.removing.clear();
        self.adding.clear();
    }

    /// A replica that leaves an ISR stays eligible if the ISR is, or falls, below the minimum.
    fn collect_eligible(&mut self) {
        if !self.with_eligible_leader_replicas {
            return;
        }
        if self.isr.len() >= self.min_isr {
            self.eligible.clear();
            return;
        }
        let left = self.before.isr.iter().filter(|member| !self.eligible.contains(member));
        let mut candidates = self.eligible.clone();
        candidates.extend(left);
        // One that a reassignment removed earlier may still be listed. Added again, it begins without records.
        let is_added =
            |member: &NodeId| self.replicas.contains(member) && !self.before.replicas.contains(member);
        candidates.retain(|member| {
            !self.isr.contains(member) && Some(*member) != self.lost_its_tail && !is_added(member)
        });
        candidates.sort();
        self.eligible = candidates;
    }

    fn elect(&mut self, record: &mut PartitionChangeRecord) {
        let (leader, is_unclean) = self.elected();
        if leader == self.before.leader {
            return;
        }
        if let Some(id) = leader
            && self.eligible.contains(&id)
        {
            self.isr = vec![id];
            self.eligible.retain(|member| *member != id);
            if self.isr.len() >= self.min_isr {
                // It may go on without the others.
                self.eligible.clear();
            }
        }
        record.leader = leader.unwrap_or(NodeId::NONE).0;
        if is_unclean {
            record.isr = leader.map(|id| vec![id.0]);
            if self.before.leader_recovery_state == LeaderRecoveryState::Recovered {
                record.leader_recovery_state = LeaderRecoveryState::Recovering.id();
            }
        }
    }

    /// Elects the leader, and returns whether this may lose records.
    fn elected(&self) -> (Option<NodeId>, bool) {
        let holds_all =
            |id: NodeId| self.isr.contains(&id) || (self.isr.is_empty() && self.eligible.contains(&id));
        let is_valid = |id: &NodeId| holds_all(*id) && (self.may_lead)(*id);
        let preferred = self.replicas.first().copied().filter(|_| self.election == Election::Preferred);
        let stays = || self.before.leader.filter(is_valid);
        let found = preferred.filter(is_valid).or_else(stays);
        if let Some(leader) = found.or_else(|| self.replicas.iter().copied().find(is_valid)) {
            return (Some(leader), false);
        }
        if let Some(leader) = self.last_known_leader() {
            return (Some(leader), true);
        }
        let intact = self.remaining(stand_ins(self.before));
        let any = intact.into_iter().chain(self.replicas.iter().copied()).find(|id| (self.may_lead)(*id));
        match self.election {
            Election::Unclean if any.is_some() => (any, true),
            _ => (None, false),
        }
    }

    /// The best replica of a partition that has lost all in-sync and eligible ones, if it is back.
    fn last_known_leader(&self) -> Option<NodeId> {
        // A replica that a reassignment has removed may still be listed, and will not return.
        let has_others = self.eligible.iter().any(|id| self.replicas.contains(id)) || !self.isr.is_empty();
        if !self.with_eligible_leader_replicas || has_others {
            return None;
        }
        self.last_known().first().copied().filter(|id| (self.may_lead)(*id))
    }

    /// What is left of the stand-ins and the last leader.
    fn last_known(&self) -> Vec<NodeId> {
        let mut known = self.remaining(stand_ins(self.before));
        known.extend(self.before.last_known_eligible.last().filter(|_| !self.forgets_last_leader));
        known
    }

    /// Those of the candidates that keep their replica and its records.
    fn remaining(&self, candidates: &[NodeId]) -> Vec<NodeId> {
        let remains = |id: &NodeId| self.replicas.contains(id) && Some(*id) != self.lost_its_tail;
        candidates.iter().copied().filter(remains).collect()
    }

    /// Removed replicas must stop fetching: a new epoch fences them.
    fn bump_leader_epoch_for_reassignment(&self, record: &mut PartitionChangeRecord) {
        let drops_some = self.before.replicas.iter().any(|replica| !self.replicas.contains(replica));
        if record.leader == NO_LEADER_CHANGE && drops_some {
            record.leader = self.before.leader.unwrap_or(NodeId::NONE).0;
        }
    }

    fn write_eligible(&mut self, record: &mut PartitionChangeRecord) {
        let is_unclean = record.isr.is_some();
        if is_unclean || !self.with_eligible_leader_replicas {
            self.eligible.clear();
        }
        if !same_members(&self.eligible, &self.before.eligible_leader_replicas) {
            record.eligible_leader_replicas = Some(ids(&self.eligible));
        }
    }

    fn write_isr(&self, record: &mut PartitionChangeRecord) {
        // An empty ISR is only possible if another replica may be eligible.
        let may_be_written = !self.isr.is_empty() || self.with_eligible_leader_replicas;
        if record.isr.is_none() && may_be_written && self.isr != self.before.isr {
            record.isr = Some(ids(&self.isr));
        }
        // Followers of old versions need a new epoch to notice (KAFKA-15021).
        if self.metadata_version.bumps_leader_epoch_on_isr_shrink()
            && record.leader == NO_LEADER_CHANGE
            && let Some(isr) = &record.isr
            && !self.before.isr.iter().all(|member| isr.contains(&member.0))
        {
            record.leader = self.before.leader.unwrap_or(NodeId::NONE).0;
        }
    }

    /// The last leader is stored after its stand-ins: while there is no leader, or there are stand-ins.
    fn write_last_known_leader(&self, record: &mut PartitionChangeRecord) {
        if !self.with_eligible_leader_replicas {
            return;
        }
        let leader = match record.leader {
            NO_LEADER_CHANGE => self.before.leader,
            id => Some(NodeId(id)).filter(|id| *id != NodeId::NONE),
        };
        let known = match (self.before.leader, leader) {
            (Some(last), _) => {
                let mut known = self.next_stand_ins();
                known.retain(|id| Some(*id) != leader);
                if leader.is_none() || !known.is_empty() {
                    known.push(leader.unwrap_or(last));
                }
                known
            }
            (None, Some(_)) => Vec::new(),
            (None, None) if !self.before.last_known_eligible.is_empty() => self.last_known(),
            (None, None) if !self.forgets_last_leader && self.loses_its_last_member() => {
                self.before.isr.clone()
            }
            (None, None) => Vec::new(),
        };
        record.last_known_elr = (known != self.before.last_known_eligible).then(|| ids(&known));
    }

    /// The stand-ins of a partition that has had a leader until this change.
    fn next_stand_ins(&self) -> Vec<NodeId> {
        let earlier = if self.is_from_leader { &[] } else { stand_ins(self.before) };
        let mut all = self.remaining(&[self.departed.as_slice(), earlier].concat());
        all.retain(|id| !self.eligible.contains(id) && !self.isr.contains(id));
        all
    }

    /// Before a cluster has eligible leader replicas, the last in-sync replica stays in the ISR without leading.
    fn loses_its_last_member(&self) -> bool {
        self.isr.is_empty() && self.eligible.is_empty() && self.before.isr.len() == 1
    }

    fn write_assignment(&self, record: &mut PartitionChangeRecord) {
        if self.metadata_version.has_directory_assignment() {
            let directory = |replica: &NodeId| {
                let placed =
                    self.placed.filter(|(broker, _)| broker == replica).map(|(_, directory)| directory);
                let known = placed.or_else(|| self.before.directory(*replica));
                known.unwrap_or_else(|| (self.default_directory)(*replica))
            };
            let directories: Vec<_> = self.replicas.iter().map(directory).collect();
            if directories != self.before.directories {
                record.directories = Some(directories);
            }
        }
        let changed = |now: &[NodeId], before: &[NodeId]| (now != before).then(|| ids(now));
        record.replicas = changed(&self.replicas, &self.before.replicas);
        record.removing_replicas = changed(&self.removing, &self.before.removing_replicas);
        record.adding_replicas = changed(&self.adding, &self.before.adding_replicas);
    }
}

/// The replicas that lead instead of the last leader if it and all eligible replicas have lost records, best first. They were in sync
/// when the outage began. Apache Kafka lists only the last leader, only while there is none, and waits for an operator if the list is longer.
pub(crate) fn stand_ins(partition: &PartitionImage) -> &[NodeId] {
    partition.last_known_eligible.split_last().map_or(&[], |(_, others)| others)
}

fn same_members(left: &[NodeId], right: &[NodeId]) -> bool {
    left.len() == right.len() && left.iter().all(|member| right.contains(member))
}

fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}

#[cfg(test)]
mod tests {
    use types::LeaderEpoch;

    use super::*;

    fn nodes(ids: &[i32]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn partition(replicas: &[i32], isr: &[i32], leader: i32) -> PartitionImage {
        PartitionImage {
            replicas: nodes(replicas),
            directories: vec![Uuid::from_halves(9, 9); replicas.len()],
            isr: nodes(isr),
            leader: (leader >= 0).then_some(NodeId(leader)),
            leader_epoch: LeaderEpoch(5),
            ..PartitionImage::default()
        }
    }

    /// Leader, ISR and eligible replicas that the change writes; `None` for fields that it does not change.
    type Written = Option<(Option<i32>, Option<Vec<i32>>, Option<Vec<i32>>)>;

    fn check(
        before: &PartitionImage,
        alive: &[i32],
        edit: impl FnOnce(&mut PartitionChange<'_>),
        expect: Written,
    ) {
        let may_lead = |id: NodeId| alive.contains(&id.0);
        let default_directory = |_: NodeId| Uuid::from_halves(9, 9);
        let version = MetadataVersion::LATEST_PRODUCTION;
        let mut change = PartitionChange::new(
            Uuid::ZERO,
            PartitionIndex(0),
            before,
            version,
            &may_lead,
            &default_directory,
        );
        change.with_eligible_leader_replicas = true;
        edit(&mut change);
        let written = change.record().map(|it| {
            ((it.leader != NO_LEADER_CHANGE).then_some(it.leader), it.isr, it.eligible_leader_replicas)
        });
        assert_eq!(written, expect);
    }

    #[test]
    fn a_leader_that_leaves_is_followed_by_the_first_replica_in_sync() {
        let before = partition(&[1, 2, 3], &[1, 3], 1);
        check(&before, &[2, 3], |it| it.isr = nodes(&[3]), Some((Some(3), Some(vec![3]), None)));
    }

    #[test]
    fn the_last_in_sync_leaves_no_leader_and_stays_eligible() {
        let before = partition(&[1, 2], &[1], 1);
        check(&before, &[2], |it| it.isr.clear(), Some((Some(-1), Some(vec![]), Some(vec![1]))));
    }

    #[test]
    fn the_last_replica_stays_in_the_isr_without_eligible_ones() {
        let before = partition(&[1, 2], &[1], 1);
        let edit = |it: &mut PartitionChange<'_>| {
            it.with_eligible_leader_replicas = false;
            it.isr.clear();
        };
        check(&before, &[2], edit, Some((Some(-1), None, None)));
    }

    #[test]
    fn an_eligible_replica_leads_when_nobody_is_in_sync() {
        let mut before = partition(&[1, 2], &[], -1);
        before.eligible_leader_replicas = nodes(&[2]);
        check(&before, &[1, 2], |_| {}, Some((Some(2), Some(vec![2]), Some(vec![]))));
    }

    #[test]
    fn whoever_falls_below_the_minimum_stays_eligible_unless_it_lost_its_tail() {
        let before = partition(&[1, 2, 3], &[1, 2], 1);
        let falls = |it: &mut PartitionChange<'_>| (it.min_isr, it.isr) = (2, nodes(&[1]));
        check(&before, &[1, 3], falls, Some((None, Some(vec![1]), Some(vec![2]))));
        let lost = |it: &mut PartitionChange<'_>| {
            falls(it);
            it.lost_its_tail = Some(NodeId(2));
        };
        check(&before, &[1, 3], lost, Some((None, Some(vec![1]), None)));
    }

    #[test]
    fn a_replica_that_is_added_is_not_eligible_for_what_it_held_before_it_was_removed() {
        let mut before = partition(&[1], &[], -1);
        before.eligible_leader_replicas = nodes(&[1, 2]);
        let add = |it: &mut PartitionChange<'_>| {
            (it.min_isr, it.replicas, it.adding) = (2, nodes(&[2, 1]), nodes(&[2]));
        };
        check(&before, &[2], add, Some((None, None, Some(vec![1]))));
    }

    #[test]
    fn the_first_replica_leads_where_it_is_preferred_and_in_sync() {
        let preferred = |it: &mut PartitionChange<'_>| it.election = Election::Preferred;
        check(&partition(&[1, 2], &[2, 1], 2), &[1, 2], preferred, Some((Some(1), None, None)));
        check(&partition(&[1, 2], &[2], 2), &[1, 2], preferred, None);
        check(&partition(&[1, 2], &[2, 1], 2), &[2], preferred, None);
    }

    #[test]
    fn a_stranger_leads_only_where_that_is_allowed() {
        let before = partition(&[1, 2], &[1], 1);
        let unclean = |it: &mut PartitionChange<'_>| {
            it.election = Election::Unclean;
            it.isr.clear();
            it.lost_its_tail = Some(NodeId(1));
        };
        check(&before, &[2], unclean, Some((Some(2), Some(vec![2]), None)));
    }

    #[test]
    fn a_partition_whose_leader_stays_is_left_alone() {
        check(&partition(&[1, 2], &[1, 2], 1), &[1, 2], |_| {}, None);
    }

    #[test]
    fn a_reassignment_completes_when_the_added_are_in_sync_and_fences_the_removed() {
        let mut before = partition(&[1, 2], &[1], 1);
        before.removing_replicas = nodes(&[1]);
        before.adding_replicas = nodes(&[2]);
        check(&before, &[1, 2], |_| {}, None);
        check(&before, &[1, 2], |it| it.isr = nodes(&[1, 2]), Some((Some(2), Some(vec![2]), None)));
    }
}
