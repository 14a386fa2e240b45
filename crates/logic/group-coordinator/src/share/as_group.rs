//! A share group as one of the groups of a shard.

use std::collections::BTreeSet;

use coordinator::Now;
use types::TopicName;
use waits::{GroupWait, WaitingMember};

use super::ShareGroup;
use crate::classic::{EventContext, GroupWhy};
use crate::cluster::ClusterView;
use crate::consumer::GroupAfterLeave;
use crate::group::{Group, LastCommits};
use crate::records::ShareRecord;
use crate::timers::{Alarm, MemberId, Slot, TimerKey};

impl Group for ShareGroup {
    fn type_name(&self) -> &'static str {
        "share"
    }

    fn state_name(&self) -> &'static str {
        if self.is_empty() { "Empty" } else { "Stable" }
    }

    fn member_count(&self) -> usize {
        self.members.len()
    }

    fn why(&self, cluster: &ClusterView, now: Now, _: LastCommits<'_>) -> GroupWhy {
        let members = self.members.iter().map(|(id, member)| WaitingMember {
            member_id: id.to_string(),
            group_instance_id: None,
            client_id: member.metadata.client_id.clone(),
            client_host: member.metadata.client_host.clone(),
            session_left_ms: member.session.left_ms(now.uptime_ms),
        });
        let (group_epoch, assignment_epoch) = (self.epoch.epoch, self.target_epoch.epoch);
        let mut waits = Vec::new();
        let partitions = self.state.initializing.difference(&self.state.initialized).count();
        if partitions > 0 && !self.is_empty() {
            waits.push(GroupWait::ShareStateIsMissing { partitions });
        }
        if group_epoch > assignment_epoch && !self.is_empty() {
            let interval_ms = cluster.share_group_settings(&self.id).assignment_interval_ms;
            let left_ms =
                Some(self.target_epoch.next_in_ms(interval_ms, now.clock_ms)).filter(|left_ms| *left_ms > 0);
            waits.push(GroupWait::TargetIsDue { group_epoch, assignment_epoch, left_ms });
        }
        GroupWhy {
            state: self.state_name(),
            generation: group_epoch,
            assignment_epoch: Some(assignment_epoch),
            leader: None,
            members: members.collect(),
            parked_joins: 0,
            parked_syncs: 0,
            waits,
            state_for_ms: None,
            assigned: Vec::new(),
        }
    }

    fn loaded(&mut self, context: &mut EventContext<'_>) {
        let ids: Vec<MemberId> = self.members.keys().cloned().collect();
        ids.iter().for_each(|id| self.restart_session(id, context));
    }

    /// The group is an earlier copy now, whose alarms may no longer be in the queue.
    fn not_written(&mut self, context: &mut EventContext<'_>) {
        self.members.values_mut().for_each(|member| member.session = Alarm::default());
        self.is_refresh_due = true;
        self.loaded(context);
    }

    fn alarm(&mut self, slot: Slot, key: &TimerKey, context: &mut EventContext<'_>) -> GroupAfterLeave {
        if let TimerKey::Session(_, id) = key
            && let Some(member) = self.members.get_mut(id)
            && context.timers.rings(&mut member.session, slot, key, context.now.uptime_ms)
        {
            self.fence(id, context);
        }
        GroupAfterLeave::Continues
    }

    fn topics_changed(&mut self, changed: &BTreeSet<TopicName>) {
        self.is_refresh_due |= changed.iter().any(|topic| self.is_subscribed_to(topic));
    }

    fn end(&mut self, context: &mut EventContext<'_>) {
        let tombstones =
            [ShareRecord::TargetEpoch(None), ShareRecord::StatePartitions(None), ShareRecord::Group(None)];
        context.step.records.extend(tombstones.map(|record| record.encode(&self.id)));
    }

    fn is_subscribed_to(&self, topic: &str) -> bool {
        self.members.values().any(|member| member.metadata.topics.contains(topic))
    }
}
