//! All groups of a shard by id, and the checks that requests for committed offsets need.

use std::sync::Arc;

use coordinator::{CoordinatorRecord, MalformedRecord, Now, Step, Token, Uncommitted};
use foldhash::fast::FixedState;
use hashbrown::HashMap;

use crate::classic::{
    ClassicGroup, ClassicGroupDescription, EventContext, Heartbeat, JoinGroup, Joined, LeaveGroup,
    MemberLeft, OffsetExpiry, SyncGroup,
};
use crate::cluster::ClusterView;
use crate::consumer::{Applied, ConsumerGroup, KnownTopics};
use crate::group::Group;
use crate::offsets::{CommitOffsets, CommitOffsetsInTransaction};
use crate::records::{ConsumerRecord, GroupMetadata, RecordType, ShareRecord, StreamsRecord, group_of};
use crate::share::ShareGroup;
use crate::streams::StreamsGroup;
use crate::timers::{GroupId, Slot, TimerKey, Timers};
use crate::uncommitted::Previous;
use crate::{GroupActivity, GroupError, GroupReply, GroupSettings};

/// A group of any protocol.
#[derive(Clone, Debug)]
pub enum AnyGroup {
    /// Of the classic protocol, or a group without members that only keeps offsets.
    Classic(Box<ClassicGroup>),
    /// Of the consumer protocol.
    Consumer(Box<ConsumerGroup>),
    /// Of consumers that share partitions.
    Share(Box<ShareGroup>),
    /// Of Kafka Streams.
    Streams(Box<StreamsGroup>),
}

impl AnyGroup {
    pub(crate) fn as_group(&self) -> &dyn Group {
        match self {
            Self::Classic(group) => &**group,
            Self::Consumer(group) => &**group,
            Self::Share(group) => &**group,
            Self::Streams(group) => &**group,
        }
    }

    pub(crate) fn as_group_mut(&mut self) -> &mut dyn Group {
        match self {
            Self::Classic(group) => &mut **group,
            Self::Consumer(group) => &mut **group,
            Self::Share(group) => &mut **group,
            Self::Streams(group) => &mut **group,
        }
    }
}

/// The groups of one shard.
#[derive(Debug)]
pub struct Groups {
    pub(crate) settings: GroupSettings,
    pub(crate) timers: Timers,
    /// How large a batch of the internal topic may be.
    pub(crate) batch_bytes_max: usize,
    /// What is known about the cluster.
    pub(crate) topics: KnownTopics,
    pub(crate) by_id: HashMap<GroupId, AnyGroup, FixedState>,
    pub(crate) previous: Uncommitted<Previous>,
    /// Counts events.
    pub(crate) activity: Arc<GroupActivity>,
}

/// A step of the group coordinator.
pub(crate) type GroupStep = Step<GroupReply>;

impl Groups {
    pub(crate) fn new(settings: GroupSettings, cluster: ClusterView) -> Self {
        Self {
            settings,
            timers: Timers::default(),
            batch_bytes_max: usize::MAX,
            topics: KnownTopics::new(cluster),
            by_id: HashMap::default(),
            previous: Uncommitted::default(),
            activity: Arc::default(),
        }
    }

    /// The group, of any protocol.
    pub fn get(&self, group_id: &str) -> Option<&AnyGroup> {
        self.by_id.get(group_id)
    }

    /// Every group's id, in order.
    pub fn ids(&self) -> Vec<GroupId> {
        let mut ids: Vec<_> = self.by_id.keys().cloned().collect();
        ids.sort_unstable();
        ids
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &AnyGroup)> {
        self.by_id.iter().map(|(id, group)| (&**id, group))
    }

