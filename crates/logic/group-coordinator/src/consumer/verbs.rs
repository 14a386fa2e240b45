//! Entry points of the consumer protocol's requests, for all groups of a shard.

use std::collections::BTreeSet;

use coordinator::{Now, Token};
use types::TopicName;

use super::classic_join::ClassicJoinOutcome;
use super::draft::Draft;
use super::heartbeat::Prepared;
use super::leave::GroupAfterLeave;
use super::paused::Paused;
use super::{
    Assigned, ConsumerGroup, ConsumerGroupDescription, ConsumerHeartbeat, ConsumerHeartbeatReply,
    LEAVE_EPOCH, LEAVE_STATIC_EPOCH, TopicsResolved,
};
use crate::classic::{EventContext, JoinGroup, Joined};
use crate::cluster::ClusterView;
use crate::groups::{AnyGroup, GroupStep, Groups};
use crate::timers::GroupId;
use crate::{GroupError, GroupReply};

impl Groups {
    /// ConsumerGroupHeartbeat.
    pub(crate) fn consumer_heartbeat(
        &mut self,
        token: Token,
        request: &ConsumerHeartbeat,
        now: Now,
        step: &mut GroupStep,
    ) {
        let reply = match request.member_epoch {
            LEAVE_EPOCH | LEAVE_STATIC_EPOCH => self.consumer_leave(request, now, step).map(GroupReply::from),
            _ => self.consumer_hear(request, now, step),
        };
        step.replies
            .push((token, reply.unwrap_or_else(|error| ConsumerHeartbeatReply::refused(error).into())));
    }

