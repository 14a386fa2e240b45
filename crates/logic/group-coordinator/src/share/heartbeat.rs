//! ShareGroupHeartbeat: a member joins, stays alive, changes its subscription, or leaves.
//!
//! 1. If a subscription, a topic or the partitions with state have changed, the group epoch rises.
//! 2. If the target assignment has an earlier epoch, a new one is computed.
//! 3. The member gets its target.
//! 4. If partitions have no state yet, the caller is asked to initialize it.

use std::collections::BTreeSet;
use std::sync::Arc;

use types::Uuid;

use super::assignor::{self, Reader};
use super::group::{Member, topics_of};
use super::{
    Partitions, ShareAssignment, ShareGroup, ShareHeartbeat, ShareHeartbeatAnswer, ShareMetadata,
    StateInitialization,
};
use crate::classic::EventContext;
use crate::cluster::ClusterView;
use crate::consumer::{LEAVE_EPOCH, TargetEpoch};
use crate::records::{GroupEpoch, ShareRecord};
use crate::timers::MemberId;
use crate::{GroupError, GroupEvent};

impl ShareGroup {
    /// # Errors
    /// `GroupMaxSizeReached`, `UnknownMemberId`, `FencedMemberEpoch`. Then nothing has changed.
    pub(super) fn apply_heartbeat(
        &mut self,
        request: ShareHeartbeat,
        context: &mut EventContext<'_>,
    ) -> Result<ShareHeartbeatAnswer, GroupError> {
        let id = MemberId::from(&*request.member_id);
        if request.member_epoch == LEAVE_EPOCH {
            self.members.get(&id).ok_or(GroupError::UnknownMemberId)?;
            self.fence(&id, context);
            return Ok(ShareHeartbeatAnswer { member_epoch: LEAVE_EPOCH, ..Default::default() });
        }
        let settings = context.share_settings(&self.id);
        let before = self.member_for(&request, settings.members_max)?;
        let is_full = request.member_epoch == 0 || request.subscribed_topics.is_some();
        let is_resubscribed = self.update_metadata(&id, &before.metadata, request, context);
        let initialize = if is_resubscribed || self.is_refresh_due {
            self.refresh(is_resubscribed, context)
        } else {
            None
        };
        let is_due = self.target_epoch.next_in_ms(settings.assignment_interval_ms, context.now.clock_ms) == 0;
        if self.target_epoch.epoch < self.epoch.epoch && is_due {
            self.assign(context);
        }
        let current = self.reconcile(&id, &before.current, is_resubscribed, context);
        self.restart_session(&id, context);
        let is_told = is_full || current.partitions != before.current.partitions;
        Ok(ShareHeartbeatAnswer {
            member_epoch: current.epoch,
            heartbeat_interval_ms: settings.heartbeat_interval_ms,
            assignment: is_told.then(|| (*current.partitions).clone()),
            initialize,
        })
    }

    /// The previous epoch is allowed, because the member may have missed a response.
    fn member_for(&self, request: &ShareHeartbeat, members_max: usize) -> Result<Member, GroupError> {
        match (self.members.get(&*request.member_id), request.member_epoch) {
            (None, _) if self.members.len() >= members_max => Err(GroupError::GroupMaxSizeReached),
            (None, 0) => Ok(Member::default()),
            (None, _) => Err(GroupError::UnknownMemberId),
            (Some(member), epoch)
                if [0, member.current.epoch, member.current.previous_epoch].contains(&epoch) =>
            {
                Ok(member.clone())
            }
            (Some(_), _) => Err(GroupError::FencedMemberEpoch),
        }
    }

    /// Returns whether the subscription has changed.
    fn update_metadata(
        &mut self,
        id: &MemberId,
        before: &ShareMetadata,
        request: ShareHeartbeat,
        context: &mut EventContext<'_>,
    ) -> bool {
        let metadata = ShareMetadata {
            rack_id: request.rack_id.or_else(|| before.rack_id.clone()),
            client_id: request.client_id,
            client_host: request.client_host,
            topics: request.subscribed_topics.unwrap_or_else(|| before.topics.clone()),
        };
        let is_resubscribed = metadata.topics != before.topics;
        if metadata != *before || !self.members.contains_key(id) {
            self.write([ShareRecord::Member(id.clone(), Some(Arc::new(metadata)))], context);
        }
        is_resubscribed
    }

