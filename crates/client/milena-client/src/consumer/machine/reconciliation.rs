//! Reconciles the partitions of a member with its target assignment in the consumer protocol (KIP-848). The
//! member commits the processed offsets, revokes partitions, adds new ones, and acknowledges the result in
//! its next heartbeat. Heartbeats continue meanwhile.

use std::collections::BTreeMap;

use protocol::messages::consumer_group_heartbeat_response::{Assignment, ConsumerGroupHeartbeatResponse};
use tokio::time::Instant;
use types::{PartitionIndex, TopicName, TopicPartition, Uuid};

use super::application::{Application, CallbackKind};
use super::commits::{AwaitedCommit, Commits};
use super::coordinator::Coordinator;
use super::group_member::{GroupMember, HeartbeatFields, PartitionsById, Stage};
use super::output::Output;
use super::positions::Positions;
use super::subscription::Subscription;
use crate::consumer::ConsumerConfig;
use crate::error::ClientError;
use crate::metadata::ClusterMetadata;

/// Assigned partitions with their topic ids. A topic that was deleted and created again has another id.
type Owned = BTreeMap<TopicPartition, Uuid>;

#[derive(Debug, Default)]
enum Step {
    #[default]
    Settled,
    /// The processed offsets are being committed before partitions are revoked.
    Committing { commit: AwaitedCommit, goal: Owned },
    /// The rebalance listener is called for revoked partitions.
    Revoking { goal: Owned },
    /// The rebalance listener is called for new partitions.
    Taking,
}

/// The state of the reconciliation; see the module.
#[derive(Debug, Default)]
pub(super) struct Reconciliation {
    /// The target assignment; `None` until the coordinator has sent one.
    target: Option<PartitionsById>,
    /// Topic ids in the target assignment whose names are unknown.
    unresolved: Vec<Uuid>,
    /// The ids of the topics with assigned partitions.
    ids: BTreeMap<TopicName, Uuid>,
    step: Step,
    /// Whether the listener was called for an assignment since the member joined. This also happens if the
    /// first assignment is empty.
    has_taken: bool,
    /// Whether the reconciliation waits for the next poll, because the application may still process the
    /// records of the last one.
    awaits_poll: bool,
}

impl Reconciliation {
    /// Resets the state, because the consumer is no longer a member.
    fn forget(&mut self) {
        *self = Self { ids: std::mem::take(&mut self.ids), ..Self::default() };
    }

    fn assigned(&mut self, assignment: Assignment) {
        let mut target = PartitionsById::new();
        for topic in assignment.topic_partitions {
            target.entry(topic.topic_id).or_default().extend(topic.partitions);
        }
        self.target = Some(target);
    }

    /// The target assignment with the names of its topics; `None` until the coordinator has sent one. Also
    /// stores the topic ids without a name.
    fn goal(&mut self, metadata: &ClusterMetadata) -> Option<Owned> {
        let target = self.target.as_ref()?;
        let known = metadata.topics.values().map(|topic| (topic.id, &topic.name));
        // The names of assigned topics remain known after the topics were deleted.
        let owned = self.ids.iter().map(|(name, id)| (*id, name));
        let names: BTreeMap<Uuid, &TopicName> =
            known.chain(owned).filter(|(id, _)| target.contains_key(id)).collect();
        let (mut goal, mut unresolved) = (Owned::new(), Vec::new());
        for (id, partitions) in target {
            match names.get(id) {
                None => unresolved.push(*id),
                Some(name) => goal.extend(partitions.iter().map(|index| {
                    let partition = PartitionIndex(*index);
                    (TopicPartition { topic: TopicName::clone(name), partition }, *id)
                })),
            }
        }
        self.unresolved = unresolved;
        Some(goal)
    }

    /// The consumer has changed to this assignment, and calls the listener for new partitions.
    fn taken(&mut self, goal: Owned) {
        self.ids = goal.into_iter().map(|(partition, id)| (partition.topic, id)).collect();
        (self.step, self.has_taken) = (Step::Taking, true);
    }

    /// Whether the reconciliation waits for the next poll, which must not return records before it continues.
    pub(super) const fn awaits_poll(&self) -> bool {
        self.awaits_poll
    }

    const fn is_settled(&self) -> bool {
        matches!(self.step, Step::Settled)
    }

    /// Topic ids whose names must be requested.
    pub(super) fn unresolved(&self) -> &[Uuid] {
        &self.unresolved
    }
}

/// The membership of a consumer in a group with the consumer protocol. It borrows the parts of the state
/// machine that change.
pub(super) struct ConsumerMembership<'a> {
    pub(super) config: &'a ConsumerConfig,
    pub(super) subscription: &'a Subscription,
    pub(super) reconciliation: &'a mut Reconciliation,
    pub(super) member: &'a mut GroupMember,
    pub(super) coordinator: &'a mut Coordinator,
    pub(super) positions: &'a mut Positions,
    pub(super) commits: &'a mut Commits,
    pub(super) application: &'a mut Application,
    pub(super) output: &'a mut Output,
}