    fn consumer_leave(
        &mut self,
        request: &ConsumerHeartbeat,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<ConsumerHeartbeatReply, GroupError> {
        let (groups, mut context) = self.split(now, step);
        let Some(AnyGroup::Consumer(group)) = groups.get_mut(&*request.group_id) else {
            return Err(GroupError::GroupIdNotFound);
        };
        let (answer, left) = group.leave(request, &mut context)?;
        self.apply_leave(&request.group_id, left);
        Ok(ConsumerHeartbeatReply { answer: Ok(answer), resolve: None })
    }

    fn consumer_hear(
        &mut self,
        request: &ConsumerHeartbeat,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<GroupReply, GroupError> {
        let is_joining = request.member_epoch == 0;
        let (groups, mut context) = self.split(now, step);
        let new_group = || ConsumerGroup::new(GroupId::from(request.group_id.as_str()));
        let (mut fresh, draft) = match groups.get_mut(&*request.group_id) {
            Some(AnyGroup::Consumer(group)) => {
                let prepared = group.prepare(request, Draft::default(), &mut context)?;
                return Ok(group.continue_request(prepared, &mut context));
            }
            None if is_joining => (new_group(), Draft::default()),
            Some(AnyGroup::Classic(group)) if is_joining && group.is_empty() => {
                (new_group(), Draft::after(vec![group.tombstone()]))
            }
            Some(AnyGroup::Classic(group)) if is_joining => ConsumerGroup::upgraded(group, &mut context)?,
            _ => return Err(GroupError::GroupIdNotFound),
        };
        let prepared = fresh.prepare(request, draft, &mut context)?;
        if let Some(AnyGroup::Classic(group)) = groups.get_mut(&*request.group_id) {
            group.migrate_away(&mut context);
        }
        fresh.begin_upgraded(&mut context);
        let reply = fresh.continue_request(prepared, &mut context);
        self.set(GroupId::from(request.group_id.as_str()), Some(AnyGroup::Consumer(Box::new(fresh))));
        Ok(reply)
    }

    /// JoinGroup for a consumer group with members. `None` if there is none.
    pub(crate) fn join_consumer_group(
        &mut self,
        request: &JoinGroup,
        now: Now,
        step: &mut GroupStep,
    ) -> Option<GroupReply> {
        let (groups, mut context) = self.split(now, step);
        let Some(AnyGroup::Consumer(group)) = groups.get_mut(&*request.group_id) else { return None };
        if group.is_empty() {
            return None;
        }
        let (joined, left) = match group.join_classic(request, &mut context) {
            Ok(ClassicJoinOutcome::Prepared(prepared)) => {
                return Some(group.continue_request(prepared, &mut context));
            }
            Ok(ClassicJoinOutcome::Done(joined, left)) => (joined, left),
            Err(error) => (Joined::refused("", error), GroupAfterLeave::Continues),
        };
        self.apply_leave(&request.group_id, left);
        Some(GroupReply::Join(joined))
    }

    /// The result of an assignment job.
    pub(crate) fn assigned(&mut self, token: Token, assigned: Assigned, now: Now, step: &mut GroupStep) {
        let group_id = assigned.group_id.clone();
        let (groups, mut context) = self.split(now, step);
        let reply = match groups.get_mut(&*group_id) {
            Some(AnyGroup::Consumer(group)) => {
                let (paused, taken) = group.take_assigned(assigned, &mut context);
                match taken {
                    Ok(()) => group.continue_request(Prepared::Ready(paused), &mut context),
                    Err(error) => paused.refused(error),
                }
            }
            _ => assigned.paused.refused(GroupError::UnknownMemberId),
        };
        step.replies.push((token, reply));
    }

    /// The result of a pattern job.
    pub(crate) fn topics_resolved(&mut self, found: TopicsResolved, now: Now, step: &mut GroupStep) {
        let (groups, mut context) = self.split(now, step);
        if let Some(AnyGroup::Consumer(group)) = groups.get_mut(&*found.group_id) {
            // If the records do not fit into the batch, the next refresh of the patterns repeats this.
            let _too_large = group.take_resolved(found, &mut context);
        }
    }

    /// Replaces the view of the cluster.
    pub(crate) fn cluster_changed(
        &mut self,
        cluster: ClusterView,
        changed: &BTreeSet<TopicName>,
        has_new_topics: bool,
    ) {
        self.topics.changed(cluster, changed, has_new_topics);
        if changed.is_empty() {
            return;
        }
        for group in self.by_id.values_mut() {
            group.as_group_mut().topics_changed(changed);
        }
    }

    /// ConsumerGroupDescribe, for one group: as committed, or with uncommitted changes.
    ///
    /// # Errors
    /// `GroupIdNotFound` if there is no consumer group with this id.
    pub(crate) fn consumer_describe(
        &self,
        group: Option<&AnyGroup>,
    ) -> Result<ConsumerGroupDescription, GroupError> {
        match group {
            Some(AnyGroup::Consumer(group)) => {
                Ok(group.describe(self.settings.consumer.default_assignor(), self.topics.cluster()))
            }
            _ => Err(GroupError::GroupIdNotFound),
        }
    }

    /// Replaces the group if it has become a classic group.
    pub(crate) fn apply_leave(&mut self, group_id: &str, left: GroupAfterLeave) {
        if let GroupAfterLeave::BecameClassic(group) = left {
            self.set(GroupId::from(group_id), Some(AnyGroup::Classic(group)));
        }
    }
}

impl ConsumerGroup {
    /// Executes the second half of a request, or returns the job that it waits for.
    fn continue_request(&mut self, prepared: Prepared, context: &mut EventContext<'_>) -> GroupReply {
        match prepared {
            Prepared::Waits(job) => GroupReply::Assign(job),
            Prepared::Ready(Paused::Heartbeat(paused)) => self.answer(paused, context).into(),
            Prepared::Ready(Paused::Join(paused)) => {
                let joined = self.settle_join(&paused, context);
                GroupReply::Join(joined.unwrap_or_else(|error| Joined::refused("", error)))
            }
        }
    }
}

impl ConsumerHeartbeatReply {
    fn refused(error: GroupError) -> Self {
        Self { answer: Err(error), resolve: None }
    }
}

impl From<ConsumerHeartbeatReply> for GroupReply {
    fn from(reply: ConsumerHeartbeatReply) -> Self {
        Self::ConsumerHeartbeat(reply)
    }
}

impl Paused {
    /// The reply if the job failed.
    fn refused(self, error: GroupError) -> GroupReply {
        match self {
            Self::Heartbeat(paused) => {
                ConsumerHeartbeatReply { answer: Err(error), resolve: paused.resolve }.into()
            }
            Self::Join(_) => GroupReply::Join(Joined::refused("", error)),
        }
    }
}
