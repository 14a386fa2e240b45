//! The membership in a share group: the heartbeats, and the partitions that their responses assign.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use protocol::messages::share_group_heartbeat_response::ShareGroupHeartbeatResponse;
use types::{ErrorCode, NodeId, PartitionIndex, TopicIdPartition, TopicName, TopicPartition};

use super::session::Partitions;
use crate::config::ClientConfig;
use crate::error::ClientError;
use crate::metadata::ClusterMetadata;
use crate::share_consumer::config::ShareConsumerConfig;

const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;

pub(crate) type Subscription = BTreeSet<TopicName>;

/// What the group has said.
#[derive(Default)]
pub(crate) struct View {
    pub(crate) assigned: BTreeSet<TopicIdPartition>,
    /// A refusal that the next poll returns.
    pub(crate) error: Option<ClientError>,
}

impl View {
    /// The assigned partitions of subscribed topics by leader, and whether the leaders of all assigned partitions are known.
    pub(crate) fn by_leader(
        &self,
        subscription: &Subscription,
        metadata: &ClusterMetadata,
    ) -> (BTreeMap<NodeId, Partitions>, bool) {
        let (mut leaders, mut are_known) = (BTreeMap::<_, Partitions>::new(), true);
        let topics: BTreeMap<_, _> = metadata.topics.values().map(|topic| (topic.id, topic)).collect();
        for id in &self.assigned {
            match topics
                .get(&id.topic_id)
                .and_then(|topic| Some((topic.partition(id.partition)?.leader?, &topic.name)))
            {
                Some((leader, topic)) if subscription.contains(topic) => {
                    leaders
                        .entry(leader)
                        .or_default()
                        .insert(*id, TopicPartition { topic: topic.clone(), partition: id.partition });
                }
                Some(_) => {}
                None => are_known = false,
            }
        }
        (leaders, are_known)
    }
}

/// The state of the heartbeats.
pub(crate) struct Heartbeats<'a> {
    config: &'a ShareConsumerConfig,
    member_id: &'a str,
    epoch: i32,
    /// The subscription that the group has confirmed.
    confirmed: Option<Subscription>,
    /// Heartbeats in a row that have failed, or left the member without partitions.
    in_vain: u32,
}

impl<'a> Heartbeats<'a> {
    pub(crate) fn new(config: &'a ShareConsumerConfig, member_id: &'a str) -> Self {
        Self { config, member_id, epoch: JOIN_EPOCH, confirmed: None, in_vain: 0 }
    }

    /// The next heartbeat. It names the topics, unless the last response has confirmed them.
    pub(crate) fn request(&self, topics: &Subscription) -> ShareGroupHeartbeatRequest {
        let is_full = self.confirmed.as_ref() != Some(topics);
        ShareGroupHeartbeatRequest {
            rack_id: self.config.client_rack.clone().filter(|_| is_full),
            subscribed_topic_names: is_full.then(|| topics.iter().map(ToString::to_string).collect()),
            ..self.heartbeat(self.epoch)
        }
    }

    /// Takes the response to [`Self::request`] for `topics`, and returns the pause until the next heartbeat.
    pub(crate) fn handle(
        &mut self,
        topics: Subscription,
        answer: Result<ShareGroupHeartbeatResponse, ClientError>,
        view: &mut View,
        client: &ClientConfig,
    ) -> Duration {
        self.in_vain = self.in_vain.saturating_add(1);
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                self.failed(error, view);
                return client.backoff(self.in_vain);
            }
        };
        (self.epoch, self.confirmed) = (answer.member_epoch, Some(topics));
        view.error = None;
        if let Some(assignment) = &answer.assignment {
            let topics = assignment.topic_partitions.iter();
            view.assigned = topics
                .flat_map(|topic| {
                    topic.partitions.iter().map(|index| TopicIdPartition {
                        topic_id: topic.topic_id,
                        partition: PartitionIndex(*index),
                    })
                })
                .collect();
        }
        let interval = Duration::from_millis(answer.heartbeat_interval_ms.max(1).unsigned_abs().into());
        if view.assigned.is_empty() {
            // A new member gets its partitions with a later heartbeat.
            return interval.min(Duration::from_millis(25 << self.in_vain.min(16)));
        }
        self.in_vain = 0;
        interval
    }

    fn failed(&mut self, error: ClientError, view: &mut View) {
        self.confirmed = None;
        if matches!(error.code(), Some(ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch)) {
            self.epoch = JOIN_EPOCH;
        } else if !error.is_retriable() {
            view.error = Some(error);
        } else if self.in_vain == 1 && error.is_about_connection() {
            tracing::warn!(%error, "the cluster does not answer, trying again");
        }
    }

    /// Ends the membership. Returns the last heartbeat, if the member has joined.
    pub(crate) fn leave(&mut self) -> Option<ShareGroupHeartbeatRequest> {
        let request = (self.epoch != JOIN_EPOCH).then(|| self.heartbeat(LEAVE_EPOCH));
        *self = Self::new(self.config, self.member_id);
        request
    }

    fn heartbeat(&self, member_epoch: i32) -> ShareGroupHeartbeatRequest {
        ShareGroupHeartbeatRequest {
            group_id: self.config.group_id.clone(),
            member_id: self.member_id.to_owned(),
            member_epoch,
            ..Default::default()
        }
    }
}
