//! The entry points for streams group requests. They are methods of `Groups`, which holds all groups of a coordinator shard.

use coordinator::{Now, Token};

use super::admit::Admitted;
use super::{
    Refusal, StreamsGroup, StreamsGroupDescription, StreamsHeartbeat, StreamsHeartbeatAnswer, TasksAssigned,
    TopicsNotCreated, UpdateTopologyDescription,
};
use crate::classic::EventContext;
use crate::groups::{AnyGroup, GroupStep, Groups};
use crate::timers::GroupId;
use crate::{GroupError, GroupReply};

impl Groups {
    /// StreamsGroupHeartbeat: returns the answer, or the assignment job for which the answer has to wait.
    pub(crate) fn streams_heartbeat(
        &mut self,
        token: Token,
        request: StreamsHeartbeat,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<GroupReply, Refusal> {
        let first_member = self.create_streams_group(&request, now, step)?;
        let (group, mut context) = self.streams_group(&request.group_id, now, step)?;
        if request.member_epoch < 0 {
            return Ok(GroupReply::StreamsHeartbeat(Ok(group.apply_leave(&request, &mut context)?)));
        }
        let admitted = first_member.map_or_else(|| group.admit(&request, &context), Ok)?;
        let heartbeat = group.apply_heartbeat(token, request, admitted, &mut context);
        Ok(if group.is_assignment_due(&context) {
            GroupReply::AssignTasks(Box::new(group.begin_job(heartbeat, &mut context)))
        } else {
            GroupReply::StreamsHeartbeat(Ok(group.answer(&heartbeat, &mut context)))
        })
    }

    /// Applies the result of an assignment job, and answers the heartbeat that has waited for the job.
    pub(crate) fn tasks_assigned(
        &mut self,
        assigned: TasksAssigned,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<StreamsHeartbeatAnswer, Refusal> {
        // If the group is gone, `UnknownMemberId` makes the member join again.
        let (group, mut context) =
            self.streams_group(assigned.group_id(), now, step).or(Err(GroupError::UnknownMemberId))?;
        group.end_job(assigned, &mut context)
    }

    pub(crate) fn topics_not_created(&mut self, failed: TopicsNotCreated) {
        if let Some(AnyGroup::Streams(group)) = self.by_id.get_mut(&*failed.group_id) {
            group.not_created = failed.reasons;
        }
    }

    /// StreamsGroupTopologyDescriptionUpdate.
    pub(crate) fn update_topology_description(
        &mut self,
        request: &UpdateTopologyDescription,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<(), Refusal> {
        let others = self.iter().filter_map(|(id, group)| match group {
            AnyGroup::Streams(group) if id != request.group_id => group.description.stored.as_ref(),
            _ => None,
        });
        let others_bytes = others.map(|stored| stored.len()).sum();
        self.streams_group(&request.group_id, now, step)?.0.store_description(request, others_bytes)
    }

    /// Handles StreamsGroupDescribe for one group. The caller chooses whether `group` is the committed or the latest state of the group.
    pub(crate) fn streams_describe(
        &self,
        group: Option<&AnyGroup>,
    ) -> Result<StreamsGroupDescription, GroupError> {
        match group {
            Some(AnyGroup::Streams(group)) => Ok(group.describe(self.topics.cluster())),
            _ => Err(GroupError::GroupIdNotFound),
        }
    }

    /// Creates a streams group for a joining member, if the group id is unused or belongs to an empty classic group. The committed offsets
    /// of that classic group are kept.
    ///
    /// The heartbeat is validated first, so that a refused heartbeat creates no group. Returns the result of that validation, or `None` if
    /// there is no group to create.
    fn create_streams_group(
        &mut self,
        request: &StreamsHeartbeat,
        now: Now,
        step: &mut GroupStep,
    ) -> Result<Option<Admitted>, Refusal> {
        let is_replaceable = |it: &AnyGroup| matches!(it, AnyGroup::Classic(group) if group.is_empty());
        if request.member_epoch != 0 || !self.get(&request.group_id).is_none_or(is_replaceable) {
            return Ok(None);
        }
        let id = GroupId::from(&*request.group_id);
        let group = Box::new(StreamsGroup::new(id.clone()));
        let admitted = group.admit(request, &self.split(now, step).1)?;
        self.end_if_empty(&id, now, step);
        self.set(id, Some(AnyGroup::Streams(group)));
        Ok(Some(admitted))
    }

    fn streams_group<'a>(
        &'a mut self,
        group_id: &str,
        now: Now,
        step: &'a mut GroupStep,
    ) -> Result<(&'a mut StreamsGroup, EventContext<'a>), Refusal> {
        let (groups, context) = self.split(now, step);
        match groups.get_mut(group_id).ok_or(GroupError::GroupIdNotFound)? {
            AnyGroup::Streams(group) => Ok((group, context)),
            other => {
                let kind = other.as_group().type_name();
                let reason = format!(
                    "{group_id} is a {kind} group; only an empty classic group can become a streams group"
                );
                Err(Refusal::new(GroupError::GroupIdNotFound, reason))
            }
        }
    }
}
