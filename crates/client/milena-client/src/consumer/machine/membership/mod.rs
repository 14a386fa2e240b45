//! A consumer in a classic group: when it joins again, what it commits and revokes before that, and how it
//! changes to the new assignment.

mod joining;

use std::collections::BTreeSet;

use tokio::time::Instant;
use types::{TopicName, TopicPartition};

use super::application::{Application, CallbackKind};
use super::commits::{AwaitedCommit, Commits};
use super::coordinator::Coordinator;
use super::group_member::{GroupMember, Stage};
use super::metadata_requests::MetadataRequests;
use super::output::Output;
use super::positions::Positions;
use super::subscription::Subscription;
use crate::consumer::ConsumerConfig;
use crate::consumer::assignor::{Members, Offered, OfferedTopic, StickyMemory};
use crate::metadata::ClusterMetadata;

/// The topics for which the group leader computed the assignment. A change of their partitions causes a
/// rebalance.
#[derive(Clone, Debug, Default)]
struct GroupTopics {
    topics: BTreeSet<TopicName>,
    offered: Offered,
}

/// What a consumer remembers of the rebalances of a classic group.
#[derive(Default)]
pub(super) struct Rebalance {
    /// The commit of the processed offsets, which must end before partitions are revoked.
    commit: Option<AwaitedCommit>,
    /// The topics in the last JoinGroup request.
    joined_topics: BTreeSet<TopicName>,
    /// The subscriptions of all members, while this member computes the assignment as the group leader.
    members: Members,
    /// The topics of all members, if this member is the group leader.
    led: Option<GroupTopics>,
    /// The new assignment, which takes effect when the rebalance listener was called for revoked partitions.
    assigned: Vec<TopicPartition>,
    memory: Option<StickyMemory>,
}

impl Rebalance {
    /// The topics of all members, if this member is the group leader.
    pub(super) fn group_topics(&self) -> impl Iterator<Item = &TopicName> {
        self.led.iter().flat_map(|led| &led.topics)
    }
}

/// The membership of a consumer in a classic group. It borrows the parts of the state machine that change.
pub(super) struct ClassicMembership<'a> {
    pub(super) config: &'a ConsumerConfig,
    pub(super) subscription: &'a Subscription,
    pub(super) metadata_requests: &'a MetadataRequests,
    pub(super) rebalance: &'a mut Rebalance,
    pub(super) member: &'a mut GroupMember,
    pub(super) coordinator: &'a mut Coordinator,
    pub(super) positions: &'a mut Positions,
    pub(super) commits: &'a mut Commits,
    pub(super) application: &'a mut Application,
    pub(super) output: &'a mut Output,
}

impl ClassicMembership<'_> {
    pub(super) fn advance(&mut self, now: Instant, metadata: &ClusterMetadata) {
        if matches!(self.member.stage(), Stage::Settled) {
            self.watch_topics(metadata);
            if self.member.wants_rejoin() && self.application.may_join() {
                self.prepare_join(now);
            }
        }
        if matches!(self.member.stage(), Stage::Preparing) {
            if let Some(commit) = self.rebalance.commit
                && !self.commits.is_awaited(commit, now, self.output)
            {
                self.begin_revoking();
            }
            if self.rebalance.commit.is_none() && self.application.is_idle() {
                self.member.prepared();
            }
        }
        if matches!(self.member.stage(), Stage::Taking) && self.application.is_idle() {
            self.take(now);
        }
        if self.member.starts_joining(now, self.coordinator, self.output) {
            self.join();
        }
        self.member.beat(now, self.coordinator, self.output);
    }

    /// Joins again if the subscription has changed. The group leader also does so if the partitions of the
    /// group's topics have changed, or with `client.rack` the racks of their replicas (KIP-881).
    fn watch_topics(&mut self, metadata: &ClusterMetadata) {
        if self.subscription.has_pattern() && !self.metadata_requests.has_answer() {
            return;
        }
        if !self.member.has_generation() {
            return self.member.want_rejoin("not in the group yet");
        }
        if !self.subscription.topics().eq(&self.rebalance.joined_topics) {
            return self.member.want_rejoin("the subscription changed");
        }
        let has_rack = self.config.rack().is_some();
        let changed = self.rebalance.led.as_ref().and_then(|led| {
            led.topics.iter().find(|topic| {
                let seen = |offered: &OfferedTopic| {
                    let racks = if has_rack { offered.racks.clone() } else { Vec::new() };
                    OfferedTopic { racks, ..*offered }
                };
                let now = metadata.topics.get(*topic).map(|topic| seen(&OfferedTopic::from(&**topic)));
                now != led.offered.get(*topic).map(seen)
            })
        });
        if let Some(topic) = changed {
            self.member.want_rejoin(format!("the partitions of {topic} changed"));
        }
    }

    fn prepare_join(&mut self, now: Instant) {
        if self.config.commits_automatically() && self.member.has_generation() && !self.positions.is_empty() {
            let offsets = self.positions.processed();
            if !self.config.is_cooperative() {
                self.positions.mark_revoking(&self.positions.assignment());
            }
            if !offsets.is_empty() {
                self.rebalance.commit = Some(self.commits.commit_before_revocation(offsets, now));
                return self.member.prepare();
            }
        }
        self.begin_revoking();
    }

    /// Calls the rebalance listener for partitions that the member cannot keep during the rebalance.
    fn begin_revoking(&mut self) {
        let owned = self.positions.assignment();
        let (kind, gone) = if !self.member.has_generation() {
            (CallbackKind::Lost, owned)
        } else if self.config.is_cooperative() {
            let topics: BTreeSet<&TopicName> = self.subscription.topics().collect();
            let unread = owned.into_iter().filter(|partition| !topics.contains(&partition.topic)).collect();
            (CallbackKind::Revoked, unread)
        } else {
            (CallbackKind::Revoked, owned)
        };
        self.application.give_up(kind, gone, self.positions);
        self.rebalance.commit = None;
        self.member.prepare();
    }

    /// Changes to the new assignment.
    fn take(&mut self, now: Instant) {
        let assigned = std::mem::take(&mut self.rebalance.assigned);
        let added = self.positions.assign(&assigned);
        let generation = self.member.generation();
        tracing::info!(generation, partitions = assigned.len(), "assigned");
        self.rebalance.memory = Some(StickyMemory { partitions: assigned, generation });
        self.member.taken();
        self.application.assigned(added);
        self.commits.restart_interval(now);
    }
}

#[cfg(test)]
#[path = "membership_test.rs"]
mod tests;
