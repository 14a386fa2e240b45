//! The checks of a heartbeat. The checks change nothing, so a refused heartbeat leaves the group as it was.

use std::sync::Arc;

use super::layout::Layout;
use super::{Refusal, StreamsGroup, StreamsHeartbeat, TaskState, Topology};
use crate::GroupError;
use crate::classic::EventContext;
use crate::consumer::LEAVE_STATIC_EPOCH;
use crate::records::StreamsRecord;
use crate::timers::MemberId;

/// The result of validating a heartbeat successfully.
pub(super) struct Admitted {
    /// The sender's old member id, if the sender is a static member that rejoins after leaving temporarily.
    pub(super) replaces: Option<MemberId>,
    pub(super) topology: Arc<Topology>,
    pub(super) layout: Arc<Layout>,
}

impl StreamsGroup {
    /// # Errors
    /// `GroupMaxSizeReached`, `UnreleasedInstanceId`, `UnknownMemberId`, `FencedInstanceId`, `FencedMemberEpoch`, `InvalidTopology`,
    /// `TooLarge`. `InvalidRequest` if the topology conflicts with the group's topology, or if the member reports an unknown task.
    pub(super) fn admit(
        &self,
        request: &StreamsHeartbeat,
        context: &EventContext<'_>,
    ) -> Result<Admitted, Refusal> {
        let replaces = if request.member_epoch == 0 {
            self.validate_join(request, context.streams_settings(&self.id).members_max)?
        } else {
            self.validate_epoch(self.sender(request)?, request)?;
            None
        };
        let topology = self.topology_for(request, context)?;
        let layout = match &self.layout {
            Some(layout) => layout.clone(),
            None => Arc::new(Layout::of(&topology, context.topics.cluster())?),
        };
        // A task that a member still holds counts as known, even if the layout lacks the task. A held task can drop out of the layout when
        // a topic is recreated with fewer partitions.
        let is_unknown =
            |task| layout.subtopology_of(task).is_none() && self.holders_of(task).next().is_none();
        if layout.is_ready()
            && let Some((_, task)) = request.owned.iter().flatten().find(|(_, task)| is_unknown(task))
        {
            let reason = format!("the topology has no task {}_{}", task.subtopology, task.partition);
            return Err(Refusal::new(GroupError::InvalidRequest, reason));
        }
        Ok(Admitted { replaces, topology, layout })
    }

    /// Finds the member that has sent a heartbeat. Must not be called for a joining heartbeat (member epoch 0).
    pub(super) fn sender(&self, request: &StreamsHeartbeat) -> Result<&MemberId, GroupError> {
        let found = match &request.instance_id {
            Some(instance_id) => self.static_member(instance_id, &request.member_id),
            None => self.members.get_key_value(&*request.member_id).map(|(id, _)| id),
        };
        let id = found.ok_or(GroupError::UnknownMemberId)?;
        if **id == *request.member_id { Ok(id) } else { Err(GroupError::FencedInstanceId) }
    }

    /// Checks a heartbeat that joins the group. Returns the static member that the sender replaces, if any.
    fn validate_join(
        &self,
        request: &StreamsHeartbeat,
        members_max: usize,
    ) -> Result<Option<MemberId>, GroupError> {
        let id = &*request.member_id;
        match request.instance_id.as_ref().and_then(|instance_id| self.static_member(instance_id, id)) {
            Some(away) if self.assignment_of(away).epoch == LEAVE_STATIC_EPOCH => Ok(Some(away.clone())),
            Some(other) if **other != *id => Err(GroupError::UnreleasedInstanceId),
            _ if self.members.len() >= members_max && !self.members.contains_key(id) => {
                Err(GroupError::GroupMaxSizeReached)
            }
            _ => Ok(None),
        }
    }

    /// Checks the member epoch of a heartbeat. Normally the heartbeat has to carry the member's current epoch. However, a member that has
    /// missed a response still sends its previous epoch. That epoch is therefore accepted too, provided that all tasks that the heartbeat
    /// reports are still assigned to the member.
    fn validate_epoch(&self, id: &str, request: &StreamsHeartbeat) -> Result<(), GroupError> {
        let current = self.assignment_of(id);
        let owned = request.owned.as_ref();
        let has_missed_a_response = request.member_epoch < current.epoch
            && request.member_epoch == current.previous_epoch
            && owned.is_some_and(|owned| owned.iter().all(|it| current.assigned.contains_key(it)));
        let can_continue = current.state != TaskState::Unknown || owned.is_some_and(|owned| owned.is_empty());
        if can_continue && (request.member_epoch == current.epoch || has_missed_a_response) {
            Ok(())
        } else {
            Err(GroupError::FencedMemberEpoch)
        }
    }

    fn topology_for(
        &self,
        request: &StreamsHeartbeat,
        context: &EventContext<'_>,
    ) -> Result<Arc<Topology>, Refusal> {
        match (&self.topology, &request.topology) {
            (Some(own), Some(sent))
                if sent.epoch > own.epoch || (sent.epoch == own.epoch && sent.by_id() != own.by_id()) =>
            {
                Err(Refusal::new(GroupError::InvalidRequest, waits::other_topology::message()))
            }
            (Some(own), _) => Ok(own.clone()),
            (None, Some(sent))
                if context.has_space_for(&StreamsRecord::Topology(Some(sent.clone())).encode(&self.id)) =>
            {
                Ok(sent.clone())
            }
            (None, Some(_)) => Err(GroupError::TooLarge.into()),
            // Neither the group nor the heartbeat has a topology, which means that the group's topology record is missing from the log. The
            // error makes the member rejoin, and its joining heartbeat then supplies the topology.
            (None, None) => Err(GroupError::FencedMemberEpoch.into()),
        }
    }
}
