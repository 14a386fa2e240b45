//! JoinGroup in a consumer group: a member with the classic protocol joins, or joins again to receive its next
//! assignment.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::draft::Draft;
use super::epochs::validate_same;
use super::heartbeat::Prepared;
use super::leave::GroupAfterLeave;
use super::member::{ClassicProtocolMetadata, Member, MemberMetadata};
use super::paused::{Paused, PausedJoin};
use super::protocol::{CONSUMER, ClassicSubscription, read_subscription};
use super::{ConsumerGroup, MigrationPolicy};
use crate::GroupError;
use crate::assignors::Subscription;
use crate::classic::{EventContext, JoinGroup, Joined, Protocol};
use crate::timers::MemberId;

/// The result of the first half of a JoinGroup.
#[derive(Debug)]
pub(super) enum ClassicJoinOutcome {
    /// It continues.
    Prepared(Prepared),
    /// It is answered; the group may be a classic group now.
    Done(Joined, GroupAfterLeave),
}

impl ConsumerGroup {
    /// # Errors
    /// `InconsistentGroupProtocol` if classic members, or these protocols, are not allowed in the group;
    /// `GroupMaxSizeReached`, `MemberIdRequired` is not an error here; `UnknownMemberId`, `FencedInstanceId` of static
    /// members; `TooLarge`.
    pub(super) fn join_classic(
        &mut self,
        request: &JoinGroup,
        context: &mut EventContext<'_>,
    ) -> Result<ClassicJoinOutcome, GroupError> {
        if context.settings.consumer.migration == MigrationPolicy::Disabled {
            return Err(GroupError::InconsistentGroupProtocol);
        }
        let is_new = request.member_id.is_empty();
        let member_id = match is_new {
            true => MemberId::from(request.fresh_id.to_string()),
            false => MemberId::from(request.member_id.as_str()),
        };
        self.validate_size(&member_id, request.group_instance_id.as_deref(), context)?;
        self.validate_protocols(&request.protocol_type, &request.protocols)?;
        if is_new && request.needs_known_member_id && request.group_instance_id.is_none() {
            let refusal = Joined::refused(&member_id, GroupError::MemberIdRequired);
            return Ok(ClassicJoinOutcome::Done(refusal, GroupAfterLeave::Continues));
        }
        let metadata = request.protocols.first().map(|protocol| &protocol.metadata);
        let subscription =
            metadata.and_then(|metadata| read_subscription(metadata, context.topics.cluster()));
        let subscription = subscription.ok_or(GroupError::InconsistentGroupProtocol)?;

        let mut draft = Draft::default();
        let known =
            request.group_instance_id.as_deref().and_then(|instance_id| self.static_member(instance_id));
        let becomes_classic = known.is_some_and(|known| self.may_become_classic_with(known, context));
        let member = self.classic_seat_for(&member_id, request, known, &mut draft)?;
        let metadata = self.classic_metadata(&member.metadata, request, &subscription);
        let change = self.change_subscription(&member, &metadata, true, &mut draft, context)?;
        let epoch_before = self.epoch;
        let is_refreshed =
            self.maybe_raise_epoch(&member, &metadata, change.has_changed, &mut draft, context);
        self.commit(draft, context)?;
        if is_refreshed {
            self.metadata_refreshed(context);
        }
        let paused = PausedJoin {
            request: self.begin_request(&member_id, context.now.uptime_ms),
            member_id,
            owned: subscription.owned,
            has_subscription_changed: change.has_changed,
            session_timeout_ms: request.session_timeout_ms,
            rebalance_timeout_ms: request.rebalance_timeout_ms,
        };
        if becomes_classic {
            return self.join_as_the_last(&paused, epoch_before, context);
        }
        // Start it now, because the second half may never come.
        self.restart_session_of(&paused.member_id, paused.session_timeout_ms, context);
        Ok(ClassicJoinOutcome::Prepared(self.assign_or_continue(Paused::Join(paused), context)))
    }

    /// Whether a member with these protocols can join the group.
    fn validate_protocols(&self, protocol_type: &str, protocols: &[Protocol]) -> Result<(), GroupError> {
        let supporters = |name: &str| self.classic_protocols.get(name).copied().unwrap_or(0);
        let is_common = |protocol: &Protocol| supporters(&protocol.name) == self.classic_members;
        if protocol_type == CONSUMER && protocols.iter().any(is_common) {
            Ok(())
        } else {
            Err(GroupError::InconsistentGroupProtocol)
        }
    }

