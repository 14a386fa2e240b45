//! The state of one share group. [`ShareGroup::apply`] is the only function that changes what is in the log.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::{PartitionIndex, TopicName, Uuid};

use super::Partitions;
use crate::classic::EventContext;
use crate::consumer::{LEAVE_EPOCH, TargetEpoch};
use crate::records::{GroupEpoch, ShareRecord};
use crate::timers::{Alarm, GroupId, MemberId, TimerKey};
use crate::uncommitted::Previous;

/// What a member sends about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ShareMetadata {
    pub(crate) rack_id: Option<String>,
    pub(crate) client_id: String,
    pub(crate) client_host: String,
    pub(crate) topics: BTreeSet<TopicName>,
}

/// The epoch and the partitions of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ShareAssignment {
    pub(crate) epoch: i32,
    pub(crate) previous_epoch: i32,
    pub(crate) partitions: Arc<Partitions>,
}

impl Default for ShareAssignment {
    /// Of a member that joins.
    fn default() -> Self {
        Self { epoch: 0, previous_epoch: -1, partitions: Arc::default() }
    }
}

/// What the share coordinator has for a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StatePartitions {
    /// Their state may be there.
    pub(crate) initializing: Partitions,
    pub(crate) initialized: Partitions,
    /// Topics whose state may still be there.
    pub(crate) deleting: BTreeSet<Uuid>,
    /// The names of all these topics.
    pub(crate) names: BTreeMap<Uuid, TopicName>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Member {
    pub(super) metadata: Arc<ShareMetadata>,
    pub(super) current: ShareAssignment,
    /// Expires if the member is silent for its session timeout.
    pub(super) session: Alarm,
}

/// A share group. Its parts are shared, so that a copy is cheap: each change keeps one until it is committed.
#[derive(Clone, Debug)]
pub struct ShareGroup {
    pub(super) id: GroupId,
    pub(super) epoch: GroupEpoch,
    pub(super) target_epoch: TargetEpoch,
    pub(super) targets: BTreeMap<MemberId, Arc<Partitions>>,
    pub(super) members: BTreeMap<MemberId, Member>,
    pub(super) state: Arc<StatePartitions>,
    // The fields below are not in the log.
    /// The next heartbeat compares the topics with the assignment and with `state`.
    pub(super) is_refresh_due: bool,
    /// Until when a caller may be changing the state in the share coordinator, in `uptime_ms`.
    pub(super) changing_until_ms: i64,
}

impl ShareGroup {
    /// An empty group.
    pub(crate) fn new(id: GroupId) -> Self {
        Self {
            id,
            epoch: GroupEpoch { epoch: 1, metadata_hash: 0 },
            target_epoch: TargetEpoch::INITIAL,
            targets: BTreeMap::new(),
            members: BTreeMap::new(),
            state: Arc::default(),
            is_refresh_due: true,
            changing_until_ms: 0,
        }
    }

    /// Applies a record. After the tombstone of the group, the caller removes it.
    pub(crate) fn apply(&mut self, record: ShareRecord) {
        match record {
            ShareRecord::Group(epoch) => self.epoch = epoch.unwrap_or(self.epoch),
            ShareRecord::TargetEpoch(target) => self.target_epoch = target.unwrap_or(TargetEpoch::ENDED),
            ShareRecord::StatePartitions(state) => {
                self.state = state.unwrap_or_default();
                self.is_refresh_due = true;
            }
            ShareRecord::Target(id, Some(target)) => drop(self.targets.insert(id, target)),
            ShareRecord::Target(id, None) => drop(self.targets.remove(&id)),
            ShareRecord::Member(id, Some(metadata)) => {
                self.members.entry(id).or_default().metadata = metadata
            }
            ShareRecord::Member(id, None) => drop(self.members.remove(&id)),
            ShareRecord::Current(id, Some(current)) => self.members.entry(id).or_default().current = current,
            ShareRecord::Current(id, None) => {
                if let Some(member) = self.members.get_mut(&id) {
                    member.current = ShareAssignment { epoch: LEAVE_EPOCH, ..ShareAssignment::default() };
                }
            }
        }
    }

    /// Applies records, and writes them. If they do not fit into a batch, the append fails and undoes them.
    pub(super) fn write(
        &mut self,
        records: impl IntoIterator<Item = ShareRecord>,
        context: &mut EventContext<'_>,
    ) {
        context.previous.note(|| Previous::share(self.id.clone(), self.clone()));
        for record in records {
            context.step.records.push(record.encode(&self.id));
            self.apply(record);
        }
    }

    pub(super) fn restart_session(&mut self, member_id: &MemberId, context: &mut EventContext<'_>) {
        let at_ms = context.after_ms(context.share_settings(&self.id).session_timeout_ms);
        if let Some(member) = self.members.get_mut(member_id) {
            context
                .timers
                .set(&mut member.session, at_ms, || TimerKey::Session(self.id.clone(), member_id.clone()));
        }
    }
}

/// The topics to which these members subscribe.
pub(super) fn topics_of<'a>(members: impl Iterator<Item = &'a Member>) -> BTreeSet<TopicName> {
    members.flat_map(|member| &member.metadata.topics).collect::<BTreeSet<_>>().into_iter().cloned().collect()
}

/// The partitions of each topic.
pub fn by_topic(partitions: &Partitions) -> BTreeMap<Uuid, Vec<PartitionIndex>> {
    let mut topics = BTreeMap::<_, Vec<_>>::new();
    partitions.iter().for_each(|it| topics.entry(it.topic_id).or_default().push(it.partition));
    topics
}
