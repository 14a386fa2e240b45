//! StreamsGroupDescribe.

use std::sync::Arc;

use bytes::Bytes;

use super::layout::Layout;
use super::{StreamsGroup, StreamsMember, TaskOffsets, Tasks, Topology};
use crate::cluster::ClusterView;
use crate::group::Group;

/// A StreamsGroupDescribe request for one group. The field is the group id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DescribeStreamsGroup(pub String);

/// A streams group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsGroupDescription {
    /// `Empty`, `NotReady`, `Assigning`, `Reconciling` or `Stable`.
    pub state: &'static str,
    /// The group epoch, which rises with each change that needs a new assignment.
    pub group_epoch: i32,
    /// The group epoch for which the target assignment was computed.
    pub assignment_epoch: i32,
    /// The topology. Once all topics exist with the right partition counts, this copy of the topology shows the actual counts of the
    /// internal topics.
    pub topology: Option<Topology>,
    /// The topology description (KIP-1331), as a member has sent it to this coordinator.
    pub topology_description: Option<Bytes>,
    /// The members, sorted by id.
    pub members: Vec<StreamsMemberDescription>,
}

/// A member of a streams group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsMemberDescription {
    /// The member id.
    pub member_id: String,
    /// The member epoch; −2 while a static member has left temporarily.
    pub member_epoch: i32,
    /// The metadata from the member's heartbeats.
    pub member: Arc<StreamsMember>,
    /// For each task, the sum of the changelog offsets that the member's local state has reached.
    pub offsets: Arc<TaskOffsets>,
    /// For each task, the sum of the end offsets of the task's changelogs.
    pub end_offsets: Arc<TaskOffsets>,
    /// The tasks that are assigned to the member now.
    pub assignment: Tasks,
    /// The member's tasks in the target assignment.
    pub target: Arc<Tasks>,
}

impl StreamsGroup {
    pub(super) fn describe(&self, cluster: &ClusterView) -> StreamsGroupDescription {
        let mut topology = self.topology.as_deref().cloned();
        if let Some((topology, layout)) =
            topology.as_mut().zip(self.layout_in(cluster).filter(|it| it.is_ready()))
        {
            let parts = topology.subtopologies.iter_mut();
            for topic in
                parts.flat_map(|it| it.repartition_source_topics.iter_mut().chain(&mut it.changelog_topics))
            {
                topic.partitions = layout.partitions.get(&topic.name).copied().unwrap_or(topic.partitions);
            }
        }
        let members = self.members.iter().map(|(id, member)| {
            let current = self.assignment_of(id);
            let session = self.sessions.get(id).cloned().unwrap_or_default();
            StreamsMemberDescription {
                member_id: id.to_string(),
                member_epoch: current.epoch,
                member: member.clone(),
                offsets: session.offsets,
                end_offsets: session.end_offsets,
                assignment: current.assigned.keys().cloned().collect(),
                target: self.target_of(id),
            }
        });
        StreamsGroupDescription {
            state: self.state_name(),
            group_epoch: self.epoch.epoch,
            assignment_epoch: self.target_epoch.epoch,
            topology,
            topology_description: self.description.stored.clone(),
            members: members.collect(),
        }
    }

    /// Returns the group's cached layout, or else computes one from the topics in `cluster`, without caching it. Returns `None` if the
    /// group has no topology, or the computation fails.
    pub(super) fn layout_in(&self, cluster: &ClusterView) -> Option<Arc<Layout>> {
        self.layout.clone().or_else(|| Layout::of(self.topology.as_ref()?, cluster).ok().map(Arc::new))
    }
}