    /// The groups, and the context that an operation may change.
    pub(crate) fn split<'a>(
        &'a mut self,
        now: Now,
        step: &'a mut GroupStep,
    ) -> (&'a mut HashMap<GroupId, AnyGroup, FixedState>, EventContext<'a>) {
        let context = EventContext {
            settings: &self.settings,
            timers: &mut self.timers,
            topics: &mut self.topics,
            previous: &mut self.previous,
            activity: &self.activity,
            batch_bytes_max: self.batch_bytes_max,
            now,
            step,
        };
        (&mut self.by_id, context)
    }

    /// The group, whatever its protocol is.
    pub(crate) fn group(&self, group_id: &str) -> Option<&dyn Group> {
        self.get(group_id).map(AnyGroup::as_group)
    }

    /// Calls `verb` with the group of this id, if there is one.
    pub(crate) fn with_group<T>(
        &mut self,
        group_id: &str,
        now: Now,
        step: &mut GroupStep,
        verb: impl FnOnce(&mut dyn Group, &mut EventContext<'_>) -> T,
    ) -> Option<T> {
        let (groups, mut context) = self.split(now, step);
        groups.get_mut(group_id).map(|group| verb(group.as_group_mut(), &mut context))
    }

    pub(crate) fn join(&mut self, token: Token, request: &JoinGroup, now: Now, step: &mut GroupStep) {
        let refusal = self.validate_join(request);
        if refusal.is_none()
            && let Some(reply) = self.join_consumer_group(request, now, step)
        {
            step.replies.push((token, reply));
            return;
        }
        let refusal = refusal.or_else(|| self.replace_with_classic(request, now, step));
        if let Some(error) = refusal {
            let member_id = match error {
                GroupError::InconsistentGroupProtocol => "",
                _ => &request.member_id,
            };
            step.replies.push((token, GroupReply::Join(Joined::refused(member_id, error))));
            return;
        }
        let is_new = !self.by_id.contains_key(&*request.group_id);
        if is_new {
            self.create(&request.group_id, now);
        }
        let before = step.records.len();
        let (groups, mut context) = self.split(now, step);
        if let Some(AnyGroup::Classic(group)) = groups.get_mut(&*request.group_id) {
            group.join(token, request, &mut context);
            // So that the log contains the group before its first generation.
            if is_new && context.step.records.len() == before {
                let record = group.never_had_members();
                context.step.records.push(record);
            }
        }
    }

    fn validate_join(&self, request: &JoinGroup) -> Option<GroupError> {
        let bounds = self.settings.session_timeout_ms_min..=self.settings.session_timeout_ms_max;
        if request.group_id.is_empty() {
            Some(GroupError::InvalidGroupId)
        } else if !bounds.contains(&request.session_timeout_ms) {
            Some(GroupError::InvalidSessionTimeout)
        } else {
            None
        }
    }

    /// Replaces an empty group of another protocol. A member of a group that does not exist gets an error.
    fn replace_with_classic(
        &mut self,
        request: &JoinGroup,
        now: Now,
        step: &mut GroupStep,
    ) -> Option<GroupError> {
        match self.get(&request.group_id) {
            Some(AnyGroup::Classic(_)) => None,
            Some(other) if !other.as_group().is_empty() || !other.as_group().has_offsets() => {
                Some(GroupError::InconsistentGroupProtocol)
            }
            _ if !request.member_id.is_empty() => Some(GroupError::UnknownMemberId),
            _ => {
                self.end_if_empty(&request.group_id, now, step);
                None
            }
        }
    }

    pub(crate) fn sync(&mut self, token: Token, request: &SyncGroup, now: Now, step: &mut GroupStep) {
        let refusal = if request.group_id.is_empty() {
            Some(GroupError::InvalidGroupId)
        } else {
            let synced = self.with_group(&request.group_id, now, step, |group, context| {
                group.sync(token, request, context)
            });
            synced.is_none().then_some(GroupError::UnknownMemberId)
        };
        step.replies.extend(refusal.map(|error| (token, GroupReply::Sync(Err(error)))));
    }

    pub(crate) fn heartbeat(
        &mut self,
        request: &Heartbeat,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<(), GroupError> {
        if request.group_id.is_empty() {
            return Err(GroupError::InvalidGroupId);
        }
        self.with_group(&request.group_id, now, step, |group, context| group.heartbeat(request, context))
            .unwrap_or(Err(GroupError::UnknownMemberId))
    }

    pub(crate) fn leave(
        &mut self,
        request: LeaveGroup,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<Vec<MemberLeft>, GroupError> {
        if request.group_id.is_empty() {
            return Err(GroupError::InvalidGroupId);
        }
        let group_id = request.group_id.clone();
        let (groups, mut context) = self.split(now, step);
        let Some(group) = groups.get_mut(&*group_id) else { return Ok(request.all_unknown()) };
        let (answers, left) = group.as_group_mut().leave(request, &mut context)?;
        self.apply_leave(&group_id, left);
        Ok(answers)
    }

    /// DescribeGroups, for one group: as committed, or with uncommitted changes.
    pub(crate) fn describe(group: Option<&AnyGroup>) -> Result<ClassicGroupDescription, GroupError> {
        match group {
            Some(AnyGroup::Classic(group)) => Ok(group.describe()),
            _ => Err(GroupError::GroupIdNotFound),
        }
    }

    /// Whether the group may be deleted.
    pub(crate) fn validate_delete(&self, group_id: &str) -> Result<(), GroupError> {
        let group = self.group(group_id).ok_or(GroupError::GroupIdNotFound)?;
        if group.is_empty() { Ok(()) } else { Err(GroupError::NonEmptyGroup) }
    }

    /// Makes every member of a group revoke its partitions and receive them again.
    pub(crate) fn rebalance(
        &mut self,
        group_id: &str,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<(), GroupError> {
        self.with_group(group_id, now, step, |group, context| group.rebalance(context))
            .unwrap_or(Err(GroupError::GroupIdNotFound))
    }

    /// Ends the group if it has no members: DeleteGroups, or its last offset has expired.
    pub(crate) fn end_if_empty(&mut self, group_id: &str, now: Now, step: &mut GroupStep) {
        if self.validate_delete(group_id).is_ok() {
            self.with_group(group_id, now, step, |group, context| group.end(context));
            self.set(GroupId::from(group_id), None);
        }
    }

    /// Replaces the group with this id, or removes it.
    pub(crate) fn set(&mut self, id: GroupId, group: Option<AnyGroup>) {
        let before = match group {
            Some(group) => self.by_id.insert(id.clone(), group),
            None => self.by_id.remove(&id),
        };
        self.previous.note(|| Previous::Group(id, before));
    }

    fn create(&mut self, group_id: &str, now: Now) {
        let id = GroupId::from(group_id);
        self.set(id.clone(), Some(AnyGroup::Classic(Box::new(ClassicGroup::new(id, now.clock_ms)))));
    }

    /// Undoes the creation of a group that has no content and is not in the log.
    pub(crate) fn forget(&mut self, group_id: &str) {
        self.set(GroupId::from(group_id), None);
    }

    // Checks for committed offsets.

    /// Whether the client may commit offsets of the group. This also restarts the session of a member of the classic
    /// protocol. For a client without a generation, a group that only keeps offsets is created if none exists.
    ///
    /// # Errors
    /// `GroupIdNotFound` (before v9 of OffsetCommit: ILLEGAL_GENERATION) if the request has a generation but the group
    /// does not exist; `UnknownMemberId`, `FencedInstanceId`, `IllegalGeneration`; `RebalanceInProgress` while the
    /// leader assigns; `StaleMemberEpoch`, `UnsupportedVersion` of members with the consumer protocol.
    pub fn validate_commit(&mut self, request: &CommitOffsets, now: Now) -> Result<(), GroupError> {
        let group_id = &*request.group_id;
        if !self.by_id.contains_key(group_id) && request.generation_or_member_epoch < 0 {
            self.create(group_id, now);
        }
        self.with_group(group_id, now, &mut GroupStep::default(), |group, context| {
            group.validate_commit(request, context)
        })
        .unwrap_or(Err(GroupError::GroupIdNotFound))
    }

    /// Whether the client may commit within a transaction. It need not identify itself, and it may commit while the
    /// group rebalances; its session is not restarted.
    ///
    /// # Errors
    /// `GroupIdNotFound` and `StaleMemberEpoch`, or `IllegalGeneration` if the request does not know them;
    /// `IllegalGeneration`, `UnknownMemberId`, `FencedInstanceId`; `GroupIdNotFound` of a share group.
    pub fn validate_commit_in_transaction(
        &mut self,
        request: &CommitOffsetsInTransaction,
        now: Now,
    ) -> Result<(), GroupError> {
        let group_id = &*request.group_id;
        let if_known =
            |error| if request.knows_member_epochs { error } else { GroupError::IllegalGeneration };
        if !self.by_id.contains_key(group_id) && request.generation_or_member_epoch < 0 {
            self.create(group_id, now);
        }
        let group = self.group(group_id).ok_or(if_known(GroupError::GroupIdNotFound))?;
        let valid = group.validate_commit_in_transaction(request, self.settings.offset_metadata_bytes_max);
        valid.map_err(|error| match error {
            GroupError::StaleMemberEpoch => if_known(error),
            other => other,
        })
    }

    /// An offset of the group was replayed: if the group is unknown, it is created to keep offsets.
    pub fn offset_replayed(&mut self, group_id: &str) {
        if !self.by_id.contains_key(group_id) {
            self.create(group_id, Now { clock_ms: 0, uptime_ms: 0 });
        }
    }

    /// Whether the client may read the offsets of the group. `member` is the client's member id and epoch.
    ///
    /// # Errors
    /// `GroupIdNotFound`; `UnknownMemberId`, `StaleMemberEpoch`.
    pub fn validate_offset_fetch(
        &self,
        group_id: &str,
        member: Option<(&str, i32)>,
    ) -> Result<(), GroupError> {
        self.group(group_id).ok_or(GroupError::GroupIdNotFound)?.validate_offset_fetch(member)
    }

    /// Whether offsets of the group may be deleted, as far as its members go; see also [`Groups::is_subscribed_to`].
    ///
    /// # Errors
    /// `GroupIdNotFound`, `NonEmptyGroup`.
    pub fn validate_offset_delete(&self, group_id: &str) -> Result<(), GroupError> {
        self.group(group_id).ok_or(GroupError::GroupIdNotFound)?.validate_offset_delete()
    }

    /// Whether a member of the group subscribes to the topic, as far as that can be known.
    pub fn is_subscribed_to(&self, group_id: &str, topic: &str) -> bool {
        self.group(group_id).is_some_and(|group| group.is_subscribed_to(topic))
    }

    /// When the retention of the group's offsets starts.
    pub fn offset_expiry(&self, group_id: &str) -> OffsetExpiry {
        self.group(group_id).map_or(OffsetExpiry::FromCommit, |group| group.offset_expiry())
    }

    // The log, and time.

    /// Replays a record that is not about an offset.
    pub(crate) fn replay(&mut self, record: &CoordinatorRecord) -> Result<(), MalformedRecord> {
        match RecordType::of(&record.key)? {
            RecordType::ClassicGroup => {
                let id = GroupId::from(group_of(&record.key)?);
                let group = match &record.value {
                    None => None,
                    Some(value) => {
                        let group = ClassicGroup::replayed(id.clone(), GroupMetadata::read(value)?)?;
                        Some(AnyGroup::Classic(Box::new(group)))
                    }
                };
                self.set(id, group);
            }
            RecordType::Consumer => {
                let (group_id, record) = ConsumerRecord::read(record)?;
                self.replay_consumer(GroupId::from(group_id), &record)?;
            }
            RecordType::Share => {
                let (group_id, record) = ShareRecord::read(record)?;
                self.replay_share(GroupId::from(group_id), record)?;
            }
            RecordType::Streams => self.replay_streams(record)?,
            RecordType::Offset | RecordType::Unknown => {}
        }
        Ok(())
    }

    /// A classic group that only keeps offsets is not in the log, and becomes what the record says. Any other group
    /// must end before a consumer group uses its name.
    fn replay_consumer(&mut self, id: GroupId, record: &ConsumerRecord) -> Result<(), MalformedRecord> {
        let group = match self.by_id.get_mut(&id) {
            Some(AnyGroup::Consumer(group)) => Some(group),
            Some(AnyGroup::Classic(group)) if group.only_keeps_offsets() => None,
            None => None,
            Some(_) => return Err(of_another_protocol(&id, "consumer")),
        };
        match group {
            Some(group) => {
                self.previous.note(|| Previous::Record(id.clone(), group.standing(record)));
                if group.apply(record)? == Applied::Ended {
                    self.set(id, None);
                }
            }
            None if record.is_end() => {}
            None => {
                let mut group = Box::new(ConsumerGroup::new(id.clone()));
                group.apply(record)?;
                self.set(id, Some(AnyGroup::Consumer(group)));
            }
        }
        Ok(())
    }

    /// Any other group must end before a share group uses its name.
    fn replay_share(&mut self, id: GroupId, record: ShareRecord) -> Result<(), MalformedRecord> {
        let mut group = match self.by_id.remove(&id) {
            Some(AnyGroup::Share(group)) => group,
            Some(other) => {
                self.by_id.insert(id.clone(), other);
                return Err(of_another_protocol(&id, "share"));
            }
            None if record.is_end() => return Ok(()),
            None => Box::new(ShareGroup::new(id.clone())),
        };
        if record != ShareRecord::Group(None) {
            group.apply(record);
            self.by_id.insert(id, AnyGroup::Share(group));
        }
        Ok(())
    }

    /// As [`Self::replay_consumer`].
    fn replay_streams(&mut self, record: &CoordinatorRecord) -> Result<(), MalformedRecord> {
        let is_there = record.value.is_some();
        let (group_id, record) = StreamsRecord::read(record)?;
        let id = GroupId::from(group_id);
        let known = match self.by_id.get_mut(&id) {
            Some(AnyGroup::Streams(group)) => Some(group),
            Some(AnyGroup::Classic(group)) if group.only_keeps_offsets() => None,
            None => None,
            Some(_) => return Err(of_another_protocol(&id, "streams")),
        };
        match known {
            Some(_) if record == StreamsRecord::Group(None) => self.set(id, None),
            Some(group) => {
                let before = group.apply(record);
                self.previous.note(|| Previous::Streams(id, Box::new(before)));
            }
            None if is_there => {
                let mut group = Box::new(StreamsGroup::new(id.clone()));
                group.apply(record);
                self.set(id, Some(AnyGroup::Streams(group)));
            }
            None => {}
        }
        Ok(())
    }

    /// The whole log is replayed.
    pub(crate) fn loaded(&mut self, now: Now, step: &mut GroupStep) {
        self.previous.begin();
        for id in self.ids() {
            self.with_group(&id, now, step, |group, context| group.loaded(context));
        }
    }

    /// An alarm of a group has expired.
    pub(crate) fn alarm(&mut self, slot: Slot, key: TimerKey, now: Now, step: &mut GroupStep) {
        let group_id = match &key {
            TimerKey::Join(group) | TimerKey::Sync(group) | TimerKey::Session(group, _) => group,
            TimerKey::Rebalance(group, _)
            | TimerKey::MemberJoin(group, _)
            | TimerKey::MemberSync(group, _) => group,
            TimerKey::OffsetRetention => return,
        };
        if let Some(left) =
            self.with_group(group_id, now, step, |group, context| group.alarm(slot, &key, context))
        {
            self.apply_leave(group_id, left);
        }
    }
}

fn of_another_protocol(group_id: &str, protocol: &str) -> MalformedRecord {
    MalformedRecord {
        kind: "group of another protocol",
        reason: format!("{group_id} is not a {protocol} group"),
    }
}
