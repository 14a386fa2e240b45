//! ConsumerGroupHeartbeat, the only request for the membership in the consumer protocol (KIP-848). With it, a
//! member joins, remains in the group, sends its subscription and assigned partitions, and leaves. The member
//! creates its own member id.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use protocol::messages::consumer_group_heartbeat_request::{ConsumerGroupHeartbeatRequest, TopicPartitions};
use protocol::messages::consumer_group_heartbeat_response::{Assignment, ConsumerGroupHeartbeatResponse};
use tokio::time::Instant;
use types::{ErrorCode, TopicName, Uuid};

use super::{GroupMember, Stage};
use crate::consumer::machine::coordinator::Coordinator;
use crate::consumer::machine::effect::CoordinatorCall;
use crate::consumer::machine::output::Output;
use crate::error::{ClientError, error_code};
use crate::error_subject::ErrorSubject;

/// The member epochs for joining, for leaving, and for a static member that leaves and will return (KIP-345).
const JOIN_EPOCH: i32 = 0;
const LEAVE_EPOCH: i32 = -1;
const LEAVE_STATIC_EPOCH: i32 = -2;

/// The lower limit for the heartbeat interval that the coordinator sends.
const HEARTBEAT_INTERVAL_MIN: Duration = Duration::from_millis(10);

/// Partition indexes by topic id.
pub(in crate::consumer::machine) type PartitionsById = BTreeMap<Uuid, BTreeSet<i32>>;

/// The fields that a heartbeat contains only if they have changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::consumer::machine) struct HeartbeatFields {
    pub(in crate::consumer::machine) topics: BTreeSet<TopicName>,
    pub(in crate::consumer::machine) pattern: Option<String>,
    /// The assigned partitions.
    pub(in crate::consumer::machine) owned: PartitionsById,
}

impl GroupMember {
    /// Whether [`Self::beat_as_consumer`] may send a heartbeat. `may_join` tells whether the caller can join
    /// now if it is not a member.
    pub(in crate::consumer::machine) const fn may_beat(&self, may_join: bool) -> bool {
        let may_join = may_join && !matches!(self.stage, Stage::Leaving);
        !self.is_beating && (self.has_generation() || may_join)
    }

    /// Sends a heartbeat at once if a field has changed, and otherwise at the interval that the coordinator
    /// requires. While the caller reconciles its partitions with the assignment, the coordinator is not told
    /// about them.
    pub(in crate::consumer::machine) fn beat_as_consumer(
        &mut self,
        now: Instant,
        mut fields: HeartbeatFields,
        is_reconciling: bool,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        let joins = !self.has_generation();
        let is_leaving = matches!(self.stage, Stage::Leaving);
        if let Some(told) = self.told.as_ref().filter(|_| is_leaving || is_reconciling) {
            // Partitions that are being revoked still belong to the member.
            fields.owned.clone_from(&told.owned);
        }
        let is_due = self.beat_at + self.interval;
        if !joins && self.told.as_ref() == Some(&fields) && now < is_due {
            return output.wake(is_due);
        }
        if let Some(at) = self.join.wake_at().filter(|at| *at > now) {
            return output.wake(at);
        }
        if !coordinator.ensure_known() {
            return;
        }
        let request = self.heartbeat_of(&fields, joins);
        self.beat_at = now;
        self.is_beating = true;
        self.told = Some(fields);
        coordinator.call(CoordinatorCall::ConsumerHeartbeat { attempt: self.attempt, request }, output);
    }