impl ConsumerMembership<'_> {
    pub(super) fn advance(&mut self, now: Instant, metadata: &ClusterMetadata) {
        if !self.member.has_generation() {
            self.reconciliation.forget();
        }
        if !matches!(self.member.stage(), Stage::Leaving) {
            self.reconcile(now, metadata);
        }
        self.beat(now);
    }

    fn beat(&mut self, now: Instant) {
        let may_join = self.application.may_join() && self.positions.is_empty();
        if !self.member.may_beat(may_join) {
            return;
        }
        let fields = HeartbeatFields {
            topics: self.subscription.topics().cloned().collect(),
            pattern: self.subscription.pattern_for_brokers().map(str::to_owned),
            owned: self.owned_by_id(),
        };
        let is_reconciling = !self.reconciliation.is_settled();
        self.member.beat_as_consumer(now, fields, is_reconciling, self.coordinator, self.output);
    }

    pub(super) fn handle_heartbeat(
        &mut self,
        attempt: u64,
        answer: Result<ConsumerGroupHeartbeatResponse, ClientError>,
        now: Instant,
    ) {
        let (coordinator, output) = (&mut *self.coordinator, &mut *self.output);
        let assignment = self.member.handle_consumer_heartbeat(attempt, answer, now, coordinator, output);
        if let Some(assignment) = assignment {
            self.reconciliation.assigned(assignment);
        }
    }

    /// Continues the reconciliation, unless it must wait for the application or the coordinator.
    fn reconcile(&mut self, now: Instant, metadata: &ClusterMetadata) {
        let is_idle = self.application.is_idle();
        if !self.member.has_generation() {
            self.member.want_rejoin("not in the group yet");
            if is_idle {
                // Another member may already have the partitions.
                self.application.give_up(CallbackKind::Lost, self.positions.assignment(), self.positions);
            }
            return;
        }
        match std::mem::take(&mut self.reconciliation.step) {
            Step::Settled => self.begin_reconciling(now, metadata),
            Step::Committing { commit, goal } if self.commits.is_awaited(commit, now, self.output) => {
                self.reconciliation.step = Step::Committing { commit, goal };
            }
            Step::Committing { goal, .. } => self.revoke(goal, now),
            Step::Revoking { goal } if is_idle => self.take(goal, now),
            // The target may have changed meanwhile, or a topic name may have become known. Without this, the
            // target would be checked again only after the next heartbeat.
            Step::Taking if is_idle => self.output.wake(now),
            step => self.reconciliation.step = step,
        }
    }

    fn begin_reconciling(&mut self, now: Instant, metadata: &ClusterMetadata) {
        self.reconciliation.awaits_poll = false;
        let Some(goal) = self.reconciliation.goal(metadata) else { return };
        if !self.reconciliation.unresolved.is_empty() {
            self.output.want_metadata();
        }
        if goal == self.owned() && self.reconciliation.has_taken {
            return;
        }
        let gone = self.gone(&goal);
        let commits = self.config.commits_automatically() && !self.positions.is_empty();
        self.reconciliation.awaits_poll = !self.application.is_polling() && (commits || !gone.is_empty());
        if self.reconciliation.awaits_poll {
            return;
        }
        if commits {
            let mut offsets = self.positions.processed();
            // Offsets of a deleted topic must not be committed for a new topic with the same name.
            let ids = &self.reconciliation.ids;
            offsets.retain(|partition, _| {
                let present = metadata.topics.get(&partition.topic).map(|topic| topic.id);
                present.is_none_or(|present| ids.get(&partition.topic) == Some(&present))
            });
            self.positions.mark_revoking(&gone);
            if !offsets.is_empty() {
                let commit = self.commits.commit_before_revocation(offsets, now);
                self.reconciliation.step = Step::Committing { commit, goal };
                return;
            }
        }
        self.revoke(goal, now);
    }

    /// Revokes partitions. If there are none, continues without waiting for the application.
    fn revoke(&mut self, goal: Owned, now: Instant) {
        self.application.give_up(CallbackKind::Revoked, self.gone(&goal), self.positions);
        if self.application.is_idle() {
            self.take(goal, now);
        } else {
            self.reconciliation.step = Step::Revoking { goal };
        }
    }

    /// Changes to the new assignment.
    fn take(&mut self, goal: Owned, now: Instant) {
        let assigned: Vec<TopicPartition> = goal.keys().cloned().collect();
        let added = self.positions.assign(&assigned);
        tracing::info!(epoch = self.member.generation(), partitions = assigned.len(), "assigned");
        self.reconciliation.taken(goal);
        self.application.assigned(added);
        self.commits.restart_interval(now);
    }

    fn owned(&self) -> Owned {
        let id_of = |topic| self.reconciliation.ids.get(topic).copied().unwrap_or(Uuid::ZERO);
        let owned = self.positions.partitions();
        owned.map(|partition| (partition.clone(), id_of(&partition.topic))).collect()
    }

    /// The assigned partitions that are not in `goal`.
    fn gone(&self, goal: &Owned) -> Vec<TopicPartition> {
        let owned = self.owned().into_iter();
        owned.filter(|(partition, id)| goal.get(partition) != Some(id)).map(|(gone, _)| gone).collect()
    }

    fn owned_by_id(&self) -> PartitionsById {
        let mut by_id = PartitionsById::new();
        for (partition, id) in self.owned() {
            by_id.entry(id).or_default().insert(partition.partition.0);
        }
        by_id
    }
}

#[cfg(test)]
#[path = "reconciliation_test.rs"]
mod tests;
