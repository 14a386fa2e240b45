//! The state of one consumer group: the content of its records, and indexes derived from them.
//!
//! [`ConsumerGroup::apply`] is the only function that changes it, for a new record as well as for one from the log.
//! What is not in the log (alarms, jobs in progress, when to check the topics again) is in `members` and in the last
//! fields.

use std::collections::BTreeMap;
use std::sync::Arc;

use coordinator::MalformedRecord;
use foldhash::fast::FixedState;
use hashbrown::HashMap;
use types::{PartitionIndex, TopicName, Uuid};

use super::job::JobNumber;
use super::member::{CurrentAssignment, Member, Owned};
use super::subscriptions::Subscriptions;
use crate::GroupError;
use crate::assignors::Assignment;
use crate::classic::Protocol;
use crate::records::{ConsumerRecord, GroupEpoch};
use crate::timers::{Alarm, GroupId, MemberId};

/// The epoch and time of the target assignment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TargetEpoch {
    /// The group epoch that it was made for.
    pub(crate) epoch: i32,
    /// Wall-clock time; 0 if not known.
    pub(crate) made_at_ms: i64,
}

impl TargetEpoch {
    /// Of a new group: all assignments are empty.
    pub(crate) const INITIAL: Self = Self { epoch: 1, made_at_ms: 0 };
    /// Of a group whose records are being deleted.
    pub(crate) const ENDED: Self = Self { epoch: -1, made_at_ms: 0 };

    /// As a record has it.
    pub(crate) fn checked(epoch: i32, made_at_ms: i64) -> Result<Self, MalformedRecord> {
        if epoch < -1 || made_at_ms < 0 {
            return Err(MalformedRecord {
                kind: "target assignment",
                reason: format!("epoch {epoch} of {made_at_ms}"),
            });
        }
        Ok(Self { epoch, made_at_ms })
    }

    /// Milliseconds since it was computed, if that is known.
    pub(crate) fn age_ms(self, clock_ms: i64) -> Option<i64> {
        (self.made_at_ms > 0).then(|| clock_ms.saturating_sub(self.made_at_ms).max(0))
    }

    /// Milliseconds until the next one may be computed; 0: now. One from the future, created before the clock was set
    /// back, causes no delay.
    pub(crate) fn next_in_ms(self, interval_ms: i32, clock_ms: i64) -> i64 {
        let Self { made_at_ms, .. } = self;
        if made_at_ms == 0 || made_at_ms > clock_ms {
            return 0;
        }
        made_at_ms.saturating_add(i64::from(interval_ms)).saturating_sub(clock_ms).max(0)
    }
}

/// A member, and its alarms.
#[derive(Clone, Debug)]
pub(super) struct MemberEntry {
    pub(super) member: Member,
    /// Expires if the member is silent for its session timeout.
    pub(super) session: Alarm,
    /// Expires if it does not revoke partitions in time.
    pub(super) rebalance: Alarm,
    /// The epoch in which it must revoke them.
    pub(super) rebalance_epoch: i32,
    /// Expires if a member with the classic protocol does not join again in time.
    pub(super) join: Alarm,
    /// Expires if a member with the classic protocol does not send SyncGroup in time.
    pub(super) sync: Alarm,
    /// It must revoke all partitions before it receives any (see `rebalance`).
    pub(super) gives_all_up: bool,
    /// Its last request: an earlier one that waits for a target assignment must not continue.
    pub(super) request: RequestNumber,
}

/// Numbers the requests of members. One from before the group was loaded anew matches none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RequestNumber(u64);

/// A job that a caller has taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct JobInProgress {
    pub(super) number: JobNumber,
    /// `uptime_ms`.
    pub(super) since_ms: i64,
}

/// When the topics of the group are checked for changes, in addition to changes of subscriptions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MetadataRefresh {
    /// With the next heartbeat: they changed, or the group was just loaded.
    Due,
    /// Not before this time, wall clock.
    NotBefore(i64),
}

