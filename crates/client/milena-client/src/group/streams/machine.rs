//! The rules of one membership: what a heartbeat says, when it is due, and what its response means.
//!
//! *Invariant:* a task is reported as owned from the response that assigns it until the application has
//! closed it. The coordinator therefore never gives a task away that the application is about to open.

use std::sync::Arc;
use std::time::Duration;

use protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;
use protocol::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse;
use tokio::time::Instant;
use types::ErrorCode;

use super::config::{GroupView, MemberConfig, MembershipEnd, Status, TaskOffsets};
use super::wire;
use crate::admin::StreamsAssignment;
use crate::error::{ClientError, error_code};
use crate::error_subject::ErrorSubject;

/// The pause after a change. A rebalance takes several heartbeats, so the pauses begin short, and double until
/// they reach the interval of the group.
const PAUSE_MIN: Duration = Duration::from_millis(20);

/// The longest pause after a failure, and while the coordinator prepares an assignment.
const PAUSE_WAITING_MAX: Duration = Duration::from_millis(500);

pub(super) struct MembershipMachine {
    config: Arc<MemberConfig>,
    pub(super) epoch: i32,
    pub(super) view: GroupView,
    pub(super) offsets: TaskOffsets,
    /// Whether a heartbeat has failed since the tasks were last known. Apache Kafka sends a change only once.
    pub(super) may_have_missed_tasks: bool,
    owned: StreamsAssignment,
    /// Whether `owned` has shrunk since the last heartbeat was made.
    has_released: bool,
    endpoints_epoch: i32,
    pause: Duration,
    answered_at: Instant,
    polled_at: Instant,
}

impl MembershipMachine {
    pub(super) fn new(config: Arc<MemberConfig>, offsets: TaskOffsets, now: Instant) -> Self {
        Self {
            config,
            epoch: 0,
            view: GroupView::default(),
            offsets,
            owned: StreamsAssignment::default(),
            may_have_missed_tasks: false,
            has_released: false,
            endpoints_epoch: -1,
            pause: Duration::ZERO,
            answered_at: now,
            polled_at: now,
        }
    }

    pub(super) const fn polled(&mut self, now: Instant) {
        self.polled_at = now;
    }

    /// The application has closed all tasks but those of `target`.
    pub(super) fn reconciled(&mut self, target: &StreamsAssignment) {
        if *target == self.view.target && *target != self.owned {
            self.owned = target.clone();
            self.has_released = true;
        }
    }

    pub(super) fn heartbeat_due(&self) -> Instant {
        if self.has_released { self.answered_at } else { self.answered_at + self.pause }
    }

    /// The next heartbeat; `None` if the membership is over. Each reports all tasks.
    pub(super) fn heartbeat(&mut self, now: Instant) -> Option<StreamsGroupHeartbeatRequest> {
        if now.saturating_duration_since(self.polled_at) > self.config.max_poll_interval {
            self.view.end.get_or_insert(MembershipEnd::TooSlow);
        }
        self.has_released = false;
        self.view.end.is_none().then(|| StreamsGroupHeartbeatRequest {
            endpoint_information_epoch: self.endpoints_epoch,
            ..wire::heartbeat(&self.config, self.epoch, &self.owned, &self.offsets)
        })
    }

    pub(super) fn handle(
        &mut self,
        answer: Result<StreamsGroupHeartbeatResponse, ClientError>,
        now: Instant,
    ) {
        self.answered_at = now;
        self.pause = (self.pause * 2).max(PAUSE_MIN);
        match answer {
            Ok(answer) if answer.error_code == 0 => self.accepted(answer),
            Ok(answer) => self.failed(ClientError::topic(
                ErrorSubject::Group(&self.config.group_id).to_string(),
                error_code(answer.error_code),
                answer.error_message,
            )),
            Err(error) => self.failed(error),
        }
    }

    fn accepted(&mut self, answer: StreamsGroupHeartbeatResponse) {
        self.view.has_joined = true;
        if let Some(target) = wire::assignment(&answer) {
            self.assigned(target);
        }
        if std::mem::replace(&mut self.epoch, answer.member_epoch) != answer.member_epoch {
            self.pause = PAUSE_MIN;
        }
        if let Some(statuses) = answer.status {
            self.view.statuses = statuses.into_iter().map(wire::status).collect();
        }
        if let Some(endpoints) = answer.partitions_by_user_endpoint {
            self.view.endpoints = endpoints.into_iter().map(wire::endpoint).collect();
        }
        self.endpoints_epoch = answer.endpoint_information_epoch;
        let interval = Duration::from_millis(answer.heartbeat_interval_ms.try_into().unwrap_or(0));
        self.pause = self.pause.min(interval.max(PAUSE_MIN));
        let passes = |status| matches!(status, Status::MissingInternalTopics | Status::AssignmentDelayed);
        if self.view.statuses.iter().any(|(status, _)| passes(*status)) {
            self.pause = self.pause.min(PAUSE_WAITING_MAX);
        }
    }

    /// The coordinator has these tasks for the member.
    pub(super) fn assigned(&mut self, target: StreamsAssignment) {
        self.may_have_missed_tasks = false;
        if target != self.view.target {
            self.own(&target);
            self.view.target = target;
            self.pause = PAUSE_MIN;
        }
    }

    /// Adds the tasks of `target`. A task has one role, and stays active until the application has closed it.
    fn own(&mut self, target: &StreamsAssignment) {
        let StreamsAssignment { active, standby, warmup } = &mut self.owned;
        active.extend(target.active.iter().cloned());
        standby.extend(target.standby.iter().cloned());
        warmup.extend(target.warmup.iter().cloned());
        standby.retain(|task| !active.contains(task) && !target.warmup.contains(task));
        warmup.retain(|task| !active.contains(task) && !target.standby.contains(task));
    }

    fn failed(&mut self, error: ClientError) {
        self.pause = self.pause.min(PAUSE_WAITING_MAX);
        self.may_have_missed_tasks = true;
        self.view.end = match error.code() {
            Some(ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch) => Some(MembershipEnd::Fenced),
            Some(ErrorCode::GroupIdNotFound) if self.epoch > 0 => Some(MembershipEnd::Fenced),
            _ if error.is_retriable() => None,
            _ => Some(MembershipEnd::Failed(error)),
        };
    }
}

#[cfg(test)]
#[path = "machine_test.rs"]
mod tests;
