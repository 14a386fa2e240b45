//! Entry points of the requests to share groups, for all groups of a shard.

use coordinator::Now;

use super::group::by_topic;
use super::{
    AlterShareOffsets, DeleteShareOffsets, Partitions, ShareGroup, ShareGroupDescription, ShareHeartbeat,
    ShareHeartbeatAnswer, ShareMemberDescription, StateChanged, StateInitialization,
};
use crate::GroupError;
use crate::classic::EventContext;
use crate::consumer::NamedPartitions;
use crate::group::Group;
use crate::groups::{AnyGroup, GroupStep, Groups};
use crate::records::ShareRecord;
use crate::timers::GroupId;

impl Groups {
    /// ShareGroupHeartbeat.
    pub(crate) fn share_heartbeat(
        &mut self,
        request: ShareHeartbeat,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<ShareHeartbeatAnswer, GroupError> {
        let group_id = request.group_id.clone();
        if request.member_epoch == 0 {
            self.create_share_group(&group_id);
        }
        self.with_share(&group_id, now, step, |group, context| group.apply_heartbeat(request, context))
    }

    /// The first step of AlterShareGroupOffsets.
    pub(crate) fn alter_share_offsets(
        &mut self,
        request: AlterShareOffsets,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<StateInitialization, GroupError> {
        let is_new = self.create_share_group(&request.group_id);
        self.with_share(&request.group_id, now, step, |group, context| {
            validate_empty(group)?;
            if is_new {
                group.write([ShareRecord::Group(Some(group.epoch))], context);
            }
            Ok(group.begin_initialization(request.start_offsets, context))
        })
    }

    /// The first step of DeleteShareGroupOffsets.
    pub(crate) fn delete_share_offsets(
        &mut self,
        request: &DeleteShareOffsets,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<Partitions, GroupError> {
        self.with_share(&request.group_id, now, step, |group, context| {
            validate_empty(group)?;
            Ok(group.begin_deletion(request.topics.as_ref(), context))
        })
    }

    /// The last step of a change of state.
    pub(crate) fn share_state_changed(
        &mut self,
        changed: &StateChanged,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<(), GroupError> {
        self.with_share(&changed.group_id, now, step, |group, context| {
            group.end_change(changed, context);
            Ok(())
        })
    }

    /// None for groups of other kinds.
    pub(crate) fn initialized_partitions(group: Option<&AnyGroup>) -> Partitions {
        match group {
            Some(AnyGroup::Share(group)) => group.state.initialized.clone(),
            _ => Partitions::new(),
        }
    }

    /// ShareGroupDescribe, for one group: as committed, or with uncommitted changes. Topics that no longer exist are omitted.
    pub(crate) fn share_describe(
        &self,
        group: Option<&AnyGroup>,
    ) -> Result<ShareGroupDescription, GroupError> {
        let Some(AnyGroup::Share(group)) = group else { return Err(GroupError::GroupIdNotFound) };
        let named = |(topic_id, partitions)| {
            Some(NamedPartitions {
                topic_id,
                topic_name: self.topics.cluster().topic_name(topic_id)?,
                partitions,
            })
        };
        let members = group.members.iter().map(|(id, member)| ShareMemberDescription {
            member_id: id.to_string(),
            rack_id: member.metadata.rack_id.clone(),
            member_epoch: member.current.epoch,
            client_id: member.metadata.client_id.clone(),
            client_host: member.metadata.client_host.clone(),
            subscribed_topics: member.metadata.topics.clone(),
            assignment: by_topic(&member.current.partitions).into_iter().filter_map(named).collect(),
        });
        Ok(ShareGroupDescription {
            state: group.state_name(),
            group_epoch: group.epoch.epoch,
            assignment_epoch: group.target_epoch.epoch,
            members: members.collect(),
        })
    }

    /// Returns whether no group had this id.
    fn create_share_group(&mut self, group_id: &str) -> bool {
        let is_new = self.get(group_id).is_none();
        if is_new {
            let id = GroupId::from(group_id);
            self.set(id.clone(), Some(AnyGroup::Share(Box::new(ShareGroup::new(id)))));
        }
        is_new
    }

    fn with_share<T>(
        &mut self,
        group_id: &str,
        now: Now,
        step: &mut GroupStep,
        verb: impl FnOnce(&mut ShareGroup, &mut EventContext<'_>) -> Result<T, GroupError>,
    ) -> Result<T, GroupError> {
        let (groups, mut context) = self.split(now, step);
        match groups.get_mut(group_id) {
            Some(AnyGroup::Share(group)) => verb(group, &mut context),
            _ => Err(GroupError::GroupIdNotFound),
        }
    }
}

fn validate_empty(group: &ShareGroup) -> Result<(), GroupError> {
    if group.is_empty() { Ok(()) } else { Err(GroupError::NonEmptyGroup) }
}
