//! Explains why a streams group is not stable. The explanation names tasks by their input partitions.

use coordinator::Now;
use types::TopicPartition;
use waits::{GroupWait, StreamsWait, WaitingMember};

use super::layout::Layout;
use super::warm_ups::Phase;
use super::{Role, StreamsGroup, Task, TaskState};
use crate::classic::{AssignedMember, GroupWhy};
use crate::cluster::ClusterView;
use crate::consumer::{JOB_TIMEOUT_MS, LEAVE_STATIC_EPOCH, first_partitions};
use crate::group::{Group, LastCommits};
use crate::timers::MemberId;

impl StreamsGroup {
    pub(super) fn explain(&self, cluster: &ClusterView, now: Now, last_commit: LastCommits<'_>) -> GroupWhy {
        let layout = self.layout_in(cluster).unwrap_or_default();
        let state = self.state_name();
        let assigned = |id: &MemberId| {
            let active = self.assignment_of(id).assigned.keys().filter(|it| it.0 == Role::Active);
            let partitions = active.flat_map(|(_, task)| partitions_of(task, &layout));
            AssignedMember {
                member: self.waiting(id, now),
                partitions: partitions.map(|it| (it.clone(), last_commit(&it))).collect(),
            }
        };
        GroupWhy {
            state,
            generation: self.epoch.epoch,
            assignment_epoch: Some(self.target_epoch.epoch),
            leader: None,
            members: self.members.keys().map(|id| self.waiting(id, now)).collect(),
            parked_joins: 0,
            parked_syncs: 0,
            waits: if self.is_empty() { Vec::new() } else { self.waits(&layout, cluster, now) },
            state_for_ms: self.target_epoch.age_ms(now.clock_ms),
            assigned: self.members.keys().filter(|_| state == "Stable").map(assigned).collect(),
        }
    }

    fn waits(&self, layout: &Layout, cluster: &ClusterView, now: Now) -> Vec<GroupWait> {
        let mut own = Vec::from_iter(self.unfit_topics(layout).map(StreamsWait::Topics));
        own.extend(self.shut_down_by.clone().map(|member_id| StreamsWait::Shutdown { member_id }));
        let warming = self.moves.by_task.iter().filter(|(_, it)| matches!(it.phase, Phase::WarmingUp { .. }));
        own.extend(warming.filter_map(|(task, it)| {
            Some(StreamsWait::WarmUp {
                task: format!("{}_{}", task.subtopology, task.partition),
                member_id: it.to.to_string(),
                lag: self.sessions.get(&it.to)?.lag(task),
            })
        }));
        let mut waits: Vec<_> = own.into_iter().map(GroupWait::Streams).collect();
        let group_epoch = self.epoch.epoch;
        let assignment_epoch = self.target_epoch.epoch;
        if now.uptime_ms < self.delayed_until_ms {
            waits.push(GroupWait::Streams(StreamsWait::InitialDelay {
                left_ms: self.delayed_until_ms - now.uptime_ms,
            }));
        } else if let Some(for_ms) = self.assigning_for_ms(now) {
            waits.push(GroupWait::TargetIsMade { for_ms, left_ms: JOB_TIMEOUT_MS - for_ms });
        } else if group_epoch > assignment_epoch {
            let left_ms = self.next_assignment_in_ms(&cluster.streams_group_settings(&self.id), now);
            waits.push(GroupWait::TargetIsDue {
                group_epoch,
                assignment_epoch,
                left_ms: (left_ms > 0).then_some(left_ms),
            });
        }
        waits.extend(self.members.keys().filter_map(|id| self.wait_of(id, layout, now)));
        waits
    }

    fn wait_of(&self, id: &MemberId, layout: &Layout, now: Now) -> Option<GroupWait> {
        let member = self.waiting(id, now);
        let current = self.assignment_of(id);
        let epoch = current.epoch;
        let assignment_epoch = self.target_epoch.epoch;
        match current.state {
            _ if epoch == LEAVE_STATIC_EPOCH => Some(GroupWait::StaticMemberIsAway { member }),
            TaskState::Unrevoked => {
                let revoking = current.revoking.keys().flat_map(|(_, task)| partitions_of(task, layout));
                let (partitions, others) = first_partitions(revoking.collect());
                let left_ms = self.sessions.get(id).and_then(|it| it.rebalance.left_ms(now.uptime_ms));
                Some(GroupWait::MemberHasToGiveUp { member, partitions, others, left_ms })
            }
            TaskState::Unreleased => {
                let goal = self.goal_of(id);
                let blocked =
                    goal.iter().filter_map(|(role, task)| Some((task, self.blocker(id, *role, task)?)));
                let blocked =
                    blocked.flat_map(|(task, by)| partitions_of(task, layout).map(|it| (it, by.to_string())));
                let (partitions, others) = first_partitions(blocked.collect());
                Some(GroupWait::MemberWaitsForPartitions { member, partitions, others })
            }
            TaskState::Stable | TaskState::Unknown => (epoch < assignment_epoch)
                .then_some(GroupWait::MemberIsBehind { member, epoch, assignment_epoch }),
        }
    }

    fn waiting(&self, id: &MemberId, now: Now) -> WaitingMember {
        let member = &self.members[id];
        WaitingMember {
            member_id: id.to_string(),
            group_instance_id: member.instance_id.clone(),
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            session_left_ms: self.sessions.get(id).and_then(|it| it.silence.left_ms(now.uptime_ms)),
        }
    }
}

fn partitions_of(task: &Task, layout: &Layout) -> impl Iterator<Item = TopicPartition> {
    layout.inputs_of(task).map(|topic| TopicPartition::new(topic.clone(), task.partition))
}