    /// Raises the epoch if the assignment has to change, and begins the initialization of partitions without state.
    fn refresh(
        &mut self,
        is_resubscribed: bool,
        context: &mut EventContext<'_>,
    ) -> Option<StateInitialization> {
        let names = topics_of(self.members.values());
        let metadata_hash = context.topics.hash(names.iter());
        let topics: Vec<_> = names.iter().filter_map(|name| context.topics.cluster().topic(name)).collect();
        let missing = self.state.missing(&topics);
        let begins = !missing.is_empty() && context.now.uptime_ms >= self.changing_until_ms;
        // A call of an earlier attempt may still arrive: the higher epoch keeps it from replacing state that is in use by then.
        let is_repeated = begins && !missing.is_disjoint(&self.state.initializing);
        let ids = topics.iter().map(|topic| topic.id).collect();
        if is_resubscribed
            || is_repeated
            || metadata_hash != self.epoch.metadata_hash
            || self.has_unassigned(&ids)
        {
            let epoch = GroupEpoch { epoch: self.epoch.epoch.wrapping_add(1), metadata_hash };
            self.write([ShareRecord::Group(Some(epoch))], context);
            context.note(GroupEvent::ShareRebalance);
        }
        self.is_refresh_due = !missing.is_empty();
        begins.then(|| self.begin_initialization(self.state.start_offsets(missing), context))
    }

    /// Whether the current target assignment lacks partitions with state of these topics.
    fn has_unassigned(&self, topics: &BTreeSet<Uuid>) -> bool {
        let assigned: BTreeSet<_> = self.targets.values().flat_map(|target| target.iter()).collect();
        let mut wanted = self.state.initialized.iter().filter(|it| topics.contains(&it.topic_id));
        self.target_epoch.epoch >= self.epoch.epoch && wanted.any(|it| !assigned.contains(it))
    }

    fn assign(&mut self, context: &mut EventContext<'_>) {
        let nothing = Partitions::new();
        let reader = |(id, member): (&MemberId, &Member)| Reader {
            topics: ids_of(&member.metadata, context.topics.cluster()),
            target: self.targets.get(id).map_or(&nothing, |target| target),
        };
        let readers: Vec<_> = self.members.iter().map(reader).collect();
        let targets = self.members.keys().zip(assignor::assign(&readers, &self.state.initialized));
        let changed =
            targets.filter(|(id, target)| self.targets.get(*id).is_none_or(|before| **before != *target));
        let mut records: Vec<_> =
            changed.map(|(id, target)| ShareRecord::Target(id.clone(), Some(Arc::new(target)))).collect();
        let target_epoch = TargetEpoch { epoch: self.epoch.epoch, made_at_ms: context.now.clock_ms };
        records.push(ShareRecord::TargetEpoch(Some(target_epoch)));
        self.write(records, context);
    }

    /// Gives the member its target, without topics to which it no longer subscribes.
    fn reconcile(
        &mut self,
        id: &MemberId,
        before: &ShareAssignment,
        is_resubscribed: bool,
        context: &mut EventContext<'_>,
    ) -> ShareAssignment {
        let epoch = self.target_epoch.epoch;
        let Some(member) = self.members.get(id).filter(|_| is_resubscribed || before.epoch != epoch) else {
            return before.clone();
        };
        let topics = ids_of(&member.metadata, context.topics.cluster());
        let target = self.targets.get(id).into_iter().flat_map(|target| target.iter());
        let current = ShareAssignment {
            epoch,
            previous_epoch: if before.epoch == epoch { before.previous_epoch } else { before.epoch },
            partitions: Arc::new(target.filter(|it| topics.contains(&it.topic_id)).copied().collect()),
        };
        if current != *before {
            self.write([ShareRecord::Current(id.clone(), Some(current.clone()))], context);
        }
        current
    }

    /// Removes a member, and raises the epoch.
    pub(super) fn fence(&mut self, id: &MemberId, context: &mut EventContext<'_>) {
        if let Some(member) = self.members.get_mut(id) {
            context.timers.cancel(&mut member.session);
        }
        let others = self.members.iter().filter(|(other, _)| *other != id).map(|(_, member)| member);
        let metadata_hash = context.topics.hash(topics_of(others).iter());
        let epoch = self.epoch.epoch.wrapping_add(1);
        let records = [
            ShareRecord::Current(id.clone(), None),
            ShareRecord::Target(id.clone(), None),
            ShareRecord::Member(id.clone(), None),
            ShareRecord::Group(Some(GroupEpoch { epoch, metadata_hash })),
        ];
        // Nothing is left to assign. Without a time, the next member does not wait for the interval.
        let last = (self.members.len() == 1)
            .then_some(ShareRecord::TargetEpoch(Some(TargetEpoch { epoch, made_at_ms: 0 })));
        self.write(records.into_iter().chain(last), context);
    }
}

/// The existing topics to which a member subscribes.
fn ids_of(metadata: &ShareMetadata, cluster: &ClusterView) -> BTreeSet<Uuid> {
    metadata.topics.iter().filter_map(|name| cluster.topic(name)).map(|topic| topic.id).collect()
}
