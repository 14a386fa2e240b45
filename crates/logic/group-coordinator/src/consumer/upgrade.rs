//! A classic group becomes a consumer group, together with its members, when the first member with the consumer
//! protocol joins. The others continue with the classic protocol (`classic_join`, `classic_sync`, ...).

use std::collections::BTreeSet;
use std::sync::Arc;

use super::draft::Draft;
use super::member::{ClassicProtocolMetadata, CurrentAssignment, MemberMetadata, MemberState, Owned};
use super::protocol::{read_assignment, read_subscription};
use super::{ConsumerGroup, TargetEpoch};
use crate::GroupError;
use crate::assignors::{Assignment, Subscription};
use crate::classic::{ClassicGroup, EventContext, MigratedMember};
use crate::records::{ConsumerRecord, GroupEpoch};
use crate::timers::{GroupId, MemberId};

/// A member of the classic group, converted.
struct UpgradedMember {
    id: MemberId,
    metadata: Arc<MemberMetadata>,
    current: Arc<CurrentAssignment>,
    target: Arc<Assignment>,
}

impl ConsumerGroup {
    /// The consumer group that a classic group becomes, with its records. The members keep the leader's assignment, and
    /// the epoch is the generation.
    ///
    /// # Errors
    /// `GroupIdNotFound` where `group.consumer.migration.policy` or `group.consumer.max.size` forbids it, or if the
    /// group's members are not consumers, or have an assignment that the coordinator cannot decode or would damage;
    /// `NotFinished` before the first generation.
    pub(super) fn upgraded(
        group: &ClassicGroup,
        context: &mut EventContext<'_>,
    ) -> Result<(Self, Draft), GroupError> {
        let settings = &context.settings.consumer;
        if !settings.migration.allows_upgrade()
            || !group.uses_consumer_protocol()
            || group.member_count() > settings.members_max
        {
            return Err(GroupError::GroupIdNotFound);
        }
        let id = GroupId::from(group.id());
        let epoch = group.generation();
        let protocol_name = group.protocol_name().ok_or(GroupError::NotFinished)?;
        let taken_over = |member| take_over(member, protocol_name, epoch, context);
        let members: Option<Vec<UpgradedMember>> = group.migrated_members().map(taken_over).collect();
        let members = members.ok_or(GroupError::GroupIdNotFound)?;

        let mut records = Vec::new();
        for member in &members {
            records.push(ConsumerRecord::Member(member.id.clone(), Some(member.metadata.clone())));
        }
        let topics: BTreeSet<_> =
            members.iter().flat_map(|member| &member.metadata.subscription.names).collect();
        let metadata_hash = context.topics.hash(topics.into_iter());
        records.push(ConsumerRecord::Group(Some(GroupEpoch { epoch, metadata_hash })));
        for member in &members {
            records.push(ConsumerRecord::Target(member.id.clone(), Some(member.target.clone())));
        }
        records.push(ConsumerRecord::TargetEpoch(Some(TargetEpoch { epoch, made_at_ms: 0 })));
        for member in &members {
            records.push(ConsumerRecord::CurrentAssignment(member.id.clone(), Some(member.current.clone())));
        }

        let mut upgraded = Self::new(id);
        upgraded.is_upgraded = true;
        let mut before = vec![group.tombstone()];
        for record in records {
            before.push(record.encode(&upgraded.id));
            // The leader may have assigned a partition to two members.
            upgraded.apply(&record).map_err(|_owned_twice| GroupError::GroupIdNotFound)?;
        }
        Ok((upgraded, Draft::after(before)))
    }

    /// The records of the consumer group are written: restarts the sessions of its members.
    pub(super) fn begin_upgraded(&mut self, context: &mut EventContext<'_>) {
        let sessions: Vec<(MemberId, i32)> = self
            .members()
            .filter_map(|member| {
                Some((member.id.clone(), member.metadata.classic.as_ref()?.session_timeout_ms))
            })
            .collect();
        for (member_id, timeout_ms) in sessions {
            self.restart_session_of(&member_id, timeout_ms, context);
        }
    }
}

fn take_over(
    member: MigratedMember,
    protocol_name: &str,
    epoch: i32,
    context: &EventContext<'_>,
) -> Option<UpgradedMember> {
    let cluster = context.topics.cluster();
    let target = read_assignment(&member.assignment, cluster)?;
    let protocol = member.protocols.iter().find(|protocol| protocol.name == protocol_name)?;
    let subscription = read_subscription(&protocol.metadata, cluster)?;
    let names: BTreeSet<_> = subscription.topics.into_iter().collect();
    let mut assigned = Owned::new();
    for (topic, partition) in target.iter() {
        assigned.entry(topic).or_default().insert(partition, epoch);
    }
    let metadata = MemberMetadata {
        group_instance_id: member.group_instance_id.map(Arc::from),
        rack_id: subscription.rack_id,
        client_id: member.client_id,
        client_host: member.client_host,
        subscription: Arc::new(Subscription {
            names: names.into_iter().collect(),
            pattern: Some(Arc::from("")),
        }),
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        server_assignor: None,
        classic: Some(ClassicProtocolMetadata {
            session_timeout_ms: member.session_timeout_ms,
            protocols: member.protocols,
        }),
    };
    let (state, revoking) = (MemberState::Stable, Owned::new());
    let current = CurrentAssignment { epoch, previous_epoch: epoch, state, assigned, revoking };
    Some(UpgradedMember {
        id: member.member_id,
        metadata: Arc::new(metadata),
        current: Arc::new(current),
        target: Arc::new(target),
    })
}