    fn classic_seat_for(
        &self,
        member_id: &MemberId,
        request: &JoinGroup,
        known: Option<&Member>,
        draft: &mut Draft,
    ) -> Result<Member, GroupError> {
        let or_new = || self.member(member_id).cloned().unwrap_or_else(|| Member::new(member_id.clone()));
        match (&request.group_instance_id, known) {
            (None, _) => Ok(or_new()),
            (Some(_), None) if request.member_id.is_empty() => Ok(or_new()),
            (Some(_), None) => Err(GroupError::UnknownMemberId),
            (Some(_), Some(known)) if request.member_id.is_empty() => {
                Ok(self.replace(known, member_id, draft))
            }
            (Some(_), Some(known)) => validate_same(known, member_id).map(|()| known.clone()),
        }
    }

    fn classic_metadata(
        &self,
        before: &MemberMetadata,
        request: &JoinGroup,
        subscribed: &ClassicSubscription,
    ) -> MemberMetadata {
        let names: BTreeSet<_> = subscribed.topics.iter().cloned().collect();
        // Members with the classic protocol have no pattern: their clients match topics themselves.
        let subscription = Subscription { names: names.into_iter().collect(), pattern: Some(Arc::from("")) };
        let own = |protocol: &Protocol| Protocol {
            name: protocol.name.clone(),
            // A copy: a slice would keep the whole request in memory.
            metadata: bytes::Bytes::copy_from_slice(&protocol.metadata),
        };
        let instance_id = request.group_instance_id.as_deref().map(Arc::from);
        let rebalance_timeout_ms = Some(request.rebalance_timeout_ms).filter(|timeout_ms| *timeout_ms != -1);
        MemberMetadata {
            group_instance_id: instance_id.or_else(|| before.group_instance_id.clone()),
            rack_id: subscribed.rack_id.clone().or_else(|| before.rack_id.clone()),
            client_id: request.client_id.clone(),
            client_host: request.client_host.clone(),
            subscription: self.shared(subscription, before),
            rebalance_timeout_ms: rebalance_timeout_ms.unwrap_or(before.rebalance_timeout_ms),
            server_assignor: before.server_assignor.clone(),
            classic: Some(ClassicProtocolMetadata {
                session_timeout_ms: request.session_timeout_ms,
                protocols: request.protocols.iter().map(own).collect(),
            }),
        }
    }

    /// The static member was the last with the consumer protocol: the group becomes a classic group.
    fn join_as_the_last(
        &mut self,
        paused: &PausedJoin,
        epoch_before: i32,
        context: &mut EventContext<'_>,
    ) -> Result<ClassicJoinOutcome, GroupError> {
        let must_rebalance = self.assignment_epoch() < self.epoch;
        if !must_rebalance {
            self.reconcile(&paused.member_id, Some(&paused.owned), paused.has_subscription_changed, context)?;
        }
        let joined = self.classic_joined(&paused.member_id)?;
        let mut group = self.downgraded(&[], Some(&paused.member_id), epoch_before, context)?;
        group.begin(context);
        if must_rebalance {
            group.rebalance_members(context)?;
        }
        Ok(ClassicJoinOutcome::Done(joined, GroupAfterLeave::BecameClassic(group)))
    }

    /// The second half of a JoinGroup.
    ///
    /// # Errors
    /// `UnknownMemberId` if the member has left in the meantime, `NotFinished` if it has sent something else; `TooLarge`.
    pub(super) fn settle_join(
        &mut self,
        paused: &PausedJoin,
        context: &mut EventContext<'_>,
    ) -> Result<Joined, GroupError> {
        let PausedJoin { member_id, owned, has_subscription_changed, .. } = paused;
        self.check_request(member_id, paused.request)?;
        self.reconcile(member_id, Some(owned), *has_subscription_changed, context)?;
        self.stop_join_alarm(member_id, context);
        self.restart_session_of(member_id, paused.session_timeout_ms, context);
        self.start_sync_alarm(member_id, paused.rebalance_timeout_ms, context);
        self.classic_joined(member_id)
    }

    fn classic_joined(&self, member_id: &MemberId) -> Result<Joined, GroupError> {
        let member = self.member(member_id).ok_or(GroupError::UnknownMemberId)?;
        let protocol = member.metadata.classic.as_ref().and_then(|classic| classic.protocols.first());
        Ok(Joined {
            error: None,
            generation: member.epoch(),
            protocol_type: Some(CONSUMER.to_owned()),
            protocol_name: protocol.map(|protocol| protocol.name.clone()),
            leader: String::new(),
            skip_assignment: false,
            member_id: member_id.to_string(),
            members: Vec::new(),
        })
    }
}
