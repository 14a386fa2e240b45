//! The first half of handling a heartbeat: updates the member, the topology and the group epoch. The second half, in the module `answer`,
//! moves the member towards its target assignment and builds the response.

use std::sync::Arc;

use coordinator::Token;

use super::admit::Admitted;
use super::answer::AppliedHeartbeat;
use super::layout::Layout;
use super::{StreamsEpoch, StreamsGroup, StreamsHeartbeat, StreamsMember, TaskAssignment, Topology};
use crate::GroupEvent;
use crate::classic::EventContext;
use crate::records::StreamsRecord;
use crate::timers::MemberId;

impl StreamsGroup {
    pub(super) fn apply_heartbeat(
        &mut self,
        token: Token,
        request: StreamsHeartbeat,
        admitted: Admitted,
        context: &mut EventContext<'_>,
    ) -> AppliedHeartbeat {
        let Admitted { replaces, topology, layout } = admitted;
        let id = MemberId::from(&*request.member_id);
        if self.members.is_empty() {
            self.shut_down_by = None;
            if context.now.uptime_ms >= self.delayed_until_ms {
                self.delayed_until_ms =
                    context.after_ms(context.streams_settings(&self.id).initial_rebalance_delay_ms);
            }
        }
        if let Some(away) = replaces {
            self.replace(&away, &id, context);
        }
        let before = self.members.get(&id).cloned();
        let member = Arc::new(updated(before.as_deref(), &request));
        if before.as_ref() != Some(&member) {
            self.write(StreamsRecord::Member(id.clone(), Some(member.clone())), context);
        }
        if self.topology.is_none() {
            self.write(StreamsRecord::Topology(Some(topology.clone())), context);
        }
        let has_changed = before.as_ref().is_none_or(|before| match request.instance_id {
            Some(_) => matters_to_assignor(before, &member),
            None => *before != member,
        });
        self.refresh(has_changed, &topology, &layout, context);
        let has_new_endpoint =
            before.as_ref().and_then(|it| it.endpoint.as_ref()) != member.endpoint.as_ref();
        self.endpoints_epoch = self.endpoints_epoch.wrapping_add(has_new_endpoint.into());
        self.note_shutdown(&request);
        let session = self.restart_session(&id, context);
        session.request = Some(token);
        request.offsets.iter().for_each(|offsets| session.offsets = offsets.clone());
        request.end_offsets.iter().for_each(|offsets| session.end_offsets = offsets.clone());
        AppliedHeartbeat { token, id, member, layout, request, has_new_endpoint }
    }

    pub(super) fn note_shutdown(&mut self, request: &StreamsHeartbeat) {
        if request.shuts_down {
            self.shut_down_by.get_or_insert_with(|| request.member_id.clone());
        }
    }

    /// Transfers the metadata and the tasks of a static member that has rejoined, from its old member id `away` to its new member id `id`.
    fn replace(&mut self, away: &MemberId, id: &MemberId, context: &mut EventContext<'_>) {
        let member = self.members.get(away).cloned();
        let target = self.target_of(away);
        let current = TaskAssignment { epoch: 0, previous_epoch: 0, ..self.assignment_of(away).clone() };
        self.remove(away, context);
        self.write(StreamsRecord::Member(id.clone(), member), context);
        self.write(StreamsRecord::Target(id.clone(), Some(target)), context);
        self.write(StreamsRecord::Current(id.clone(), Some(Arc::new(current))), context);
    }

    /// Raises the group epoch if a member, the topics or the settings have changed.
    fn refresh(
        &mut self,
        has_changed: bool,
        topology: &Topology,
        layout: &Arc<Layout>,
        context: &mut EventContext<'_>,
    ) {
        let metadata_hash = match self.layout.replace(layout.clone()) {
            Some(_) => self.epoch.metadata_hash,
            None => context.topics.hash(topology.required_topics()),
        };
        let found = StreamsEpoch {
            metadata_hash,
            validated_topology_epoch: if layout.is_ready() { topology.epoch } else { -1 },
            assignment_configs: context.streams_settings(&self.id).assignment_configs(),
            ..self.epoch
        };
        if has_changed || found != self.epoch {
            self.write(StreamsRecord::Group(Some(found.raised())), context);
            context.note(GroupEvent::StreamsRebalance);
        }
    }
}

fn updated(before: Option<&StreamsMember>, request: &StreamsHeartbeat) -> StreamsMember {
    let before = before.cloned().unwrap_or_default();
    StreamsMember {
        instance_id: request.instance_id.clone().or(before.instance_id),
        rack_id: request.rack_id.clone().or(before.rack_id),
        client_id: request.client_id.clone(),
        client_host: request.client_host.clone(),
        rebalance_timeout_ms: request.rebalance_timeout_ms.unwrap_or(before.rebalance_timeout_ms),
        topology_epoch: request.topology.as_ref().map_or(before.topology_epoch, |it| it.epoch),
        process_id: request.process_id.clone().unwrap_or(before.process_id),
        endpoint: request.endpoint.clone().or(before.endpoint.filter(|_| request.member_epoch != 0)),
        client_tags: request.client_tags.clone().unwrap_or(before.client_tags),
    }
}

/// Whether a static member's metadata has changed in a way that needs a rebalance. Not every change does: for example, a new client address
/// does not affect the assignment.
fn matters_to_assignor(before: &StreamsMember, after: &StreamsMember) -> bool {
    before.topology_epoch != after.topology_epoch
        || before.rack_id != after.rack_id
        || before.client_tags != after.client_tags
        || before.process_id != after.process_id
}