/// A group of the consumer protocol.
#[derive(Clone, Debug)]
pub struct ConsumerGroup {
    pub(super) id: GroupId,
    pub(super) epoch: i32,
    /// Hash of the topics to which it subscribes.
    pub(super) metadata_hash: i64,
    pub(super) target_epoch: TargetEpoch,
    pub(super) targets: BTreeMap<MemberId, Arc<Assignment>>,
    pub(super) members: BTreeMap<MemberId, Box<MemberEntry>>,
    /// By `group.instance.id`.
    pub(super) static_members: BTreeMap<Arc<str>, MemberId>,
    pub(super) subscriptions: Subscriptions,
    /// How many members request each assignor.
    pub(super) assignors: BTreeMap<String, usize>,
    /// How many members use the classic protocol.
    pub(super) classic_members: usize,
    /// How many of them support each protocol.
    pub(super) classic_protocols: BTreeMap<String, usize>,
    /// The epoch of the owner of each partition; a partition without an entry is free.
    partition_epochs: HashMap<(Uuid, PartitionIndex), i32, FixedState>,
    /// Kafka before 4.1 wrote down the topics.
    pub(super) has_topics_record: bool,
    // The fields below are not in the log.
    pub(super) metadata_refresh: MetadataRefresh,
    /// It was just converted from a classic group, perhaps during a rebalance: partitions are assigned again.
    pub(super) is_upgraded: bool,
    pub(super) assigning: Option<JobInProgress>,
    pub(super) resolving: Option<JobInProgress>,
    pub(super) last_job: JobNumber,
    last_request: RequestNumber,
}

/// The effect of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Applied {
    /// The group continues to exist.
    Continues,
    /// The group was deleted.
    Ended,
}

impl ConsumerGroup {
    /// An empty group.
    pub(crate) fn new(id: GroupId) -> Self {
        Self {
            id,
            epoch: 1,
            metadata_hash: 0,
            target_epoch: TargetEpoch::INITIAL,
            targets: BTreeMap::new(),
            members: BTreeMap::new(),
            static_members: BTreeMap::new(),
            subscriptions: Subscriptions::default(),
            assignors: BTreeMap::new(),
            classic_members: 0,
            classic_protocols: BTreeMap::new(),
            partition_epochs: HashMap::default(),
            has_topics_record: false,
            metadata_refresh: MetadataRefresh::Due,
            is_upgraded: false,
            assigning: None,
            resolving: None,
            last_job: JobNumber::default(),
            last_request: RequestNumber::default(),
        }
    }

    /// Its epoch.
    pub fn epoch(&self) -> i32 {
        self.epoch
    }

    /// The epoch of its target assignment.
    pub fn assignment_epoch(&self) -> i32 {
        self.target_epoch.epoch
    }

    /// How many members it has.
    pub fn member_count(&self) -> usize {
        self.members.len()
    }

