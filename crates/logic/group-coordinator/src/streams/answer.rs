//! The second half of handling a heartbeat: moves the member one step towards its target assignment, and builds the response.

use std::collections::BTreeMap;
use std::sync::Arc;

use coordinator::Token;
use types::TopicName;
use waits::{TopicsFault, UnfitTopics};

use super::layout::Layout;
use super::request::bounded;
use super::{
    EndpointPartitions, InternalTopic, Role, Status, StatusCode, StreamsGroup, StreamsGroupSettings,
    StreamsHeartbeat, StreamsHeartbeatAnswer, StreamsMember,
};
use crate::classic::EventContext;
use crate::timers::MemberId;

/// A group asks the controller to create internal topics at most once in this interval, however many members the group has.
const CREATION_INTERVAL_MS: i32 = 1_000;

/// A heartbeat that has already updated the member and the group, but is not answered yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct AppliedHeartbeat {
    pub(super) token: Token,
    pub(super) id: MemberId,
    pub(super) member: Arc<StreamsMember>,
    pub(super) layout: Arc<Layout>,
    pub(super) request: StreamsHeartbeat,
    pub(super) has_new_endpoint: bool,
}

impl StreamsGroup {
    pub(super) fn answer(
        &mut self,
        heartbeat: &AppliedHeartbeat,
        context: &mut EventContext<'_>,
    ) -> StreamsHeartbeatAnswer {
        let AppliedHeartbeat { id, member, layout, request, .. } = heartbeat;
        let settings = context.streams_settings(&self.id);
        let known = self.assignment_of(id);
        // If the member joins or may have missed an earlier response, this response lists the member's tasks even if they are unchanged.
        // Otherwise the member might never learn which tasks to start or to revoke.
        let may_not_know = request.member_epoch == 0
            || request.member_epoch != known.epoch
            || request.owned.as_ref().is_some_and(|owned| !owned.iter().eq(known.assigned.keys()));
        let goal = self.next_goal(id, layout, &settings, context);
        let has_changed = self.reconcile(id, &goal, request.owned.as_ref(), context);
        if has_changed && member.endpoint.is_some() && !heartbeat.has_new_endpoint {
            self.endpoints_epoch = self.endpoints_epoch.wrapping_add(1);
        }
        let can_describe = request.knows_descriptions && Some(member.topology_epoch) == self.topology_epoch();
        StreamsHeartbeatAnswer {
            member_epoch: self.assignment_of(id).epoch,
            heartbeat_interval_ms: settings.heartbeat_interval_ms,
            task_offset_interval_ms: settings.task_offset_interval_ms,
            acceptable_recovery_lag: Some(settings.acceptable_recovery_lag),
            statuses: self.statuses(heartbeat, &settings),
            tasks: (has_changed || may_not_know)
                .then(|| self.assignment_of(id).assigned.keys().cloned().collect()),
            wants_description: can_describe && self.description.ask(context.now.uptime_ms),
            endpoints_epoch: self.endpoints_epoch,
            endpoints: (request.endpoints_epoch != self.endpoints_epoch).then(|| self.endpoints(layout)),
            create: self.topics_to_create(layout, context),
        }
    }

    fn statuses(&self, heartbeat: &AppliedHeartbeat, settings: &StreamsGroupSettings) -> Vec<Status> {
        let mut statuses = Vec::new();
        let mut add = |code, detail: String| statuses.push(Status { code, detail: bounded(&detail) });
        let own = heartbeat.member.topology_epoch;
        if let Some(epoch) = self.topology_epoch().filter(|epoch| own < *epoch) {
            add(
                StatusCode::StaleTopology,
                format!("the member has topology epoch {own}, and the group {epoch}"),
            );
        }
        if self.target_epoch.epoch < self.epoch.epoch {
            add(
                StatusCode::AssignmentDelayed,
                "the group waits for further changes before it assigns tasks".to_owned(),
            );
        }
        if let Some(topics) = self.unfit_topics(&heartbeat.layout) {
            let code = match topics.fault {
                TopicsFault::SourcesMissing => StatusCode::MissingSourceTopics,
                TopicsFault::PartitionsDiffer => StatusCode::IncorrectlyPartitionedTopics,
                TopicsFault::InternalMissing => StatusCode::MissingInternalTopics,
            };
            add(code, topics.to_string());
        }
        if let Some(id) = &self.shut_down_by {
            add(
                StatusCode::ShutdownApplication,
                format!("member {id} has failed, and asks the whole application to stop"),
            );
        }
        let lacking =
            settings.rack_tags.iter().filter(|tag| !heartbeat.member.client_tags.contains_key(*tag));
        let lacking: Vec<_> = lacking.map(|tag| format!("client.tag.{tag}")).collect();
        if heartbeat.request.knows_descriptions && !lacking.is_empty() {
            add(
                StatusCode::MissingClientTags,
                format!("set {}: standby tasks are placed by these tags", lacking.join(", ")),
            );
        }
        statuses
    }

    /// The missing or wrongly partitioned topics that prevent the assignment of tasks.
    pub(super) fn unfit_topics(&self, layout: &Layout) -> Option<UnfitTopics> {
        let (fault, topics) = layout.fault.as_ref()?;
        let reason = |topic| self.not_created.get(topic).filter(|_| *fault == TopicsFault::InternalMissing);
        Some(UnfitTopics::new(
            *fault,
            topics.iter().map(|(topic, remark)| (topic.clone(), reason(topic).unwrap_or(remark).clone())),
        ))
    }

    fn topics_to_create(&mut self, layout: &Layout, context: &EventContext<'_>) -> Vec<InternalTopic> {
        if layout.missing.is_empty() || context.now.uptime_ms < self.create_at_ms {
            return Vec::new();
        }
        self.create_at_ms = context.after_ms(CREATION_INTERVAL_MS);
        layout.missing.clone()
    }

    fn endpoints(&self, layout: &Layout) -> Vec<EndpointPartitions> {
        let of_member = |(id, member): (&MemberId, &Arc<StreamsMember>)| {
            let endpoint = member.endpoint.clone()?;
            let [active, standby] = [true, false].map(|is_active| {
                let mut topics = BTreeMap::<TopicName, Vec<i32>>::new();
                for (_, task) in
                    self.assignment_of(id).assigned.keys().filter(|it| (it.0 == Role::Active) == is_active)
                {
                    layout
                        .inputs_of(task)
                        .for_each(|it| topics.entry(it.clone()).or_default().push(task.partition));
                }
                topics.into_iter().collect()
            });
            Some(EndpointPartitions { endpoint, active, standby })
        };
        self.members.iter().filter_map(of_member).collect()
    }
}
