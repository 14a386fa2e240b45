//! The state of one streams group. Only [`StreamsGroup::apply`] changes the fields that are stored in the log.

use std::collections::BTreeMap;
use std::mem::replace;
use std::sync::Arc;

use coordinator::Token;
use types::TopicName;

use super::layout::Layout;
use super::member::{Session, StreamsMember, TaskAssignment, UNASSIGNED};
use super::task::{Role, Task, Tasks};
use super::topology::Topology;
use super::topology_description::TopologyDescription;
use super::warm_ups::Moves;
use crate::classic::EventContext;
use crate::consumer::TargetEpoch;
use crate::records::StreamsRecord;
use crate::timers::{GroupId, MemberId};
use crate::uncommitted::Previous;

/// The group epoch, and the inputs from which that epoch's target assignment is computed. A change of any input raises the epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StreamsEpoch {
    pub(crate) epoch: i32,
    pub(crate) metadata_hash: i64,
    /// The topology epoch if all topics of the topology exist with the right partition counts; otherwise −1.
    pub(crate) validated_topology_epoch: i32,
    pub(crate) assignment_configs: BTreeMap<String, String>,
    /// Kafka stores topology descriptions through a plug-in, and records two topology epochs about it: the epoch whose description the
    /// plug-in has stored, and the epoch whose description it has refused. Milena preserves both numbers, but does not use them.
    pub(crate) description_epochs: (i32, i32),
}

impl StreamsEpoch {
    const INITIAL: Self = Self {
        epoch: 1,
        metadata_hash: 0,
        validated_topology_epoch: -1,
        assignment_configs: BTreeMap::new(),
        description_epochs: (-1, -1),
    };

    pub(super) fn raised(self) -> Self {
        Self { epoch: self.epoch.wrapping_add(1), ..self }
    }
}

/// A streams group.
#[derive(Clone, Debug)]
pub struct StreamsGroup {
    pub(super) id: GroupId,
    pub(super) epoch: StreamsEpoch,
    pub(super) topology: Option<Arc<Topology>>,
    pub(super) members: BTreeMap<MemberId, Arc<StreamsMember>>,
    pub(super) target_epoch: TargetEpoch,
    pub(super) targets: BTreeMap<MemberId, Arc<Tasks>>,
    pub(super) assignments: BTreeMap<MemberId, Arc<TaskAssignment>>,
    /// For each task, the members that hold the task, including members that are revoking the task. Derived from `assignments`.
    holders: BTreeMap<Task, Vec<(Role, MemberId)>>,
    // The fields below are not stored in the log. Their times are on the monotonic clock (`Now::uptime_ms`).
    pub(super) sessions: BTreeMap<MemberId, Session>,
    /// The cached layout; cleared when a topic of the topology changes.
    pub(super) layout: Option<Arc<Layout>>,
    /// When the creation of internal topics may be tried again.
    pub(super) create_at_ms: i64,
    /// For each internal topic that could not be created, the reason of the last failure.
    pub(super) not_created: BTreeMap<TopicName, String>,
    /// The end of the initial rebalance delay, during which a group that was empty waits for more members.
    pub(super) delayed_until_ms: i64,
    /// While an assignment job runs: the token of the heartbeat that waits for the job, and the time at which the job began.
    pub(super) assigning: Option<(Token, i64)>,
    pub(super) moves: Moves,
    /// The version of the endpoint list, which tells members where to send interactive queries. The version rises when a member's endpoint
    /// changes. The list also names the partitions at each endpoint, so the version rises too when a member that has an endpoint gains or
    /// loses tasks.
    pub(super) endpoints_epoch: i32,
    /// The member that has asked the whole application to stop. The request stays in force until the group is empty.
    pub(super) shut_down_by: Option<String>,
    pub(super) description: TopologyDescription,
}