    /// Whether it has no members.
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// As ConsumerGroupDescribe and ListGroups write it.
    pub fn state_name(&self) -> &'static str {
        if self.is_empty() {
            "Empty"
        } else if self.epoch > self.assignment_epoch() {
            "Assigning"
        } else if self.members().all(|member| member.is_reconciled_to(self.assignment_epoch())) {
            "Stable"
        } else {
            "Reconciling"
        }
    }

    /// The members, in the order of their ids.
    pub(crate) fn members(&self) -> impl ExactSizeIterator<Item = &Member> {
        self.members.values().map(|entry| &entry.member)
    }

    pub(crate) fn member(&self, member_id: &str) -> Option<&Member> {
        self.members.get(member_id).map(|entry| &entry.member)
    }

    /// The member with this `group.instance.id`.
    pub(crate) fn static_member(&self, instance_id: &str) -> Option<&Member> {
        self.member(self.static_members.get(instance_id)?)
    }

    /// The target assignment of a member.
    pub(crate) fn target_of(&self, member_id: &str) -> Arc<Assignment> {
        self.targets.get(member_id).cloned().unwrap_or_default()
    }

    /// Whether a member has the partition, or still has to revoke it.
    pub(crate) fn is_owned(&self, topic: Uuid, partition: PartitionIndex) -> bool {
        self.partition_epochs.contains_key(&(topic, partition))
    }

    /// The next job. Its number is not below the time, so that a job from before the group was loaded anew has none that is used again.
    pub(super) fn next_job(&mut self, since_ms: i64) -> JobInProgress {
        self.last_job.0 = (self.last_job.0 + 1).max(since_ms.unsigned_abs());
        JobInProgress { number: self.last_job, since_ms }
    }

    /// A member has sent a request, which makes earlier ones void.
    pub(super) fn begin_request(&mut self, member_id: &MemberId, now_ms: i64) -> RequestNumber {
        self.last_request.0 = (self.last_request.0 + 1).max(now_ms.unsigned_abs());
        if let Some(entry) = self.members.get_mut(member_id) {
            entry.request = self.last_request;
        }
        self.last_request
    }

    /// Whether a member has sent nothing since this request.
    ///
    /// # Errors
    /// `UnknownMemberId` if it has left, `NotFinished` if it has.
    pub(super) fn check_request(
        &self,
        member_id: &MemberId,
        request: RequestNumber,
    ) -> Result<(), GroupError> {
        let entry = self.members.get(member_id).ok_or(GroupError::UnknownMemberId)?;
        if entry.request == request { Ok(()) } else { Err(GroupError::NotFinished) }
    }

    /// Applies a record.
    ///
    /// # Errors
    /// If Kafka could not load it: a member or group is deleted before its other records, or two members have a
    /// partition in one epoch.
    pub(crate) fn apply(&mut self, record: &ConsumerRecord) -> Result<Applied, MalformedRecord> {
        match record {
            ConsumerRecord::Group(Some(GroupEpoch { epoch, metadata_hash })) => {
                self.epoch = *epoch;
                self.metadata_hash = *metadata_hash;
            }
            ConsumerRecord::Group(None) => {
                self.validate_end()?;
                return Ok(Applied::Ended);
            }
            ConsumerRecord::Topics { are_there } => self.has_topics_record = *are_there,
            ConsumerRecord::TargetEpoch(Some(target)) => self.target_epoch = *target,
            ConsumerRecord::TargetEpoch(None) if !self.targets.is_empty() => {
                return Err(self.malformed("the target assignment ends before those of its members"));
            }
            ConsumerRecord::TargetEpoch(None) => self.target_epoch = TargetEpoch::ENDED,
            ConsumerRecord::Target(member_id, Some(target)) => {
                self.targets.insert(member_id.clone(), target.clone());
            }
            ConsumerRecord::Target(member_id, None) => drop(self.targets.remove(member_id)),
            ConsumerRecord::Member(member_id, Some(metadata)) => {
                let member =
                    self.member(member_id).cloned().unwrap_or_else(|| Member::new(member_id.clone()));
                return self.put(Member { metadata: metadata.clone(), ..member });
            }
            ConsumerRecord::Member(member_id, None) => return self.remove(member_id),
            ConsumerRecord::CurrentAssignment(member_id, Some(current)) => {
                let member =
                    self.member(member_id).cloned().unwrap_or_else(|| Member::new(member_id.clone()));
                return self.put(Member { current: current.clone(), ..member });
            }
            ConsumerRecord::CurrentAssignment(member_id, None) => {
                let Some(member) = self.member(member_id).cloned() else { return Ok(Applied::Continues) };
                let (assigned, revoking) = (Owned::new(), Owned::new());
                let current = CurrentAssignment {
                    epoch: -1,
                    previous_epoch: -1,
                    state: member.current.state,
                    assigned,
                    revoking,
                };
                return self.put(Member { current: Arc::new(current), ..member });
            }
            ConsumerRecord::Regex(regex, resolved) => self.subscriptions.resolve(regex, resolved.clone()),
        }
        Ok(Applied::Continues)
    }

    /// The current content of the record with this key.
    pub(crate) fn standing(&self, record: &ConsumerRecord) -> ConsumerRecord {
        match record {
            ConsumerRecord::Group(_) => {
                let (epoch, metadata_hash) = (self.epoch, self.metadata_hash);
                ConsumerRecord::Group(Some(GroupEpoch { epoch, metadata_hash }))
            }
            ConsumerRecord::Topics { .. } => ConsumerRecord::Topics { are_there: self.has_topics_record },
            ConsumerRecord::TargetEpoch(_) => ConsumerRecord::TargetEpoch(Some(self.target_epoch)),
            ConsumerRecord::Target(id, _) => {
                ConsumerRecord::Target(id.clone(), self.targets.get(id).cloned())
            }
            ConsumerRecord::Member(id, _) => {
                ConsumerRecord::Member(id.clone(), self.member(id).map(|member| member.metadata.clone()))
            }
            ConsumerRecord::CurrentAssignment(id, _) => ConsumerRecord::CurrentAssignment(
                id.clone(),
                self.member(id).map(|member| member.current.clone()),
            ),
            ConsumerRecord::Regex(regex, _) => {
                ConsumerRecord::Regex(regex.clone(), self.subscriptions.resolved(regex).cloned())
            }
        }
    }

    /// Undoes a record whose append failed; `standing` is the earlier content. Records are undone in the order opposite
    /// to that in which they were applied.
    pub(crate) fn restore(&mut self, standing: &ConsumerRecord) {
        if let ConsumerRecord::Member(member_id, None) = standing {
            // A member is deleted after its assignment.
            let _ = self.apply(&ConsumerRecord::CurrentAssignment(member_id.clone(), None));
        }
        let restored = self.apply(standing);
        debug_assert!(restored.is_ok(), "what was so can be so again: {restored:?}");
    }

    fn malformed(&self, reason: &str) -> MalformedRecord {
        MalformedRecord { kind: "consumer group", reason: format!("{}: {reason}", self.id) }
    }

    fn validate_end(&self) -> Result<(), MalformedRecord> {
        if !self.members.is_empty() {
            Err(self.malformed("the group ends before its members"))
        } else if !self.targets.is_empty() {
            Err(self.malformed("the group ends before the target assignments of its members"))
        } else if self.target_epoch.epoch != TargetEpoch::ENDED.epoch {
            Err(self.malformed("the group ends before its target assignment"))
        } else {
            Ok(())
        }
    }

    /// Inserts or replaces a member.
    fn put(&mut self, member: Member) -> Result<Applied, MalformedRecord> {
        let before = self.member(&member.id).cloned();
        self.subscriptions.change(before.as_ref().map(|it| &*it.metadata), Some(&*member.metadata));
        if let Some(before) = &before {
            self.discount(before);
            self.release(before);
        }
        self.count(&member);
        let occupied = self.occupy(&member);
        match self.members.get_mut(&member.id) {
            Some(entry) => entry.member = member,
            None => {
                let (session, rebalance) = (Alarm::default(), Alarm::default());
                let (join, sync) = (Alarm::default(), Alarm::default());
                let (rebalance_epoch, gives_all_up) = (0, false);
                self.members.insert(
                    member.id.clone(),
                    Box::new(MemberEntry {
                        member,
                        session,
                        rebalance,
                        rebalance_epoch,
                        join,
                        sync,
                        gives_all_up,
                        request: RequestNumber::default(),
                    }),
                );
            }
        }
        occupied.map(|()| Applied::Continues)
    }

    fn remove(&mut self, member_id: &str) -> Result<Applied, MalformedRecord> {
        let Some(member) = self.member(member_id).cloned() else { return Ok(Applied::Continues) };
        if member.epoch() != -1 {
            return Err(self.malformed("a member ends before what it has"));
        }
        if self.targets.contains_key(member_id) {
            return Err(self.malformed("a member ends before its target assignment"));
        }
        self.subscriptions.change(Some(&*member.metadata), None);
        self.discount(&member);
        self.release(&member);
        self.members.remove(member_id);
        Ok(Applied::Continues)
    }

    /// Adds the member to the indexes.
    fn count(&mut self, member: &Member) {
        if let Some(instance_id) = &member.metadata.group_instance_id {
            self.static_members.insert(instance_id.clone(), member.id.clone());
        }
        if let Some(assignor) = &member.metadata.server_assignor {
            *self.assignors.entry(assignor.clone()).or_default() += 1;
        }
        if let Some(classic) = &member.metadata.classic {
            self.classic_members += 1;
            for name in Protocol::names(&classic.protocols) {
                *self.classic_protocols.entry(name.to_owned()).or_default() += 1;
            }
        }
    }

    /// Removes the member from the indexes.
    fn discount(&mut self, member: &Member) {
        if let Some(instance_id) = &member.metadata.group_instance_id {
            self.static_members.remove(instance_id);
        }
        if let Some(assignor) = &member.metadata.server_assignor {
            less(&mut self.assignors, assignor);
        }
        if let Some(classic) = &member.metadata.classic {
            self.classic_members -= 1;
            for name in Protocol::names(&classic.protocols) {
                less(&mut self.classic_protocols, name);
            }
        }
    }

    /// Registers the member as owner of its partitions, also in place of an owner from an earlier epoch.
    fn occupy(&mut self, member: &Member) -> Result<(), MalformedRecord> {
        let epoch = member.epoch();
        let mut conflict = None;
        for partition in partitions(member) {
            match self.partition_epochs.insert(partition, epoch) {
                Some(before) if before >= epoch => conflict = Some((partition, before)),
                _ => {}
            }
        }
        match conflict {
            None => Ok(()),
            Some(((topic, partition), before)) => {
                let reason =
                    format!("{topic}-{partition} is given away in epoch {epoch}, and owned in {before}");
                Err(self.malformed(&reason))
            }
        }
    }

    /// Removes the member as owner of its partitions, except those that already have a new owner.
    fn release(&mut self, member: &Member) {
        for partition in partitions(member) {
            if self.partition_epochs.get(&partition) == Some(&member.epoch()) {
                self.partition_epochs.remove(&partition);
            }
        }
    }

    /// Whether a member subscribes to the topic.
    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        self.subscriptions.has_topic(topic)
    }

    /// The topics to which members subscribe, by name or by pattern.
    pub(crate) fn topics(&self) -> impl Iterator<Item = &TopicName> {
        self.subscriptions.topics()
    }
}

/// All partitions of a member, including those that it still has to revoke.
fn partitions(member: &Member) -> impl Iterator<Item = (Uuid, PartitionIndex)> + '_ {
    let owned = member.current.assigned.iter().chain(&member.current.revoking);
    owned.flat_map(|(topic, partitions)| partitions.keys().map(|partition| (*topic, *partition)))
}

pub(super) fn less(counts: &mut BTreeMap<String, usize>, name: &str) {
    if let Some(count) = counts.get_mut(name) {
        *count -= 1;
        if *count == 0 {
            counts.remove(name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_assignment_waits_for_the_interval_and_not_for_a_clock_that_was_set_back() {
        let next_in_ms =
            |made_at_ms, clock_ms| TargetEpoch { epoch: 2, made_at_ms }.next_in_ms(1_000, clock_ms);
        assert_eq!(
            [next_in_ms(5_000, 5_000), next_in_ms(5_000, 5_999), next_in_ms(5_000, 6_000)],
            [1_000, 1, 0]
        );
        assert_eq!(next_in_ms(5_000, 4_999), 0, "it was made in the future");
        assert_eq!(next_in_ms(0, 500), 0, "nobody knows when");
    }
}
