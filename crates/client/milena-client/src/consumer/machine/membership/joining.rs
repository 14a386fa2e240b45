//! What the members of a classic group tell each other: their subscriptions, and the assignment that the group
//! leader computes.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use protocol::messages::join_group_request::JoinGroupRequestProtocol;
use protocol::messages::join_group_response::{JoinGroupResponse, JoinGroupResponseMember};
use protocol::messages::sync_group_request::SyncGroupRequestAssignment;
use protocol::messages::sync_group_response::SyncGroupResponse;
use tokio::time::Instant;
use types::{TopicName, TopicPartition};

use super::{ClassicMembership, GroupTopics};
use crate::consumer::assignor::{Assignor, MemberSubscription, Members, Offered, StickyMemory};
use crate::consumer::consumer_protocol;
use crate::consumer::machine::application::CallbackKind;
use crate::consumer::machine::effect::Effect;
use crate::error::ClientError;

impl ClassicMembership<'_> {
    /// Joins with the subscription, encoded for each assignor.
    pub(super) fn join(&mut self) {
        let topics: BTreeSet<TopicName> = self.subscription.topics().cloned().collect();
        let generation = self.member.generation();
        let member = MemberSubscription {
            instance_id: None,
            topics: topics.clone(),
            owned: self.positions.assignment(),
            generation: Some(generation),
            user_data: None,
            rack: self.config.rack(),
        };
        let protocols = self.config.partition_assignment_strategy.iter().map(|assignor| {
            let user_data = match assignor {
                Assignor::Sticky => self.rebalance.memory.as_ref().map(StickyMemory::encode),
                Assignor::CooperativeSticky => Some(generation.to_be_bytes().to_vec()),
                Assignor::Range | Assignor::RoundRobin => None,
            };
            JoinGroupRequestProtocol {
                name: assignor.name().to_owned(),
                metadata: consumer_protocol::encode_subscription(&MemberSubscription {
                    user_data,
                    ..member.clone()
                }),
                ..JoinGroupRequestProtocol::default()
            }
        });
        self.member.join(protocols.collect(), self.coordinator, self.output);
        self.rebalance.joined_topics = topics;
        self.rebalance.led = None;
    }

    pub(in crate::consumer::machine) fn handle_joined(
        &mut self,
        attempt: u64,
        answer: Result<JoinGroupResponse, ClientError>,
        now: Instant,
    ) {
        let joined = self.member.handle_joined(attempt, answer, now, self.coordinator, self.output);
        let members = joined.and_then(|members| members.map(subscriptions).transpose());
        match members {
            Ok(Some(members)) => {
                let topics = topics_of(&members).into_iter().collect();
                self.rebalance.members = members;
                self.output.send(Effect::GroupTopics { attempt, topics });
            }
            Ok(None) => {}
            Err(error) => self.join_failed(error, now),
        }
    }

    /// The group leader has the partitions of all topics, and computes the assignment.
    pub(in crate::consumer::machine) fn handle_group_topics(
        &mut self,
        attempt: u64,
        answer: Result<Offered, ClientError>,
        now: Instant,
    ) {
        let Some(joined) = self.member.assigning(attempt) else { return };
        let offered = match answer {
            Ok(offered) => offered,
            Err(error) => return self.join_failed(error, now),
        };
        let Some(assignor) = joined.protocol_name.as_deref().and_then(Assignor::by_name) else {
            let reason = format!("a strategy that was not offered: {:?}", joined.protocol_name);
            return self.join_failed(ClientError::malformed("JoinGroup", reason), now);
        };
        let members = std::mem::take(&mut self.rebalance.members);
        let assignment =
            if joined.skips_assignment { BTreeMap::new() } else { assignor.assign(&members, &offered) };
        self.rebalance.led = Some(GroupTopics { topics: topics_of(&members), offered });
        let assignments = assignment.into_iter().map(|(member_id, partitions)| SyncGroupRequestAssignment {
            member_id,
            assignment: consumer_protocol::encode_assignment(&partitions),
            ..SyncGroupRequestAssignment::default()
        });
        self.member.assign(assignments.collect(), self.coordinator, self.output);
    }

    pub(in crate::consumer::machine) fn handle_synced(
        &mut self,
        attempt: u64,
        answer: Result<SyncGroupResponse, ClientError>,
        now: Instant,
    ) {
        let synced = self.member.handle_synced(attempt, answer, now);
        let assigned = match synced.and_then(|assignment| assignment.map(partitions).transpose()) {
            Ok(Some(assigned)) => assigned,
            Ok(None) => return,
            Err(error) => return self.join_failed(error, now),
        };
        let kept: BTreeSet<&TopicPartition> = assigned.iter().collect();
        let mut gone = self.positions.assignment();
        gone.retain(|partition| !kept.contains(partition));
        if !gone.is_empty() {
            // Another rebalance assigns the revoked partitions to other members (KIP-429).
            self.member.want_rejoin("partitions revoked");
        }
        self.application.give_up(CallbackKind::Revoked, gone, self.positions);
        self.rebalance.assigned = assigned;
    }

    /// Joins again after an error. If the coordinator does not know the member any more, its partitions are
    /// lost.
    fn join_failed(&mut self, error: ClientError, now: Instant) {
        self.member.join_failed(error, now, self.coordinator, self.output);
        let is_lost = self.member.fatal().is_none() && !self.member.has_generation();
        if is_lost && !self.positions.is_empty() {
            self.application.give_up(CallbackKind::Lost, self.positions.assignment(), self.positions);
            self.member.prepare();
        }
    }
}

/// The subscriptions in a JoinGroup response.
fn subscriptions(members: Vec<JoinGroupResponseMember>) -> Result<Members, ClientError> {
    let decoded =
        members.into_iter().map(|member| match consumer_protocol::decode_subscription(member.metadata) {
            Ok(subscription) => {
                let instance_id = member.group_instance_id;
                Ok((member.member_id, MemberSubscription { instance_id, ..subscription }))
            }
            Err(error) => {
                let reason = format!("the subscription of {}: {error}", member.member_id);
                Err(ClientError::malformed("JoinGroup", reason))
            }
        });
    decoded.collect()
}

fn topics_of(members: &Members) -> BTreeSet<TopicName> {
    members.values().flat_map(|member| member.topics.iter().cloned()).collect()
}

/// The partitions in a SyncGroup response.
fn partitions(assignment: Bytes) -> Result<Vec<TopicPartition>, ClientError> {
    consumer_protocol::decode_assignment(assignment)
        .map_err(|error| ClientError::malformed("SyncGroup", error.to_string()))
}