impl StreamsGroup {
    /// An empty group.
    pub(crate) fn new(id: GroupId) -> Self {
        Self {
            id,
            epoch: StreamsEpoch::INITIAL,
            topology: None,
            members: BTreeMap::new(),
            target_epoch: TargetEpoch::INITIAL,
            targets: BTreeMap::new(),
            assignments: BTreeMap::new(),
            holders: BTreeMap::new(),
            sessions: BTreeMap::new(),
            layout: None,
            create_at_ms: 0,
            not_created: BTreeMap::new(),
            delayed_until_ms: 0,
            assigning: None,
            moves: Moves::default(),
            endpoints_epoch: 0,
            shut_down_by: None,
            description: TopologyDescription::default(),
        }
    }

    /// Applies a record, and returns the record that undoes the change. If the record is the group's tombstone, the caller then removes the
    /// group.
    pub(crate) fn apply(&mut self, record: StreamsRecord) -> StreamsRecord {
        use StreamsRecord::{Current, Group, Member, Target, Topology};
        self.moves.is_current &= !matches!(record, Member(..) | Target(..));
        match record {
            Group(epoch) => Group(Some(replace(&mut self.epoch, epoch.unwrap_or(StreamsEpoch::INITIAL)))),
            Topology(topology) => Topology(replace(&mut self.topology, topology)),
            Member(id, member) => Member(id.clone(), set(&mut self.members, id, member)),
            StreamsRecord::TargetEpoch(target) => StreamsRecord::TargetEpoch(Some(replace(
                &mut self.target_epoch,
                target.unwrap_or(TargetEpoch::ENDED),
            ))),
            Target(id, target) => Target(id.clone(), set(&mut self.targets, id, target)),
            Current(id, current) => {
                let before = set(&mut self.assignments, id.clone(), current.clone());
                for (_, task) in before.iter().flat_map(|it| it.held()) {
                    let mut holders = self.holders.remove(task).unwrap_or_default();
                    holders.retain(|(_, holder)| *holder != id);
                    self.holders.extend((!holders.is_empty()).then(|| (task.clone(), holders)));
                }
                for (role, task) in current.iter().flat_map(|it| it.held()) {
                    self.holders.entry(task.clone()).or_default().push((*role, id.clone()));
                }
                Current(id, before)
            }
        }
    }

    /// Applies a record to the group at once, and queues the record for the log. The queue is `context.step`, which collects all records of
    /// the current event. If they do not fit into one batch, the append fails and all their changes are undone.
    pub(super) fn write(&mut self, record: StreamsRecord, context: &mut EventContext<'_>) {
        context.step.records.push(record.encode(&self.id));
        let before = self.apply(record);
        context.previous.note(|| Previous::Streams(self.id.clone(), Box::new(before)));
    }

    pub(super) fn assignment_of(&self, member_id: &str) -> &TaskAssignment {
        self.assignments.get(member_id).map_or(&UNASSIGNED, |it| it)
    }

    pub(super) fn target_of(&self, member_id: &str) -> Arc<Tasks> {
        self.targets.get(member_id).cloned().unwrap_or_default()
    }

    pub(super) fn holders_of(&self, task: &Task) -> impl Iterator<Item = &(Role, MemberId)> + use<'_> {
        self.holders.get(task).into_iter().flatten()
    }

    pub(super) fn share_a_process(&self, one: &str, other: &str) -> bool {
        let process = |id| self.members.get(id).map(|member| &member.process_id);
        process(one) == process(other)
    }

    /// Finds the member with this `group.instance.id`. `claimant` is the member id that the caller expects to find. That member is checked
    /// first, which usually avoids a scan of all members.
    pub(super) fn static_member(&self, instance_id: &str, claimant: &str) -> Option<&MemberId> {
        let mut members = self.members.get_key_value(claimant).into_iter().chain(&self.members);
        members.find(|(_, member)| member.instance_id.as_deref() == Some(instance_id)).map(|(id, _)| id)
    }

    pub(super) fn topology_epoch(&self) -> Option<i32> {
        self.topology.as_ref().map(|topology| topology.epoch)
    }
}

fn set<T>(map: &mut BTreeMap<MemberId, T>, id: MemberId, value: Option<T>) -> Option<T> {
    match value {
        Some(value) => map.insert(id, value),
        None => map.remove(&id),
    }
}