    fn heartbeat_of(&self, fields: &HeartbeatFields, joins: bool) -> ConsumerGroupHeartbeatRequest {
        let told = self.told.as_ref();
        let mut request = self.heartbeat_at(if joins { JOIN_EPOCH } else { self.generation });
        if joins {
            let timeout = self.config.rebalance_timeout.as_millis();
            request.rebalance_timeout_ms = i32::try_from(timeout).unwrap_or(i32::MAX);
            request.rack_id.clone_from(&self.config.rack_id);
            request.server_assignor.clone_from(&self.config.server_assignor);
        }
        if told.is_none_or(|told| told.topics != fields.topics) {
            request.subscribed_topic_names = Some(fields.topics.iter().map(ToString::to_string).collect());
        }
        let pattern = told.map(|told| &told.pattern);
        if pattern.map_or(fields.pattern.is_some(), |told| *told != fields.pattern) {
            request.subscribed_topic_regex = Some(fields.pattern.clone().unwrap_or_default());
        }
        if joins || told.is_none_or(|told| told.owned != fields.owned) {
            let topics = fields.owned.iter().map(|(topic_id, partitions)| TopicPartitions {
                topic_id: *topic_id,
                partitions: partitions.iter().copied().collect(),
                ..TopicPartitions::default()
            });
            request.topic_partitions = Some(topics.collect());
        }
        request
    }

    fn heartbeat_at(&self, member_epoch: i32) -> ConsumerGroupHeartbeatRequest {
        ConsumerGroupHeartbeatRequest {
            group_id: self.config.group_id.clone(),
            member_id: self.member_id.clone(),
            member_epoch,
            instance_id: self.config.group_instance_id.clone(),
            ..ConsumerGroupHeartbeatRequest::default()
        }
    }

    /// Leaves the group. A static member reports that it will return.
    pub(super) fn leave_with_heartbeat(&mut self, coordinator: &mut Coordinator, output: &mut Output) {
        if !self.has_generation() || self.fatal.is_some() || !coordinator.ensure_known() {
            return;
        }
        let is_static = self.config.group_instance_id.is_some();
        let request = self.heartbeat_at(if is_static { LEAVE_STATIC_EPOCH } else { LEAVE_EPOCH });
        self.leave_is_under_way = true;
        coordinator.call(CoordinatorCall::ConsumerLeave(request), output);
    }

    /// Handles the response to a heartbeat. Returns the new target assignment, if it contains one.
    pub(in crate::consumer::machine) fn handle_consumer_heartbeat(
        &mut self,
        attempt: u64,
        answer: Result<ConsumerGroupHeartbeatResponse, ClientError>,
        now: Instant,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) -> Option<Assignment> {
        if attempt != self.attempt {
            return None;
        }
        self.is_beating = false;
        let answer = answer.and_then(|answer| match error_code(answer.error_code) {
            ErrorCode::None => Ok(answer),
            code => {
                let subject = ErrorSubject::Group(&self.config.group_id).to_string();
                Err(ClientError::topic(subject, code, answer.error_message))
            }
        });
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                self.heartbeat_failed(error, now, coordinator, output);
                return None;
            }
        };
        self.join.succeeded();
        self.rejoin = None;
        self.heard_at = now;
        self.generation = answer.member_epoch;
        self.note_assigned();
        let interval = u64::try_from(answer.heartbeat_interval_ms).unwrap_or_default();
        self.interval = Duration::from_millis(interval).max(HEARTBEAT_INTERVAL_MIN);
        answer.assignment.map(|assignment| *assignment)
    }

    fn heartbeat_failed(
        &mut self,
        error: ClientError,
        now: Instant,
        coordinator: &mut Coordinator,
        output: &mut Output,
    ) {
        // It is unknown whether the coordinator has processed the heartbeat, so the next one contains all
        // fields.
        self.told = None;
        self.join.failed(now, |failures| self.client.backoff(failures));
        match error.code() {
            Some(ErrorCode::FencedMemberEpoch | ErrorCode::UnknownMemberId) => {
                self.join.succeeded();
                self.forget_generation(error.code().map_or("", ErrorCode::name));
            }
            Some(ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable) => coordinator.lose(&error),
            // The member remains in the group: other topics may be accessible, and access may be granted
            // later.
            Some(ErrorCode::TopicAuthorizationFailed | ErrorCode::GroupAuthorizationFailed) => {
                output.report(error);
            }
            _ if error.is_about_connection() => coordinator.lose(&error),
            _ if error.is_retriable() => tracing::debug!(%error, "the heartbeat is retried"),
            _ => {
                self.fatal.get_or_insert(error);
            }
        }
    }
}
